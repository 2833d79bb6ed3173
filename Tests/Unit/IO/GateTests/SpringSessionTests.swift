// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import Keys
import NIOConcurrencyHelpers
import NIOCore
import Testing

@testable import Gate

/// Messages that only Spring nodes send: their time before the handshake, and finalizers' votes.
@Suite struct SpringSessionTests {
    private let block = Frames.id(Frames.blocks[0])

    @Test func aSpringNodeDialsTheGateAndTheWholeSessionPasses() async throws {
        let (dialler, dialled) = Frames.springSession
        #expect(dialler[4] == 3 && dialled.count > 50_000, "the dialler first sends its time")
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let outside = try await Wire.dial(gate.port)
            // In pieces: what comes before the handshake may come alone.
            try await outside.send(Array(dialler.prefix(37)))
            try await outside.send(Array(dialler.dropFirst(37)))
            let local = try await node.wire(0)
            try await local.receives(Frames.markingUnlisted(in: dialler))
            try await local.send(dialled)
            try await eventually("everything passes") { outside.bytes.count >= dialled.count }
            // Votes and notices wait aside until the owner has answered.
            func isNaming(_ frame: [UInt8]) -> Bool { frame[4] == 9 || frame[4] == 11 }
            let (sent, received) = (Frames.split(dialled), Frames.split(outside.bytes))
            let isInOrder = sent.filter { !isNaming($0) } == received.filter { !isNaming($0) }
            let isComplete = Set(sent) == Set(received) && sent.count == received.count
            #expect(isInOrder && isComplete)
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

    @Test func votesAndNoticesLeaveAfterTheirBlockWhicheverCameFirst() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, hold: true) { gate in
            let one = try await gate.link(node, 10)
            let two = try await gate.link(node, 20)
            gate.owner.state.withLockedValue { $0.unproved = [block] }
            let naming = Frames.vote(block, key: 1) + Frames.blockNotice(block)
            let other = Frames.vote(Frames.id(Frames.blocks[9]), key: 2)
            try await one.local.send(naming + Frames.block(0) + other)
            try await two.local.send(Frames.block(0) + naming + other)
            // Votes for other blocks do not wait for it.
            try await one.outside.receives(Frames.ownHandshake(11) + other)
            try await two.outside.receives(Frames.ownHandshake(21) + other)
            try await gate.release(0)
            try await gate.owner.answer(true, about: block)
            try await one.outside.receives(Frames.ownHandshake(11) + other + Frames.block(0) + naming)
            try await two.outside.receives(Frames.ownHandshake(21) + other + Frames.block(0) + naming)
            try await two.local.send(naming)
            try await two.outside.receives(Frames.ownHandshake(21) + other + Frames.block(0) + naming + naming)
            #expect(gate.owner.state.withLockedValue(\.namingQuestions).count { $0 == block } == 1)
        }
        await node.stop()
    }

    @Test func votesAndNoticesThatAreUnprovedOrUnreadableNeverLeave() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let (outside, local) = try await gate.link(node)
            let lost = BlockID(number: block.blockNumber, digest: .zero)
            gate.owner.state.withLockedValue { $0.unproved = [lost] }
            let unreadable = Frames.frame(9, block.checksum.bytes) + Frames.frame(11, block.checksum.bytes)
            var expected = Frames.ownHandshake(2)
            // A refusal is not remembered as a proof.
            for mark in 1...UInt8(2) {
                try await local.send(
                    Frames.vote(lost, key: 1) + Frames.blockNotice(lost) + unreadable + Frames.time(mark))
                expected += Frames.time(mark)
                try await outside.receives(expected)
                try await gate.owner.answer(false, about: lost)
                try await gate.release(Int(mark) - 1)
                expected += Frames.block(Int(mark) - 1)
                try await outside.receives(expected)
            }
        }
        await node.stop()
    }

    @Test func votesShowWhetherAFinalizerKeyIsOwnOrShared() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, limits: quick()) { gate in
            let one = try await gate.link(node, 10)
            let two = try await gate.link(node, 20)
            let three = try await gate.link(node, 30)
            func keys() async throws -> [UInt8: Bool] {
                let report = try await gate.on(\.report)
                let (keys, finalizers) = (report.ownFinalizerKeys, report.finalizers)
                return Dictionary(uniqueKeysWithValues: zip(keys, finalizers).map { ($0.bytes[0], $1.shared) })
            }
            // nodeos sends its own vote on all links, and the vote comes back as an echo.
            let own = Frames.vote(block, key: 1)
            for link in [one, two, three] { try await link.local.send(own) }
            try await two.outside.receives(Frames.ownHandshake(21) + own)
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
            try await one.outside.receives(Frames.ownHandshake(11) + own + passed)
            #expect(try await keys() == [1: false])
            #expect(try await gate.onHandle(\.latestVotes).ofOthers != nil)
            // A vote arrives from outside, and nodeos then sends the same vote on all links. So this nodeos has that
            // key too.
            let shared = Frames.vote(block, key: 3)
            try await three.outside.send(shared)
            try await three.local.receives(Frames.handshake(30) + shared)
            for link in [one, two, three] { try await link.local.send(shared) }
            try await three.outside.receives(Frames.ownHandshake(31) + own + passed + shared)
            #expect(try await keys() == [1: false, 3: true])
        }
        await node.stop()
    }
}
