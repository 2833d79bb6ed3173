// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Configuration
import Logging
import NIOCore
import Networking
import POSIX
import Queue
import Vocabulary

/// A session with an AMQP 0-9-1 broker: one connection with an exclusive consumer of one queue and, after the first
/// reply, another connection for replies. It connects when it is created, and lives until it reports `.closed`. Use it
/// only on its event loop. Its functions do not block, and do nothing after the session has ended.
///
/// While it is open, no other consumer gets the queue's messages. When it ends, the broker first puts unacknowledged
/// messages back at their places. So messages that are processed in the order of delivery stay in order when the
/// consumer changes.
///
/// Each connection has a `BrokerThread` for the calls that block. The session ends in time even if one of them hangs.
///
/// A broker that is short of memory or disk accepts no publications, but consuming continues. An acknowledgement waits
/// for earlier publications: see `HeldAcknowledgements`.
public final class AMQPConsumer {
    private enum Phase { case connecting, open, closing, closed }

    /// Larger bodies are not kept in memory.
    public static let maxBodyBytes = 8 << 20
    /// The limit of AMQP's short strings.
    static let maxNameBytes = 255
    /// How long `close` waits for the broker before it closes the socket.
    static let closeTimeout = TimeAmount.seconds(1)
    /// How often the watchdog looks for hanging writes and unconfirmed replies.
    private static let watchdogInterval = TimeAmount.milliseconds(500)
    /// Added to the connect timeout, so that the thread can report a more specific error first.
    private static let connectGrace = TimeAmount.seconds(1)

    private let eventLoop: any EventLoop
    private let settings: AMQPSettings
    private let logger: Logger
    private var handler: ((AMQPEvent) -> Void)?
    private var phase = Phase.connecting
    private let link = BrokerLink()
    private var publisher: BrokerLink?
    /// Where the broker is reached. No thread runs before that is known.
    private var address: SocketAddress?
    /// Deliveries that are neither acknowledged nor rejected.
    private var outstanding: Set<UInt64> = []
    private var acknowledgements = HeldAcknowledgements()
    /// The session was open, and has not been closed in an orderly way. A cluster that has lost the node still counts it.
    public private(set) var mayBeCounted = false
    /// The time limit for connecting or closing.
    private var deadline: Scheduled<Void>?
    private var watchdog: Scheduled<Void>?

    /// - Parameters:
    ///   - eventLoop: calls `handler`; must run until `.closed` was reported.
    ///   - handler: receives all events in order. It is released after `.closed`.
    public init(
        _ settings: AMQPSettings, eventLoop: any EventLoop, logger: Logger, handler: @escaping (AMQPEvent) -> Void
    ) {
        self.eventLoop = eventLoop
        self.settings = settings
        self.logger = logger
        self.handler = handler
        end(
            .cannotConnect("\(settings.address): no answer in time"), after: settings.connectTimeout + Self.connectGrace
        )
        runWatchdog()
        NameResolver.shared.addresses(of: settings.address.endpoint, within: settings.connectTimeout, on: eventLoop)
            .flatMap { settings.ordered($0).firstAccepting(within: settings.connectTimeout, on: eventLoop) }
            .assumeIsolated().whenComplete(connect)
    }

    private func connect(to found: Result<SocketAddress, any Error>) {
        guard phase == .connecting else { return }
        do {
            address = try found.get()
            startThread(.consumer, link, handleConsumerEvent)
        } catch {
            let reason =
                error is NameResolver.Failure
                ? settings.unknownHostText : error.isConnectTimeout ? settings.silentHostText : settings.unreachableText
            // Deferred, because the handler must not be called from within `init`.
            end(.cannotConnect(reason), after: .zero)
        }
    }

    private func startThread(
        _ role: BrokerThread.Role, _ link: BrokerLink, _ handle: @escaping (BrokerThread.Event) -> Void
    ) {
        guard let address else { preconditionFailure("a thread needs the broker's address") }
        let handle = NIOLoopBound(handle, eventLoop: eventLoop)
        BrokerThread(role: role, settings: settings, address: address, link: link, logger: logger) { events in
            handle.eventLoop.execute { events.forEach(handle.value) }
        }.start()
    }

    // MARK: - Consuming

    /// Tells the broker that a message is done, once it has confirmed all earlier replies. Each delivery must be either
    /// acknowledged or rejected, once, in any order.
    public func acknowledge(_ tag: UInt64) {
        guard settle(tag) else { return }
        acknowledgements.hold(tag)
        releaseAcknowledgements()
    }

    /// Refuses an invalid message for good: the broker drops it or moves it to the queue's dead letter exchange.
    public func reject(_ tag: UInt64) {
        if settle(tag) { submit(.reject(tag), to: link) }
    }

    private func settle(_ tag: UInt64) -> Bool {
        eventLoop.preconditionInEventLoop()
        guard phase == .open else { return false }
        precondition(outstanding.remove(tag) != nil, "message \(tag) was not delivered, or settled before")
        return true
    }

    private func submit(_ call: BrokerLink.Call, to link: BrokerLink) {
        let limit = settings.maxWaitingCalls
        if !link.submit(call, limit: limit) {
            end(.lost("\(limit) calls wait to be written to the broker, more than its messages can cause"))
        }
    }

