// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import AMQP
import Foundation
import NIOConcurrencyHelpers
import NIOPosix
import Queue
import Testing
import Vocabulary

@testable import BrokerHarness
@testable import Harness

extension BrokerTests {
    /// Delivery of messages and replies while the broker is healthy.
    @Suite struct Messages {
        @Test func aThousandMessagesComeInOrderAndOnce() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            try await broker.publish(numbers(0..<1000), to: queue)
            let session = try TestSession(port: broker.port, queue: queue, prefetch: 50) { delivery, consumer in
                consumer.acknowledge(delivery.tag)
            }
            try await session.delivered(1000)
            #expect(session.texts == texts(0..<1000))
            #expect(session.deliveries.map(\.tag) == Array(1...1000))
            try await session.close()
            #expect(try await broker.depth(queue) == 0, "acknowledged messages are back in the queue")
        }

        /// A single read from the socket returns many frames, and leaves the socket empty.
        @Test func messagesThatArriveTogetherAreDeliveredTogether() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            try await broker.publish(numbers(0..<100), to: queue)
            let relay = try Relay(to: broker.port)
            relay.holdAfter(method: [60, 20])
            let session = try TestSession(port: relay.port, queue: queue, heartbeat: 60)
            try await eventually("the broker has sent all") { try await broker.depth(queue) == 0 }
            relay.resume()
            // A consumer that missed the buffered frames would wake only with the broker's heartbeat, after 30 s.
            try await session.delivered(100, within: .seconds(20))
            #expect(session.texts == texts(0..<100))
            try await session.close()
        }

        /// The long reply returns in several frames. A direct reply has no queue, and is not judged.
        @Test func aReplyToAMissingQueueIsReportedOnceAndTheOthersArrive() async throws {
            let broker = try await Broker.shared()
            let (queue, missing, replies) = (newQueue(), newQueue(), newQueue())
            for name in [queue, replies] { try await broker.declare(name) }
            try await broker.publish(numbers(0..<2), to: queue)
            let session = try TestSession(port: broker.port, queue: queue, prefetch: 1)
            try await session.delivered(1)
            try await session.onLoop { consumer in
                for name in [missing, "amq.rabbitmq.reply-to.client", replies] {
                    let body = [UInt8](repeating: 1, count: 300_000)
                    try consumer.publish(to: name, correlationID: nil, contentType: "text/plain", body: body)
                }
                consumer.acknowledge(1)
            }
            // The acknowledgement has waited for all three.
            try await session.delivered(2)
            let lost = session.events.flatMap { event -> [String] in
                if case .repliesLost(let queues, _) = event { queues } else { [] }
            }
            #expect(lost == [missing])
            #expect(try await broker.depth(replies) == 1)
            try await session.close()
        }

        @Test func noMoreAreDeliveredThanThePrefetchAllows() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            try await broker.publish(numbers(0..<20), to: queue)
            let session = try TestSession(port: broker.port, queue: queue, prefetch: 7)
            try await session.delivered(7)
            #expect(try await broker.depth(queue) == 13)
            // Each acknowledgement lets the broker deliver one more message.
            try await session.onLoop { $0.acknowledge(4) }
            try await session.delivered(8)
            #expect(try await broker.depth(queue) == 12)
            try await session.close()
        }

        @Test func aRejectedMessageIsGone() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            try await broker.publish(numbers(0..<3), to: queue)
            let session = try TestSession(port: broker.port, queue: queue)
            try await session.delivered(3)
            try await session.onLoop {
                $0.reject(2)
                $0.acknowledge(1)
            }
            try await session.close()
            let left = try await broker.take(from: queue)
            #expect(left.map(\.text) == ["2"])
        }

        @Test func aHeaderThatIsTooLongForAQueuesNameIsIgnored() async throws {
            let (broker, queue) = (try await Broker.shared(), newQueue())
            try await broker.declare(queue)
            for length in [255, 256] {
                var message = BrokerMessage("request")
                message.headers = ["block-uuid-msg": String(repeating: "q", count: length)]
                try await broker.publish([message], to: queue)
            }
            let session = try TestSession(port: broker.port, queue: queue) { $1.acknowledge($0.tag) }
            try await session.delivered(2)
            #expect(session.deliveries.map(\.blockQueue?.count) == [255, nil])
            try await session.close()
        }

        @Test func aReplyReachesTheRequestersQueue() async throws {
            let broker = try await Broker.shared()
            let (queue, replies) = (newQueue(), newQueue())
            try await broker.declare(queue)
            try await broker.declare(replies)
            var request = BrokerMessage("request")
            request.replyTo = replies
            request.correlationID = Array("nr-1 é".utf8)
            request.headers = ["block-uuid-msg": "blocks", "who": "a requester", "empty": ""]
            try await broker.publish([request], to: queue)
            let session = try TestSession(port: broker.port, queue: queue) { delivery, consumer in
                do {
                    try consumer.publish(
                        to: delivery.replyTo ?? "", correlationID: delivery.correlationID,
                        contentType: "application/json", body: delivery.body ?? [],
                        convertedBy: { MultiThreadedEventLoopGroup.currentEventLoop == nil ? $0.reversed() : [] })
                } catch {
                    Issue.record("\(error)")
                }
                consumer.acknowledge(delivery.tag)
            }
            try await session.delivered(1)
            let delivery = session.deliveries[0]
            #expect(delivery.blockQueue == "blocks")
            #expect(!delivery.isRedelivered)
            let reply = try await value("the reply") { try await broker.take(from: replies).first }
            #expect(reply.text == "tseuqer", "the reply is converted outside the event loops")
            #expect(reply.correlationID == request.correlationID)
            #expect(reply.headers == [:])
            #expect(reply.contentType == "application/json")
            try await session.close()
        }

        @Test func aCorrelationIDThatIsNoTextIsLeftOut() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            var message = BrokerMessage("")
            message.correlationID = [UInt8](repeating: 0xff, count: 255)
            try await broker.publish([message], to: queue)
            let session = try TestSession(port: broker.port, queue: queue)
            try await session.delivered(1)
            #expect(session.deliveries[0].correlationID == nil)
            #expect(session.deliveries[0].replyTo == nil)
            try await session.close()
        }

        /// A reply must not be lost while its request is acknowledged.
        @Test func aReplyIsWrittenBeforeTheAcknowledgement() async throws {
            let broker = try await Broker.shared()
            let (queue, replies) = (newQueue(), newQueue())
            try await broker.declare(queue)
            try await broker.declare(replies)
            try await broker.publish(numbers(0..<100), to: queue)
            let relay = try Relay(to: broker.port)
            let session = try TestSession(port: relay.port, queue: queue) { delivery, consumer in
                do {
                    try consumer.publish(
                        to: replies, correlationID: nil, contentType: "text/plain", body: delivery.body ?? [])
                } catch {
                    Issue.record("\(error)")
                }
                consumer.acknowledge(delivery.tag)
            }
            try await session.delivered(100)
            try await session.close()
            let (publish, acknowledge): ([UInt16], [UInt16]) = ([60, 40], [60, 80])
            let written = relay.frames.map(\.method).filter { $0 == publish || $0 == acknowledge }
            #expect(written.count { $0 == publish } == 100 && written.count { $0 == acknowledge } == 100)
            // An acknowledgement waits for the broker's confirm as well, so others may be written in between.
            var lead = 0
            for method in written {
                lead += method == publish ? 1 : -1
                #expect(lead >= 0, "an acknowledgement before its reply")
            }
            #expect(try await broker.take(from: replies).map(\.text) == texts(0..<100))
        }

        /// Unread replies survive a clean stop of the broker and kill -9.
        @Test(arguments: [SIGTERM, SIGKILL])
        func aReplyWhoseMessageIsAcknowledgedOutlivesTheBroker(_ signal: Int32) async throws {
            let broker = try await Broker.start()
            let (queue, replies) = (newQueue(), newQueue())
            for name in [queue, replies] { try await broker.declare(name) }
            try await broker.publish(numbers(0..<20), to: queue)
            let session = try TestSession(port: broker.port, queue: queue) { delivery, consumer in
                do {
                    try consumer.publish(
                        to: replies, correlationID: nil, contentType: "text/plain", body: delivery.body ?? [])
                } catch {
                    Issue.record("\(error)")
                }
                consumer.acknowledge(delivery.tag)
            }
            try await session.delivered(20)
            // Closing waits until all are acknowledged.
            try await session.close()
            #expect(try await broker.depth(queue) == 0)
            if signal == SIGKILL { try await broker.kill() } else { try await broker.stop() }
            try await broker.start()
            // The broker's queues become available a while after it reports that it has started.
            let kept = try await value("the queue of replies is there") { try await broker.take(from: replies) }
            #expect(kept.map(\.text) == texts(0..<20))
        }

        @Test func aReplyToNobodyDoesNoHarm() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            try await broker.publish(numbers(0..<2), to: queue)
            let session = try TestSession(port: broker.port, queue: queue, prefetch: 1) { delivery, consumer in
                do {
                    try consumer.publish(
                        to: "nobody", correlationID: "1", contentType: "text/plain", body: [1])
                } catch {
                    Issue.record("\(error)")
                }
                consumer.acknowledge(delivery.tag)
            }
            try await session.delivered(2)
            try await session.close()
        }

        @Test func anOversizedReplyIsNotPublished() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            let session = try TestSession(port: broker.port, queue: queue)
            try await session.opened()
            try await session.onLoop { consumer in
                let long = String(repeating: "x", count: 256)
                func publish(
                    to name: String? = nil, id: String? = nil, type: String = "",
                    body: [UInt8] = []
                ) throws(PlainError) {
                    try consumer.publish(
                        to: name ?? queue, correlationID: id, contentType: type, body: body)
                }
                #expect(throws: PlainError.self) { try publish(to: long) }
                #expect(throws: PlainError.self) { try publish(id: long) }
                #expect(throws: PlainError.self) { try publish(type: long) }
                #expect(throws: PlainError.self) {
                    try publish(body: [UInt8](repeating: 0, count: AMQPConsumer.maxBodyBytes + 1))
                }
                // A reply whose fields all have their maximum length is published.
                let longest = String(repeating: "x", count: 255)
                try publish(
                    id: longest, type: longest,
                    body: [UInt8](repeating: 7, count: AMQPConsumer.maxBodyBytes))
            }
            try await session.delivered(1)
            #expect(session.deliveries[0].body == [UInt8](repeating: 7, count: AMQPConsumer.maxBodyBytes))
            #expect(session.deliveries[0].correlationID == String(repeating: "x", count: 255))
            try await session.close()
        }

        @Test func bodiesOfEverySizeAreDelivered() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            // Around the size of a frame's payload, 131,072 - 8 bytes, and the limit.
            let limit = AMQPConsumer.maxBodyBytes
            let sizes = [0, 1, 131_063, 131_064, 131_065, 262_128, limit - 1, limit, limit + 1, 2 * limit, 3, 0]
            let bodies = sizes.enumerated().map { [UInt8](repeating: UInt8($0), count: $1) }
            try await broker.publish(bodies.map(BrokerMessage.init(body:)), to: queue)
            let session = try TestSession(port: broker.port, queue: queue, prefetch: 3) { delivery, consumer in
                consumer.acknowledge(delivery.tag)
            }
            try await session.delivered(sizes.count)
            for (delivery, body) in zip(session.deliveries, bodies) {
                let isTooLarge = body.count > limit
                #expect(delivery.body == (isTooLarge ? nil : body), "\(body.count) bytes")
            }
            try await session.close()
            #expect(try await broker.depth(queue) == 0)
        }

        /// Heartbeats in both directions keep the session open.
        @Test func anIdleSessionStaysOpen() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            let relay = try Relay(to: broker.port)
            let session = try TestSession(port: relay.port, queue: queue, heartbeat: 1)
            try await session.opened()
            try await eventually("5 heartbeats") { relay.frames.filter { $0.type == 8 }.count >= 5 }
            try await broker.publish(numbers(0..<1), to: queue)
            try await session.delivered(1)
            try await session.close()
        }
    }

    /// One consumer takes over the queue from another.
    @Suite struct Consumers {
        /// `leave` ends the first consumer. It gets that consumer's session and the relay between it and the broker.
        func messagesComeBackInOrder(
            heartbeat: Int = 10, _ leave: (TestSession, Relay) async throws -> Void
        ) async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            try await broker.publish(numbers(0..<100), to: queue)
            let relay = try Relay(to: broker.port)
            let first = try TestSession(port: relay.port, queue: queue, prefetch: 20, heartbeat: heartbeat)
            try await first.delivered(20)
            // Acknowledge out of order, so that the unacknowledged messages have a gap.
            try await first.onLoop { for tag in [1, 2, 5] { $0.acknowledge(UInt64(tag)) } }
            try await first.delivered(23)
            #expect(first.texts == texts(0..<23))
            try await leave(first, relay)

            let second = try await openWhenFree(broker.port, queue)
            try await second.delivered(97)
            #expect(second.texts == ["2", "3"] + texts(5..<100))
            #expect(second.deliveries.map(\.isRedelivered) == (0..<97).map { $0 < 20 })
            try await second.close()
            #expect(try await broker.depth(queue) == 0)
        }

        /// Opens sessions until one is not refused because another consumer has the queue.
        func openWhenFree(
            _ port: Int, _ queue: String, isAcknowledging: Bool = true
        ) async throws -> TestSession {
            try await value("another consumer is let in") {
                let session = try TestSession(port: port, queue: queue) { delivery, consumer in
                    if isAcknowledging { consumer.acknowledge(delivery.tag) }
                }
                try await eventually("the session opens or ends") {
                    session.events.contains(.opened) || session.closed != nil
                }
                if case .queueBusy = session.closed { return nil }
                return session
            }
        }

        @Test func messagesAreRedeliveredInOrderAfterAClose() async throws {
            try await messagesComeBackInOrder { session, _ in try await session.close() }
        }

        @Test func messagesAreRedeliveredInOrderWhenTheConsumerIsKilled() async throws {
            try await messagesComeBackInOrder { session, relay in
                relay.cut()
                guard case .lost = try await session.ended() else {
                    Issue.record("\(session.events.suffix(1))")
                    return
                }
            }
        }

        @Test func messagesAreRedeliveredInOrderWhenTheConsumerIsSuspended() async throws {
            try await messagesComeBackInOrder(heartbeat: 1) { session, relay in
                relay.hold()
                guard case .lost(let text) = try await session.ended() else {
                    Issue.record("\(session.events.suffix(1))")
                    return
                }
                #expect(text.contains("heartbeat"), "\(text)")
            }
            let log = try await String(contentsOf: Broker.shared().log, encoding: .utf8)
            #expect(log.contains("missed heartbeats from client"), "the broker did not notice the silence")
        }

        @Test func aSecondConsumerIsLetInAsSoonAsTheFirstHasClosed() async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue)
            var first = try TestSession(port: broker.port, queue: queue)
            try await first.opened()
            for _ in 0..<10 {
                let early = try TestSession(port: broker.port, queue: queue)
                guard case .queueBusy(let text) = try await early.ended() else {
                    Issue.record("two consumers at once: \(early.events)")
                    return
                }
                #expect(text.contains(queue))
                #expect(early.events.count == 1, "it must not have opened")
                try await first.close()
                first = try TestSession(port: broker.port, queue: queue)
                try await first.opened()
            }
            try await first.close()
        }
    }
}
