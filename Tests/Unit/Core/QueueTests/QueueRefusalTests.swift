// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import NodeosFaults
import Queue
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import Transactions

/// An earlier leader's nodeos may hold a redelivered message, and commit it when it leads again.
@Suite struct QueueRefusalTests {
    private let samples = (0..<4).map { Sample(UInt16($0)) }

    private func doubtful(_ outcome: TransactionTracker.Outcome = Sample.refused, limit: Int = 1000) -> Stage {
        let stage = Stage(limit: limit)
        stage.deliver(1, samples[0], replyTo: "r", redelivered: true)
        stage.step(.outcome(outcome))
        return stage
    }

    private func isUnknown(_ reply: QueueReply?) -> Bool {
        reply?.text.contains(#""name":"transaction_unknown""#) ?? false
    }

    @Test func aRedeliveredRefusalWaitsForItsExpirationAndTheOthersGoOn() throws {
        let stage = doubtful()
        stage.covers = true
        stage.deliver(2, samples[1])
        stage.step(.outcome(Sample.refused))
        for number in Sample.lateSlot - 10..<Sample.lateSlot { stage.step(.committed(try block(number))) }
        #expect(stage.order == ["ack 2"] && stage.ended == nil)
        stage.step(.committed(try block(Sample.lateSlot)))
        #expect(stage.order == ["ack 2", "reply r", "ack 1"] && !isUnknown(stage.replies.first))
        #expect(stage.replies[0].text.contains("3050003"))
    }

    @Test(arguments: ErrorAnswer.tooSlow, [false, true])
    func aMessageThatWasTooSlowIsTriedAgainBeforeTheNext(error: ErrorAnswer, isRedelivered: Bool) {
        let stage = Stage()
        stage.deliver(1, samples[0], redelivered: isRedelivered)
        stage.deliver(2, samples[1])
        let tooSlow = TransactionTracker.Outcome.answered(NodeosReply(status: error.status, body: error.body))
        for _ in 0..<2 { stage.step(.outcome(tooSlow)) }
        #expect(stage.executed == Array(repeating: samples[0].body, count: 3) && stage.order == [])
        stage.step(.outcome(tooSlow))
        #expect(stage.executed.last == samples[1].body && stage.order == (isRedelivered ? [] : ["ack 1"]))
    }

    /// A client may publish a committed transaction again.
    @Test(arguments: [3_040_005, 3_100_011], [false, true])
    func anErrorThatAnOlderBlockWouldNotPreventNeedsAProof(code: Int, hasProof: Bool) {
        let stage = Stage()
        (stage.isPast, stage.covers) = (true, hasProof)
        stage.deliver(1, samples[0], replyTo: "r")
        stage.step(.outcome(.answered(Sample.error(code))))
        stage.endRecord()
        #expect(stage.replies.count == 1 && isUnknown(stage.replies.first) == !hasProof)
    }

    @Test func nodeossClockAloneDoesNotExpireAMessage() throws {
        let stage = Stage()
        stage.covers = true
        stage.deliver(1, samples[0], replyTo: "r")
        stage.step(.outcome(Sample.expired))
        stage.step(.committed(try block(Sample.lateSlot - 1)))
        #expect(stage.order == [])
        stage.step(.committed(try block(Sample.lateSlot)))
        #expect(stage.order == ["reply r", "ack 1"] && !isUnknown(stage.replies.first))
    }

    @Test func aBlockLooksOnlyAtTheFrontOfALongQueue() throws {
        var (queue, looks) = (OrderedQueue(mode: .inBlock, limit: 65_535), 0)
        var facts = OrderedQueue.Facts { _ in nil }
        facts.isInNoBlock = { _ in
            looks += 1
            return true
        }
        let now = Instant(nanoseconds: 0)
        for tag in 1...UInt16(5000) {
            _ = queue.step(.delivered(.init(tag: UInt64(tag), body: Sample(tag).message)), at: now, facts: facts)
        }
        _ = queue.step(.committed(try block(10)), at: now, facts: facts)
        #expect(looks == 1001 && queue.waiting == 5000)
    }

    @Test func aBlockBeatsARedeliveredRefusal() throws {
        let stage = doubtful()
        stage.step(.committed(try block(10, [samples[0]])))
        #expect(stage.replies.count == 1 && stage.replies[0].text.contains(#""block_num":10"#))
    }

    @Test(arguments: [true, false], [Sample.expired, Sample.refused])
    func aRedeliveredRefusalIsFinalOnlyIfOldBlocksAreKnown(covers: Bool, outcome: TransactionTracker.Outcome) throws {
        let stage = doubtful(outcome)
        stage.covers = covers
        stage.step(.committed(try block(Sample.lateSlot)))
        #expect(stage.acknowledged == [1] && isUnknown(stage.replies.first) == !covers)
    }

    @Test(arguments: [1, 2] as [UInt32]) func theProofOutlastsTheIndexButNotAMissedBlock(distance: UInt32) throws {
        let stage = doubtful()
        stage.covers = true
        stage.step(.committed(try block(Sample.lateSlot - distance)))
        stage.covers = false
        stage.step(.committed(try block(Sample.lateSlot)))
        #expect(stage.acknowledged == [1] && isUnknown(stage.replies.first) == (distance > 1))
    }

    @Test(arguments: ErrorAnswer.ambiguous) func anErrorThatMayFollowTheEffectIsNoRefusal(_ error: ErrorAnswer) {
        let stage = Stage()
        stage.deliver(1, samples[0], replyTo: "r")
        for _ in 0..<2 { stage.step(.outcome(.answered(NodeosReply(status: error.status, body: error.body)))) }
        #expect(stage.order == [])
    }

    @Test func aMessageWithALastingUnlistedErrorDoesNotStopTheQueue() throws {
        let stage = Stage()
        stage.covers = true
        for tag in 0..<2 { stage.deliver(UInt64(tag + 1), samples[tag], replyTo: "r") }
        for _ in 0..<2 { stage.step(.outcome(.answered(Sample.error(8)))) }
        #expect(stage.executed == [samples[0].body, samples[0].body, samples[1].body])
        stage.step(.outcome(samples[1].executed))
        stage.step(.committed(try block(10, [samples[1]])))
        #expect(stage.acknowledged == [2] && stage.ended == nil)
        stage.step(.committed(try block(Sample.lateSlot)))
        #expect(stage.acknowledged == [2, 1] && stage.queue.counters.failed == 1)
    }

    @Test func doubtfulMessagesLeaveRoomForOthers() throws {
        let stage = doubtful(limit: 2)
        stage.deliver(2, samples[1], replyTo: "r", redelivered: true)
        stage.step(.outcome(Sample.refused))
        #expect(stage.acknowledged == [2] && isUnknown(stage.replies.first))
        #expect(stage.replies[0].text.hasSuffix(#""refusal":{"code":500,"error":{"code":3050003,"what":"x"}}}"#))
        // Clients of EOSIO-Taurus get an exception with the code 0.
        #expect(QueueReply.packed(stage.replies[0].body).prefix(9).allSatisfy { $0 == 0 })
        #expect(
            String(decoding: QueueReply.packed(stage.replies[0].body), as: UTF8.self).contains("0 transaction_unknown"))
    }

