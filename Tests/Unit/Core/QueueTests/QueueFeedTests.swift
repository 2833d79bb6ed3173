// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Queue
import Raft
import Testing
import Vocabulary

@Suite struct QueueFeedTests {
    @Test(arguments: [false, true]) func doubtfulMessagesAreExecutedInThreeSessionsAndThenExpire(isProved: Bool) throws
    {
        let samples = (0..<300).map(Sample.init)
        var feed = QueueFeed(mode: .inBlock, limit: 600, hasSignatureGate: false)
        var facts = OrderedQueue.Facts { _ in nil }
        facts.isInNoBlock = { _ in isProved }
        func step(_ event: OrderedQueue.Event) -> [OrderedQueue.Action] {
            feed.step(event, at: Instant(nanoseconds: 0), facts: facts)
        }
        let executions = (0..<5).map { _ in
            feed.close()
            feed.open()
            return zip(UInt64(1)..., samples).count { tag, sample in
                var delivery = OrderedQueue.Delivery(tag: tag, isRedelivered: true)
                delivery.body = sample.message
                let isExecuted = step(.delivered(.init(delivery))).contains { $0 == sample.execution }
                if isExecuted { _ = step(.outcome(Sample.refused)) }
                return isExecuted
            }
        }
        #expect(executions == [300, 300, 300, 0, 0] && feed.queue.waiting == 300)
        let ending = step(.committed(try block(Sample.lateSlot))).last
        #expect(
            ending == .done(samples[299].id, isProved ? .failed : .unknown, after: .zero) && feed.queue.waiting == 0)
    }

    @Test(arguments: [(400, [0, 0, 0, 1]), (100, [0, 0, 0, 0])])
    func aMessageThatKeepsStallingNodeosIsKeptWhileLaterOnesGoOn(milliseconds: Int, executed: [Int]) {
        let samples = [Sample(0), Sample(1)]
        var feed = QueueFeed(mode: .inBlock, limit: 10, hasSignatureGate: false)
        for expected in executed.map({ samples[$0] }) {
            feed.open()
            let actions = zip(UInt64(1)..., samples).flatMap { tag, sample in
                var delivery = OrderedQueue.Delivery(tag: tag, isRedelivered: true)
                delivery.body = sample.message
                return feed.step(.delivered(.init(delivery)), at: Instant(nanoseconds: 0), facts: .init { _ in nil })
            }
            #expect(actions.last == expected.execution)
            #expect(feed.queue.waiting == 2)
            feed.close()
            feed.callEnded(for: expected.id, after: .milliseconds(milliseconds))
        }
    }
}
