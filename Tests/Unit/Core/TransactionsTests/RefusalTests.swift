// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import NodeosFaults
import Raft
import Testing

@testable import Transactions

extension TransactionTracker.Answer {
    var unknown: TransactionTracker.Unknown? { if case .unknown(let facts) = self { facts } else { nil } }
}

/// A client that gets "refused" or "expired" signs a new transaction, so the old one must never be in a block.
@Suite struct RefusalTests {
    private let refused = TransactionTracker.Outcome.answered(refusal(500))

    @Test(arguments: [
        executed(1), .unknown("closed"), .answered(duplicate), .answered(NodeosReply(status: 504, body: [])),
    ])
    func aRefusalAfterAnEarlierAttemptIsOnlyADetail(_ first: TransactionTracker.Outcome) {
        let stage = Stage(leader: 2)
        stage.commit(2, [])
        stage.handIn(1, trx(1, expires: stage.time(100)))
        stage.handIn(2, trx(1, expires: stage.time(100)), timeout: .seconds(300))
        stage.step(.outcome(1, first))
        stage.step(.leader(stage.leader(3)))
        #expect(stage.step(.outcome(2, refused)) == [])
        for number: UInt32 in 3...100 { #expect(stage.commit(number, []) == []) }
        stage.wait(.seconds(30))
        let facts = stage.answers(stage.step(.tick))[1]?.unknown
        #expect(facts?.refusal == refusal(500) && facts?.mayBeHandedIn == true)
        #expect(stage.answers(stage.commit(101, [])).keys.sorted() == [2])
        #expect(stage.tracker.lookUp(id(1)).state == .expired && stage.tracker.replyBytes == 0)
    }

    @Test(arguments: ErrorAnswer.refusals) func anOrdinaryRefusalComesBackAtOnce(_ error: ErrorAnswer) {
        let stage = Stage(leader: 2)
        stage.commit(2, [])
        stage.handIn(1, trx(1))
        let reply = NodeosReply(error)
        #expect(stage.answers(stage.step(.outcome(1, .answered(reply)))) == [1: .nodeos(reply)])
    }

    @Test(arguments: ErrorAnswer.ambiguous) func anErrorThatMayFollowTheEffectIsNoRefusal(_ error: ErrorAnswer) {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        #expect(stage.step(.outcome(1, .answered(NodeosReply(error)))) == [])
        #expect(stage.answers(stage.commit(10, [1])) == [1: .committed(stage.place(10, 1), reply: nil)])
    }

    private let generalError = NodeosReply(status: 500, body: Array(#"{"code":500,"error":{"code":8}}"#.utf8))

    private func resend(_ stage: Stage) {
        stage.wait(stage.tracker.bounds.maxResendDelay)
        stage.step(.tick)
    }

    @Test(arguments: [false, true]) func aRepeatedGeneralErrorEndsTheWaitUnlessNodeosHasIt(wasExecuted: Bool) {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), timeout: .seconds(300))
        stage.step(.outcome(1, wasExecuted ? executed(1) : .unknown("closed")))
        resend(stage)
        #expect(stage.step(.outcome(2, .answered(generalError))) == [])
        resend(stage)
        let facts = stage.answers(stage.step(.outcome(3, .answered(generalError))))[1]?.unknown
        #expect(facts?.refusal == (wasExecuted ? nil : generalError))
        #expect(stage.tracker.waiting == (wasExecuted ? 1 : 0))
    }

    @Test(arguments: [false, true]) func longBodiesAreRepeatedSlowlyAndHoldUpNoOther(hasNewLeader: Bool) {
        let stage = Stage(leader: 2)
        func sizes(_ actions: [TransactionTracker.Action]) -> [Int] {
            actions.compactMap { if case .send(_, _, _, let body) = $0 { body.count } else { nil } }
        }
        let long = [UInt8](repeating: 0, count: 2_000_000)
        stage.handIn(1, trx(1), body: long)
        stage.handIn(2, trx(2), body: long)
        stage.handIn(3, trx(3), body: [1])
        for attempt in 1...3 as ClosedRange<TransactionTracker.Attempt> {
            stage.step(.outcome(attempt, .unknown("closed")))
        }
        stage.now = stage.now + .seconds(1)
        #expect(sizes(stage.step(hasNewLeader ? .leader(.init(peer: PeerID(3), term: 9)) : .tick)) == [long.count, 1])
        stage.now = stage.now + .milliseconds(450)
        #expect(stage.tracker.nextWake == stage.now)
        #expect(sizes(stage.step(.tick)) == [long.count])
    }

    /// Two transactions have each had three attempts without an answer. Attempt 7 is on its way.
    private func stageWithFailures() -> Stage {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), body: [1])
        stage.handIn(2, trx(2), body: [2])
        for round in 0..<3 as Range<TransactionTracker.Attempt> {
            for attempt in 2 * round + 1...2 * round + 2 { stage.step(.outcome(attempt, .unknown("too long"))) }
            stage.now = stage.now + .milliseconds(250)
            #expect(stage.step(.tick).count == (round < 2 ? 2 : 1))
        }
        stage.now = stage.now + .milliseconds(20)
        return stage
    }

    @Test func transactionsThatKeepFailingGetATenthOfTheTime() {
        let stage = stageWithFailures()
        #expect(stage.step(.outcome(7, .unknown("too long"))) == [])
        stage.now = stage.now + .milliseconds(180)
        #expect(stage.tracker.nextWake == stage.now)
        #expect(stage.step(.tick).count == 1)
        let actions = stage.step(.leader(stage.leader(3)))
        #expect(actions == [.resent(2, stage.leader(3)), .send(9, to: PeerID(3), .sendTransaction, body: [1])])
    }

    @Test func neitherASuccessNorANewRequestWaitsForFailingTransactions() {
        let stage = stageWithFailures()
        stage.step(.leader(stage.leader(3)))
        #expect(stage.handIn(3, trx(2), body: [2]) == [.send(9, to: PeerID(3), .sendTransaction, body: [2])])
        stage.step(.outcome(9, .unknown("too long")))
        stage.now = stage.now + .seconds(1)
        #expect(stage.step(.tick) == [])
        #expect(stage.step(.outcome(8, executed(1))) == [.send(10, to: PeerID(3), .sendTransaction, body: [2])])
    }

    @Test(arguments: [(400, 1), (100, 6)])
    func aBodyThatStallsEachLeaderReachesOnlyTwo(milliseconds: Int, repetitions: Int) {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), body: [1])
        let sent = (3...8).count {
            stage.now = stage.now + .milliseconds(milliseconds)
            return !stage.step(.leader(stage.leader($0))).isEmpty
        }
        #expect(sent == repetitions && stage.tracker.waiting == 1)
    }

    @Test(arguments: [true, false])
    func afterSeveralSlowAttemptsEachRequestAllowsOneMore(isAccepted: Bool) {
        let stage = Stage(leader: 2)
        func isRepeated(after attempt: TransactionTracker.Attempt) -> Bool {
            stage.now = stage.now + .milliseconds(400)
            stage.step(.outcome(attempt, isAccepted ? executed(1) : .unknown("too long")))
            stage.now = stage.now + .seconds(24)
            return stage.step(.tick).contains(.send(attempt + 1, to: PeerID(2), .sendTransaction, body: [1]))
        }
        stage.handIn(1, trx(1), body: [1])
        let last: TransactionTracker.Attempt = isAccepted ? 4 : 2
        #expect((1...last).filter(isRepeated) == Array(1..<last))
        #expect(stage.handIn(2, trx(1), body: [1]) == [.send(last + 1, to: PeerID(2), .sendTransaction, body: [1])])
        #expect(!isRepeated(after: last + 1))
    }

    @Test(arguments: [("", 3), ("SIG_WA_", 1)])
    func longSignaturesAreRepeatedAtThePaceOfTheirCost(prefix: String, atOnce: Int) {
        let stage = Stage(leader: 2)
        let body = Array((prefix + String(repeating: "z", count: 20_000)).utf8)
        stage.handIn(1, trx(1), body: body)
        stage.handIn(2, trx(2), body: body)
        stage.handIn(3, trx(3), body: body)
        #expect(stage.step(.leader(stage.leader(3))).count { if case .send = $0 { true } else { false } } == atOnce)
    }

    @Test func theTimeWithoutALeaderMakesNoAttemptSlow() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), body: [1])
        for attempt in 1...4 as ClosedRange<TransactionTracker.Attempt> {
            stage.step(.leader(nil))
            stage.step(.outcome(attempt, .unknown("the link has ended")))
            stage.now = stage.now + .seconds(1)
            #expect(
                stage.step(.leader(stage.leader(3))).contains(
                    .send(attempt + 1, to: PeerID(3), .sendTransaction, body: [1])))
        }
    }

    @Test(arguments: [false, true]) func mereDuplicatesAreRepeatedOneAtATime(wereExecuted: Bool) {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), body: [1])
        stage.handIn(2, trx(2), body: [2])
        let duplicate = TransactionTracker.Outcome.answered(
            NodeosReply(status: 409, body: Array(#"{"error":{"code":3040008}}"#.utf8)))
        let sent = (0..<3 as Range<TransactionTracker.Attempt>).map { round in
            stage.step(.outcome(2 * round + 1, wereExecuted && round == 0 ? executed(1) : duplicate))
            stage.step(.outcome(2 * round + 2, wereExecuted && round == 0 ? executed(2) : duplicate))
            stage.now = stage.now + .seconds(12)
            return stage.step(.tick).count { if case .send = $0 { true } else { false } }
        }
        #expect(sent == [2, 2, wereExecuted ? 2 : 1])
    }

    @Test func aNewLeaderGetsBodiesWithErrorsLast() {
        let stage = Stage(leader: 2)
        let honest = [UInt8](repeating: 1, count: 500_000)
        stage.handIn(1, trx(1), body: [1])
        stage.step(.outcome(1, .answered(generalError)))
        stage.handIn(2, trx(2), body: honest)
        let actions = stage.step(.leader(stage.leader(3)))
        #expect(actions == [.resent(2, stage.leader(3)), .send(3, to: PeerID(3), .sendTransaction, body: honest)])
    }

    @Test func aBodyThatWasGivenUpStillKeepsAnotherFromBeingRefused() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), timeout: .seconds(300))
        stage.step(.outcome(1, .answered(generalError)))
        resend(stage)
        stage.handIn(2, trx(1), body: [9])
        #expect(stage.answers(stage.step(.outcome(2, .answered(generalError))))[1]?.unknown != nil)
        #expect(stage.step(.outcome(3, refused)) == [])
    }

    @Test func transactionsWithoutClientsThatHaveOnlyHadErrorsLeaveRoomForOthers() {
        var bounds = TransactionTracker.Bounds()
        bounds.waiting = 10
        let stage = Stage(leader: 2, bounds: bounds)
        for number: UInt64 in 1...20 {
            #expect(stage.answers(stage.handIn(number, trx(number))).isEmpty)
            let busy = TransactionTracker.Outcome.answered(NodeosReply(status: 429, body: []))
            stage.step(.outcome(number, number == 20 ? executed(number) : busy))
            stage.step(.gone(number))
        }
        #expect(stage.tracker.waiting == 6 && stage.tracker.lookUp(id(20)).state == .waiting)
    }

    @Test func twoBodiesOfOneTransactionAreRefusedTogether() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.handIn(2, trx(1), body: [9])
        #expect(stage.step(.outcome(1, refused)) == [])
        #expect(
            stage.answers(stage.step(.outcome(2, refused))) == [1: .nodeos(refusal(500)), 2: .nodeos(refusal(500))])
        #expect(stage.tracker.waiting == 0)
    }

    @Test func aRefusedBodyIsNotFinalWhileANodeosMayHoldAnother() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.step(.leader(stage.leader(3)))
        stage.step(.outcome(2, refused))
        stage.handIn(2, trx(1), body: [9])
        #expect(stage.step(.outcome(3, refused)) == [] && stage.tracker.waiting == 2)
    }

    @Test func aTransactionOnItsWayToNodeosCountsAsHandedIn() {
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1), timeout: .seconds(1))
        stage.wait(.seconds(1))
        #expect(stage.answers(stage.step(.tick))[1]?.unknown?.mayBeHandedIn == true)
        #expect(stage.tracker.lookUp(id(1)).handedIn == true)
    }

    @Test func aTransactionThatNoBlockDecidesIsDroppedAtLast() {
        let stage = Stage()
        stage.handIn(1, trx(1))
        stage.wait(stage.tracker.bounds.longestWait - .seconds(1))
        stage.step(.tick)
        #expect(stage.tracker.waiting == 1)
        stage.wait(.seconds(1))
        stage.step(.tick)
        #expect(stage.tracker.waiting == 0 && stage.tracker.waitingBytes == 0)
    }

    @Test(arguments: [UInt32(10), 11]) func theTraceOfAnOrphanedBlockIsLeftOut(committedIn number: UInt32) {
        let time = BlockTimestamp(slot: 10).description.dropLast()
        let text = #"{"transaction_id":"\#(id(1))","processed":{"block_num":10,"block_time":"\#(time)","except":null}}"#
        let trace = NodeosReply(status: 202, body: Array(text.utf8))
        let stage = Stage(leader: 2)
        stage.handIn(1, trx(1))
        stage.step(.outcome(1, .answered(trace)))
        let answer = TransactionTracker.Answer.committed(stage.place(number, 1), reply: number == 10 ? trace : nil)
        #expect(stage.answers(stage.commit(number, [1])) == [1: answer])
    }

    @Test func nothingThatWasAnsweredAsRefusedOrExpiredIsEverCommitted() {
        var (final, late) = (0, 0)
        for seed: UInt64 in 0..<100 {
            let run = ReturningLeaders(seed: seed)
            for _ in 0..<400 { run.step() }
            #expect(run.toldFinal.isDisjoint(with: run.committed), "seed \(seed)")
            final += run.toldFinal.count
            late += run.refusedByNodeos.intersection(run.committed).count
        }
        #expect(final > 100 && late > 100, "too few runs reach the cases: \(final), \(late)")
    }
}