    @Test func aDoubtfulMessageIsGivenUpBeforeTheBrokerClosesTheChannel() throws {
        let stage = doubtful()
        stage.now = stage.now + .seconds(900)
        stage.step(.committed(try block(10)))
        #expect(stage.acknowledged == [1] && isUnknown(stage.replies.first))
    }

    @Test func aSecondMessageWithTheSameTransactionMakesARefusalDoubtful() throws {
        let stage = Stage()
        for tag: UInt64 in 1...2 { stage.deliver(tag, samples[0], replyTo: "r") }
        stage.step(.outcome(Sample.refused))
        stage.step(.outcome(samples[0].executed))
        stage.step(.committed(try block(10, [samples[0]])))
        #expect(stage.queue.counters.committed == 2 && stage.queue.counters.failed == 0)
    }

    @Test func nothingThatWasAnsweredAsRefusedOrExpiredIsEverCommitted() throws {
        var (final, late) = (0, 0)
        for seed: UInt64 in 0..<100 {
            let run = ReturningConsumers(seed: seed)
            for _ in 0..<300 { try run.step() }
            #expect(run.toldFinal.isDisjoint(with: run.committed.keys), "seed \(seed)")
            final += run.toldFinal.count
            late += run.refusedByNodeos.intersection(run.committed.keys).count
        }
        #expect(final > 100 && late > 100, "too few runs reach the cases: \(final), \(late)")
    }
}

