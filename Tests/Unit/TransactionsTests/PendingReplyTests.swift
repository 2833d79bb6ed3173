// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Transactions

@Suite struct PendingReplyTests {
    /// Whether a trace from the slot after the committed one leaves while another block is signed.
    private func leavesAtOnce(in term: Term, hasOtherProducers: Bool) -> Bool {
        let trace = #"{"block_time":"\#(BlockTimestamp(slot: 11))","except":null}"#
        let text = #"{"transaction_id":"\#(Checksum256.zero)","processed":\#(trace)}"#
        let reply = PendingReply(NodeosReply(status: 202, body: Array(text.utf8)), since: 1, revealsTrace: true)
        let facts = PendingReply.Facts(
            term: term, committedSlot: BlockTimestamp(slot: 10), isBlockOpen: true,
            hasOtherProducers: hasOtherProducers, mayProduce: { true })
        return reply.outcomeAtOnce(facts) != nil
    }

    @Test func aSlotIsProofOnlyIfNoOtherBlockCanHaveIt() {
        #expect(leavesAtOnce(in: 1, hasOtherProducers: false))
        #expect(!leavesAtOnce(in: 2, hasOtherProducers: false))
        #expect(!leavesAtOnce(in: 1, hasOtherProducers: true))
    }
}
