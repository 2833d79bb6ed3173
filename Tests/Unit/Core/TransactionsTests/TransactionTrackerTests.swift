// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import HeapModule
import Raft
import Testing
import Vocabulary

@testable import Transactions

@Suite struct HandOverTests {
    @Test func aTransactionIsSentOnlyOnceThereIsALeader() {
        let stage = Stage()
        #expect(stage.handIn(1, trx(1)) == [])
        #expect(stage.step(.leader(stage.leader(2))) == [stage.send(1, to: 2, trx(1))])
        #expect(stage.step(.leader(stage.leader(2))) == [])
        #expect(stage.handIn(2, trx(2)) == [stage.send(2, to: 2, trx(2))])
    }

    @Test func aClientWaitingForACommitIsNotAnsweredByAnExecution() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        #expect(stage.step(.outcome(1, executed(1))) == [])
        let place = stage.place(10, 1)
        #expect(
            stage.commit(10, [1]) == [
                .answer(1, .committed(place, reply: executedReply(1))), .ended(id(1), .committed, after: .zero),
            ])
        #expect(stage.tracker.waiting == 0 && stage.tracker.status.committed == 1)
        let found = stage.tracker.lookUp(id(1))
        #expect(found.state == .committed && found.receiptStatus == "executed" && found.notInBlocks == nil)
        #expect(found.blockID == place.block.id.hex && found.blockTime == place.block.slot.instant)
    }

    @Test func aClientWaitingForExecutionGetsNodeossAnswerAndTrackingContinues() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), wait: .executed)
        #expect(stage.step(.outcome(1, executed(1))) == [.answer(1, .nodeos(executedReply(1)))])
        #expect(stage.tracker.waiting == 1)
        #expect(stage.sends(stage.step(.leader(stage.leader(3)))) == [1])
        // A later client with the same transaction is answered at once.
        #expect(stage.handIn(2, trx(1), wait: .executed) == [.answer(2, .nodeos(executedReply(1)))])
    }

    @Test func aBlockThatIsCommittedBeforeNodeosAnswersCounts() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        #expect(stage.answers(stage.commit(10, [1])) == [1: .committed(stage.place(10, 1), reply: nil)])
        #expect(stage.step(.outcome(1, executed(1))) == [])
    }

    @Test func aRefusalIsReturnedAtOnceAndUnchanged() {
        for status in [400, 500, 202] {
            let stage = Stage(leader: 2)
            stage.handIn(1, trx(1))
            let no = refusal(status)
            #expect(
                stage.step(.outcome(1, .answered(no))) == [
                    .answer(1, .nodeos(no)), .ended(id(1), .rejected, after: .zero),
                ])
            #expect(stage.tracker.waiting == 0 && stage.tracker.waitingBytes == 0)
        }
    }

    @Test func aDuplicateIsNoFailure() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        #expect(stage.step(.outcome(1, .answered(duplicate))) == [])
        #expect(stage.answers(stage.commit(10, [1])) == [1: .committed(stage.place(10, 1), reply: nil)])
    }

    @Test func aTransactionThatIsCommittedAlreadyIsAnsweredFromTheIndex() {
        let stage = Stage(leader: 2)
        stage.commit(10, [1])
        #expect(stage.handIn(1, trx(1)) == [.answer(1, .committed(stage.place(10, 1), reply: nil))])
        #expect(stage.handIn(2, trx(1), wait: .executed) == [.answer(2, .committed(stage.place(10, 1), reply: nil))])
    }

    @Test func onlyClientsWithTheSameBodyShareAnAttempt() {
        let stage = Stage(leader: 2)
        #expect(stage.sends(stage.handIn(1, trx(1))) == [1])
        #expect(stage.sends(stage.handIn(2, trx(1))) == [])
        // nodeos may refuse other signatures, but the transaction is the same.
        #expect(stage.sends(stage.handIn(3, trx(1), body: [9])) == [1])
        #expect(stage.answers(stage.step(.outcome(2, .answered(refusal(500))))) == [:])
        stage.step(.outcome(1, executed(1)))
        let answer = TransactionTracker.Answer.committed(stage.place(10, 1), reply: executedReply(1))
        #expect(
            stage.answers(stage.commit(10, [1])) == [
                1: answer, 2: answer, 3: .committed(stage.place(10, 1), reply: nil),
            ])
    }

    @Test func anIDThatOnlyNodeosKnowsIsLearnt() {
        let stage = Stage(leader: 2)
        stage.handIn(1, nil, body: [7])
        stage.step(.outcome(1, executed(1)))
        #expect(stage.answers(stage.commit(10, [1])).keys.sorted() == [1])

        // The block may be there before the answer.
        stage.handIn(2, nil, body: [8])
        stage.commit(11, [2])
        #expect(
            stage.answers(stage.step(.outcome(2, executed(2)))) == [
                2: .committed(stage.place(11, 2), reply: executedReply(2))
            ])

        // Without an id there is nothing to wait for.
        stage.handIn(3, nil, body: [9])
        let facts = stage.answers(stage.step(.outcome(3, .answered(duplicate))))[3]?.unknown
        #expect(facts?.refusal == duplicate && facts?.mayBeHandedIn == true && stage.tracker.waiting == 0)
    }

    @Test func nodeossIDOverridesTheIDFromTheBody() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.step(.outcome(1, executed(2)))
        #expect(stage.answers(stage.commit(10, [1])) == [:])
        #expect(stage.answers(stage.commit(11, [2])).keys.sorted() == [1])
    }

    @Test func afterARejectedAttemptOneTransactionIsRetriedBeforeTheRest() {
        let stage = Stage(leader: 2)
        for number in 1...4 { stage.handIn(UInt64(number), trx(UInt64(number))) }
        for attempt: UInt64 in 1...4 { #expect(stage.step(.outcome(attempt, .notTaken("not yet"))) == []) }
        #expect(stage.tracker.nextWake == stage.now + .milliseconds(20))
        stage.wait(.milliseconds(19))
        #expect(stage.step(.tick) == [])
        stage.wait(.milliseconds(1))
        #expect(stage.sends(stage.step(.tick)).count == 1)
        // A second rejection doubles the pause before the next attempt.
        #expect(stage.step(.outcome(5, .notTaken("not yet"))) == [])
        #expect(stage.tracker.nextWake == stage.now + .milliseconds(40))
        stage.wait(.milliseconds(40))
        #expect(stage.sends(stage.step(.tick)).count == 1)
        #expect(stage.sends(stage.step(.outcome(6, .answered(duplicate)))).count == 3)
    }

    @Test func concurrentAttemptsAreBounded() {
        var bounds = TransactionTracker.Bounds()
        bounds.attempts = 3
        let stage = Stage(leader: 2, bounds: bounds)
        let sent = (1...5).map { stage.sends(stage.handIn($0, trx($0))).count }
        #expect(sent == [1, 1, 1, 0, 0])
        #expect(stage.sends(stage.step(.outcome(2, executed(2)))) == [4])
        // An attempt still counts when its block is committed before the answer.
        stage.commit(10, [1])
        #expect(stage.sends(stage.step(.tick)) == [])
        #expect(stage.sends(stage.step(.outcome(1, executed(1)))) == [5])
    }

    @Test func aTransactionInNoBlockIsResentToTheSameLeader() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), timeout: .seconds(300))
        stage.step(.outcome(1, executed(1)))
        for (seconds, attempt) in [(3, UInt64(2)), (6, 3), (12, 4), (24, 5), (24, 6)] {
            stage.wait(.seconds(seconds) - .milliseconds(1))
            #expect(stage.step(.tick) == [])
            stage.wait(.milliseconds(1))
            #expect(stage.step(.tick) == [stage.send(attempt, to: 2, trx(1))], "after \(seconds) s")
            #expect(stage.step(.outcome(attempt, .answered(duplicate))) == [])
        }
        // The first trace is kept.
        let answer = TransactionTracker.Answer.committed(stage.place(10, 1), reply: executedReply(1))
        #expect(stage.answers(stage.commit(10, [1])) == [1: answer])
        #expect(stage.tracker.status.repeated == 5)
    }

    @Test func aTransactionWithAnUnknownOutcomeIsResentSoon() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        #expect(stage.step(.outcome(1, .unknown("closed"))) == [])
        stage.wait(.milliseconds(250))
        #expect(stage.sends(stage.step(.tick)) == [1])
    }
}

