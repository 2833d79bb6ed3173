// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Networking
import Testing

@testable import HTTP

/// A server without sockets, whose handler is on a second loop. A request with the header `token` is trusted.
private final class Stage {
    let serverLoop = EmbeddedEventLoop()
    let handlerLoop = EmbeddedEventLoop()
    private(set) var handled: [String] = []
    private(set) var abandoned = 0
    private(set) var writer: StreamWriter?
    private var server: HTTPServer?
    private var channels: [EmbeddedChannel] = []

    init(_ change: (inout HTTPLimits) -> Void = { _ in }) {
        var limits = HTTPLimits()
        change(&limits)
        let queue = WorkQueue(eventLoop: handlerLoop, beside: nil) { .zero }
        let (trusted, unauthenticated) = (queue.lane(.init()), queue.lane(.init(jobs: 1)))
        let handler = RemoteHandler(
            on: handlerLoop, onAbandonedRequest: { [unowned self] in abandoned += 1 },
            handler: { [unowned self] in handlerLoop.makeSucceededFuture(respond(to: $0)) })
        server = HTTPServer(eventLoop: serverLoop, limits: limits, logger: Logger(label: "test")) { [serverLoop] in
            handler.handle($0, through: $0.isTrusted ? trusted : unauthenticated, from: serverLoop)
        }
        server?.isTrusted = { $0.headers.contains(name: "token") }
    }

    /// Each piece of an unauthenticated client's bytes takes a millisecond, and after the first one the lane has no
    /// time left.
    func paceReading() {
        let used = NIOLockedValueBox(TimeAmount.zero)
        let queue = WorkQueue(eventLoop: serverLoop, beside: nil) {
            used.withLockedValue { time in
                time += .milliseconds(1)
                return time
            }
        }
        server?.readingLane = queue.lane(.init(share: TimeShare(oneIn: 1000, burst: .zero)))
    }

    func finish() {
        for channel in channels { channel.close(promise: nil) }
        run()
    }

    private func respond(to request: Request) -> Response {
        handled.append(request.path)
        if request.path == "/stream" { return .stream(on: handlerLoop, headers: [:]) { self.writer = $0 } }
        return .text(.ok, request.path.hasPrefix("/large") ? String(repeating: "x", count: 100_000) : "done")
    }

    func connect(asking path: String? = nil, trusted: Bool = false, from host: String? = nil) throws -> EmbeddedChannel
    {
        let channel = EmbeddedChannel(loop: serverLoop)
        channels.append(channel)
        channel.remoteAddress = try host.map { try SocketAddress(ipAddress: $0, port: 1) }
        try server?.accept(channel)
        try channel.connect(to: SocketAddress(ipAddress: "10.0.0.1", port: 1)).wait()
        if let path {
            channel.pipeline.fireChannelRead(
                ByteBuffer(string: "GET \(path) HTTP/1.1\r\n\(trusted ? "token: x\r\n" : "")\r\n"))
        }
        serverLoop.run()
        return channel
    }

    func run() {
        for _ in 0..<3 {
            serverLoop.run()
            handlerLoop.run()
        }
    }

    func output(of channel: EmbeddedChannel) throws -> String {
        var text = ""
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) { text += String(buffer: bytes) }
        return text
    }
}

@Suite struct TrustedClientTests {
    @Test func aRequestWithoutRoomIsRefusedWhileTheHandlersLoopStandsStill() throws {
        let stage = Stage()
        defer { stage.finish() }
        let first = try stage.connect(asking: "/first")
        let second = try stage.connect(asking: "/second")
        let trusted = try stage.connect(asking: "/trusted", trusted: true)
        let refusal = try stage.output(of: second)
        #expect(refusal.hasPrefix("HTTP/1.1 503 ") && refusal.contains("retry-after: 1"))
        stage.run()
        #expect(stage.handled.sorted() == ["/first", "/trusted"])
        for channel in [first, trusted] { #expect(try stage.output(of: channel).hasSuffix("done")) }
    }

    @Test func aRequestWhoseClientLeftWhileItWaitedIsNotHandled() throws {
        let stage = Stage()
        defer { stage.finish() }
        try stage.connect(asking: "/").close(promise: nil)
        stage.run()
        #expect(stage.handled.isEmpty && stage.abandoned == 1)
    }

    @Test func aTrustedClientGetsInWhenUnauthenticatedOnesHoldAllConnections() throws {
        let stage = Stage { ($0.maxConnections, $0.maxTurnedAway, $0.reservedForTrusted) = (1, 2, 1) }
        defer { stage.finish() }
        let silent = try (0..<4).map { _ in try stage.connect() }
        #expect(silent.map(\.isActive) == [true, false, true, true])
        let unauthenticated = try stage.connect(asking: "/unauthenticated")
        #expect(try stage.output(of: unauthenticated).hasPrefix("HTTP/1.1 503 "))
        let trusted = try stage.connect(asking: "/trusted", trusted: true)
        let oneTooMany = try stage.connect(asking: "/more", trusted: true)
        #expect(try stage.output(of: oneTooMany).hasPrefix("HTTP/1.1 503 "))
        for _ in 0..<4 { _ = try stage.connect() }
        stage.run()
        #expect(stage.handled == ["/trusted"] && trusted.isActive)
        #expect(try stage.output(of: trusted).hasSuffix("done"))
    }

    @Test func aRequestThatHadAnEffectIsNeverAnsweredAsOverloaded() throws {
        let stage = Stage { limits in
            limits.maxAnswerBytesInAll = 70_000
            limits.hasEffect = { $0 == "/large/change" }
        }
        defer { stage.finish() }
        let read = try stage.connect(asking: "/large/read")
        stage.run()
        #expect(try stage.output(of: read).hasPrefix("HTTP/1.1 503 "))
        let change = try stage.connect(asking: "/large/change")
        stage.run()
        #expect(try stage.output(of: change).isEmpty && !change.isActive)
        let trusted = try stage.connect(asking: "/large/change", trusted: true)
        stage.run()
        #expect(try stage.output(of: trusted).hasPrefix("HTTP/1.1 200 "))
    }

    @Test func aStreamCrossesTheLoopsAndEndsWithItsClient() throws {
        let stage = Stage()
        defer { stage.finish() }
        let channel = try stage.connect(asking: "/stream")
        stage.run()
        let writer = try #require(stage.writer)
        writer.send("event")
        stage.run()
        #expect(try stage.output(of: channel).contains("event"))
        channel.close(promise: nil)
        stage.run()
        #expect(!writer.send("too late"))
    }

    @Test func pipelinedRequestsAreParsedOnlyAsTheyAreAnsweredAndDelayNoOtherClient() throws {
        let stage = Stage()
        defer { stage.finish() }
        stage.paceReading()
        let flood = try stage.connect()
        let requests = String(repeating: "GET /flood HTTP/1.1\r\n\r\n", count: 2000)
        flood.pipeline.fireChannelRead(ByteBuffer(string: requests))
        for _ in 0..<100 { stage.run() }
        // Those in the first piece.
        #expect(stage.handled.count == 1024 / 23)
        _ = try stage.connect(asking: "/operator", trusted: true, from: "10.0.0.2")
        // The time for two pieces, of the flood's 45.
        for _ in 0..<2 { stage.serverLoop.advanceTime(by: .seconds(1)) }
        stage.run()
        #expect(stage.handled.contains("/operator"))
    }
}
