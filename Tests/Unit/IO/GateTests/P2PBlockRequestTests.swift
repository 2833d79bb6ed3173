// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import NIOCore
import Testing

@testable import Gate

@Suite struct P2PBlockRequestTests {
    /// nodeos's block, and the one that the other node has sent.
    private static let (own, offered) = (Frames.id(Frames.blocks[2]), 5)
    private static let catchUp = Frames.frame(
        5, [0, 0, 0, 0, 0, 0, 0, 0, 0] + [1, 0, 0, 0, 0, 0, 0, 0, 1] + own.checksum.bytes)

    /// Requests stay current for the whole test.
    private let limits = quick { $0.blockRequestLife = .seconds(3600) }

    /// The heights count from nodeos's block.
    private func frame(forNodeAhead head: Int, irreversible: Int = -2) -> [UInt8]? {
        func height(_ distance: Int) -> UInt32 { UInt32(Int(Self.own.blockNumber) + distance) }
        return P2PBlockRequest(after: Self.own, madeAt: .now())
            .frame(forNodeAt: .init(head: height(head), irreversible: height(irreversible))).map { Array(buffer: $0) }
    }

    @Test func aNodeIsAskedOnlyForWhatItHasAndForABoundedRange() {
        #expect(frame(forNodeAhead: -1) == nil)
        #expect(frame(forNodeAhead: 0) == Self.catchUp && frame(forNodeAhead: 3000) == Self.catchUp)
        #expect(frame(forNodeAhead: 1002, irreversible: 1000) == Self.catchUp)
        #expect(Self.own.blockNumber == 4)
        #expect(frame(forNodeAhead: 1003, irreversible: 1001) == Frames.frame(6, [5, 0, 0, 0, 0xec, 3, 0, 0]))
    }

    @Test func aRealHandshakeShowsBothHeights() throws {
        let handshake = try #require(Frames.split(Frames.springSession.dialled).first { $0[4] == 0 })
        let head = Array(handshake[5...]).withUnsafeBytes(P2PMessageLayout.head(inHandshake:))
        #expect(head?.height == 70 && head?.irreversible == 68)
    }

    @Test(arguments: [false, true], [false, true])
    func aNodeThatDialledInIsAskedOverItsLinkUnlessItIsToBeDialled(isListed: Bool, keepsAcceptedLinks: Bool)
        async throws
    {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, limits: limits, members: isListed ? ["127.0.0.1"] : []) { gate in
            let (outside, local) = try await gate.link(node)
            try await outside.send(Frames.block(Self.offered))
            try await local.receives(Frames.handshake(1) + Frames.block(Self.offered))
            let isKept = try await gate.on { gate in
                gate.askForBlocks(after: Self.own, keepsAcceptedLinks: keepsAcceptedLinks)
                return !gate.links.isEmpty
            }
            try #require(isKept == (keepsAcceptedLinks || !isListed))
            try await outside.receives(Frames.ownHandshake(2) + (isKept ? Self.catchUp : []))
        }
        await node.stop()
    }

    @Test(arguments: [true, false]) func aDialledNodeIsAskedOverItsNewLink(isInTime: Bool) async throws {
        let (node, listed) = (try await FakeNode.start(), try await FakeNode.start())
        // A handshake's mark fills its chain id and its heights.
        let chain = try #require(Checksum256([UInt8](repeating: 1, count: 32)))
        let limits = isInTime ? limits : quick { $0.blockRequestLife = .zero }
        try await TestGate.run(node: node.port, peers: [listed.port], limits: limits, chainID: chain) { gate in
            let old = try await listed.wire(0)
            _ = try await node.wire(0)
            try await gate.on { $0.askForBlocks(after: Self.own, keepsAcceptedLinks: true) }
            try await old.closes()
            let (outside, local) = (try await listed.wire(1), try await node.wire(1))
            try await local.send(Frames.ownHandshake(2))
            try await outside.receives(Frames.ownHandshake(2))
            try await outside.send(Frames.handshake(1, asUnlisted: false))
            try await eventually("the link is established") { try await gate.on { $0.links.first?.isUp } == true }
            try await local.send(Frames.time(1))
            let request = isInTime ? try #require(frame(forNodeAhead: 1003, irreversible: 1001)) : []
            try await outside.receives(Frames.ownHandshake(2) + request + Frames.time(1))
        }
        for fake in [node, listed] { await fake.stop() }
    }
}
