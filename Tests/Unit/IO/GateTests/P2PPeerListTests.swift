// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Guard
import NIOConcurrencyHelpers
import Testing
import Vocabulary

@testable import Gate

@Suite struct P2PPeerListTests {
    @Test func aNewListEndsOnlyTheLinksOfFormerPeers() async throws {
        let node = try await FakeNode.start()
        let (former, kept, new) = (try await FakeNode.start(), try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [former.port, kept.port], limits: quick()) { gate in
            try await eventually("both peers have a link") { try await gate.status.links.count == 2 }
            let list = [kept, new].map { P2PEndpoint(HostPort(host: "127.0.0.1", port: $0.port)) }
            let remaining = try await gate.on { gate in
                gate.setPeers(list, memberHosts: [])
                return gate.links.count
            }
            _ = try await new.wire(0)
            #expect(remaining == 1)
            #expect(try await gate.status.peers.map(\.address) == list.map(\.description))
        }
        for fake in [node, former, kept, new] { await fake.stop() }
    }

    @Test func onlyADialledNodeOfTheSameChainAnnouncesAHead() async throws {
        let (node, listed) = (try await FakeNode.start(), try await FakeNode.start())
        // A handshake's mark fills its chain id and its heights.
        let chain = try #require(Checksum256([UInt8](repeating: 1, count: 32)))
        try await TestGate.run(node: node.port, peers: [listed.port], chainID: chain) { gate in
            let dialled = try await listed.wire(0)
            _ = try await node.wire(0)
            try await dialled.send(Frames.handshake(2, asUnlisted: false))
            _ = try await gate.link(node, 1)
            try await eventually("both have greeted") {
                try await gate.on { $0.links.count(where: \.sawOutsideHandshake) } == 2
            }
            #expect(try await gate.on { $0.report.announcedHeads } == [])
            try await dialled.send(Frames.handshake(1, asUnlisted: false))
            try await eventually("the owner knows it") {
                gate.owner.state.withLockedValue(\.announcedHeight) == 0x0101_0101
            }
        }
        for fake in [node, listed] { await fake.stop() }
    }

    @Test func aDialledNodesLastBlockIsRememberedAfterItsLink() async throws {
        let (node, listed) = (try await FakeNode.start(), try await FakeNode.start())
        let height = Frames.id(Frames.blocks[5]).blockNumber
        try await TestGate.run(node: node.port, peers: [listed.port]) { gate in
            let (dialled, local) = (try await listed.wire(0), try await node.wire(0))
            let start = try await gate.on { $0.now() }
            try await dialled.send(Frames.handshake(0, asUnlisted: false) + Frames.block(5))
            try await eventually("the block counts") {
                try await gate.on { $0.report.announcedHeads.last?.height } == height
            }
            await dialled.close()
            try await local.closes()
            #expect(try await gate.on { $0.announced.heads(with: [], at: start).last?.height } == height)
        }
        for fake in [node, listed] { await fake.stop() }
    }

    @Test func aSilentLinkStaysOpenButDoesNotCountAsWorking() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let link = try await gate.link(node)
            try await eventually("the link counts as working") {
                try await link.outside.send(Frames.time(1))
                return try await gate.onHandle { $0.outsideNodes.count } == 1
            }
        }
        let other = try await FakeNode.start()
        try await TestGate.run(node: other.port, limits: quick { $0.doubtAfter = .milliseconds(50) }) { gate in
            let link = try await gate.link(other)
            try await eventually("the silent link no longer counts") {
                try await gate.on { $0.report.outsideNodes.isEmpty && $0.links.map(\.isUp) == [true] }
            }
            try await link.outside.send(Frames.time(1))
        }
        for fake in [node, other] { await fake.stop() }
    }

    @Test(arguments: [false, true]) func onlyTwoListedLinksShowTheVotesOfOthers(areListed: Bool) async throws {
        let node = try await FakeNode.start()
        let limits = quick { $0.doubtAfter = .seconds(3600) }
        try await TestGate.run(node: node.port, limits: limits, members: areListed ? ["127.0.0.1"] : []) { gate in
            _ = try await gate.link(node, 1)
            #expect(try await gate.on { $0.report.linkEvidence.showsVotes(of: [7]) } == false)
            _ = try await gate.link(node, 3)
            let evidence = try await gate.on { gate in
                gate.votes.peerKeys = [8]
                return gate.report.linkEvidence
            }
            #expect(evidence.showsVotes(of: [7, 8]) == areListed)
            #expect(!evidence.showsVotes(of: [8]) && !evidence.showsVotes(of: []))
        }
        await node.stop()
    }

    @Test(arguments: [false, true]) func onlyASilentLinkIsMadeAnewToAskForItsHead(isSilent: Bool) async throws {
        let (node, listed) = (try await FakeNode.start(), try await FakeNode.start())
        var limits = P2PLimits()
        limits.currentFor = isSilent ? .zero : .seconds(3600)
        try await TestGate.run(node: node.port, peers: [listed.port], limits: limits) { gate in
            let old = try await listed.wire(0)
            _ = try await node.wire(0)
            let links = try await gate.on { gate in
                gate.askForHeads()
                return gate.links.count
            }
            #expect(links == (isSilent ? 0 : 1))
            guard isSilent else { return }
            try await old.closes()
            _ = try await listed.wire(1)
            try await eventually("the owner waits") { gate.owner.state.withLockedValue(\.areHandshakesPending) }
        }
        for fake in [node, listed] { await fake.stop() }
    }
}
