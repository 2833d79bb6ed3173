// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Networking
import Testing

@testable import HTTP

@Suite struct AbandonedRequestTests {
    /// A probe of the port is no request.
    @Test(arguments: [("", 0), ("GET / HT", 0), ("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", 1)])
    func onlyAWholeRequestWhoseClientLeftIsReported(sent: String, expected: Int) throws {
        let loop = EmbeddedEventLoop()
        let server = HTTPServer(eventLoop: loop, logger: Logger(label: "test")) { _ in
            Issue.record("the handler was called")
            return loop.makeSucceededFuture(.text(.ok, ""))
        }
        var reported = 0
        server.onAbandonedRequest = { _ in reported += 1 }
        let channel = EmbeddedChannel(loop: loop)
        try server.accept(channel)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        channel.pipeline.fireChannelRead(ByteBuffer(string: sent))
        channel.close(promise: nil)
        loop.run()
        #expect(reported == expected)
    }

    @Test(arguments: [(10, 0), (4096, 1)])
    func aShortRequestThatStillWaitedToBeReadIsReported(limit: Int, expected: Int) throws {
        let loop = EmbeddedEventLoop()
        let server = HTTPServer(eventLoop: loop, logger: Logger(label: "test")) { _ in
            loop.makeSucceededFuture(.text(.ok, ""))
        }
        // The first piece takes so long that the second has to wait.
        let used = NIOLockedValueBox(TimeAmount.zero)
        let queue = WorkQueue(eventLoop: loop, beside: nil) {
            used.withLockedValue { time in
                time += .milliseconds(10)
                return time
            }
        }
        (server.readingLane, server.longestAbandonedRequest) = (queue.lane(.init()), limit)
        var reported = 0
        server.onAbandonedRequest = { _ in reported += 1 }
        let channel = EmbeddedChannel(loop: loop)
        try server.accept(channel)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        for piece in ["GET / HTTP/1.1\r\n", "Host: localhost\r\n\r\n"] {
            channel.pipeline.fireChannelRead(ByteBuffer(string: piece))
        }
        channel.close(promise: nil)
        loop.advanceTime(by: .seconds(1))
        #expect(reported == expected)
    }
}
