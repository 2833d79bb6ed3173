// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// The time of day according to the last moment when this machine's clock agreed with the others, continued by the
/// monotonic clock.
package struct AgreedClock {
    /// How long a clock that jumped must agree with the others before it is trusted.
    static let trial = Duration.seconds(10)

    /// The time of day at the zero of the monotonic clock, in milliseconds since 1970.
    private var base: Int64?
    private var jumped = HeldSince()

    package init() {}

    /// Call this about once a second. `isOff`: this machine's clock differs from those of most peers.
    package mutating func update(wall: Int64, isOff: Bool, at now: Instant) {
        let new = wall - now.nanoseconds / 1_000_000
        guard let base, abs(new - base) > NodeosTiming.maxPlausibleClockSkew else {
            if !isOff { self.base = new }
            return jumped.reset()
        }
        jumped.observe(!isOff, at: now)
        if jumped.hasHeld(for: Self.trial, at: now) { (self.base, jumped) = (new, HeldSince()) }
    }

    func time(at now: Instant) -> Int64? { base.map { $0 + now.nanoseconds / 1_000_000 } }
}

extension NodeosGuard.Facts {
    /// Most peers' clocks differ from this machine's, whose time nodeos writes into blocks.
    package var isClockOff: Bool {
        let (bound, offsets) = (
            Duration.milliseconds(NodeosTiming.maxPlausibleClockSkew), links.lazy.compactMap(\.clockOffset)
        )
        let agreeing = offsets.count { $0 <= bound && $0 >= .zero - bound } + 1
        return agreeing * 2 < offsets.count + 1
    }
}

extension NodeosGuard {
    /// By how many seconds a slot is ahead of this machine's clock, if that is too much. No other nodeos could build on
    /// such a block before that time.
    package func secondsAhead(_ slot: BlockTimestamp, _ facts: Facts) -> Int64? {
        // This machine's clock may just have jumped.
        let wall = min(facts.wallClock, agreedClock.time(at: facts.now) ?? .max)
        let ahead = slot.unixMilliseconds - wall
        return ahead >= NodeosTiming.maxBlockLead ? ahead / 1000 : nil
    }
}