@Suite struct LeaderChangeTests {
    @Test func waitingTransactionsAreSentToTheNewLeaderInOrder() {
        let stage = Stage(leader: 2)
        for number: UInt64 in 1...4 { stage.handIn(number, trx(number)) }
        stage.step(.outcome(1, executed(1)))
        stage.step(.outcome(2, .unknown("closed")))
        stage.step(.outcome(3, .notTaken("no")))
        #expect(stage.step(.leader(nil)) == [])
        let actions = stage.step(.leader(stage.leader(3)))
        #expect(stage.sends(actions) == [1, 2, 3, 4])
        #expect(actions.contains(.resent(3, stage.leader(3))))
    }

    @Test func aNewTermOfTheSameLeaderIsAnotherLeader() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.step(.outcome(1, executed(1)))
        #expect(stage.sends(stage.step(.leader(.init(peer: PeerID(2), term: 9)))) == [1])
    }

    @Test func aLateRefusalByAnEarlierLeaderIsIgnored() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.step(.leader(stage.leader(3)))
        #expect(stage.step(.outcome(1, .answered(refusal(500)))) == [])
        for block: UInt32 in 10...14 { #expect(stage.commit(block, []) == []) }
        #expect(stage.step(.outcome(2, executed(1))) == [])
        #expect(stage.answers(stage.commit(15, [1])).count == 1)
    }

    @Test func theTraceOfAnEarlierLeaderIsKeptWhenTheNewOneHasIt() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.step(.leader(stage.leader(3)))
        stage.step(.outcome(1, executed(1)))
        stage.step(.outcome(2, .answered(duplicate)))
        let answer = TransactionTracker.Answer.committed(stage.place(10, 1), reply: executedReply(1))
        #expect(stage.answers(stage.commit(10, [1])) == [1: answer])
    }

    @Test func hangingCallsToAnEarlierLeaderDoNotCountAgainstTheLimit() {
        var bounds = TransactionTracker.Bounds()
        bounds.attempts = 2
        let stage = Stage(leader: 2, bounds: bounds)
        stage.handIn(1, trx(1))
        stage.handIn(2, trx(2))
        #expect(stage.sends(stage.step(.leader(stage.leader(3)))) == [1, 2])
    }

    @Test func aCommittedBlockOverridesARefusal() {
        for last: UInt32 in 10...11 {
            let stage = Stage(leader: 2)
            stage.handIn(1, trx(1))
            stage.step(.outcome(1, executed(1)))
            stage.step(.leader(stage.leader(3)))
            stage.step(.outcome(2, .answered(refusal(500))))
            if last == 11 { stage.commit(10, []) }
            let answer = TransactionTracker.Answer.committed(stage.place(last, 1), reply: executedReply(1))
            #expect(stage.answers(stage.commit(last, [1])) == [1: answer])
        }
    }

    @Test func aRefusedTransactionStillWaitsWhenAnotherLeads() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.step(.outcome(1, executed(1)))
        stage.step(.leader(stage.leader(3)))
        stage.step(.outcome(2, .answered(refusal(500))))
        stage.step(.leader(stage.leader(2)))
        #expect(stage.commit(10, []) == [] && stage.commit(11, []) == [])
        #expect(stage.tracker.waiting == 1)
    }
}

