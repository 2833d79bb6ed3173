// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

extension Node {
    /// Why this peer may not produce at this moment; nil when it may. Ask at each use.
    func obstacle(at now: Instant) -> CanProduceReason? {
        if let obstacle = replica.obstacle(at: now) {
            // A new group that waits until it knows where its chain is.
            if obstacle == .termNotApplied, replica.need != nil { return attachment?.obstacle ?? .nodeosBehind }
            return obstacle
        }
        guard let attachment else { return nil }
        if replica.state.head == nil { return attachment.obstacle ?? .nodeosBehind }
        return attachment.isDraining ? .draining : attachment.obstacle
    }

    /// The same for people and programs that ask: nodeos may not have been resumed yet, or not have confirmed it.
    func visibleObstacle(at now: Instant) -> CanProduceReason? {
        if let obstacle = obstacle(at: now) { return obstacle }
        guard let attachment else { return nil }
        let status = attachment.driver.status
        if attachment.hasSignerTrouble(now) { return .nodeosSignerFailed }
        return status.isReadyToProduce ? nil : .nodeosPaused
    }
}
