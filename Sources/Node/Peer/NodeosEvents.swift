// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import NIOCore
import Raft
import Transactions

// Passes what nodeos and its gates report to the parts of the peer.

extension RunningPeer: NodeosObserver {
    var queue: QueueService? { transactions.queue }

    var admitsUncommittedBlocks: Bool { survivors.admitsUncommittedBlocks }

    func nodeosChanged(to status: NodeosStatus) {
        transactions.follow()
        reports.reportChangeOfHealth()
        reports.reportNewHeadIfUrgent()
        bootstrap?.follow(Clock.now())
        problems.nodeosChanged(to: status)
        handOvers.consider(at: Clock.now())
    }

    func scheduleChanged(ownTurns: [Bool]) { slots.scheduleChanged(ownTurns: ownTurns) }

    func verifyOwnBlocks() { slots.verifyBlocks() }

    func wasOffered(height: UInt32, at now: Instant) { survivors.listening.wasOffered(height: height, at: now) }

    func arrived(_ block: SignedBlockView) { transactions.arrived(block) }

    func submit(transaction: [UInt8], timeout: Duration) -> EventLoopFuture<TransactionTracker.Answer> {
        transactions.handIn(
            .sendTransaction, transaction, from: .unknown, wait: .committed, timeout: timeout, over: nil)
    }
}