@Suite struct ExpiryTests {
    @Test func aTransactionExpiresOnlyWithALaterBlock() {
        let stage = Stage(leader: 2)
        stage.commit(2, [])
        stage.handIn(1, trx(1, expires: stage.time(10)))
        stage.step(.outcome(1, executed(1)))
        stage.step(.leader(stage.leader(3)))
        // nodeos's clock decides nothing.
        #expect(stage.step(.outcome(2, .answered(tooOld))) == [])
        #expect(stage.commit(10, []) == [])
        let fate = TransactionTracker.Expired(
            id: id(1), expiration: stage.time(10), passedBy: stage.reference(11), since: stage.reference(2))
        #expect(
            stage.commit(11, []) == [.answer(1, .expired(fate)), .ended(id(1), .expired, after: .zero)])
        let found = stage.tracker.lookUp(id(1))
        #expect(found.state == .expired && found.expiration == UTCInstant(seconds: stage.time(10)))
        #expect(found.notInBlocks == BlockRange(from: 2, to: 11, toTime: stage.reference(11).slot.instant))
        // A client that resubmits it gets the same answer.
        #expect(stage.handIn(2, trx(1, expires: stage.time(10))) == [.answer(2, .expired(fate))])
    }

    @Test func aBlockAtTheExpirationTimeMayHoldTheTransaction() {
        let stage = Stage(leader: 2)
        stage.commit(2, [])
        stage.handIn(1, trx(1, expires: stage.time(10)))
        #expect(stage.answers(stage.commit(10, [1])) == [1: .committed(stage.place(10, 1), reply: nil)])
    }

    @Test func withoutALeaderATransactionExpiresWithTheNextLeadersFirstBlock() {
        let stage = Stage()
        stage.commit(2, [])
        stage.handIn(1, trx(1, expires: stage.time(10)), timeout: .seconds(300))
        stage.wait(.seconds(200))
        #expect(stage.step(.tick) == [])
        #expect(stage.answers(stage.commit(400, [])).count == 1)
        #expect(stage.tracker.lookUp(id(1)).state == .expired)
    }

    @Test func theOutcomeIsUnknownIfEarlierBlocksMayHoldTheTransaction() {
        // The blocks that are known begin at 1000, and are no older than a transaction may be.
        let stage = Stage(leader: 2)
        stage.commit(1000, [])
        stage.handIn(1, trx(1, expires: stage.time(1010)))
        stage.step(.outcome(1, .answered(duplicate)))
        #expect(stage.commit(1011, []) == [])
        stage.wait(.seconds(30))
        let unknown = stage.answers(stage.step(.tick))[1]
        guard case .unknown(let facts) = unknown else {
            Issue.record("\(String(describing: unknown))")
            return
        }
        #expect(facts.blocks == BlockRange(from: 1000, to: 1011, toTime: stage.reference(1011).slot.instant))
        #expect(facts.id == id(1) && facts.mayBeHandedIn && !facts.isShuttingDown)
        let found = stage.tracker.lookUp(id(1))
        #expect(found.state == .unknownHere && found.notInBlocks == facts.blocks)
    }

    @Test func noTransactionExpiresAcrossAGap() {
        for isGap in [true, false] {
            let stage = Stage(leader: 2)
            stage.commit(2, [])
            stage.handIn(1, trx(1, expires: stage.time(1010)))
            stage.step(.outcome(1, executed(1)))
            if isGap {
                stage.step(.gap)
            } else {
                var unreadable = stage.block(500)
                unreadable.isWhole = false
                stage.step(.committed(unreadable))
            }
            stage.commit(1005, [])
            #expect(stage.answers(stage.commit(1011, [])) == [:], "gap \(isGap)")
            #expect(stage.tracker.index.first == stage.reference(1005))
        }
    }

    /// Another region continued without the last blocks. The transactions that were committed or expired in them may
    /// yet appear in its blocks.
    @Test func outcomesInOrphanedBlocksBecomeUnknown() {
        for isOrphaned in [true, false] {
            let stage = Stage(leader: 2)
            stage.commit(2, [])
            stage.handIn(1, trx(1, expires: stage.time(1010)))
            stage.handIn(2, trx(2, expires: stage.time(1200)))
            stage.step(.outcome(1, executed(1)))
            stage.commit(1009, [2])
            stage.commit(1011, [])
            #expect(stage.tracker.lookUp(id(1)).state == .expired && stage.tracker.lookUp(id(2)).state == .committed)
            stage.step(isOrphaned ? .orphaned : .gap)
            #expect(stage.tracker.lookUp(id(2)) == TransactionDocument(transactionID: "\(id(2))", state: .unknownHere))
            // Missing blocks do not undo what was known.
            #expect(stage.tracker.lookUp(id(1)).state == (isOrphaned ? .unknownHere : .expired))
            #expect((stage.tracker.lookUp(id(1)).notInBlocks == nil) == isOrphaned)
            stage.commit(1020, [])
            #expect(stage.tracker.index.first == stage.reference(1020))
        }
    }

    @Test func withoutTheOtherProducersBlocksNothingExpires() {
        let stage = Stage(leader: 2, source: .ownBlocks)
        stage.commit(2, [])
        stage.handIn(1, trx(1, expires: stage.time(10)))
        stage.step(.outcome(1, executed(1)))
        #expect(stage.commit(11, []) == [])
        #expect(stage.tracker.lookUp(id(2)).notInBlocks == nil, "other producers' blocks lie in between")
        stage.wait(.seconds(30))
        guard case .unknown = stage.answers(stage.step(.tick))[1] else {
            Issue.record("it is not unknown")
            return
        }
        #expect(stage.tracker.waiting == 0)
    }
}

