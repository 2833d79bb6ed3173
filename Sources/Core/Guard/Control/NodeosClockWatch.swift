// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Detects from the time stamps of its blocks that nodeos's clock differs from this machine's.
struct NodeosClockWatch: Sendable {
    /// By how many milliseconds nodeos's clock is ahead. Nil unless it is known to differ by more than the limit.
    private(set) var offset: Int64?
    private var off = HeldSince()
    private var lateHeads = 0

    /// - Parameters:
    ///   - head: the slot of nodeos's head; nil if another producer made it.
    ///   - isNewBlock: nodeos has just made this head itself. Only such a block tells whether its clock is late.
    mutating func observe(head: BlockTimestamp?, isNewBlock: Bool, wallClock: Int64, at now: Instant) {
        let ahead = head.map { $0.unixMilliseconds - wallClock } ?? 0
        if ahead >= NodeosTiming.maxBlockLead {
            offset = ahead
        } else if isNewBlock {
            // The block that was in progress during a stall has an old time stamp, so one late block is ignored.
            lateHeads = -ahead > NodeosTiming.maxPlausibleClockSkew ? lateHeads + 1 : 0
            offset = lateHeads > 1 ? ahead : nil
        } else if let offset, offset > 0 {
            self.offset = nil
        } else if offset != nil, off.hasHeld(for: NodeosTiming.clockRetry, at: now) {
            // A nodeos with a late clock stays paused, so no block could show that the clock was set. Try again.
            reset()
        }
        off.observe(offset != nil, at: now)
    }

    /// Discards all observations, because somebody may have set a clock.
    mutating func reset() { (offset, lateHeads) = (nil, 0) }
}