/// A broker whose acknowledgements can be lost with a session, and three nodeos that keep what they executed.
private final class ReturningConsumers {
    private var random: SplitMix64
    private var queue = OrderedQueue(mode: .inBlock, limit: 8)
    private var (leader, slot, published) = (0, Sample.lateSlot - 50, UInt16(0))
    /// The messages that the broker has. Their numbers serve as tags.
    private var broker: [UInt16] = []
    /// Acknowledgements on their way.
    private var acknowledgements: [UInt64] = []
    private var refusals = RefusedMessages()
    private var proposed: RefusedMessages?
    private var held: [Set<UInt16>] = [[], [], []]
    private var atNodeos: Sample?
    private(set) var committed: [TransactionID: CommittedTransaction] = [:]
    private(set) var refusedByNodeos: Set<TransactionID> = []
    private(set) var toldFinal: Set<TransactionID> = []

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    private func chance(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }

    func step() throws {
        switch Int.random(in: 0..<20, using: &random) {
        case 0...2:
            published += 1
            broker.append(published)
            deliver(published, isRedelivered: false)
        case 3...9: execute()
        case 10...11:
            guard let entry = proposed.take() else { return execute() }
            refusals.add(entry)
            handle(.recorded(isCommitted: true))
        case 12...15: try makeBlock()
        case 16...18 where !acknowledgements.isEmpty:
            let tag = acknowledgements.removeFirst()
            broker.removeAll { UInt64($0) == tag }
        case 19: newSession()
        default: break
        }
        if queue.isOver { newSession() }
    }

    private func newSession() {
        if let entry = proposed.take(), chance(50) { refusals.add(entry) }
        leader = Int.random(in: 0..<3, using: &random)
        (queue, acknowledgements, atNodeos) = (OrderedQueue(mode: .inBlock, limit: 8), [], nil)
        for number in broker { deliver(number, isRedelivered: true) }
    }

    private func deliver(_ number: UInt16, isRedelivered: Bool) {
        let message = Sample(number).message
        handle(
            .delivered(.init(tag: UInt64(number), body: message, isRedelivered: isRedelivered, replyTo: "\(number)")))
    }

    private func execute() {
        guard let sample = atNodeos else { return }
        atNodeos = nil
        // Its clock may be ahead.
        if slot + 1 >= Sample.lateSlot || chance(5) { return handle(.outcome(Sample.expired)) }
        if committed[sample.id] != nil { return handle(.outcome(Sample.duplicate)) }
        if chance(40) {
            refusedByNodeos.insert(sample.id)
            return handle(.outcome(Sample.refused))
        }
        if chance(10) {
            // The error comes before or after the effect.
            if chance(50) { held[leader].insert(sample.number) }
            let error = ErrorAnswer.ambiguous[Int.random(in: ErrorAnswer.ambiguous.indices, using: &random)]
            return handle(.outcome(.answered(NodeosReply(status: error.status, body: error.body))))
        }
        held[leader].insert(sample.number)
        handle(.outcome(sample.executed(in: slot + 1)))
    }

    private func makeBlock() throws {
        slot += 1
        let samples = held[leader].sorted().map { Sample($0) }
        let made = try block(slot, samples.filter { committed[$0.id] == nil && slot < Sample.lateSlot && chance(70) })
        for place in made.transactions { committed[place.receipt.id] = place }
        handle(.committed(made))
    }

    private func handle(_ event: OrderedQueue.Event) {
        var facts = OrderedQueue.Facts { self.committed[$0] }
        facts.isInNoBlock = { self.committed[$0.id] == nil }
        facts.refusal = { self.refusals[$0] }
        for action in queue.step(event, at: Instant(nanoseconds: 0), facts: facts) {
            switch action {
            case .execute(_, let id): atNodeos = broker.map { Sample($0) }.first { $0.id == id }
            case .acknowledge(let tag): acknowledgements.append(tag)
            case .record(let entry): proposed = entry
            case .publish(let reply): note(reply)
            case .search(let transaction): handle(.searched(transaction.id))
            case .reject, .end, .done, .notExecuted, .setAside: break
            }
        }
    }

    private func note(_ reply: QueueReply) {
        guard reply.text.hasPrefix(#"{"code":500"#), let number = UInt16(reply.queue) else { return }
        toldFinal.insert(Sample(number).id)
    }
}