@Suite struct WaitingTests {
    @Test func aClientGetsUnknownAtItsDeadlineAndTrackingContinues() {
        let stage = Stage(leader: 2)
        stage.commit(2, [])
        stage.handIn(1, trx(1), timeout: .seconds(1))
        stage.step(.outcome(1, .notTaken("peer 2 does not produce now: lease_wait")))
        stage.step(.leader(nil))
        stage.wait(.milliseconds(999))
        #expect(stage.step(.tick) == [])
        stage.wait(.milliseconds(1))
        let blocks = BlockRange(from: 2, to: 2, toTime: stage.reference(2).slot.instant)
        let unknown = TransactionTracker.Unknown(
            id: id(1), expiration: farOff, mayBeHandedIn: false, trouble: "peer 2 does not produce now: lease_wait",
            blocks: blocks, isShuttingDown: false)
        #expect(stage.step(.tick) == [.answer(1, .unknown(unknown))])
        let found = stage.tracker.lookUp(id(1))
        #expect(found.state == .waiting && found.handedIn == false && found.notInBlocks == blocks)
        #expect(found.expiration == UTCInstant(seconds: farOff))
        #expect(stage.sends(stage.step(.leader(stage.leader(3)))) == [1])
        #expect(stage.commit(10, [1]) == [.ended(id(1), .committed, after: .seconds(1))])
        #expect(stage.tracker.lookUp(id(1)).blockNum == 10 && stage.tracker.index[id(1)] == stage.place(10, 1))
    }

