// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Logging
import NIOCore
import NIOPosix
import NIOSSL
import Raft
import Synchronization
import Testing
import Vocabulary

@testable import Configuration
@testable import Transport

/// Waits for a condition, for a bounded time.
func eventually(
    _ what: String, within limit: Duration = .seconds(40), sourceLocation: SourceLocation = #_sourceLocation,
    _ condition: () async throws -> Bool
) async throws {
    let end = ContinuousClock.now + limit
    while try await !condition() {
        guard ContinuousClock.now < end else {
            Issue.record("not within \(limit): \(what)", sourceLocation: sourceLocation)
            throw CancellationError()
        }
        try await Task.sleep(for: .milliseconds(5))
    }
}

/// Everything that one peer logged.
final class LogLines: Sendable {
    private let lines = Mutex<[String]>([])

    func add(_ line: String) { lines.withLock { $0.append(line) } }
    func all(with part: String) -> [String] { lines.withLock { $0.filter { $0.contains(part) } } }
    var text: String { lines.withLock { $0.joined(separator: "\n") } }
}

private struct LogRecorder: LogHandler {
    let lines: LogLines
    var metadata: Logger.Metadata = [:]
    var logLevel: Logger.Level = .debug

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { lines.add("\(event.level): \(event.message)") }
}

/// A peer with real sockets, whose owner writes everything down. All of it lives on the loop.
final class TestPeer: PeerLinksOwner {
    var greets: (Greeting) -> Greeting = { $0 }
    var events: [String] = []
    var greetingsMade = 0
    var wasRemoved = false
    var greetings: [PeerID: Greeting] = [:]
    var messages: [Message] = []
    var reports: [[UInt8]] = []
    var answeredPings: [Int64] = []
    private var clockReadings: Int64 = 0
    var calls: [[UInt8]] = []
    var onCall: ([UInt8]) -> EventLoopFuture<[UInt8]> = { _ in preconditionFailure("nobody asks here") }
    /// Lets a test act from within a callback.
    var onMessage: (Message) -> Void = { _ in }
    /// The owner must never be called from within its own call.
    var isCalling = false
    private(set) var links: PeerLinks?

    /// None of the loops that the peers use.
    private static let listenerLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()

    fileprivate init() {}

    fileprivate func make(eventLoop: any EventLoop, settings: LinkSettings, lines: LogLines, wallClockAhead: Int64) {
        links = PeerLinks(
            eventLoop: eventLoop, listenerLoop: Self.listenerLoop, settings: settings, owner: self,
            logger: Logger(label: "peer \(settings.id)") { _ in LogRecorder(lines: lines) },
            wallClock: { Int64(Date().timeIntervalSince1970 * 1000) + wallClockAhead })
    }

    func removedFromGroup() { wasRemoved = true }

    func makeGreeting(to peer: PeerID) -> Greeting {
        guard let settings = links?.settings else { preconditionFailure() }
        greetingsMade += 1
        return greets(
            Greeting(
                to: peer, settings: settings, softwareVersion: "1.0.\(settings.id)", group: nil, emptyDisk: true,
                lastIndex: 5, lastTerm: 2, session: UInt64(settings.id.value)))
    }

    func linkUp(_ peer: PeerID, greeting: Greeting) {
        precondition(!isCalling)
        greetings[peer] = greeting
        events.append("up \(peer)")
    }

    func linkDown(_ peer: PeerID, reason: String) {
        precondition(!isCalling)
        events.append("down \(peer)")
    }

    func received(_ message: Message, from peer: PeerID) {
        precondition(!isCalling)
        messages.append(message)
        onMessage(message)
    }

    /// Counts its readings.
    func readClock() -> Instant {
        clockReadings += 1
        return Instant(nanoseconds: clockReadings)
    }

    func answered(_ peer: PeerID, askedAt: Instant) { answeredPings.append(askedAt.nanoseconds) }

    func received(report: [UInt8], from peer: PeerID) { reports.append(report) }

    func received(call: [UInt8], from peer: PeerID) -> EventLoopFuture<[UInt8]> {
        precondition(!isCalling)
        events.append("call of \(call.count)")
        calls.append(call)
        return onCall(call)
    }
}

/// The outside of a `TestPeer`: reaches it from a test's own task.
struct PeerHandle: Sendable {
    let eventLoop: any EventLoop
    let log = LogLines()
    let id: PeerID
    private let peer: NIOLoopBound<TestPeer>

    private init(eventLoop: any EventLoop, id: PeerID, peer: NIOLoopBound<TestPeer>) {
        self.eventLoop = eventLoop
        self.id = id
        self.peer = peer
    }

    /// A peer whose own port is 0 gets one that nobody else takes while it is stopped.
    static func make(
        _ settings: LinkSettings, on eventLoop: (any EventLoop)? = nil, wallClockAhead: Int64 = 0,
        greets: @escaping @Sendable (Greeting) -> Greeting = { $0 }
    ) async throws -> PeerHandle {
        var settings = settings
        if settings.peers[settings.id]?.port == 0 { settings.peers[settings.id]?.port = try Ports.free() }
        let eventLoop = eventLoop ?? MultiThreadedEventLoopGroup.singleton.next()
        let peer = try await eventLoop.submit { NIOLoopBound(TestPeer(), eventLoop: eventLoop) }.get()
        let handle = PeerHandle(eventLoop: eventLoop, id: settings.id, peer: peer)
        try await handle.on { [settings] in
            $0.greets = greets
            $0.make(eventLoop: eventLoop, settings: settings, lines: handle.log, wallClockAhead: wallClockAhead)
        }
        return handle
    }

