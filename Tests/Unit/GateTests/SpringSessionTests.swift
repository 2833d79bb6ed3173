// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import Testing

@testable import Gate

/// Messages that only Spring nodes send: their time before the handshake, and finalizers' votes.
@Suite struct SpringSessionTests {
    private let block = Frames.id(Frames.blocks[0])

    @Test func aSpringNodeDialsTheGateAndTheWholeSessionPasses() async throws {
        let (dialler, dialled) = Frames.springSession
        #expect(dialler[4] == 3 && dialled.count > 50_000, "it begins with its time")
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let outside = try await Wire.dial(gate.port)
            // In pieces: what comes before the handshake may come alone.
            try await outside.send(Array(dialler.prefix(37)))
            try await outside.send(Array(dialler.dropFirst(37)))
            let local = try await node.wire(0)
            try await local.receives(dialler)
            try await local.send(dialled)
            try await outside.receives(dialled)
            #expect(try await gate.status.links.first?.up == true)
        }
        await node.stop()
    }

    @Test func aNodeThatSendsNoHandshakeIsRefused() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let outside = try await Wire.dial(gate.port)
            for mark in 0..<UInt8(20) { try? await outside.send(Frames.time(mark)) }
            try await outside.closes()
            let long = try await Wire.dial(gate.port)
            try await long.send(Frames.time(1) + Frames.frame(8, [UInt8](repeating: 0, count: 20_000)))
            try await long.closes("a long message before the handshake ends the link")
            #expect(try await gate.on(\.turnedAway) == 2)
            #expect(node.count == 0)
        }
        await node.stop()
    }

    @Test func aVoteLeavesAfterItsBlockWhicheverCameFirst() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, hold: true) { gate in
            let one = try await gate.link(node, 10)
            let two = try await gate.link(node, 20)
            gate.owner.state.withLockedValue { $0.signed = [block] }
            let vote = Frames.vote(block, key: 1)
            let other = Frames.vote(Frames.id(Frames.blocks[9]), key: 2)
            try await one.local.send(vote + Frames.block(0) + other)
            try await two.local.send(Frames.block(0) + vote + other)
            // Votes for other blocks pass at once.
            try await one.outside.receives(Frames.handshake(11) + other)
            try await two.outside.receives(Frames.handshake(21) + other)
            try await gate.release(0)
            try await one.outside.receives(Frames.handshake(11) + other + Frames.block(0) + vote)
            try await two.outside.receives(Frames.handshake(21) + other + Frames.block(0) + vote)
        }
        await node.stop()
    }

    @Test func aVoteForABlockThatLostIsDropped() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let (outside, local) = try await gate.link(node)
            let height = block.blockNumber
            let lost = BlockID(number: height, digest: .zero)
            gate.owner.state.withLockedValue { $0.signed = [lost] }
            try await local.send(Frames.vote(lost, key: 1) + Frames.time(1))
            try await outside.receives(Frames.handshake(2) + Frames.time(1))
            for index in 0..<3 { try await gate.release(index) }
            let blocks = (0..<3).flatMap { Frames.block($0) }
            try await local.send(Frames.time(2))
            try await outside.receives(Frames.handshake(2) + Frames.time(1) + blocks + Frames.time(2))
        }
        await node.stop()
    }

    @Test func votesShowWhetherAFinalizerKeyIsOwnOrShared() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let one = try await gate.link(node, 10)
            let two = try await gate.link(node, 20)
            let three = try await gate.link(node, 30)
            func keys() async throws -> [UInt8: Bool] {
                let (keys, finalizers) = (try await gate.on(\.ownFinalizerKeys), try await gate.on(\.finalizers))
                return Dictionary(uniqueKeysWithValues: zip(keys, finalizers).map { ($0.bytes[0], $1.shared) })
            }
            // nodeos sends its own vote on all links, and the vote comes back as an echo.
            let own = Frames.vote(block, key: 1)
            for link in [one, two, three] { try await link.local.send(own) }
            try await two.outside.receives(Frames.handshake(21) + own)
            try await two.outside.send(own)
            // A foreign vote arrives on two links at once. nodeos relays it on all links except the one that it took it
            // from.
            let passed = Frames.vote(block, key: 2)
            try await one.outside.send(passed)
            try await two.outside.send(passed)
            try await one.local.receives(Frames.handshake(10) + passed)
            try await two.local.receives(Frames.handshake(20) + own + passed)
            try await three.local.send(passed)
            try await one.local.send(passed)
            try await one.outside.receives(Frames.handshake(11) + own + passed)
            #expect(try await keys() == [1: false])
            #expect(try await gate.on(\.latestVotes).ofOthers != nil)
            // A vote arrives from outside, and nodeos then sends the same vote on all links. So this nodeos has that
            // key too.
            let shared = Frames.vote(block, key: 3)
            try await three.outside.send(shared)
            try await three.local.receives(Frames.handshake(30) + shared)
            for link in [one, two, three] { try await link.local.send(shared) }
            try await three.outside.receives(Frames.handshake(31) + own + passed + shared)
            #expect(try await keys() == [1: false, 3: true])
        }
        await node.stop()
    }
}
