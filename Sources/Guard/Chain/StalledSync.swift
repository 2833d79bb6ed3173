// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// Notices a paused nodeos that has stopped catching up. Leap drops the blocks that arrive while it produces, as it may have
/// done just before its pause, and then waits for them until its link ends.
struct StalledSync {
    /// Twice the time after which nodeos itself gives up a source that sends nothing.
    private static let firstWait = Duration.seconds(10)
    /// New links may not help, and they disturb the other nodes.
    private static let longestWait = Duration.seconds(320)

    private var stall: (head: BlockID, since: Instant, wait: Duration)?

    /// - Parameter head: nil unless nodeos is far behind.
    mutating func shouldRelink(behindAt head: BlockID?, at now: Instant) -> Bool {
        guard let last = stall, last.head == head else {
            stall = head.map { ($0, now, Self.firstWait) }
            return false
        }
        guard now - last.since >= last.wait else { return false }
        stall = (last.head, now, min(last.wait * 2, Self.longestWait))
        return true
    }
}

extension NodeosGuard {
    /// Call this once a second.
    mutating func watchSync(_ facts: Facts) {
        let furthest = peers.values.compactMap(\.chain?.head?.number).max() ?? 0
        let distance = Int64(furthest) - Int64(status.head?.blockNumber ?? furthest)
        let isBehind = isKnownPaused && !status.isDiverged && distance > HeadLag.toleratedBlocks
        guard stalledSync.shouldRelink(behindAt: isBehind ? status.head : nil, at: facts.now) else { return }
        tell(.syncStalled(behindBy: distance))
        actions.append(.relink)
    }
}
