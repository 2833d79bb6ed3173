// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import Queue

@Suite struct RecordedRefusalTests {
    private func refuse(_ tags: ClosedRange<UInt16>, on stage: Stage = Stage()) -> Stage {
        for tag in tags {
            stage.deliver(UInt64(tag), Sample(tag), replyTo: "r")
            stage.step(.outcome(Sample.refused))
        }
        return stage
    }

    @Test(arguments: [AckMode.inBlock, .executed, .received])
    func aRefusalIsToldOnlyWhenTheLogHasIt(mode: AckMode) throws {
        let stage = refuse(1...1, on: Stage(mode))
        stage.endRecord(isCommitted: false)
        #expect(stage.replies.isEmpty && stage.queue.waiting == 1)
        stage.step(.committed(try block(10)))
        stage.endRecord()
        #expect(stage.replies.count == 1 && stage.acknowledged == [1] && stage.queue.waiting == 0)
    }

    @Test(arguments: [true, false]) func theNextLeaderRepeatsARefusalWithoutNodeos(isMarked: Bool) throws {
        let (first, next) = (refuse(1...1), Stage())
        first.endRecord()
        next.refusals = first.refusals
        next.deliver(1, Sample(1), replyTo: "r", redelivered: isMarked)
        #expect(next.executed.isEmpty && next.order == ["reply r", "ack 1"])
        let reply = try #require(next.replies.first)
        #expect(reply.text.contains(#""error":{"code":3050003,"#) && reply.text.contains("\(Sample(1).id)"))
        #expect(String(decoding: QueueReply.packed(reply.body), as: UTF8.self).contains("3050003 transaction_refused"))
    }

    @Test func anotherRegionsRefusalIsRepeatedOnlyWhenThisRegionsLogHasIt() {
        let (east, west) = (refuse(1...1), Stage())
        east.endRecord()
        west.inherited = east.refusals
        west.deliver(1, Sample(1), replyTo: "r", redelivered: true)
        #expect(west.executed.isEmpty && west.replies.isEmpty)
        west.endRecord()
        #expect(west.refusals == east.refusals && west.order == ["record 1", "reply r", "ack 1"])
    }

    @Test func theDigestCoversTheWholeMessageAndItsReplyAddress() {
        let parsed = OrderedQueue.ParsedDelivery(tag: 7, body: [65, 66], replyTo: "r", correlationID: "id")
        #expect(parsed.digest == .sha256(Array("1:r2:idAB".utf8)))
    }

    @Test func atMostOneEntryFollowsEachBlock() throws {
        let stage = refuse(1...50)
        stage.endRecord()
        #expect(stage.proposed.isEmpty && stage.acknowledged == [1])
        stage.step(.committed(try block(10)))
        refuse(51...52, on: stage).step(.tick)
        #expect(stage.proposed.map(\.count) == [49])
        stage.endRecord()
        #expect(stage.acknowledged == Array(1...50) && stage.proposed.map(\.count) == [2])
    }

    @Test func theLogKeepsTwiceTheQueuesSize() {
        let stage = Stage(limit: 3)
        for tag: UInt16 in 1...10 {
            refuse(tag...tag, on: stage).step(.tick)
            stage.endRecord()
        }
        #expect(stage.refusals.count == 6)
    }

    @Test func aCopyOfAMessageSharesTheRefusalThatIsBeingRecorded() {
        let stage = refuse(1...1)
        stage.step(.delivered(.init(tag: 2, body: Sample(1).message, replyTo: "r", correlationID: "c1 of r")))
        #expect(stage.executed.count == 1 && stage.replies.isEmpty)
        stage.step(.tick)
        for _ in 0..<2 { stage.endRecord() }
        #expect(stage.acknowledged == [1, 2] && stage.refusals.count == 1)
    }

    @Test(arguments: [true, false]) func aSessionExecutesNothingWhileAnEarlierOnesEntryIsOpen(endsBetween: Bool) {
        var feed = QueueFeed(mode: .inBlock, limit: 10, hasSignatureGate: false)
        func step(_ event: OrderedQueue.Event) -> [OrderedQueue.Action] {
            feed.step(event, at: Instant(nanoseconds: 0), facts: .init { _ in nil })
        }
        let delivery = OrderedQueue.Event.delivered(.init(tag: 1, body: Sample(1).message, replyTo: "r"))
        let end = OrderedQueue.Event.recorded(isCommitted: false)
        feed.open()
        _ = step(delivery) + step(.outcome(Sample.refused))
        feed.close()
        #expect(feed.queue.counters.requeued == 1)
        if endsBetween { #expect(step(end).isEmpty) }
        feed.open()
        if !endsBetween { #expect(step(delivery).isEmpty) }
        #expect(step(endsBetween ? delivery : end) == [Sample(1).execution])
    }
}
