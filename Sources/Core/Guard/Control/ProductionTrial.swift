// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// `NodeosControl`'s part of a production test. nodeos is resumed and paused again at once. It then finishes the one block
/// that it has begun, so it asks for one signature, and is back at rest as after any other pause.
public struct ProductionTrial: Hashable, Sendable {
    /// A trial that has not ended so long after `requestDue` is given up, and nodeos's real state shows again.
    private static let patience = Duration.seconds(1)

    /// Until then nodeos may still ask.
    let requestDue: Instant
    /// nodeos keeps the blocks that come while it produces, and votes for them.
    let takesBlocks: Bool
    fileprivate var isResumeSent = false

    init(requestDue: Instant, takesBlocks: Bool) { (self.requestDue, self.takesBlocks) = (requestDue, takesBlocks) }

    fileprivate func isOverdue(at now: Instant) -> Bool { now - requestDue > Self.patience }
}

extension NodeosControl {
    /// The trial's `resume`, once.
    mutating func nextTrialCall() -> PendingCall? {
        guard trial?.isResumeSent == false else { return nil }
        guard production == .paused, isInStep || orders.isStandby || orders.committed == nil, !orders.mayProduce else {
            endTrial(isComplete: false)
            return nil
        }
        trial?.isResumeSent = true
        return .call(.resume)
    }

    mutating func endTrialIfOver(_ now: Instant) {
        guard let trial else { return }
        if trial.isResumeSent, production == .paused { return endTrial(isComplete: true) }
        if trial.isOverdue(at: now), pendingCall?.what != .call(.resume) { endTrial(isComplete: false) }
    }

    mutating func endTrial(isComplete: Bool) {
        if trial.take() != nil { actions.append(.trialEnded(isComplete: isComplete)) }
    }
}
