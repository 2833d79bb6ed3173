// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NodeosFaults
import Raft
import Testing

@testable import Transactions

/// The peer has started at block 105, and a client sends a transaction that an earlier block may have.
@Suite struct ProvedAnswerTests {
    private let stage = Stage(leader: 1)
    private let unsupportedOption = NodeosReply(status: 500, body: Array(#"{"error":{"code":3100008}}"#.utf8))

    init() { for number in UInt32(105)...110 { stage.commit(number, []) } }

    private func answer(to transaction: UnpackedTransaction?, after reply: NodeosReply) -> TransactionTracker.Answer? {
        stage.handIn(1, transaction)
        return stage.answers(stage.step(.outcome(1, .answered(reply))))[1]
    }

    private func unknownRefusal(in answer: TransactionTracker.Answer?) -> NodeosReply? {
        if case .unknown(let unknown) = answer { unknown.refusal } else { nil }
    }

    private func isExpired(_ answer: TransactionTracker.Answer?) -> Bool {
        if case .expired = answer { true } else { false }
    }

    @Test(arguments: [false, true]) func expiredWithoutProofIsUnknownAtOnce(isReadable: Bool) {
        let transaction = trx(1, expires: stage.time(104), after: stage.reference(90).id)
        #expect(unknownRefusal(in: answer(to: isReadable ? transaction : nil, after: tooOld)) == tooOld)
    }

    @Test func expiredWithProofIsTheTrackersOwnAnswer() {
        #expect(isExpired(answer(to: trx(1, expires: stage.time(108), after: stage.reference(105).id), after: tooOld)))
    }

    @Test(arguments: [90, 105] as [UInt32]) func expiredWaitsForALaterBlock(reference: UInt32) {
        #expect(
            answer(to: trx(1, expires: stage.time(110), after: stage.reference(reference).id), after: tooOld) == nil)
        let answer = stage.answers(stage.commit(111, []))[1]
        #expect(reference == 105 ? isExpired(answer) : unknownRefusal(in: answer) == tooOld)
    }

    @Test func anExpirationInATraceNeedsTheProofToo() {
        let trace = NodeosReply(status: 202, body: Array(#"{"processed":{"except":{"code":3040005}}}"#.utf8))
        #expect(unknownRefusal(in: answer(to: trx(1, expires: stage.time(104)), after: trace)) == trace)
    }

    @Test(arguments: [90, 105] as [UInt32]) func aRefusalBeforeTheDuplicateCheckNeedsTheProof(reference: UInt32) {
        let answer = answer(to: trx(1, after: stage.reference(reference).id), after: unsupportedOption)
        #expect(
            reference == 105 ? answer == .nodeos(unsupportedOption) : unknownRefusal(in: answer) == unsupportedOption)
    }

    @Test func aRefusedExecutionIsItsOwnProof() {
        #expect(answer(to: trx(1), after: refusal(500)) == .nodeos(refusal(500)))
    }

    @Test(arguments: ErrorAnswer.tooSlow) func anErrorOfTheMachineCountsOnlyTheThirdTime(error: ErrorAnswer) {
        stage.handIn(1, trx(1))
        for attempt in UInt64(1)...2 {
            #expect(
                stage.step(.outcome(attempt, .answered(NodeosReply(error)))) == [stage.send(attempt + 1, to: 1, trx(1))]
            )
        }
        #expect(
            stage.answers(stage.step(.outcome(3, .answered(NodeosReply(error))))) == [1: .nodeos(NodeosReply(error))])
    }
}