/// Three nodeos that keep what they executed, and put it into a block whenever they lead and it is valid.
private final class ReturningLeaders {
    private static let badSignature: UInt8 = 0xff
    private var random: SplitMix64
    private let stage = Stage(leader: 1)
    private var (leader, term, height, ticket) = (1, UInt64(1), UInt32(2), UInt64(0))
    private var held: [Int: Set<UInt64>] = [:]
    private var expirations: [UInt64: UInt32] = [:]
    private var clients: [UInt64: UInt64] = [:]
    private var underWay: [(attempt: UInt64, peer: Int, body: [UInt8])] = []
    private(set) var committed: Set<UInt64> = []
    private(set) var refusedByNodeos: Set<UInt64> = []
    private(set) var toldFinal: Set<UInt64> = []

    init(seed: UInt64) {
        random = SplitMix64(seed: seed)
        stage.commit(2, [])
    }

    private func chance(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }

    func step() {
        switch Int.random(in: 0..<10, using: &random) {
        case 0, 1: handIn()
        case 2...5: answerAttempt()
        case 6, 7: makeBlock()
        case 8:
            (leader, term) = (Int.random(in: 1...3, using: &random), term + 1)
            note(stage.step(.leader(.init(peer: PeerID(leader), term: term))))
        default:
            stage.wait(.seconds(2))
            note(stage.step(.tick))
        }
    }

