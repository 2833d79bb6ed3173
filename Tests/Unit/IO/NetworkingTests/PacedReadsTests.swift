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

/// Counts how often the socket is asked to read.
private final class SocketReads: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    var count: Int = 0

    func read(context: ChannelHandlerContext) { count += 1 }
}

@Suite struct PacedReadsTests {
    private func connect(_ reads: PacedReads, _ reader: Reader, on loop: EmbeddedEventLoop) throws -> EmbeddedChannel {
        let channel = EmbeddedChannel(handlers: [reads, reader], loop: loop)
        try channel.connect(to: SocketAddress(ipAddress: "10.0.0.1", port: 1)).wait()
        return channel
    }

    /// A lane with a tenth of the time, in which each job takes 10 ms, like a slow signature.
    private func slowLane(on loop: EmbeddedEventLoop, jobs: Int = .max) -> Lane {
        loop.advanceTime(by: .hours(1))
        let used = NIOLockedValueBox(TimeAmount.zero)
        let queue = WorkQueue(eventLoop: loop, beside: nil) {
            used.withLockedValue { time in
                time += .milliseconds(10)
                return time
            }
        }
        return queue.lane(.init(jobs: jobs, share: TimeShare(oneIn: 10, burst: .milliseconds(25))))
    }

    /// A connection whose first bytes have arrived.
    private func greet(_ reader: Reader, in lane: Lane, on loop: EmbeddedEventLoop) throws -> EmbeddedChannel {
        let channel = try connect(PacedReads(lane, sender: Sender()), reader, on: loop)
        channel.pipeline.fireChannelRead(ByteBuffer(string: "hello"))
        return channel
    }

    @Test func unauthenticatedClientsWaitForTheirShareOfTheLoopAndAnExemptOneDoesNot() throws {
        let loop = EmbeddedEventLoop()
        let lane = slowLane(on: loop)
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

    @Test func closedConnectionsLeaveTheirPlacesInTheLaneToOpenOnes() throws {
        let loop = EmbeddedEventLoop()
        let lane = slowLane(on: loop, jobs: 2)
        lane.charge(.seconds(1), to: Sender())
        let (first, closed, last) = (Reader(), Reader(), Reader())
        var open = [try greet(first, in: lane, on: loop)]
        for _ in 0..<10 { try greet(closed, in: lane, on: loop).close(promise: nil) }
        open.append(try greet(last, in: lane, on: loop))
        #expect(lane.waiting.jobs == 2)
        loop.advanceTime(by: .hours(1))
        #expect(open.map(\.isActive) == [true, true])
        #expect([first, closed, last].map(\.pieces) == [[5], [], [5]])
    }

    @Test func aLaneIsNoLongerFloodedWhenTheWaitingConnectionsHaveClosed() throws {
        let loop = EmbeddedEventLoop()
        let lane = slowLane(on: loop)
        let flood = try (0..<64).map { _ in try greet(Reader(), in: lane, on: loop) }
        loop.advanceTime(by: .seconds(1))
        #expect(lane.waiting.jobs > 0)
        for channel in flood { channel.close(promise: nil) }
        loop.advanceTime(by: .hours(1))
        // A flooded lane would now give way.
        lane.queue.expectResult(by: loop.now)
        lane.add(run: {})
        loop.run()
        #expect(lane.waiting.jobs == 0)
        loop.advanceTime(by: .hours(1))
    }

    @Test(arguments: [(sizes: [1024], reads: 1), (sizes: [1025], reads: 0), (sizes: [1, 1, 1], reads: 1)])
    func theSocketIsReadOnlyWhileOneSmallPieceWaits(sizes: [Int], reads: Int) throws {
        let (loop, socket): (EmbeddedEventLoop, SocketReads) = (EmbeddedEventLoop(), SocketReads())
        let lane: Lane = slowLane(on: loop)
        lane.charge(.seconds(1), to: Sender())
        let channel: EmbeddedChannel = try connect(PacedReads(lane, sender: Sender()), Reader(), on: loop)
        try channel.pipeline.syncOperations.addHandler(socket, position: .first)
        for size in sizes {
            channel.pipeline.fireChannelRead(ByteBuffer(repeating: 0, count: size))
            channel.read()
        }
        #expect(socket.count == reads)
        loop.advanceTime(by: .hours(1))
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
