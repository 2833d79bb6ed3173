// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import NIOConcurrencyHelpers
import NIOCore
import Testing
import Vocabulary

@testable import Gate

/// The owner's verdicts come from another thread, and may take their time.
@Suite struct P2PVerdictTests {
    private func ids(_ indices: some Sequence<Int>) -> [BlockID] { indices.map { Frames.id(Frames.blocks[$0]) } }

    private func backlogs(_ gate: TestGate) async throws -> [Int] {
        try await gate.on { $0.links.map { $0.local?.backlog.count ?? 0 } }
    }

    @Test(arguments: [[], ["127.0.0.1"]])
    func aSlowVerdictDelaysOnlyItsLinkAndTheNextRunIsLong(members: [String]) async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, members: members) { gate in
            let (slow, other) = (try await gate.link(node, 10), try await gate.link(node, 20))
            gate.owner.state.withLockedValue { $0.isSlow = { $0.number < 50 } }
            try await slow.local.send(Frames.block(0))
            let first = try await gate.owner.slowRun(1)
            try await slow.local.send(Frames.time(1) + (1...20).flatMap(Frames.block))
            try await other.local.send(Frames.block(100))
            try await other.outside.receives(Frames.ownHandshake(21) + Frames.block(100))
            try await eventually("the gate reads on") { try await backlogs(gate) == [22, 0] }
            #expect(slow.outside.bytes == Frames.ownHandshake(11))
            first.verdicts.succeed([.pass])
            let second = try await gate.owner.slowRun(2)
            #expect(second.blocks == ids(1...20))
            second.verdicts.succeed((1...20).map { $0 == 7 ? .hold : .pass })
            let passed = (1...20).filter { $0 != 7 }.flatMap(Frames.block)
            try await slow.outside.receives(Frames.ownHandshake(11) + Frames.block(0) + Frames.time(1) + passed)
        }
        await node.stop()
    }

    /// The verdict on the second block may be from before or after its commit.
    @Test(arguments: [P2POutgoingVerdict.hold, .pass])
    func aReleaseThatCrossesAVerdictArrivesOnceAndAfterItsParent(verdict: P2POutgoingVerdict) async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let (outside, local) = try await gate.link(node)
            gate.owner.state.withLockedValue { $0.isSlow = { _ in true } }
            try await local.send(Frames.block(3) + Frames.block(4))
            let run = try await gate.owner.slowRun(1)
            #expect(run.blocks == ids(3...4))
            for index in 4...5 { try await gate.release(index) }
            // nodeos's copy of the last block waits behind its release.
            try await local.send(Frames.block(5) + Frames.time(1))
            try await eventually("the copy is read") { try await backlogs(gate) == [6] }
            gate.owner.state.withLockedValue { $0.isSlow = { _ in false } }
            run.verdicts.succeed([.pass, verdict])
            try await outside.receives(Frames.ownHandshake(2) + (3...5).flatMap(Frames.block) + Frames.time(1))
        }
        await node.stop()
    }

    @Test(arguments: [true, false])
    func aHeldBlockLeavesBeforeAChildThatWaitedWhenItWasReleased(isHeldBeforeItsRelease: Bool) async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let (outside, local) = try await gate.link(node)
            gate.owner.state.withLockedValue { $0.isSlow = { _ in true } }
            try await local.send(Frames.block(3))
            let parent = try await gate.owner.slowRun(1)
            try await local.send(Frames.block(4))
            try await eventually("the child is read") { try await backlogs(gate) == [2] }
            if !isHeldBeforeItsRelease { try await gate.release(3) }
            parent.verdicts.succeed([.hold])
            let child = try await gate.owner.slowRun(2)
            if isHeldBeforeItsRelease { try await gate.release(3) }
            child.verdicts.succeed([.pass])
            try await outside.receives(Frames.ownHandshake(2) + Frames.block(3) + Frames.block(4))
        }
        await node.stop()
    }

    @Test func nodeosIsNotReadBeyondABoundWhileAVerdictIsOpen() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, limits: quick { $0.maxBacklogItems = 5 }) { gate in
            let (outside, local) = try await gate.link(node)
            gate.owner.state.withLockedValue { $0.isSlow = { $0.number == 2 } }
            for index in 0..<5 {
                try await local.send(Frames.block(index))
                try await eventually("the backlog grows") { try await backlogs(gate) == [index + 1] }
                _ = try await gate.owner.slowRun(1)
            }
            try await local.send((5..<100).flatMap(Frames.block))
            try await eventually("more arrives") { try await gate.on { $0.links[0].local?.hasUnread } == true }
            #expect(try await backlogs(gate) == [5])
            // What nodeos has sent is delivered even if it closes the connection meanwhile.
            await local.close()
            try await gate.owner.slowRun(1).verdicts.succeed([.pass])
            try await outside.closes()
            try await outside.receives(Frames.ownHandshake(2) + (0..<100).flatMap(Frames.block))
        }
        await node.stop()
    }

    @Test(arguments: ["nodeos does not answer", "1 blocks got 0 verdicts"])
    func aRunWithoutVerdictsEndsItsLink(reason: String) async throws {
        let (node, peer) = (try await FakeNode.start(), try await FakeNode.start())
        try await TestGate.run(node: node.port, peers: [peer.port]) { gate in
            let (local, outside) = (try await node.wire(0), try await peer.wire(0))
            gate.owner.state.withLockedValue { $0.isSlow = { _ in true } }
            try await local.send(Frames.ownHandshake(1) + Frames.block(0) + Frames.time(1))
            let verdicts = try await gate.owner.slowRun(1).verdicts
            if reason.hasPrefix("nodeos") { verdicts.fail(PlainError(reason)) } else { verdicts.succeed([]) }
            try await outside.closes()
            #expect(outside.bytes == Frames.ownHandshake(1))
            #expect(try await gate.status.peers.first?.lastFailure == reason)
        }
        await node.stop()
        await peer.stop()
    }
}
