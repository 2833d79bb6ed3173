// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import Raft
import Testing

@testable import Gate

/// The gate and nodeos find the same messages in a stream from outside.
@Suite struct P2PFramingTests {
    private static let transaction: [UInt8] = [1, 0] + [UInt8](repeating: 31, count: 65) + [0, 0, 3, 7, 7, 7]
    private static let webAuthn: [UInt8] = [2] + [UInt8](repeating: 31, count: 65) + [2, 8, 8, 1, 9]

    /// What Leap and Spring really sent, and the kinds that those sessions lack.
    private static let frames =
        [Frames.recorded, Frames.springSession.dialler, Frames.springSession.dialled].flatMap(Frames.split)
        + Frames.blocks.indices.map(Frames.block) + [
            Frames.frame(1, [UInt8](repeating: 1, count: 72)), Frames.frame(2, [UInt8](repeating: 1, count: 36)),
            Frames.frame(8, transaction), Frames.frame(8, [1] + webAuthn + [0, 0, 0]), Frames.syncRequest,
            Frames.frame(10, [UInt8](repeating: 1, count: 32)), Frames.frame(11, [UInt8](repeating: 1, count: 64)),
            Frames.frame(12, [1, 1] + [UInt8](repeating: 1, count: 8) + [2, 5, 5] + webAuthn),
            Frames.frame(13, [UInt8](repeating: 1, count: 32)),
        ]

    private func shortened(_ frame: [UInt8]) throws(P2PLinkError) -> [UInt8]? {
        try P2PFrame(ByteBuffer(bytes: frame)).shortened().map { Array($0.bytes.readableBytesView) }
    }

    @Test func realMessagesPassUnchangedButNotWithAByteMoreOrLess() throws {
        #expect(Set(Self.frames.map { $0[4] }) == Set(0...13))
        for frame in Self.frames {
            #expect(try shortened(frame) == nil)
            let (kind, content) = (frame[4], Array(frame.dropFirst(5)))
            for wrong in [content + [0], Array(content.dropLast())] {
                #expect(throws: P2PLinkError.badStream(.misframed(P2PMessageType(code: UInt32(kind))))) {
                    try shortened(Frames.frame(kind, wrong))
                }
            }
        }
    }

    /// nodeos reads all of these as 1. It stops after five bytes.
    @Test(arguments: [
        [0x81, 0], [0x81, 0x80, 0x80, 0], [0x81, 0x80, 0x80, 0x80, 0x10], [0x81, 0x80, 0x80, 0x80, 0x80],
    ])
    func aLongNumberIsShortened(one: [UInt8]) throws {
        let long = one + Self.transaction.dropFirst().dropLast(4) + [0x83, 0, 7, 7, 7]
        #expect(try shortened(Frames.frame(8, long)) == Frames.frame(8, Self.transaction))
    }

    @Test func damagedMessagesAreRefusedOrEndInTheirShortestForm() throws {
        var (random, shortenings) = (SplitMix64(seed: 1), 0)
        func number(below bound: Int) -> Int { Int.random(in: 0..<bound, using: &random) }
        let samples = Self.frames.filter { $0.count < 2000 }
        for _ in 0..<20_000 {
            let frame = samples[number(below: samples.count)]
            var content = Array(frame.dropFirst(5))
            let place = number(below: content.count)
            content[place] = number(below: 2) == 0 ? content[place] | 0x80 : UInt8(number(below: 256))
            if number(below: 2) == 0 { content.insert(0, at: place + 1) }
            let result = Result { try shortened(Frames.frame(frame[4], content)) }
            if frame[4] == 7, (try? SignedBlock(parsing: content)) != nil { #expect(try result.get() == nil) }
            guard case .success(let shorter?) = result else { continue }
            shortenings += 1
            #expect(try shortened(shorter) == nil)
        }
        #expect(shortenings > 20)
    }

    @Test(arguments: [
        Frames.time(1), Frames.vote(.zero, key: 1), Frames.block(0), Frames.frame(13, Checksum256.zero.bytes),
    ])
    func aBlockThatHidesBehindAMessageDoesNotReachNodeos(cover: [UInt8]) async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let (outside, local) = try await gate.link(node)
            try await outside.send(Frames.frame(cover[4], cover.dropFirst(5) + Frames.block(1)))
            try await outside.closes()
            try await local.closes()
            #expect(local.bytes == Frames.handshake(1))
        }
        await node.stop()
    }

    @Test func anUnknownKindPassesInNeitherDirectionAndCostsNoLink() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let (outside, local) = try await gate.link(node)
            let notice = Frames.frame(13, Checksum256.zero.bytes)
            for wire in [outside, local] { try await wire.send(Frames.frame(14, Frames.block(1)) + notice) }
            try await local.receives(Frames.handshake(1) + notice)
            try await outside.receives(Frames.ownHandshake(2) + notice)
        }
        await node.stop()
    }

    /// nodeos takes 1312 for the earliest version.
    @Test(arguments: [(1217, 1217), (1218, 1217), (1311, 1217), (1312, 1312)] as [(UInt16, UInt16)])
    func neitherSideHearsOfALaterVersionThanTheGateKnows(sent: UInt16, heard: UInt16) async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let outside = try await Wire.dial(gate.port)
            try await outside.send(Frames.handshake(1, version: sent))
            let local = try await node.wire(0)
            try await local.receives(Frames.handshake(1, version: heard))
            try await local.send(Frames.ownHandshake(2, version: sent))
            try await outside.receives(Frames.ownHandshake(2, version: heard))
        }
        await node.stop()
    }

    @Test func aHeaderListsNoMoreProducersThanAnyNodeosAllows() throws {
        func block(producers count: [UInt8], _ number: Int) -> [UInt8] {
            var block = Frames.blocks[1]
            // The flag of new producers follows 114 bytes of fixed size.
            block.replaceSubrange(114...114, with: [1, 0, 0, 0, 0] + count + [UInt8](repeating: 0, count: 42 * number))
            return Frames.frame(7, block)
        }
        let longest = try P2PIncomingMessage(P2PFrame(ByteBuffer(bytes: block(producers: [0xfe, 2], 382))))
        #expect(longest.block?.header.newProducers?.producers.count == 382)
        #expect(throws: P2PLinkError.badStream(.misframed(.signedBlock))) {
            try shortened(block(producers: [0xff, 2], 383))
        }
    }

    @Test func aBlockWithALongNumberReachesNodeosInItsShortestFormAndCanLeaveIt() async throws {
        var long = Frames.blocks[1]
        // The count of the header's extensions follows 115 bytes of fixed size.
        long.replaceSubrange(115...115, with: [long[115] | 0x80, 0])
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { [long] gate in
            let (outside, local) = try await gate.link(node)
            try await outside.send(Frames.time(1) + Frames.frame(7, long) + Frames.time(2))
            try await local.receives(Frames.handshake(1) + Frames.time(1) + Frames.block(1) + Frames.time(2))
            try await local.send(Frames.frame(7, long))
            try await outside.receives(Frames.ownHandshake(2) + Frames.frame(7, long))
        }
        await node.stop()
    }
}
