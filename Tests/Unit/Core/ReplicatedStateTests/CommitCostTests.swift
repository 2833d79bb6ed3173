// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import ReplicaFixtures

/// The number of writes and messages per commit, which must not grow unnoticed.
@Suite struct CommitCostTests {
    private func chain(_ count: Int, on trio: Trio) throws -> [[UInt8]] {
        var head = trio.replicas[0].state.head?.block
        return try (0..<count).map { number in
            let block = try Chain.block(on: head, slot: UInt32(1000 + trio.replicas[0].state.index) + UInt32(number))
            head = try Chain.ref(block)
            return block
        }
    }

    private func isCommitted(_ answer: CommitAnswer?) -> Bool {
        if case .committed = answer { true } else { false }
    }

    /// The order does not matter, because concurrent clients do not coordinate.
    @Test(arguments: 1...8 as ClosedRange<UInt64>) func blocksSubmittedTogetherShareOneWrite(seed: UInt64) throws {
        let trio = try Trio.serving()
        var random = SplitMix64(seed: seed)
        let blocks = try chain(64, on: trio).shuffled(using: &random)
        let (writes, messages) = (trio.writes, trio.messages)
        let tickets = try trio.commit(together: blocks, at: 0)
        #expect(trio.writes[0] == writes[0] + 1 && trio.messages[0] == messages[0] + 2)
        trio.deliver()
        #expect(tickets.allSatisfy { isCommitted(trio.answers[$0]) })
        #expect(trio.writes == writes.map { $0 + 1 })
    }

    @Test func oneOfTwoBlocksOfAHeightIsCommitted() throws {
        let trio = try Trio.serving()
        let first = try Chain.block(on: nil, slot: 1000)
        let second = try Chain.block(on: try Chain.ref(first), slot: 1001)
        let other = try Chain.block(on: try Chain.ref(first), slot: 1002)
        let tickets = try trio.commit(together: [second, first, other, second, first], at: 0)
        #expect(trio.answers[tickets[2]] == .refused(.conflictsWithHead))
        trio.deliver()
        for at in [0, 1, 3, 4] { #expect(isCommitted(trio.answers[tickets[at]]), "the one at \(at)") }
        #expect(trio.replicas[0].state.head?.block == (try Chain.ref(second)))
    }

    /// The bounds hold for those that come together as well.
    @Test func blocksBeyondTheUncommittedLimitsAreRefused() throws {
        var limits = Limits()
        limits.uncommittedEntries = 10
        let byCount = try Trio.serving(limits: limits)
        var tickets = try byCount.commit(together: try chain(12, on: byCount), at: 0)
        #expect(
            tickets.map { byCount.answers[$0] == .refused(.overloaded) } == Array(repeating: false, count: 10) + [
                true, false,
            ])
        limits = Limits()
        let blocks = try chain(12, on: byCount)
        limits.uncommittedBytes = blocks[0].count * 5
        let byBytes = try Trio.serving(limits: limits)
        tickets = try byBytes.commit(together: try chain(12, on: byBytes), at: 0)
        #expect(byBytes.answers[tickets[4]] == nil && byBytes.answers[tickets[5]] == .refused(.overloaded))
    }

    @Test(arguments: [500, 2000]) func inAStreamACommitTravelsWithTheNextBlock(gapMicroseconds: Int) throws {
        let trio = try Trio.serving()
        var sent = 0
        for block in try chain(20, on: trio) {
            (trio.now, sent) = (trio.now + .microseconds(gapMicroseconds), trio.messages[0])
            #expect(isCommitted(try trio.answer(to: block, at: 0)))
        }
        #expect(trio.messages[0] - sent == (gapMicroseconds == 500 ? 2 : 4))
        if trio.replicas[0].nextWake <= trio.now + .milliseconds(5) {
            trio.now = trio.replicas[0].nextWake
            trio.step(0, .tick)
            trio.deliver()
        }
        #expect(trio.replicas.allSatisfy { $0.state.index == trio.replicas[0].state.index })
    }

    /// Each follower gets one message with the entry, and one with its commit. It answers the first.
    @Test func eachBlockCostsOneWriteAndTwoMessagesToEachFollower() throws {
        let trio = try Trio.serving()
        let blocks = try chain(100, on: trio)
        let (writes, messages) = (trio.writes, trio.messages)
        for block in blocks {
            #expect(isCommitted(try trio.answer(to: block, at: 0)))
            #expect(trio.replicas.allSatisfy { $0.state.index == trio.replicas[0].state.index })
        }
        #expect(trio.writes == writes.map { $0 + blocks.count })
        #expect(trio.messages == [4, 1, 1].enumerated().map { messages[$0] + $1 * blocks.count })
    }
}
