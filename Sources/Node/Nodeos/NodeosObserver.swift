// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import NIOCore
import Raft
import Transactions

/// What `NodeosAttachment` tells and asks the other parts of the peer.
protocol NodeosObserver: AnyObject {
    /// nil if no message queue is configured. The gates keep the order of its transactions.
    var queue: QueueService? { get }
    /// The p2p gate is to let blocks of the group's producers in that the log lacks, for the paused nodeos to verify.
    var admitsUncommittedBlocks: Bool { get }

    /// Called after the attachment has taken the new status into account.
    func nodeosChanged(to status: NodeosStatus)
    /// - Parameter ownTurns: for each turn of the new schedule, whether it is the group's.
    func scheduleChanged(ownTurns: [Bool])
    /// nodeos may now be able to tell which of the group's blocks the chain has kept.
    func verifyOwnBlocks()
    /// Somebody has sent a block above the group's head.
    func wasOffered(height: UInt32, at now: Instant)
    /// Another producer's block came through the p2p gate for the first time. Nobody has verified it yet.
    func arrived(_ block: SignedBlockView)
    /// Sends a transaction of prodha's own, and completes when it is committed or has failed.
    func submit(transaction: [UInt8], timeout: Duration) -> EventLoopFuture<TransactionTracker.Answer>
}
