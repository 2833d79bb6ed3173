// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Dispatch
import Guard
import NIOConcurrencyHelpers
import NIOCore
import Networking
import Testing

@testable import Gate

/// The work and the memory that unlisted nodes can cause are bounded in total.
@Suite struct P2PWorkloadTests {
    /// Permits one turn, and no other while a test runs.
    private static let oneTurn = TimeShare(oneIn: 1_000_000_000, burst: .zero)

    private static func transaction(bytes: Int, mark: UInt8 = 7) -> [UInt8] {
        let length = [UInt8(bytes & 0x7f | 0x80), UInt8(bytes >> 7 & 0x7f | 0x80), UInt8(bytes >> 14)]
        return Frames.frame(8, [0, 0, 0] + length + [UInt8](repeating: mark, count: bytes))
    }

    @Test func unlistedNodesThatHaveUsedTheirBudgetDelayNeitherTheGroupNorARelease() async throws {
        let node = try await FakeNode.start()
        let limits = quick { $0.readingShare = Self.oneTurn }
        try await TestGate.run(node: node.port, limits: limits, members: ["127.0.0.1"]) { gate in
            let member = try await gate.link(node, 10)
            _ = try await gate.link(node, 20)
            let unlisted = try await gate.link(node, 30)
            #expect(try await gate.on { $0.links.map(\.isUnlisted) } == [false, false, true])
            try await unlisted.outside.send(Frames.time(1))
            try await eventually("the link waits") { try await gate.on { $0.links[2].outside?.hasUnread } == true }
            try await member.outside.send(Frames.block(5))
            try await member.local.receives(Frames.handshake(10) + Frames.block(5))
            try await gate.release(0)
            try await member.outside.receives(Frames.ownHandshake(11) + Frames.block(0))
            try await unlisted.outside.receives(Frames.ownHandshake(31) + Frames.block(0))
            #expect(unlisted.local.bytes == Frames.handshake(30))
        }
        await node.stop()
    }

    @Test func aFloodOfBlocksCostsTheOwnerNoMoreThanItsBudgetAndDelaysNoMember() async throws {
        let node = try await FakeNode.start()
        let limits = quick {
            $0.ownerShare = Self.oneTurn
            $0.maxIncomingBlocks = 8
            $0.maxOpenQuestions = 1
        }
        try await TestGate.run(node: node.port, limits: limits, members: ["127.0.0.1"]) { gate in
            var links: [(outside: Wire, local: Wire)] = []
            for mark in 0..<UInt8(6) { links.append(try await gate.link(node, 10 * mark)) }
            let asked = NIOLockedValueBox(0)
            gate.owner.state.withLockedValue {
                $0.drop = { _ in
                    asked.withLockedValue { $0 += 1 }
                    return nil
                }
            }
            // All four unlisted nodes wait when the first question is put together.
            let flood = ByteBuffer(bytes: (0..<50).flatMap(Frames.block))
            try await gate.on { gate in
                for case let end? in gate.links.dropFirst(2).map(\.outside) {
                    try end.reader.read(flood) { frame throws(P2PLinkError) in
                        .queue(.block(try SignedBlockView(frame), frame: frame.bytes))
                    } pass: { _ in
                    } queue: {
                        end.backlog.append($0)
                    }
                    end.link?.deliver(from: end)
                }
            }
            try await links[2].local.receives(Frames.handshake(20) + (0..<8).flatMap(Frames.block))
            try await links[0].outside.send(Frames.block(60))
            try await links[0].local.receives(Frames.handshake(0) + Frames.block(60))
            #expect(asked.withLockedValue { $0 } == 8 + 1)
        }
        await node.stop()
    }

