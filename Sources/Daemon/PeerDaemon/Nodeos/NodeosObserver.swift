// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Guard
import NIOCore
import Raft
import ReplicatedState
import Transactions

/// What `NodeosAttachment` tells and asks the other parts of the peer.
protocol NodeosObserver: AnyObject {
    /// nil if no message queue is configured. The gates keep the order of its transactions.
    var queue: QueueService? { get }

    // The actions and notices of `NodeosGuard` with these names.
    func standBy(_ change: RegionChange)
    func askRegion(_ question: BranchComparison.Question)
    func sendReport(to peer: PeerID?)
    func reviewLeadership()
    func activationEnded(_ id: Activation.ID, _ outcome: Activation.Outcome)
    func nodeosChanged(to status: NodeosStatus)

    /// A round of `NodeosPoller` has ended.
    func nodeosWasPolled()
    /// Another producer's block came through the p2p gate for the first time. Nobody has verified it yet.
    func arrived(_ block: SignedBlockView)
    /// Sends a transaction of prodha's own, and completes when it is committed or has failed.
    func submit(transaction: [UInt8], timeout: Duration) -> EventLoopFuture<TransactionTracker.Answer>
}
