// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// A response of the leader's nodeos that has not left the peer yet. nodeos executes transactions on top of its last
/// signed block, which the group may never commit. A response that rests on such a block waits for its commit.
package struct PendingReply {
    package typealias Outcome = TransactionTracker.Outcome

    /// While this stays the same, each block that the gate signs is the next one to be committed.
    package struct Run: Equatable {
        let term: Term
        let givenUpBlocks: UInt64

        package init(term: Term, givenUpBlocks: UInt64) { (self.term, self.givenUpBlocks) = (term, givenUpBlocks) }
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
