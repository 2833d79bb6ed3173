// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Logging
import NIOCore
import NIOEmbedded
import Raft
import Testing

@testable import HTTP
@testable import PeerDaemon

/// Event streams on an embedded loop that the test runs by hand.
@Suite struct EventStreamTests {
    private final class Reader {
        let channel: EmbeddedChannel
        /// The head, then each chunk with its size.
        private(set) var writes: [String] = []
        private var chunk = ""

        init(_ server: HTTPServer, on loop: EmbeddedEventLoop, path: String = "/") throws {
            channel = EmbeddedChannel(loop: loop)
            try server.accept(channel)
            try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
            channel.pipeline.fireChannelRead(ByteBuffer(string: "GET \(path) HTTP/1.1\r\nHost: localhost\r\n\r\n"))
            channel.pipeline.fireChannelReadComplete()
        }

        func collect() throws {
            while let bytes = try channel.readOutbound(as: ByteBuffer.self) {
                let text = String(buffer: bytes)
                // NIO writes the size, the data and the line break of a chunk one after the other.
                let isSize = text.last == "\r\n" && text.count > 1 && text.dropLast().allSatisfy(\.isHexDigit)
                if isSize || !chunk.isEmpty { chunk += text }
                if chunk.isEmpty {
                    writes.append(text)
                } else if text == "\r\n" {
                    writes.append(chunk)
                    chunk = ""
                }
            }
        }

        /// The messages of the events received, in order.
        var messages: [String] {
            writes.joined().split(separator: "\n").filter { $0.hasPrefix("data: ") }.compactMap { line in
                line.firstRange(of: #/"message":"([^"]*)"/#).map { String(line[$0].dropFirst(11).dropLast()) }
            }
        }
    }

    private let loop = EmbeddedEventLoop()
    private let streams: EventStreams
    private let server: HTTPServer

    init() {
        let loop = loop
        let streams = EventStreams(eventLoop: loop, region: "east", peer: PeerID(1), session: 7, hook: nil)
        self.streams = streams
        server = HTTPServer(eventLoop: loop, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }) {
            request in
            let types = request.query["types"].map { Set([EventType(rawValue: $0)]) }
            return loop.makeSucceededFuture(streams.response(after: request.query["after"], types: types))
        }
    }

    private func turn(_ readers: Reader...) throws {
        loop.run()
        for reader in readers { try reader.collect() }
    }

    @Test func eachReaderGetsItsTypesInOrder() throws {
        let all = try Reader(server, on: loop)
        let some = try Reader(server, on: loop, path: "/?types=region")
        try turn(all, some)
        for number in 0..<5 { streams.emit(number.isMultiple(of: 2) ? .region : .role, "event \(number)") }
        try turn(all, some)
        #expect(all.messages == (0..<5).map { "event \($0)" })
        #expect(some.messages == ["event 0", "event 2", "event 4"])
        streams.emit(.role, "event 5")
        try turn(all, some)
        #expect(all.messages.last == "event 5" && some.messages.last == "event 4")
    }

    /// A reader that connects between two events of one loop turn gets each event at most once, as if it had connected
    /// between turns.
    @Test func readersThatComeInTheMiddleOfATurnMissNothingAndGetNothingTwice() throws {
        let early = try Reader(server, on: loop)
        try turn(early)
        streams.emit(.role, "before")
        try turn(early)
        let id = streams.log.lastID
        let late = try Reader(server, on: loop)
        let resuming = try Reader(server, on: loop, path: "/?after=\(id)")
        // Their requests are handled after this event.
        streams.emit(.role, "first")
        loop.assumeIsolated().execute { [streams] in streams.emit(.role, "second") }
        try turn(early, late, resuming)
        #expect(early.messages == ["before", "first", "second"])
        #expect(late.messages == ["second"])
        #expect(resuming.messages == ["first", "second"])
    }

    /// Far more bytes than a reader may leave waiting.
    @Test func aTurnWithThousandsOfEventsLosesNoReader() throws {
        let reader = try Reader(server, on: loop)
        try turn(reader)
        for number in 0..<5000 { streams.emit(.role, "event \(number)") }
        try turn(reader)
        #expect(reader.channel.isActive && reader.messages == (0..<5000).map { "event \($0)" })
        #expect(reader.writes.map(\.utf8.count).reduce(0, +) > HTTPLimits().maxStreamBytes)
    }

    @Test func pendingEventsAreSentBeforeTheStreamEnds() throws {
        let reader = try Reader(server, on: loop)
        try turn(reader)
        streams.emit(.role, "leads no more")
        _ = server.stop()
        try turn(reader)
        #expect(reader.messages == ["leads no more"] && reader.writes.last == "0\r\n\r\n")
        #expect(!reader.channel.isActive)
    }
}