    @Test func aSyncingMemberDoesNotDelayTheLeadersBlock() async throws {
        let node = try await FakeNode.start()
        let limits = quick { $0.ownerShare = Self.oneTurn }
        try await TestGate.run(node: node.port, limits: limits, members: ["127.0.0.1"]) { gate in
            let (syncing, other) = (try await gate.link(node, 10), try await gate.link(node, 20))
            let old = (0..<50).flatMap(Frames.block)
            try await syncing.local.send(old)
            try await syncing.outside.receives(Frames.ownHandshake(11) + old)
            let (waiting, new) = (Frames.id(Frames.blocks[50]), Frames.id(Frames.blocks[100]))
            gate.owner.state.withLockedValue {
                $0.isSlow = { $0.id == waiting }
                $0.hold = { $0.id == new }
            }
            try await syncing.local.send(Frames.block(50))
            let run = try await gate.owner.slowRun(1)
            defer { run.verdicts.succeed([.pass]) }
            try await other.local.send(Frames.block(100))
            try await eventually("the owner gets the new block") { gate.owner.heldBlocks == [new] }
        }
        await node.stop()
    }

    @Test(arguments: [1, 2]) func theEndOfNodeosIsNoticedWhileALinkWaitsForAVerdict(links count: UInt8) async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            var links: [(outside: Wire, local: Wire)] = []
            for mark in 1...count { links.append(try await gate.link(node, 10 * mark)) }
            gate.owner.state.withLockedValue { $0.isSlow = { _ in true } }
            try await links[0].local.send(Frames.block(0))
            let run = try await gate.owner.slowRun(1)
            defer { run.verdicts.succeed([.pass]) }
            for (index, link) in links.enumerated() {
                // The gate's calls so far have reached the owner.
                #expect(try await gate.onHandle { _ in gate.owner.state.withLockedValue(\.hasNodeosLeft) } == false)
                await link.local.close()
                try await eventually("the gate sees it") {
                    try await gate.on { $0.links.count { $0.local?.loss == nil } } == links.count - index - 1
                }
            }
            try await eventually("the gate notifies its owner") { gate.owner.state.withLockedValue(\.hasNodeosLeft) }
            #expect(try await gate.status.links.count == 1)
        }
        await node.stop()
    }

    @Test func aDeferredBlockReachesNodeosAlthoughItsSenderHasLeft() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let producer = try await gate.link(node, 10)
            let end = gate.owner.loop.makePromise(of: Void.self)
            defer { end.succeed() }
            gate.owner.state.withLockedValue { ($0.deferral, $0.drop) = (end.futureResult, { _ in .nodeosNotPaused }) }
            try await producer.outside.send(Frames.block(0) + Frames.time(1))
            await producer.outside.close()
            try await eventually("the block waits") { gate.owner.state.withLockedValue(\.deferredQuestions) == 1 }
            gate.owner.state.withLockedValue { ($0.deferral, $0.drop) = (nil, { _ in nil }) }
            end.succeed()
            try await producer.local.receives(Frames.handshake(10) + Frames.block(0) + Frames.time(1))
        }
        await node.stop()
    }

    @Test func messagesThatNodeosMustAnswerCountAgainstTheBudget() async throws {
        let node = try await FakeNode.start()
        let limits = quick { ($0.readingShare, $0.upkeepCost) = (TimeShare(oneIn: 1, burst: .hours(2)), .hours(1)) }
        try await TestGate.run(node: node.port, limits: limits) { gate in
            let unlisted = try await gate.link(node, 10)
            try await unlisted.outside.send((0..<10).flatMap { Frames.time($0) })
            try await unlisted.local.receives(Frames.handshake(10) + (0..<4).flatMap { Frames.time($0) })
            #expect(try await gate.on { $0.links[0].outside?.hasUnread } == true)
        }
        await node.stop()
    }

    @Test func aTurnEndsAfterFewOfThoseWhereverTheStreamWasCut() throws {
        let stream = Frames.block(1) + (0..<12).flatMap { Frames.time($0) + Frames.block(2) }
        for cut in 0...Frames.block(1).count {
            var reader = P2PFrameReader(maxFrameBytes: 1 << 20)
            var (rest, turns) = (ByteBuffer(bytes: stream[cut...]), [Int]())
            try reader.read(ByteBuffer(bytes: stream[..<cut]), judge: { _ in .pass }, pass: { _ in })
            while rest.readableBytes > 0, let piece = rest.readSlice(length: reader.length(of: rest, withUpkeep: 4)) {
                var count = 0
                try reader.read(
                    piece,
                    judge: { frame in
                        if frame.type.isUpkeep { count += 1 }
                        return .pass
                    }, pass: { _ in })
                if count > 0 { turns.append(count) }
            }
            #expect(turns == [4, 4, 4], "cut at \(cut)")
        }
    }

    @Test func aFloodLosesNothingAndKeepsItsOrder() async throws {
        let node = try await FakeNode.start()
        let limits = quick { $0.readingShare = TimeShare(oneIn: 2, burst: .zero) }
        try await TestGate.run(node: node.port, limits: limits) { gate in
            var links: [(outside: Wire, local: Wire)] = []
            for mark in 0..<UInt8(4) { links.append(try await gate.link(node, 10 * mark)) }
            let blocks = (0..<200).flatMap { Frames.block($0) + Frames.time(UInt8($0)) }
            let stream = blocks + Self.transaction(bytes: 300_000) + blocks + Self.transaction(bytes: 100_000) + blocks
            for link in links { try link.outside.channel.writeAndFlush(ByteBuffer(bytes: stream), promise: nil) }
            for (index, link) in links.enumerated() {
                try await link.local.receives(Frames.handshake(UInt8(10 * index)) + stream)
            }
        }
        await node.stop()
    }

    @Test func anUnlistedNodesLongFrameIsExaminedWithinABudgetAndNotPassedOnBefore() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, limits: quick { $0.examinationShare = Self.oneTurn }) { gate in
            let (first, second) = (try await gate.link(node, 10), try await gate.link(node, 20))
            let long = Self.transaction(bytes: 200_000)
            try await first.outside.send(Frames.frame(8, long.dropFirst(5) + Frames.block(1)))
            try await first.local.closes()
            #expect(first.local.bytes == Frames.handshake(10))
            try await second.outside.send(long)
            try await eventually("the link waits") {
                try await gate.on { $0.links.first?.outside?.backlog.unexaminedFrame != nil }
            }
            #expect(second.local.bytes == Frames.handshake(20))
        }
        await node.stop()
    }

    @Test func theOldestOfTooManyIncompleteFramesEndsItsLink() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, limits: quick { $0.maxUnlistedFrameBytes = 500_000 }) { gate in
            var links: [(outside: Wire, local: Wire)] = []
            // The frames of the first three links are equal, and count once.
            for (index, mark) in ([1, 1, 1, 2, 3] as [UInt8]).enumerated() {
                #expect(try await gate.status.links.count == index)
                links.append(try await gate.link(node, UInt8(10 * index)))
                try await links[index].outside.send(Self.transaction(bytes: 200_000, mark: mark).dropLast())
                try await eventually("the gate reads the link") {
                    try await gate.on { $0.links.last?.outside?.reader.bufferedBytes ?? 0 } > 200_000
                }
            }
            #expect(try await gate.status.links.map(\.number) == [4, 5])
            try await links[4].outside.send([3])
            try await links[4].local.receives(Frames.handshake(40) + Self.transaction(bytes: 200_000, mark: 3))
        }
        await node.stop()
    }

    @Test func theGateRelaysWhileItsOwnersLoopIsBusy() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port) { gate in
            let done = DispatchSemaphore(value: 0)
            gate.owner.loop.execute { done.wait() }
            defer { done.signal() }
            let (outside, local) = try await gate.link(node)
            try await outside.send(Self.transaction(bytes: 300_000))
            try await local.receives(Frames.handshake(1) + Self.transaction(bytes: 300_000))
        }
        await node.stop()
    }
}
