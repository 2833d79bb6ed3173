// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

extension Node {
    /// Why this peer may not produce now, or nil if it may. Never cache the result: the lease can end at any time.
    func obstacle(at now: Instant) -> CanProduceReason? {
        if let obstacle = replica.obstacle(at: now) {
            // A new group is waiting for nodeos to report the chain's head.
            if obstacle == .termNotApplied, replica.need != nil { return attachment?.obstacle ?? .nodeosBehind }
            // The check of the chain waits for nodeos.
            if obstacle == .askingMembers, attachment?.obstacle == .nodeosUnreachable { return .nodeosUnreachable }
            return obstacle
        }
        guard let attachment else { return nil }
        if replica.state.head == nil { return attachment.obstacle ?? .nodeosBehind }
        return attachment.isDraining ? .draining : attachment.obstacle
    }

    /// The obstacle that the API and the log show. It also covers a nodeos that may produce but has not resumed yet.
    func visibleObstacle(at now: Instant) -> CanProduceReason? {
        if let obstacle = obstacle(at: now) { return obstacle }
        guard let attachment else { return nil }
        let status = attachment.driver.status
        if attachment.hasSignerTrouble(now) { return .nodeosSignerFailed }
        return status.isReadyToProduce ? nil : .nodeosPaused
    }
}
