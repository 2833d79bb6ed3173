// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import AMQP
import Testing

@testable import BrokerHarness
@testable import Harness

extension BrokerTests {
    /// Queues with the arguments that sites set by policy.
    @Suite struct QueuePolicies {
        @Test(
            arguments: [
                ["x-max-priority": .number(5)], ["x-queue-mode": .text("lazy"), "x-message-ttl": .number(3_600_000)],
                ["x-queue-type": .text("quorum"), "x-max-length": .number(100), "x-overflow": .text("reject-publish")],
            ] as [[String: QueueArgument]])
        func unacknowledgedMessagesComeBackInOrder(arguments: [String: QueueArgument]) async throws {
            let broker = try await Broker.shared()
            let queue = newQueue()
            try await broker.declare(queue, arguments)
            try await broker.publish(numbers(0..<20), to: queue)
            for _ in 0..<3 {
                let session = try TestSession(port: broker.port, queue: queue)
                try await session.delivered(20)
                #expect(session.texts == texts(0..<20))
                try await session.close()
                try await eventually("the broker has them again") { try await broker.depth(queue) == 20 }
            }
        }
    }
}