    @discardableResult
    func on<T: Sendable>(_ body: @escaping @Sendable (TestPeer) throws -> T) async throws -> T {
        try await eventLoop.submit { try body(peer.value) }.get()
    }

    func with<T: Sendable>(_ body: @escaping @Sendable (PeerLinks) throws -> T) async throws -> T {
        try await on { peer in
            let links = try #require(peer.links)
            peer.isCalling = true
            defer { peer.isCalling = false }
            return try body(links)
        }
    }

    func start() async throws -> Int {
        try await with { $0.start() }.get()
        return try #require(try await with { $0.listeners.first?.localAddress?.port })
    }

    func stop() async throws { try await with { $0.stop() }.get() }

    func status(of peer: Int) async throws -> LinkStatus { try #require(try await with { $0.links[PeerID(peer)] }) }
    func isLinked(to peer: Int) async throws -> Bool { try await status(of: peer).connectedSince != nil }
    func events() async throws -> [String] { try await on { $0.events } }

    func send(_ message: Message, to peer: Int) async throws { try await with { $0.send(message, to: PeerID(peer)) } }
}

/// Settings of peer `id` of a group 1...count on loopback; `ports` of those that it dials must be known.
func settings(
    _ id: Int, of count: Int = 2, ports: [Int: Int] = [:], region: String = "eu", quorum: Int? = nil,
    host: String = "127.0.0.1", tls: PeerTLS? = nil, _ change: (inout LinkLimits) -> Void = { _ in }
) -> LinkSettings {
    // A busy machine may stall a test for seconds; the tests that are about a timeout set it themselves.
    var limits = LinkLimits()
    limits.greetingTimeout = .seconds(30)
    limits.silenceTimeout = .seconds(60)
    limits.connectTimeout = .seconds(10)
    change(&limits)
    let peers = (1...count).map { (PeerID($0), HostPort(host: host, port: ports[$0] ?? ($0 == id ? 0 : 9))) }
    return LinkSettings(
        id: PeerID(id), region: region, peers: Dictionary(uniqueKeysWithValues: peers),
        quorum: quorum ?? count / 2 + 1, limits: limits, tls: tls)
}

/// A raw client that sends whatever a test wants, and reads only on request.
final class RawClient: Sendable {
    private final class Recorder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private let received: NIOLoopBoundBox<ByteBuffer>

        init(_ received: NIOLoopBoundBox<ByteBuffer>) { self.received = received }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            var bytes = unwrapInboundIn(data)
            received.value.writeBuffer(&bytes)
        }
    }

    /// Lets the start of a TLS handshake pass, and holds its end back until a long message follows. This needs TLS 1.3, in which
    /// the client does not wait for an answer to that end.
    private final class Cork: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer
        private static let longerThanAHandshake = 16 << 10
        private var hasFlushed = false
        private var written = 0

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            written += unwrapOutboundIn(data).readableBytes
            context.write(data, promise: promise)
        }

        func flush(context: ChannelHandlerContext) {
            guard !hasFlushed || written > Self.longerThanAHandshake else { return }
            hasFlushed = written > 0
            context.flush()
        }
    }

    private let channel: any Channel
    private let bytes: NIOLoopBoundBox<ByteBuffer>

    /// - Parameter isCorked: the end of the TLS handshake goes in one write with a message of more than 16 KiB.
    init(port: Int, reads: Bool = true, tls: TLSIdentity? = nil, isCorked: Bool = false) async throws {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let bytes = NIOLoopBoundBox.makeBoxSendingValue(ByteBuffer(), eventLoop: eventLoop)
        self.bytes = bytes
        channel = try await ClientBootstrap(group: eventLoop)
            .channelOption(.autoRead, value: reads)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    if isCorked { try channel.pipeline.syncOperations.addHandler(Cork()) }
                    if let tls {
                        try channel.pipeline.syncOperations.addHandler(
                            NIOSSLClientHandler(context: tls.context, serverHostname: nil))
                    }
                    try channel.pipeline.syncOperations.addHandler(Recorder(bytes))
                }
            }
            .connect(host: "127.0.0.1", port: port).get()
    }

    func send(_ bytes: ByteBuffer) async throws { try await channel.writeAndFlush(bytes) }
    func send(_ bytes: [UInt8]) async throws { try await send(ByteBuffer(bytes: bytes)) }
    var isOpen: Bool { channel.isActive }
    func close() async throws { try? await channel.close() }
    func read() { channel.read() }

    /// The frames that have come.
    func frames() async throws -> [FrameReader.Frame] {
        try await channel.eventLoop.submit { [bytes] in
            var reader = FrameReader(maxBodyBytes: 1 << 26)
            reader.append(bytes.value)
            var frames: [FrameReader.Frame] = []
            while let frame = try reader.next() { frames.append(frame) }
            return frames
        }.get()
    }
}