    @Test func aClientThatGoesAwayFreesItsPlaceAndTheTransactionGoesOn() {
        var bounds = TransactionTracker.Bounds()
        bounds.waiting = 2
        let stage = Stage(leader: 2, bounds: bounds)
        stage.handIn(1, trx(1))
        stage.handIn(2, trx(1))
        guard case .overloaded? = stage.answers(stage.handIn(3, trx(1)))[3] else {
            Issue.record("a third client waits")
            return
        }
        #expect(stage.step(.gone(1)) == [])
        #expect(stage.handIn(4, trx(1)) == [])
        stage.step(.gone(2))
        stage.step(.gone(4))
        #expect(stage.tracker.waiting == 1)
        #expect(stage.sends(stage.step(.leader(stage.leader(3)))) == [1])
        #expect(stage.commit(10, [1]) == [.ended(id(1), .committed, after: .zero)])
    }

    @Test func withoutAClientAndAnIDThereIsNothingToWaitFor() {
        let stage = Stage(leader: 2)
        stage.handIn(1, nil, body: [1])
        stage.step(.gone(1))
        #expect(stage.tracker.waiting == 0 && stage.tracker.waitingBytes == 0)
        stage.handIn(2, nil, body: [2], timeout: .seconds(1))
        stage.wait(.seconds(1))
        #expect(stage.answers(stage.step(.tick)).count == 1)
        #expect(stage.tracker.waiting == 0)
    }

