// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import Guard
import Raft
import ReplicatedState
import Vocabulary

extension Group {
    /// Why this peer may not produce now, or nil if it may. Never cache the result: the lease can end at any time.
    func obstacle(with attachment: NodeosAttachment?, at now: Instant) -> CanProduceReason? {
        if let attachment { return attachment.nodeosGuard.obstacleToProducing(attachment.facts) }
        let obstacle = replica.obstacle(at: now)
        // A new group is waiting for a nodeos to report the chain's head.
        return obstacle == .termNotApplied && replica.need != nil ? .nodeosBehind : obstacle
    }

    /// The obstacle that the API and the log show. It also covers a nodeos that may produce but has not resumed yet.
    func visibleObstacle(with attachment: NodeosAttachment?, at now: Instant) -> CanProduceReason? {
        guard let attachment else { return obstacle(with: nil, at: now) }
        return attachment.nodeosGuard.visibleObstacle(attachment.facts)
    }
}