    /// Writes the acknowledgements that need not wait any more, also while the session is closing.
    private func releaseAcknowledgements() {
        for tag in acknowledgements.release() where phase != .closed { submit(.acknowledge(tag), to: link) }
        if phase == .closing, acknowledgements.isEmpty { link.requestClose() }
    }

    private func handleConsumerEvent(_ event: BrokerThread.Event) {
        switch (event, phase) {
        case (.closed, .closing):
            mayBeCounted = false
            end(.asked)
        case (.closed(let reason), _): end(reason)
        case (_, .closing), (_, .closed), (.settled, _), (.returned, _): break
        case (.counted(let count), _): handler?(.counted(count))
        case (.opened, _):
            (phase, mayBeCounted) = (.open, true)
            deadline.take()?.cancel()
            handler?(.opened)
        case (.delivered(let delivery), _):
            outstanding.insert(delivery.tag)
            handler?(.delivered(delivery))
        }
    }

    // MARK: - Publishing

    /// Publishes a persistent message to a queue. `.repliesLost` reports messages that will not arrive.
    ///
    /// At most three for each delivery: the session ends if more than that for each message of the prefetch wait to be
    /// written.
    /// - Parameter convert: makes the message of `body`, on the publisher's thread.
    public func publish(
        to queue: String, correlationID: String?, contentType: String, body: [UInt8],
        convertedBy convert: @escaping @Sendable ([UInt8]) -> [UInt8] = { $0 }
    ) throws(PlainError) {
        eventLoop.preconditionInEventLoop()
        guard [queue, correlationID ?? "", contentType].allSatisfy({ $0.utf8.count <= Self.maxNameBytes }) else {
            throw PlainError("the queue's name, correlation ID or content type is over \(Self.maxNameBytes) bytes")
        }
        guard body.count <= Self.maxBodyBytes else {
            throw PlainError("the body has \(body.count) bytes, more than \(Self.maxBodyBytes)")
        }
        guard phase == .open else { return }
        let publication = BrokerLink.Publication(
            queue: queue, correlationID: correlationID, contentType: contentType, body: { convert(body) })
        let publisher = publisher ?? startPublisher()
        acknowledgements.notePublication(to: publication.queue, at: .now())
        submit(.publish(publication), to: publisher)
    }

    private func startPublisher() -> BrokerLink {
        let link = BrokerLink()
        publisher = link
        // The broker numbers the publications of each connection from 1.
        let offset = acknowledgements.published
        startThread(.publisher, link) { [self] event in
            guard publisher === link else { return }
            switch event {
            case .settled(let number, let isMultiple, let isRefused):
                let queues = acknowledgements.settle(offset + number, isMultiple: isMultiple)
                guard isRefused else { return releaseAcknowledgements() }
                reportLostReplies(queues, "the broker refuses them, as it does for a full queue")
            case .closed(let reason):
                // The next publication starts a new connection.
                publisher = nil
                reportLostReplies(acknowledgements.settle(acknowledgements.published, isMultiple: true), "\(reason)")
            case .returned(let queue): reportLostReplies([queue], "there is no such queue; its client must declare it")
            case .opened, .counted, .delivered: break
            }
        }
        return link
    }

    private func reportLostReplies(_ queues: [String], _ why: String) {
        if !queues.isEmpty, phase == .open { handler?(.repliesLost(queues, why: why)) }
        releaseAcknowledgements()
    }

    // MARK: - Ending

    /// Writes pending calls, closes the connection, and reports `.closed(.asked)` within `closeTimeout`. No other event
    /// precedes it. A connection that is being established is closed at once.
    public func close() {
        eventLoop.preconditionInEventLoop()
        let wasOpen = phase == .open
        guard wasOpen || phase == .connecting else { return }
        phase = .closing
        end(.asked, after: address == nil ? .zero : Self.closeTimeout)
        if wasOpen { return releaseAcknowledgements() }
        link.requestClose()
        link.shut()
    }

    private func end(_ reason: AMQPCloseReason, after delay: TimeAmount) {
        deadline.take()?.cancel()
        deadline = eventLoop.assumeIsolated().scheduleTask(in: delay) { self.end(reason) }
    }

    private func end(_ reason: AMQPCloseReason) {
        guard phase != .closed else { return }
        phase = .closed
        deadline.take()?.cancel()
        watchdog.take()?.cancel()
        link.shut()
        if let publisher = publisher.take() {
            publisher.requestClose()
            eventLoop.scheduleTask(in: Self.closeTimeout) { publisher.shut() }
        }
        handler.take()?(.closed(reason))
    }

    private func runWatchdog() {
        guard phase != .closed else { return }
        watchdog = eventLoop.assumeIsolated().scheduleTask(in: Self.watchdogInterval) { self.runWatchdog() }
        let late = acknowledgements.giveUp(at: .now())
        if !late.isEmpty { reportLostReplies(late, "the broker does not confirm them") }
        if let publisher, publisher.isBusy(longerThan: settings.writeTimeout) { publisher.shut() }
        guard phase == .open, link.isBusy(longerThan: settings.writeTimeout) else { return }
        end(
            .lost(
                "the broker accepted no data for \(settings.writeTimeout.nanoseconds / 1_000_000_000) s: check "
                    + "whether it is stopped, or blocks connections because memory or disk are short"))
    }
}
