// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// After a start, the p2p gate links nodeos only once it takes blocks from outside, or after a limit. A value without
/// clock or I/O.
package struct LinkWait {
    private var reachableSince: Instant?

    package var hasBegun: Bool { reachableSince != nil }

    package init() {}

    /// Call this while nodeos accepts connections. After true, the next call begins a new wait.
    package mutating func ends(isNodeosReady: Bool, limit: Duration, at now: Instant) -> Bool {
        let since = reachableSince ?? now
        let isOver = isNodeosReady || now - since >= limit
        reachableSince = isOver ? nil : since
        return isOver
    }
}
