// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import NIOConcurrencyHelpers
import Testing

@testable import Gate

/// What the gate tells the guard of the nodes at the other end of its links.
@Suite struct P2PNodeLinkTests {
    /// That of `Frames.handshake(1)`, whose head is block 0x01010101.
    private let chain = Checksum256([UInt8](repeating: 1, count: 32))

    @Test(arguments: ["linux", P2PSessionOpening.guardedMark])
    func aDialledNodeIsAnOutsideNodeUnlessItIsGuarded(os: String) async throws {
        let (node, listed) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [listed.port], chainID: try #require(chain)) { gate in
            let (outside, local) = (try await listed.wire(0), try await node.wire(0))
            try await local.send(Frames.handshake(2, os: "linux"))
            try await outside.receives(Frames.ownHandshake(2))
            try await outside.send(Frames.handshake(1, os: os, asUnlisted: false))
            try await eventually("the owner knows it") { gate.owner.state.withLockedValue(\.nodeLinks).count == 1 }
            let link = try #require(gate.owner.state.withLockedValue(\.nodeLinks).first)
            #expect(link.name == "127.0.0.1:\(listed.port)" && link.height == 0x0101_0101)
            #expect(link.kind == (os == "linux" ? .listed : .guarded))
        }
        for fake in [node, listed] { await fake.stop() }
    }

    @Test func anUnlistedNodeIsProbedAndDoesNotLearnThatNodeosIsGuarded() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, chainID: try #require(chain)) { gate in
            let (outside, local) = try await gate.link(node)
            try await local.send(Frames.handshake(3, os: "linux"))
            try await outside.receives(Frames.ownHandshake(2) + Frames.handshake(3, os: "linux"))
            let links = try await gate.on { $0.report.nodeLinks }
            #expect(links.map(\.name) == ["127.0.0.1"] && links.map(\.kind) == [.accepted])
            try await gate.on { $0.probeLinks() }
            try await eventually("a time message comes") { Frames.split(outside.bytes).map { $0[4] } == [0, 0, 3] }
        }
        await node.stop()
    }
}
