// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import Testing

@testable import Networking

/// Records the sizes of the pieces, and can hold back reads as NIO's pipelining handler does.
private final class Reader: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    var pieces: [Int] = []
    var wantsMore = true

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        pieces.append(unwrapInboundIn(data).readableBytes)
    }

    func read(context: ChannelHandlerContext) { if wantsMore { context.read() } }
}

@Suite struct PacedReadsTests {
    private func connect(_ reads: PacedReads, _ reader: Reader, on loop: EmbeddedEventLoop) throws -> EmbeddedChannel {
        let channel = EmbeddedChannel(handlers: [reads, reader], loop: loop)
        try channel.connect(to: SocketAddress(ipAddress: "10.0.0.1", port: 1)).wait()
        return channel
    }

    @Test func unauthenticatedClientsWaitForTheirShareOfTheLoopAndAnExemptOneDoesNot() throws {
        let loop = EmbeddedEventLoop()
        loop.advanceTime(by: .hours(1))
        // Each job takes 10 ms, like a slow signature.
        let used = NIOLockedValueBox(TimeAmount.zero)
        let queue = WorkQueue(eventLoop: loop, beside: nil) {
            used.withLockedValue { time in
                time += .milliseconds(10)
                return time
            }
        }
        let lane = queue.lane(.init(share: TimeShare(oneIn: 10, burst: .milliseconds(25))))
        let (flood, exempt) = (Reader(), Reader())
        let channels = try (0...64).map { number in
            let reads = PacedReads(lane, sender: Sender())
            reads.isExempt = number == 64
            return try connect(reads, number == 64 ? exempt : flood, on: loop)
        }
        for channel in channels { channel.pipeline.fireChannelRead(ByteBuffer(string: "hello")) }
        #expect(flood.pieces.count == 1 && exempt.pieces.count == 1)
        for _ in 0..<1000 { loop.advanceTime(by: .milliseconds(1)) }
        // A tenth of the second, the burst, and the job that exceeds it.
        #expect(flood.pieces.count == 13)
        loop.advanceTime(by: .hours(1))
        #expect(flood.pieces.count == 64)
    }

    @Test func bytesArePassedOnInPiecesAndOnlyOnDemand() throws {
        let loop = EmbeddedEventLoop()
        let reader = Reader()
        let reads = PacedReads(WorkQueue(eventLoop: loop, beside: nil) { .zero }.lane(.init()), sender: Sender())
        let channel = try connect(reads, reader, on: loop)
        reader.wantsMore = false
        channel.pipeline.fireChannelRead(ByteBuffer(repeating: 0, count: 50 << 10))
        loop.run()
        #expect(reader.pieces == [1 << 10])
        reader.wantsMore = true
        channel.read()
        loop.run()
        #expect(reader.pieces.map { $0 >> 10 } == [1, 1, 2, 4, 8, 16, 16, 2])
    }
}