    /// A transaction is sent again, with either signature, only while it waits and no client has a final answer.
    private func handIn() {
        let open = expirations.keys.sorted().filter {
            !isUnpacked($0) && stage.tracker.lookUp(id($0)).state == .waiting && !toldFinal.contains($0)
        }
        let number = (chance(30) ? open.randomElement(using: &random) : nil) ?? UInt64(expirations.count + 1)
        let expiration = expirations[number] ?? stage.time(height + 40)
        expirations[number] = expiration
        ticket += 1
        clients[ticket] = number
        let body = [UInt8(number), chance(20) ? Self.badSignature : 0]
        note(stage.handIn(ticket, isUnpacked(number) ? nil : trx(number, expires: expiration), body: body))
    }

    /// The tracker cannot read such a body, so it would not recognize a second one.
    private func isUnpacked(_ number: UInt64) -> Bool { number % 7 == 0 }

    private func isExpired(_ number: UInt64) -> Bool { stage.reference(height + 1).isAfter(expirations[number] ?? 0) }

    private func answerAttempt() {
        guard let index = underWay.indices.randomElement(using: &random) else { return }
        let (attempt, peer, body) = underWay.remove(at: index)
        let number = UInt64(body[0])
        var outcome = executed(number)
        if isExpired(number) {
            outcome = .answered(tooOld)
        } else if committed.contains(number) {
            outcome = .answered(duplicate)
        } else if body[1] == Self.badSignature || chance(40) {
            refusedByNodeos.insert(number)
            outcome = .answered(refusal(500))
        } else {
            held[peer, default: []].insert(number)
            let error = ErrorAnswer.ambiguous[Int.random(in: ErrorAnswer.ambiguous.indices, using: &random)]
            if chance(30) { outcome = chance(30) ? .unknown("closed") : .answered(NodeosReply(error)) }
        }
        note(stage.step(.outcome(attempt, outcome)))
    }

    private func makeBlock() {
        let numbers = held[leader, default: []].subtracting(committed).sorted().filter { !isExpired($0) && chance(40) }
        committed.formUnion(numbers)
        height += 1
        note(stage.commit(height, numbers))
    }

    private func note(_ actions: [TransactionTracker.Action]) {
        for action in actions {
            switch action {
            case .send(let attempt, let peer, _, let body): underWay.append((attempt, peer.value, body))
            case .answer(let ticket, .expired), .answer(let ticket, .nodeos): toldFinal.insert(clients[ticket] ?? 0)
            case .answer, .ended, .resent: break
            }
        }
    }
}
