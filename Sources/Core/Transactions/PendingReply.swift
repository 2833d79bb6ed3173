// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// A response of the leader's nodeos that has not left the peer yet.
///
/// Rule "reply waits": nodeos's reply to a transaction leaves only when the block on which it ran is committed, and is
/// dropped if the gate has stopped waiting for a signed block's commit meanwhile. After a start, nodeos may have an
/// earlier process's block until the gate has confirmed its head (`SignaturePermit.mayHaveOpenBlock`).
///
/// Say leader 1 signs 101a, which empties an account, and nodeos refuses a payment from that account on top of 101a.
/// The leader is cut off, and peer 2 commits 101b, in which the account still has its funds. The reply would have shown
/// the client a state that the chain never had.
package struct PendingReply {
    package typealias Outcome = TransactionTracker.Outcome

    /// While this stays the same, each block that the gate signs is the next one to be committed.
    package struct Run: Equatable, Sendable {
        let term: Term
        let orphanedBlocks: UInt64

        package init(term: Term, orphanedBlocks: UInt64) { (self.term, self.orphanedBlocks) = (term, orphanedBlocks) }
    }

    package struct Facts {
        package let run: Run
        /// The slot of the group's last committed block.
        let committedSlot: BlockTimestamp?
        /// nodeos may have a signed block that is not committed yet.
        let isBlockOpen: Bool
        let hasOtherProducers: Bool
        /// A function, because most responses do not need it.
        let mayProduce: () -> Bool

        package init(
            run: Run, committedSlot: BlockTimestamp?, isBlockOpen: Bool, hasOtherProducers: Bool,
            mayProduce: @escaping () -> Bool
        ) {
            (self.run, self.committedSlot) = (run, committedSlot)
            (self.isBlockOpen, self.hasOtherProducers, self.mayProduce) = (isBlockOpen, hasOtherProducers, mayProduce)
        }
    }

    package static let longestWait = Duration.seconds(2)

    private let reply: NodeosReply
    private let run: Run
    private let revealsTrace: Bool

    /// - Parameters:
    ///   - run: the one in which nodeos was given the transaction.
    ///   - revealsTrace: false if the caller passes a trace on only after the commit of its block.
    package init(_ reply: NodeosReply, since run: Run, revealsTrace: Bool) {
        (self.reply, self.run, self.revealsTrace) = (reply, run, revealsTrace)
    }

    /// Nil: wait for the next committed block, for at most `longestWait`.
    package func outcomeAtOnce(_ facts: Facts) -> Outcome? {
        let isExecuted = if case .executed = NodeosVerdict(reply) { true } else { false }
        // The slot proves nothing if two blocks may have it: those of two leaders, or of a Spring that has changed branch.
        let isSlotUnique = facts.run == run && !(facts.hasOtherProducers && facts.isBlockOpen)
        let followsHead = isSlotUnique && reply.slot.map { $0.slot &- 1 == facts.committedSlot?.slot } ?? false
        if isExecuted, !revealsTrace || followsHead { return .answered(reply) }
        return facts.isBlockOpen ? nil : outcomeAfterWait(sawCommit: true, facts)
    }

    package func outcomeAfterWait(sawCommit: Bool, _ facts: Facts) -> Outcome {
        guard sawCommit else { return .unknown("the block before it was not committed") }
        let stillProduces = facts.run == run && facts.mayProduce()
        return stillProduces ? .answered(reply) : .unknown("production was interrupted on the way")
    }
}
