// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import NIOCore
import Testing

@testable import Configuration
@testable import Gate

/// Which nodes get a link, and which traffic it carries.
@Suite struct P2PEntranceTests {
    private func handshake(_ address: String) -> [UInt8] { Frames.handshake(address: address) }

    private let transaction = Frames.frame(8, [0, 0, 0, 3, 1, 2, 3])

    @Test func unlistedNodesCannotTakeThePlacesOfTheGroup() {
        var settings = NodeosSettings.P2P()
        (settings.maxLinks, settings.maxLinksPerAddress) = (3, 2)
        settings.memberHosts = ["10.0.0.2", "2001:DB8:0::3", "bp4.example.org", "unknown.example.org"]
        let admission = P2PAdmission(settings, addresses: ["bp4.example.org": ["2001:db8::4", "10.0.0.4"]])
        func admits(_ host: String, after linked: [String], unlisted: Bool = true) -> Bool {
            [.reserved, .unlisted].contains(admission.decision(on: host, linked: linked, admitsUnlisted: unlisted))
        }
        let full = ["a", "a", "b"]
        #expect(!admits("c", after: full) && !admits("a", after: ["a", "a"]))
        #expect(admits("10.0.0.2", after: full) && admits("2001:db8::3", after: full))
        #expect(admits("10.0.0.2", after: full + ["10.0.0.2"]))
        #expect(!admits("10.0.0.2", after: full + ["10.0.0.2", "10.0.0.2"]))
        // All addresses of one host name share that host's connection slots.
        #expect(admits("10.0.0.4", after: full) && !admits("10.0.0.4", after: full + ["10.0.0.4", "2001:db8::4"]))
        #expect(admission.decision(on: "10.0.0.2", linked: [], admitsUnlisted: true) == .reserved)
        #expect(
            admission.decision(on: "10.0.0.2", linked: ["10.0.0.2", "10.0.0.2"], admitsUnlisted: true) == .unlisted)
        // Members do not use up the slots of unlisted nodes either.
        #expect(admits("b", after: ["a", "a", "10.0.0.2", "10.0.0.2"]))
        #expect(admits("10.0.0.2", after: [], unlisted: false) && !admits("a", after: [], unlisted: false))
    }

    @Test(arguments: [true, false]) func theListenerOfTheGroupRefusesUnlistedNodes(isMember: Bool) async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, members: [isMember ? "127.0.0.1" : "192.0.2.2"]) { gate in
            let wire = try await Wire.dial(gate.groupPort)
            try? await wire.send(Frames.handshake(1))
            try await eventually("the gate accepts or closes the link") { wire.isClosed || node.count == 1 }
            #expect(wire.isClosed == !isMember)
        }
        await node.stop()
    }

    @Test func aMemberThatIsGivenByNameHasItsPlacesWithoutBeingDialled() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, members: ["localhost"]) { gate in
            try await eventually("the name is looked up") {
                try await gate.on { $0.settings.addressesOfHostsWithPlaces["localhost"] != nil }
            }
            let wire = try await Wire.dial(gate.groupPort)
            try? await wire.send(Frames.handshake(1))
            try await eventually("the gate accepts or closes the link") { wire.isClosed || node.count == 1 }
            #expect(!wire.isClosed)
        }
        await node.stop()
    }

    @Test func aPeerThatWasDialledKeepsItsPlacesButNotAtTheListenerOfTheGroup() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [peer.port], maxLinks: 0) { gate in
            try await eventually("the peer is dialled") { peer.count == 1 && node.count == 1 }
            for port in [gate.groupPort, gate.port] {
                let wire = try await Wire.dial(port)
                try? await wire.send(Frames.handshake(1))
                try await eventually("the gate accepts or closes the link") { wire.isClosed || node.count == 2 }
                #expect(wire.isClosed == (port == gate.groupPort))
            }
        }
        await node.stop()
        await peer.stop()
    }

    @Test(arguments: [P2PEndpoint.Traffic.blocks, .transactions])
    func aListenerAnnouncesItsTrafficKindAndCarriesNothingElse(_ traffic: P2PEndpoint.Traffic) async throws {
        let node = try await FakeNode.start()
        let long = String(repeating: "h", count: 118)
        let both = Frames.block(1) + transaction + Frames.time(1)
        let wanted = (traffic == .blocks ? Frames.block(1) : transaction) + Frames.time(1)
        try await TestGate.run(node: node.port, traffic: traffic) { gate in
            let outside = try await Wire.dial(gate.port)
            try await outside.send(Frames.time(2) + handshake("\(long):1 - abc"))
            let local = try await node.wire(0)
            try await local.send(Frames.ownHandshake(address: "[::1]:9876:1MB/s - def") + both)
            let answer = Frames.ownHandshake(address: "[::1]:9876\(traffic.rawValue):1MB/s - def") + wanted
            try await outside.receives(answer)
            try await outside.send(both)
            try await local.receives(Frames.time(2) + handshake("\(long):1\(traffic.rawValue) - abc") + wanted)
            try await gate.release(0)
            try await local.send(Frames.time(3))
            try await outside.receives(answer + (traffic == .blocks ? Frames.block(0) : []) + Frames.time(3))
        }
        await node.stop()
    }

    @Test func aBlocksOnlyPeerIsAnnouncedAsSuchAndItsTransactionsAreDropped() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [peer.port], traffic: .blocks) { _ in
            let (local, outside) = (try await node.wire(0), try await peer.wire(0))
            try await eventually("the gate opens the session") { Frames.split(local.bytes).count == 1 }
            let opening = local.bytes
            #expect(String(decoding: opening, as: UTF8.self).contains(":blk - prodha"))
            try await local.send(Frames.ownHandshake(address: "bp:9876 - abc"))
            try await outside.receives(Frames.ownHandshake(address: "bp:9876:blk - abc"))
            try await outside.send(handshake("seed:9876:blk - def") + transaction + Frames.time(1))
            try await local.receives(opening + handshake("seed:9876:blk - def") + Frames.time(1))
        }
        await node.stop()
        await peer.stop()
    }

    @Test(arguments: [true, false]) func aSecondLinkOfOneNodeIsNoFailure(isSaid: Bool) async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            _ = try await gate.link(node, 1)
            for (index, mark) in [(1, UInt8(isSaid ? 5 : 1)), (2, 7)] {
                let outside = try await Wire.dial(gate.port)
                try await outside.send(Frames.handshake(mark))
                let local = try await node.wire(index)
                try await local.receives(Frames.handshake(mark))
                if isSaid, index == 1 { try await local.send(Frames.frame(2, [2] + [UInt8](repeating: 0, count: 35))) }
                await local.close()
                try await outside.closes()
                // Only the other node's failure is counted, and logged.
                #expect(try await gate.on(\.turnedAway) == UInt64(index - 1))
            }
        }
        await node.stop()
    }

    /// Otherwise a node could make its link look like one past the gate, and so stop production.
    @Test func everyHandshakeThatNodeosGetsHasTheGatesMark() async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [peer.port]) { gate in
            let dialled = (outside: try await peer.wire(0), local: try await node.wire(0))
            try await eventually("the gate's handshake comes") { Frames.split(dialled.local.bytes).count == 1 }
            let opening = Array(dialled.local.bytes.dropFirst(5))
            let os = try #require(opening.withUnsafeBytes(P2PMessageLayout.os(inHandshake:)))
            #expect(Array(opening[os]) == .counted(NodeosConnection.gateMark.utf8))
            let accepted = try await gate.link(node)
            for (outside, local) in [dialled, accepted] {
                var expected = local.bytes
                for (mark, os) in zip(UInt8(3)..., ["linux", "", String(repeating: "x", count: 300)]) {
                    try await outside.send(Frames.handshake(mark, os: os))
                    expected += Frames.handshake(mark)
                    try await local.receives(expected)
                }
            }
            // Another gate's nodeos must not take a link straight to this gate for one through its own.
            try await accepted.local.send(Frames.handshake(9, os: "linux"))
            try await accepted.outside.receives(Frames.ownHandshake(2) + Frames.ownHandshake(9))
        }
        await node.stop()
        await peer.stop()
    }

    @Test func theGatesHandshakeProvesItsKey() throws {
        let key = try PrivateKey(text: NewKey().privateText)
        let frame = P2PSessionOpening.handshake(chainID: .zero, unixMilliseconds: 7, traffic: .all, key: key)
        let content = Array(try P2PFrame(frame).content.readableBytesView)
        let token = Checksum256.sha256(Array(content[100..<108]))
        #expect(Array(content[66..<100]) == key.publicKey.packed)
        #expect(Array(content[108..<P2PSessionOpening.addressOffset]) == token.bytes + (try key.sign(token).packed))
    }
}
