// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// Notices a paused nodeos that has stopped catching up. Leap drops the blocks that arrive while it produces, as it may have
/// done just before its pause, and then waits for them until its link ends. It also waits for those that the gate has dropped.
///
/// That can happen to all nodeos of a region at once, so they are compared with the other regions, too. Say east returns at block
/// 20 after a forced switch, and its nodeos ask for blocks 21 to 27. Its gates drop those, because they hear of the switch only a
/// moment later.
struct StalledSync {
    /// Twice the time after which nodeos itself gives up a source that sends nothing. It grows, because new links may
    /// not help, and they disturb the other nodes.
    private static let firstWait = RetryPause(first: .seconds(10), longest: .seconds(320))

    private var stall: (head: BlockID, since: Instant, wait: RetryPause)?

    /// - Parameter head: nil unless nodeos is far behind.
    mutating func shouldRelink(behindAt head: BlockID?, at now: Instant) -> Bool {
        guard let last = stall, last.head == head else {
            stall = head.map { ($0, now, Self.firstWait) }
            return false
        }
        guard now - last.since >= last.wait.length else { return false }
        stall?.since = now
        stall?.wait.extend()
        return true
    }
}

extension NodeosGuard {
    /// Call this once a second.
    mutating func watchSync(_ facts: Facts) {
        let ofOtherRegion = facts.isActive ? nil : facts.replica.regions.head(above: 0, facts.state)
        let furthest = headsOfPeers(facts).map(\.number).reduce(ofOtherRegion?.blockNumber ?? 0, max)
        let distance = Int64(furthest) - Int64(status.head?.blockNumber ?? furthest)
        let isBehind = isKnownPaused && !status.isDiverged && distance > HeadLag.toleratedBlocks
        guard stalledSync.shouldRelink(behindAt: isBehind ? status.head : nil, at: facts.now) else { return }
        tell(.syncStalled(behindBy: distance))
        actions.append(.relink)
    }
}