    @Test(arguments: [false, true]) func oneTransactionHasFewBodiesAndClients(hasOneBody: Bool) {
        let stage = Stage(leader: 2)
        let refused = (1...UInt8(20)).filter { number in
            let ticket = UInt64(number)
            return stage.answers(stage.handIn(ticket, trx(1), body: [hasOneBody ? 0 : number]))[ticket] != nil
        }
        #expect(refused == [17, 18, 19, 20] && stage.tracker.status.overloaded == 4)
        #expect(stage.answers(stage.handIn(21, trx(2))).isEmpty)
        #expect(stage.answers(stage.commit(10, [1])).count == 16)
    }

    @Test func bodiesThatNobodyWaitsForKeepNoOtherOut() {
        let stage = Stage(leader: 2)
        for number in 1...UInt8(40) {
            #expect(stage.answers(stage.handIn(UInt64(number), trx(1), body: [number])).isEmpty)
            stage.step(.gone(UInt64(number)))
        }
        #expect(stage.tracker.waiting == 16 && stage.tracker.lookUp(id(1)).handedIn == true)
    }

    @Test func aTransactionBeyondTheBoundsIsRefusedWithoutEffect() {
        var bounds = TransactionTracker.Bounds()
        (bounds.waiting, bounds.bytes) = (2, 10)
        let stage = Stage(leader: 2, bounds: bounds)
        stage.handIn(1, trx(1), body: [1, 1, 1, 1, 1, 1])
        #expect(stage.handIn(2, trx(2), body: [2, 2, 2, 2, 2]) == [.answer(2, .overloaded(waiting: 1, bytes: 6))])
        stage.handIn(3, trx(3), body: [3])
        #expect(stage.handIn(4, trx(4), body: [4]) == [.answer(4, .overloaded(waiting: 2, bytes: 7))])
        #expect(stage.tracker.status.overloaded == 2 && stage.tracker.status.handedIn == 2)
        stage.commit(10, [1])
        #expect(stage.answers(stage.handIn(5, trx(5), body: [5])) == [:])
    }

    @Test func repliesBeyondTheByteLimitAreNotKept() {
        var bounds = TransactionTracker.Bounds()
        bounds.replyBytes = executedReply(1).body.count + 10
        let stage = Stage(leader: 2, bounds: bounds)
        stage.handIn(1, trx(1))
        stage.handIn(2, trx(2))
        stage.step(.outcome(1, executed(1)))
        stage.step(.outcome(2, executed(2)))
        #expect(
            stage.answers(stage.commit(10, [1, 2])) == [
                1: .committed(stage.place(10, 1), reply: executedReply(1)),
                2: .committed(stage.place(10, 2, at: 1), reply: nil),
            ])
        // The space of its reply is free again.
        stage.handIn(3, trx(3))
        stage.step(.outcome(3, executed(3)))
        #expect(
            stage.answers(stage.commit(11, [3])) == [3: .committed(stage.place(11, 3), reply: executedReply(3))])
    }

    @Test func allClientsAreAnsweredAtShutdown() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.handIn(2, trx(2), wait: .executed)
        stage.step(.outcome(1, executed(1)))
        let answers = stage.answers(stage.step(.shutDown))
        #expect(answers.keys.sorted() == [1, 2])
        for answer in answers.values {
            guard case .unknown(let facts) = answer, facts.isShuttingDown else {
                Issue.record("\(answer)")
                continue
            }
        }
        guard case .overloaded? = stage.answers(stage.handIn(3, trx(3)))[3] else {
            Issue.record("one more is taken")
            return
        }
    }

    @Test func timersOfFinishedClientsAreNotKept() {
        var bounds = TransactionTracker.Bounds()
        bounds.waiting = 10
        let stage = Stage(leader: 2, bounds: bounds)
        for number: UInt64 in 1...10_000 {
            stage.handIn(number, trx(number), timeout: .seconds(300))
            stage.step(.outcome(number, executed(number)))
            stage.commit(UInt32(number), [number])
        }
        #expect(stage.tracker.alarms.count <= 4 * 10 + 1)
        #expect(stage.tracker.waiting == 0)
    }
}
