// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Whether nodeos's clock, as the times of its blocks show it, differs from this machine's.
struct NodeosClockWatch: Sendable {
    /// By how many milliseconds nodeos's clock is ahead. Nil: not by more than `NodeosTiming.maxClockOffset`, as far as is known.
    private(set) var offset: Int64?
    private var since: Instant?
    private var lateHeads = 0

    /// - Parameter isNewBlock: nodeos has just made this head itself. Only such a block tells whether its clock is late.
    mutating func observe(head: BlockTimestamp, isNewBlock: Bool, wallClock: Int64, at now: Instant) {
        let ahead = head.unixMilliseconds - wallClock
        if ahead > NodeosTiming.maxClockOffset {
            offset = ahead
        } else if isNewBlock {
            // The block that was in progress during a stall has an old time stamp, so one late block is ignored.
            lateHeads = -ahead > NodeosTiming.maxClockOffset ? lateHeads + 1 : 0
            offset = lateHeads > 1 ? ahead : nil
        } else if let offset, offset > 0 {
            self.offset = nil
        } else if let since, offset != nil, now - since >= NodeosTiming.clockRetry {
            // While its clock is late, it makes no blocks that could show that it is not any more. Try again.
            (offset, lateHeads) = (nil, 0)
        }
        since = offset == nil ? nil : since ?? now
    }

    /// Somebody may have set a clock.
    mutating func forget() { (offset, lateHeads) = (nil, 0) }
}
