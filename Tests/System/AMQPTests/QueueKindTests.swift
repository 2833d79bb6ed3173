// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import AMQP
import NIOCore
import Queue
import Testing

@testable import BrokerHarness
@testable import Harness

extension BrokerTests {
    /// Queues other than a classic queue without arguments.
    @Suite struct QueueKinds {
        /// A client that does not read its replies does not block other clients.
        @Test func aReplyToAFullQueueIsDroppedAndReported() async throws {
            let broker = try await Broker.shared()
            let (queue, full, well) = (newQueue(), newQueue(), newQueue())
            try await broker.declare(queue)
            try await broker.declare(full, ["x-max-length": .number(1), "x-overflow": .text("reject-publish")])
            try await broker.declare(well)
            try await broker.publish(
                (0..<6).map {
                    var message = BrokerMessage("\($0)")
                    message.replyTo = $0 % 2 == 0 ? full : well
                    return message
                }, to: queue)
            let session = try TestSession(port: broker.port, queue: queue) { delivery, consumer in
                do {
                    try consumer.publish(
                        to: delivery.replyTo ?? "", correlationID: nil, contentType: "text/plain",
                        body: delivery.body ?? [])
                } catch { Issue.record("\(error)") }
                consumer.acknowledge(delivery.tag)
            }
            try await session.delivered(6)
            func lost() -> [String] {
                session.events.flatMap { event -> [String] in
                    if case .repliesLost(let queues, _) = event { queues } else { [] }
                }
            }
            try await eventually("the broker has refused two replies") { lost().count == 2 }
            #expect(lost() == [full, full])
            #expect(session.closed == nil)
            try await session.close()
            #expect(try await broker.depth(queue) == 0, "messages are not acknowledged")
            #expect(try await broker.take(from: well).map(\.text) == ["1", "3", "5"])
        }

        /// By default a quorum queue delivers to both consumers, which would lose the order.
        @Test func aQuorumQueueHasOneConsumerAtATime() async throws {
            let broker = try await Broker.shared()
            for arguments in [
                QueueArgument.quorum, QueueArgument.orderedQuorum,
            ] {
                let queue = newQueue()
                try await broker.declare(queue, arguments)
                try await broker.publish(numbers(0..<10), to: queue)
                let first = try TestSession(port: broker.port, queue: queue) { delivery, consumer in
                    if delivery.tag <= 3 { consumer.acknowledge(delivery.tag) }
                }
                try await first.delivered(10)
                let early = try TestSession(port: broker.port, queue: queue)
                guard case .queueBusy = try await early.ended() else {
                    Issue.record("\(early.events)")
                    return
                }
                try await first.close()
                let next = try await value("the queue is free") { () -> TestSession in
                    let next = try TestSession(port: broker.port, queue: queue)
                    try await next.opened()
                    return next
                }
                try await next.delivered(7)
                #expect(next.texts == texts(3..<10))
                try await next.close()
            }
        }

        /// Each change of leader returns the unacknowledged messages. By default, RabbitMQ 4 discards one after 20 returns.
        @Test func theDocumentedQueueKeepsItsMessagesThroughManyChangesOfLeader() async throws {
            let (broker, queue) = (try await Broker.shared(), newQueue())
            try await broker.declare(queue, QueueArgument.documented(forVersion: broker.majorVersion()))
            try await broker.publish(numbers(0..<10), to: queue)
            for returns in Int64(0)..<25 {
                let leader = try await value("the queue is free") { () -> TestSession in
                    let next = try TestSession(port: broker.port, queue: queue)
                    try await next.opened()
                    return next
                }
                try await leader.delivered(10)
                #expect(leader.texts == texts(0..<10))
                #expect(leader.deliveries.allSatisfy { $0.returns == returns })
                try await leader.close()
            }
        }

        @Test func aProbeFindsTheQueueAndTakesNoMessage() async throws {
            let (broker, queue) = (try await Broker.shared(), newQueue())
            var settings = AMQPSettings(host: "127.0.0.1", port: broker.port, queue: queue, prefetch: 10)
            settings.purpose = .checkRights
            #expect(try await TestSession(settings).ended() != .asked)
            try await broker.declare(queue)
            try await broker.publish(numbers(0..<3), to: queue)
            let probe = TestSession(settings)
            try await probe.opened()
            #expect(try await broker.depth(queue) == 3 && probe.deliveries.isEmpty)
            try await probe.close()
        }

        @Test func aProbeNeedsTheRightsToConsumeAndToReply() async throws {
            let broker = try await Broker.start()
            try await broker.declare("trx", QueueArgument.documented(forVersion: broker.majorVersion()))
            try await broker.publish(numbers(0..<3), to: "trx")
            var settings = AMQPSettings(
                host: "127.0.0.1", port: broker.port, queue: "trx", prefetch: 10, connectTimeout: .seconds(60))
            settings.purpose = .checkRights
            let (exchange, queue, nothing) = (#"^amq\.default$"#, "^trx$", "^$")
            for (write, read, task) in [(exchange, nothing, "consume queue trx"), (nothing, queue, "publish replies")] {
                try await broker.control("set_permissions", "guest", queue, write, read)
                let reason = try await TestSession(settings).ended().description
                #expect(reason.contains("does not allow user guest to \(task)"))
            }
            try await broker.control("set_permissions", "guest", nothing, exchange, queue)
            let probe = TestSession(settings)
            try await probe.opened()
            try await probe.close()
            settings.purpose = .count
            let counter = TestSession(settings)
            try await counter.opened()
            #expect(counter.events.first == .counted(QueueCount(consumers: 0, messages: 3)))
            try await counter.close()
            let consumer = try TestSession(port: broker.port, queue: "trx")
            try await consumer.delivered(3)
            #expect(consumer.deliveries.allSatisfy { !$0.isRedelivered })
            try await consumer.close()
        }

        /// A classic queue of this kind refuses an exclusive consumer, even if it has no other consumer.
        @Test func aSingleActiveConsumerNeedNotBeExclusive() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue, ["x-single-active-consumer": .isSet])
            try await broker.publish(numbers(0..<3), to: queue)
            let refused = try TestSession(port: broker.port, queue: queue)
            guard case .singleActive = try await refused.ended() else {
                Issue.record("\(refused.events)")
                return
            }
            var settings = AMQPSettings(
                host: "127.0.0.1", port: broker.port, password: "guest", virtualHost: "/",
                queue: queue, prefetch: 10)
            settings.isExclusive = false
            let session = TestSession(settings)
            try await session.delivered(3)
            #expect(session.texts == texts(0..<3))
            try await session.close()
        }
    }
}
