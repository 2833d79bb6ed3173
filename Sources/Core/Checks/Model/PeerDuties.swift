// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// What the work on one machine has to wait for, and what no wait there can end.

extension Finding {
    /// No wait on one machine ends what follows from another peer's fault.
    package var isOwn: Bool { (cause?.peer ?? peer) == peer }
}

extension StatusDocument {
    /// Nil without a p2p gate, which alone sees the votes.
    private var isVoting: Bool? {
        guard let nodeos, nodeos.p2p != nil else { return nil }
        let head = nodeos.head?.blockNum ?? 0
        return nodeos.finalizers.contains { head - min(head, $0.lastVoteBlockNum) <= Thresholds.votes }
    }

    /// Peer 1 hands over to peer 2, which activates its own key a minute later. If peer 1's nodeos stopped at once, the
    /// producer would not vote until peer 2 had noticed that, and the chain had taken the new key.
    package func votes(untilReplacedBy leader: StatusDocument) -> Bool {
        // Only a leader that may produce activates its key.
        guard let activation = leader.nodeos?.finalizerActivation, leader.production.regionActive,
            !leader.production.paused, isVoting ?? (nodeos?.finalizerActivation != nil)
        else { return false }
        return activation.state != .active || leader.isVoting == false
    }
}
