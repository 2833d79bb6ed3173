// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Transactions

@Suite struct PendingReplyTests {
    private let first = PendingReply.Run(term: 1, orphanedBlocks: 0)

    @Test(arguments: [0, 1] as [UInt64]) func theCommitOfAnotherBlockReleasesNoReply(orphanedBlocks: UInt64) {
        let reply = NodeosReply(status: 500, body: Array(#"{"error":{"code":3050003}}"#.utf8))
        let facts = PendingReply.Facts(
            run: .init(term: 1, orphanedBlocks: orphanedBlocks), committedSlot: BlockTimestamp(slot: 10),
            isBlockOpen: false, hasOtherProducers: false, mayProduce: { true })
        let outcome = PendingReply(reply, since: first, revealsTrace: true).outcomeAfterWait(sawCommit: true, facts)
        #expect((outcome == .answered(reply)) == (orphanedBlocks == 0))
    }

    /// Whether a trace from the slot after the committed one leaves while another block is signed.
    private func leavesAtOnce(in term: Term, hasOtherProducers: Bool) -> Bool {
        let trace = #"{"block_time":"\#(BlockTimestamp(slot: 11))","except":null}"#
        let text = #"{"transaction_id":"\#(Checksum256.zero)","processed":\#(trace)}"#
        let reply = PendingReply(NodeosReply(status: 202, body: Array(text.utf8)), since: first, revealsTrace: true)
        let facts = PendingReply.Facts(
            run: .init(term: term, orphanedBlocks: 0), committedSlot: BlockTimestamp(slot: 10), isBlockOpen: true,
            hasOtherProducers: hasOtherProducers, mayProduce: { true })
        return reply.outcomeAtOnce(facts) != nil
    }

    @Test func aSlotIsProofOnlyIfNoOtherBlockCanHaveIt() {
        #expect(leavesAtOnce(in: 1, hasOtherProducers: false))
        #expect(!leavesAtOnce(in: 2, hasOtherProducers: false))
        #expect(!leavesAtOnce(in: 1, hasOtherProducers: true))
    }
}
