// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import NIOPosix
import Testing
import Vocabulary

@testable import Gate

/// The session over which nodeos is given blocks.
@Suite struct BlockFeedTests {
    private func withFeed(
        _ port: Int, _ body: (@escaping @Sendable (FeedBlock) async throws -> Void) async throws -> Void
    ) async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let feed = try await loop.submit {
            NIOLoopBound(
                BlockFeedSession(eventLoop: loop, node: HostPort(host: "127.0.0.1", port: port), wallClock: { 0 }),
                eventLoop: loop)
        }.get()
        try await body { @Sendable block in try await loop.flatSubmit { feed.value.send(block, chainID: .zero) }.get() }
        try await loop.submit { feed.value.stop() }.get()
    }

    @Test func blocksFollowTheHandshakesAndALostSessionIsOpenedAnew() async throws {
        let node = try await FakeNode.start()
        let blocks = try Frames.blocks.prefix(3).map { try FeedBlock($0) }
        try await withFeed(node.port) { give in
            async let first: Void = give(blocks[0])
            let wire = try await node.wire(0)
            try await eventually("a handshake comes") { Frames.split(wire.bytes).count == 1 }
            let hello = wire.bytes
            #expect(hello[4] == 0)
            // It wants blocks alone: no transactions are sent to it.
            #expect(String(decoding: hello, as: UTF8.self).contains("127.0.0.1:1:blk - prodha"))
            // Answer as Spring does: its time and a notice come before the handshake.
            try await wire.send(Frames.time(1) + Frames.notice(1) + Frames.handshake(1))
            try await first
            try await give(blocks[1])
            try await wire.receives(hello + Frames.block(0) + Frames.block(1))
            await wire.close()
            try await eventually("the session is opened anew") {
                _ = try? await give(blocks[2])
                return node.count > 1
            }
        }
        await node.stop()
    }

    @Test func aFeedFailureIsReportedWithItsRemedy() async throws {
        let block = try FeedBlock(Frames.blocks[0])
        func failure(_ port: Int, _ answer: () async throws -> Void) async throws -> String {
            var text = ""
            try await withFeed(port) { give in
                async let given: Void = give(block)
                try await answer()
                do { try await given } catch { text = "\(error)" }
            }
            return text
        }
        let node = try await FakeNode.start()
        let refusal = try await failure(node.port) {
            try await node.wire(0).send(Frames.frame(2, [11] + [UInt8](repeating: 0, count: 35)))
        }
        #expect(refusal.contains("nodeos.p2p.key_file"), "\(refusal)")
        #expect(try await failure(node.port) { try await node.wire(1).close() }.contains("max-clients"))
        await node.stop()
        #expect(try await failure(node.port) {}.contains("nodeos.p2p.node"))
    }
}
