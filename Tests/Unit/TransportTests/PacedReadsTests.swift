// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import Pacing
import Testing

@testable import Transport

@Suite struct PacedReadsTests {
    @Test func strangersWaitForTheirShareOfTheLoopAndALinkDoesNot() throws {
        let loop = EmbeddedEventLoop()
        loop.advanceTime(by: .hours(1))
        // Each job takes 10 ms, like a slow signature.
        let used = NIOLockedValueBox(TimeAmount.zero)
        let queue = WorkQueue(eventLoop: loop) {
            used.withLockedValue { time in
                time += .milliseconds(10)
                return time
            }
        }
        let newcomers = Newcomers(queue, limits: LinkLimits())
        let (member, stranger) = (ClientOrigin.network([1]), ClientOrigin.network([2]))
        newcomers.setMembers([member])
        func receive(from origin: ClientOrigin, isLinked: Bool = false) -> EmbeddedChannel {
            let reads = PacedReads(newcomers.lane(for: origin), origin: origin) { isLinked }
            let channel = EmbeddedChannel(handler: reads, loop: loop)
            channel.pipeline.fireChannelRead(ByteBuffer(string: "hello"))
            return channel
        }
        func passed(_ channels: [EmbeddedChannel]) throws -> Int {
            try channels.count { try $0.readInbound(as: ByteBuffer.self) != nil }
        }
        let flood = (0..<64).map { _ in receive(from: stranger) }
        // The burst of 25 ms, and the job that exceeds it.
        #expect(try passed(flood) == 3)
        #expect(try passed([receive(from: stranger, isLinked: true), receive(from: member)]) == 2)
        for _ in 0..<1000 { loop.advanceTime(by: .milliseconds(1)) }
        #expect(try passed(flood) == 10)
        loop.advanceTime(by: .hours(1))
        #expect(try passed(flood) == 51)
    }
}
