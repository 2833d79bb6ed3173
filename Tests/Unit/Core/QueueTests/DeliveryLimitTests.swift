// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Queue
import Raft
import Testing
import Transactions

@Suite struct DeliveryLimitTests {
    @Test(arguments: [(15, 0), (16, 1), (20, 1), (21, 0)] as [(Int64, Int)])
    func onlyTheLastDeliveriesAreAnsweredAtOnce(returns: Int64, replies: Int) {
        let stage = Stage()
        stage.deliver(1, Sample(1), replyTo: "r", redelivered: true, returns: returns)
        #expect(stage.replies.count == replies && stage.acknowledged.isEmpty)
        #expect(stage.replies.allSatisfy { $0.text.contains("transaction_unknown") && $0.correlationID == "c1 of r" })
    }

    @Test func aSendersOwnHeaderDelaysNothing() {
        let stage = Stage()
        stage.deliver(1, Sample(1), replyTo: "r", returns: 20)
        #expect(stage.replies.isEmpty && stage.executed == [Sample(1).body])
    }

    @Test func allPrefetchedMessagesHaveAReplyBeforeNodeosCanEndTheSession() {
        let stage = Stage()
        for number in UInt16(1)...100 {
            stage.now = stage.now + .milliseconds(100)
            stage.deliver(
                UInt64(number), Sample(number), replyTo: number > 1 ? "r" : nil, redelivered: true, returns: 20)
        }
        #expect(stage.replies.count == 99 && stage.executed.isEmpty)
    }

    @Test func aMessageThatTheBrokerKeepsGetsItsRealResultToo() throws {
        let (stage, sample) = (Stage(), Sample(1))
        stage.deliver(1, sample, replyTo: "r", redelivered: true, returns: 20)
        stage.now = stage.now + .milliseconds(500)
        stage.step(.committed(try block(10)))
        stage.step(.outcome(sample.executed))
        stage.step(.committed(try block(11, [sample])))
        #expect(stage.executed == [sample.body] && stage.order == ["reply r", "reply r", "ack 1"])
        #expect(stage.replies.last?.text.contains(#""block_num":11"#) == true)
    }
}
