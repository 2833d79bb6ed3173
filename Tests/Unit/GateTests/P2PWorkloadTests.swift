// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Dispatch
import NIOConcurrencyHelpers
import NIOCore
import Testing

@testable import Gate

/// The work and the memory that strangers can cause are bounded in total.
@Suite struct P2PWorkloadTests {
    /// Permits one turn, and no other while a test runs.
    private static let oneTurn = WorkBudget(onePartIn: 1_000_000_000, burst: .zero)

    private static func transaction(bytes: Int, mark: UInt8 = 7) -> [UInt8] {
        let length = [UInt8(bytes & 0x7f | 0x80), UInt8(bytes >> 7 & 0x7f | 0x80), UInt8(bytes >> 14)]
        return Frames.frame(8, [0, 0, 0] + length + [UInt8](repeating: mark, count: bytes))
    }

    @Test func aBudgetPermitsItsBurstAndThenItsShare() {
        var budget = WorkBudget(onePartIn: 4, burst: .milliseconds(10))
        let start = NIODeadline.uptimeNanoseconds(1_000_000_000)
        var (now, work) = (start, 0)
        while now - start < .seconds(1) {
            let pause = budget.pause(at: now)
            if work <= 10 { #expect(pause == .zero) }
            now = now + pause + .milliseconds(1)
            budget.charge(.milliseconds(1), at: now)
            work += 1
        }
        #expect((250...262).contains(work))
        // A long idle time saves up no more than the burst.
        now = now + .hours(1)
        budget.charge(.milliseconds(11), at: now)
        #expect(budget.pause(at: now) == .milliseconds(4))
    }

    @Test func aQuietLinkGoesAheadOfAllThatFloodButGetsNoMoreThanThey() throws {
        var queue = FairQueue<Int>()
        var used = [TimeAmount](repeating: .zero, count: 101)
        func serve() -> Int? {
            guard let link = queue.next() else { return nil }
            used[link] += .milliseconds(1)
            queue.insert(link, used: &used[link])
            return link
        }
        for link in 0..<100 { queue.insert(link, used: &used[link]) }
        for _ in 0..<1050 { _ = serve() }
        queue.insert(100, used: &used[100])
        let order = (0..<1000).map { _ in serve() }
        #expect(order.first == 100)
        #expect((10...13).contains(order.count { $0 == 100 }))
    }

    @Test func strangersThatHaveUsedTheirBudgetDelayNeitherTheGroupNorARelease() async throws {
        let node = try await FakeNode.start()
        let limits = quick { $0.readingBudget = Self.oneTurn }
        try await TestGate.run(node: node.port, limits: limits, members: ["127.0.0.1"]) { gate in
            let member = try await gate.link(node, 10)
            _ = try await gate.link(node, 20)
            let stranger = try await gate.link(node, 30)
            #expect(try await gate.on { $0.links.map(\.isStranger) } == [false, false, true])
            try await stranger.outside.send(Frames.time(1))
            try await eventually("it waits") { try await gate.on { $0.links[2].outside?.hasUnread } == true }
            try await member.outside.send(Frames.block(5))
            try await member.local.receives(Frames.handshake(10) + Frames.block(5))
            try await gate.release(0)
            try await member.outside.receives(Frames.handshake(11) + Frames.block(0))
            try await stranger.outside.receives(Frames.handshake(31) + Frames.block(0))
            #expect(stranger.local.bytes == Frames.handshake(30))
        }
        await node.stop()
    }

    @Test func aFloodOfBlocksCostsTheOwnerNoMoreThanItsBudgetAndDelaysNoMember() async throws {
        let node = try await FakeNode.start()
        let limits = quick {
            $0.ownerBudget = Self.oneTurn
            $0.batchWeight = 8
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
            // All four strangers wait when the first batch is put together.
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

    @Test func aFloodLosesNothingAndKeepsItsOrder() async throws {
        let node = try await FakeNode.start()
        let limits = quick { $0.readingBudget = WorkBudget(onePartIn: 2, burst: .zero) }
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

    @Test func aStrangersLongFrameIsExaminedWithinABudgetAndNotPassedOnBefore() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, limits: quick { $0.examinationBudget = Self.oneTurn }) { gate in
            let (first, second) = (try await gate.link(node, 10), try await gate.link(node, 20))
            let long = Self.transaction(bytes: 200_000)
            try await first.outside.send(Frames.frame(8, long.dropFirst(5) + Frames.block(1)))
            try await first.local.closes()
            #expect(first.local.bytes == Frames.handshake(10))
            try await second.outside.send(long)
            try await eventually("it waits") {
                try await gate.on { $0.links.first?.outside?.backlog.unexaminedFrame != nil }
            }
            #expect(second.local.bytes == Frames.handshake(20))
        }
        await node.stop()
    }

    @Test func theOldestOfTooManyIncompleteFramesEndsItsLink() async throws {
        let node = try await FakeNode.start()
        try await TestGate.run(node: node.port, limits: quick { $0.maxStrangerFrameBytes = 500_000 }) { gate in
            var links: [(outside: Wire, local: Wire)] = []
            // The frames of the first three links are equal, and count once.
            for (index, mark) in ([1, 1, 1, 2, 3] as [UInt8]).enumerated() {
                #expect(try await gate.status.links.count == index)
                links.append(try await gate.link(node, UInt8(10 * index)))
                try await links[index].outside.send(Self.transaction(bytes: 200_000, mark: mark).dropLast())
                try await eventually("it is read") {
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
