// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Queue
import Raft
import Testing

@Suite struct QueueFeedTests {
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
            #expect(actions.last == .execute(body: expected.body, id: expected.id))
            #expect(feed.queue.waiting == 2)
            feed.close()
            feed.callEnded(for: expected.id, after: .milliseconds(milliseconds))
        }
    }
}
