// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Queue
import Testing

@testable import Transactions

/// The queue on a chain with several producers.
@Suite struct QueueTurnTests {
    private let samples = (0..<4).map { Sample(UInt16($0)) }

    @Test func theQueueIsOpenFromTheFirstBlockOfATurnUntilTwoSlotsRemain() throws {
        let own = try Name("own")
        let schedule = ProducerSchedule([try Name("other"), own])
        func isOpen(after slot: UInt32, late: Int64 = 0, in schedule: ProducerSchedule) -> Bool {
            let last = BlockTimestamp(slot: slot)
            return schedule.isOpenToQueue(of: { $0 == own }, after: last, at: last.unixMilliseconds + late)
        }
        #expect((12..<24).filter { isOpen(after: $0, in: schedule) } == Array(12...21))
        #expect(isOpen(after: 12, late: 499, in: schedule) && !isOpen(after: 12, late: 500, in: schedule))
        #expect(isOpen(after: 23, in: ProducerSchedule([own])))
        #expect(
            !isOpen(after: 12, in: ProducerSchedule([try Name("other")]))
                && !isOpen(after: 12, in: ProducerSchedule([])))
    }

    @Test func messagesWaitForTheGroupsTurn() throws {
        let stage = Stage()
        stage.mayExecute = false
        for tag in 0..<2 { stage.deliver(UInt64(tag + 1), samples[tag]) }
        for number: UInt32 in 10..<250 { stage.step(.committed(try block(number))) }
        #expect(stage.executed.isEmpty && stage.ended == nil)
        stage.mayExecute = true
        stage.step(.tick)
        #expect(stage.executed == [samples[0].body])
    }

    @Test func aMessageIsNotLateWhileItsBlockIsReversible() throws {
        let stage = Stage()
        stage.deliver(1, samples[0])
        stage.step(.outcome(samples[0].executed(in: 340)))
        for number: UInt32 in 10..<340 { stage.step(.committed(try block(number))) }
        #expect(stage.ended == nil && stage.acknowledged.isEmpty)
        stage.step(.committed(try block(340, [samples[0]])))
        #expect(stage.acknowledged == [1])
    }

    @Test func aMessageIsNotDroppedBecauseNodeosUndidAnEarlierOne() throws {
        let stage = Stage()
        for tag in 0..<2 { stage.deliver(UInt64(tag + 1), samples[tag], replyTo: "r") }
        stage.step(.outcome(samples[0].executed(in: 10)))
        stage.step(.outcome(Sample.refused))
        stage.step(.committed(try block(10)))
        stage.step(.committed(try block(11, [samples[0]])))
        #expect(stage.acknowledged == [1] && stage.executed == [samples[0].body, samples[1].body, samples[1].body])
        #expect(
            !stage.replies[0].text.contains(BlockTimestamp(slot: 10).description.dropLast()), "the trace was undone")
        stage.step(.outcome(samples[1].executed(in: 12)))
        stage.step(.committed(try block(12, [samples[1]])))
        #expect(stage.acknowledged == [1, 2] && stage.queue.counters.failed == 0)
    }

    @Test(arguments: [true, false]) func messagesExpireOutsideTheScheduleIfOldBlocksAreKnown(covers: Bool) throws {
        let stage = Stage()
        stage.covers = covers
        stage.mayExecute = false
        stage.deliver(1, samples[0], replyTo: "r")
        stage.deliver(2, samples[1], replyTo: "r", redelivered: true)
        stage.step(.committed(try block(Sample.lateSlot - 1)))
        #expect(stage.queue.waiting == 2)
        stage.step(.committed(try block(Sample.lateSlot)))
        #expect(stage.queue.waiting == 0 && stage.acknowledged == [1, 2] && stage.executed.isEmpty)
        #expect(stage.replies.map { $0.text.contains("expired_tx_exception") } == [covers, covers])
    }
}
