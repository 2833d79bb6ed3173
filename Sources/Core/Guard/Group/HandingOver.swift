// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Leadership
import Raft
import ReplicatedState

// Gives `HandOverPolicy` its facts, and drains before leadership or the region changes.

extension NodeosGuard {
    package func handOverFacts(_ facts: Facts) -> HandOverPolicy.Facts {
        var result = HandOverPolicy.Facts(wallClock: facts.wallClock)
        result.isHandingOver = drain.isBusy
        result.nodeos = diagnosis(facts)
        result.peersWithBetterNodeos = peersWithBetterNodeos(facts)
        result.isInTurn = turnEndsIn(facts) ?? .zero != .zero
        return result
    }

    /// Must be called after anything that may have given a leader a reason to hand over.
    mutating func reviewLeadership(_ facts: Facts) {
        watchStalls(facts)
        if facts.isLeader { actions.append(.reviewLeadership) }
    }

    mutating func handOver(to successor: PeerID, after diagnosis: Diagnosis, _ facts: Facts) {
        guard diagnosis.isUrgent else { return beginDrain(for: .transfer(to: successor), facts) }
        if diagnosis.isBlockOverdue || diagnosis.onlyLacksBlocks { noteMissingBlocks(isProved: false, facts) }
        drain.begin(for: .transfer(to: successor), expectsBlock: false, at: facts.now)
        advanceDrain(facts, nodeosHangs: diagnosis.isBlockOverdue)
    }

    mutating func beginDrain(for purpose: Drain.Purpose, _ facts: Facts) {
        let isProducing = obstacleToProducing(facts) == nil && status.isReadyToProduce
        drain.begin(for: purpose, expectsBlock: isProducing && purpose != .regionChange(isSwitch: false), at: facts.now)
        advanceDrain(facts)
    }

    mutating func advanceDrain(_ facts: Facts, nodeosHangs: Bool = false) {
        guard drain.nextWake != nil else { return }
        let awaitsCommit = outstandingDigest != nil && status.isReachable && !nodeosHangs
        let drained = drain.advance(awaitsCommit: awaitsCommit, at: facts.now)
        followGroup(facts)
        for purpose in drained {
            switch purpose {
            case .transfer(let successor): actions.append(.perform(.transfer(to: successor)))
            case .renewTerm: actions.append(.perform(.renewTerm))
            case .regionChange, .shutDown: actions.append(.drained(purpose))
            }
        }
    }

    mutating func transferEnded(_ outcome: TransferOutcome, _ facts: Facts) {
        // A second transfer that was refused says nothing about the first.
        guard outcome != .busy, drain.isDraining else { return }
        if facts.replica.raft.transfer == nil, !facts.replica.isShuttingDown { endDrain(facts) }
    }

    mutating func endDrain(_ facts: Facts) {
        drain.end()
        followGroup(facts)
    }
}
