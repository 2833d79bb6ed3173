// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Guard
import Logging
import NIOCore
import Networking
import Raft
import ReplicatedState
import Transactions
import Vocabulary

// Passes what nodeos and its gates report to the parts of the peer.

extension RunningPeer: NodeosObserver {
    var queue: QueueService? { transactions.queue }

    func standBy(_ change: RegionChange) {
        node.logger.critical("the region becomes standby: \(change.act?.reason ?? "")")
        regions.change(change)
    }

    func askRegion(_ question: BranchComparison.Question) {
        regions.beacon.blockID(for: question)?.assumeIsolated().whenSuccess { [weak self] id in
            self?.attachment?.handle(.group(.answeredByRegion(question, id)))
        }
    }

    func sendReport(to peer: PeerID?) { reports.sendReport(to: peer) }

    func reviewLeadership() { handOvers.consider(at: Clock.now()) }

    func activationEnded(_ id: Activation.ID, _ outcome: Activation.Outcome) { bootstrap?.ended(id, outcome) }

    func nodeosChanged(to status: NodeosStatus) {
        slots.nodeosChanged(to: status)
        transactions.follow()
        problems.nodeosChanged(to: status)
    }

    func nodeosWasPolled() { readiness.probe(Clock.now()) }

    func arrived(_ block: SignedBlockView) { transactions.arrived(block) }

    func submit(transaction: [UInt8], timeout: Duration) -> EventLoopFuture<TransactionTracker.Answer> {
        transactions.handIn(
            .sendTransaction, transaction, from: .unknown, wait: .committed, by: Clock.now() + timeout, over: nil)
    }
}
