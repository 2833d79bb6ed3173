// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import Raft

/// The time of day according to the last moment when this machine's clock agreed with the others, continued by the
/// monotonic clock.
struct AgreedClock {
    /// How long a clock that jumped must agree with the others before it is trusted.
    static let trial = Duration.seconds(10)

    /// The time of day at the zero of the monotonic clock, in milliseconds since 1970.
    private var base: Int64?
    private var jumpedAt: Instant?

    /// Call this about once a second. `isOff`: this machine's clock differs from those of most peers.
    mutating func update(wall: Int64, isOff: Bool, at now: Instant) {
        let new = wall - now.nanoseconds / 1_000_000
        guard let base, abs(new - base) > NodeosTiming.maxClockOffset else {
            if !isOff { self.base = new }
            jumpedAt = nil
            return
        }
        guard !isOff else {
            jumpedAt = nil
            return
        }
        let since = jumpedAt ?? now
        jumpedAt = since
        if now - since >= Self.trial { (self.base, jumpedAt) = (new, nil) }
    }

    func time(at now: Instant) -> Int64? { base.map { $0 + now.nanoseconds / 1_000_000 } }
}
