// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Queue
import Testing
import Vocabulary

@testable import AMQP
@testable import BrokerHarness
@testable import Configuration
@testable import Harness

/// A consumer and all that it has reported.
final class TestSession: Sendable {
    /// Handles a delivery, on the event loop.
    typealias Answer = @Sendable (OrderedQueue.Delivery, AMQPConsumer) -> Void

    private struct State {
        var consumer: NIOLoopBound<AMQPConsumer>?
        var events: [AMQPEvent] = []
    }

    private static let loop = MultiThreadedEventLoopGroup.singleton.next()
    private let state: NIOLockedValueBox<State>

    init(_ settings: AMQPSettings, answer: @escaping Answer = { _, _ in }) {
        let state = NIOLockedValueBox(State())
        self.state = state
        // Create the consumer on the event loop, so that it is stored before it reports any event.
        try? Self.loop.submit {
            let consumer = AMQPConsumer(settings, eventLoop: Self.loop, logger: Logger(label: "test")) { event in
                Self.loop.preconditionInEventLoop()
                let consumer = state.withLockedValue { state in
                    state.events.append(event)
                    return state.consumer
                }
                if case .delivered(let delivery) = event, let consumer { answer(delivery, consumer.value) }
            }
            state.withLockedValue { $0.consumer = NIOLoopBound(consumer, eventLoop: Self.loop) }
        }.wait()
    }

    /// Connects to `port`, which belongs to the broker or to a relay.
    convenience init(
        port: Int, queue: String, prefetch: Int = 100, heartbeat: Int = 10, connectTimeout: TimeAmount = .seconds(60),
        password: String = "guest", vhost: String = "/", answer: @escaping Answer = { _, _ in }
    ) throws {
        self.init(
            AMQPSettings(
                host: "127.0.0.1", port: port, password: password, virtualHost: vhost,
                queue: queue,
                prefetch: prefetch, heartbeatSeconds: heartbeat, connectTimeout: connectTimeout), answer: answer)
    }

    func onLoop(_ body: @escaping @Sendable (AMQPConsumer) throws -> Void) async throws {
        let state = state
        try await Self.loop.submit {
            guard let consumer = state.withLockedValue({ $0.consumer }) else { throw BrokerError("it has not started") }
            try body(consumer.value)
        }.get()
    }

    var events: [AMQPEvent] { state.withLockedValue { $0.events } }

    /// The number of events.
    var count: Int { state.withLockedValue { $0.events.count } }

    var deliveries: [OrderedQueue.Delivery] {
        events.compactMap { if case .delivered(let delivery) = $0 { delivery } else { nil } }
    }

    var texts: [String] { deliveries.map { String(decoding: $0.body ?? [], as: UTF8.self) } }

    var closed: AMQPCloseReason? {
        for case .closed(let reason) in events { return reason }
        return nil
    }

    func opened() async throws {
        try await eventually("the session opens") {
            if let closed { throw BrokerError("\(closed)") }
            return events.contains(.opened)
        }
    }

    func delivered(_ count: Int, within bound: Duration = Broker.bound) async throws {
        try await eventually("\(count) deliveries", within: bound) {
            guard deliveries.count < count else { return true }
            throw BrokerError("\(deliveries.count) came; closed: \(closed.map { "\($0)" } ?? "no")")
        }
    }

    /// Waits until the session ends, checks that it ended only once, and returns the reason.
    @discardableResult
    func ended(_ location: SourceLocation = #_sourceLocation) async throws -> AMQPCloseReason {
        let reason = try await value("the session ends") { closed }
        let events = events
        #expect(events.last == .closed(reason), "something came after the end", sourceLocation: location)
        let ends = events.filter { if case .closed = $0 { true } else { false } }
        #expect(ends.count == 1, "it ended more than once", sourceLocation: location)
        #expect(events.filter { $0 == .opened }.count <= 1, sourceLocation: location)
        return reason
    }

    func close(_ location: SourceLocation = #_sourceLocation) async throws {
        try await onLoop { $0.close() }
        #expect(try await ended(location) == .asked, sourceLocation: location)
    }
}

/// A name that no other test uses.
func newQueue() -> String { "queue-\(UUID().uuidString)" }

func numbers(_ range: Range<Int>) -> [BrokerMessage] { range.map { BrokerMessage("\($0)") } }
func texts(_ range: Range<Int>) -> [String] { range.map { "\($0)" } }

let systemRoots = "/etc/ssl/certs/ca-certificates.crt"

extension AMQPSettings {
    init(
        host: String, port: Int, password: String = "guest", virtualHost: String = "/", queue: String, prefetch: Int,
        heartbeatSeconds: Int = 2, connectTimeout: TimeAmount = .seconds(5), tls: QueueSettings.TLS? = nil
    ) {
        var settings = QueueSettings()
        settings.address.endpoint = .init(host: host, port: port)
        settings.address.isTLS = tls != nil
        settings.address.password = password
        settings.address.virtualHost = virtualHost
        settings.queue = queue
        settings.queueSize = prefetch
        settings.heartbeatSeconds = heartbeatSeconds
        settings.tls = tls
        self.init(settings, connectionName: "prodha")
        self.connectTimeout = connectTimeout
    }
}
