// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import ReplicaFixtures
@testable import ReplicatedState

/// Peers 0 and 1 have a nodeos, and peer 2 is a witness. The chain begins at block 100, and a snapshot is made every 10 entries.
@Suite struct LogRetentionTests {
    private static let largeBlock: Int = 300_000

    private func group(entries: UInt64 = 1000, bytes: Int = 1 << 30) throws -> Trio {
        var limit: LogRetention.Limit = LogRetention.Limit()
        (limit.entries, limit.bytes) = (entries, bytes)
        let trio: Trio = try Trio(
            awaitsBootstrap: true, witnesses: [PeerID(2)], snapshotDistance: 10, retentionLimit: limit)
        trio.elect(0)
        trio.bootstrap(0, .init(chainID: .zero, base: try Chain.block(on: nil, slot: 1)))
        trio.lead(for: .milliseconds(1500))
        return trio
    }

    private func produce(_ count: Int, in trio: Trio, size: Int? = nil) throws {
        for _ in 0..<count {
            let head: BlockRef? = trio.replicas[0].state.head?.block
            _ = try trio.answer(to: Chain.block(on: head, slot: (head?.slot.slot ?? 0) + 1, size: size), at: 0)
            trio.lead(for: .milliseconds(50))
        }
    }

    private func report(_ heights: [UInt32], in trio: Trio) {
        for id in 0..<3 {
            trio.replicas[id].retention.irreversibleHeights = Dictionary(
                uniqueKeysWithValues: heights.enumerated().map { (PeerID($0.offset), $0.element) })
        }
    }

    private func firstBlocks(in trio: Trio) -> [UInt32?] { trio.replicas.map { $0.blocks.firstHeight(from: 0) } }

    @Test func everyLogKeepsTheBlocksThatOnlyOneNodeosHas() throws {
        let trio: Trio = try group()
        report([1000, 104], in: trio)
        try produce(50, in: trio)
        #expect(firstBlocks(in: trio) == [105, 105, 105])
        #expect(trio.replicas[0].firstRecentIndex == trio.replicas[0].snapshotIndex - 9)
        report([1000, 1000], in: trio)
        try produce(10, in: trio)
        #expect(trio.replicas.allSatisfy { $0.raft.baseIndex == $0.snapshotIndex - 10 })
        #expect(trio.dropped.isEmpty)
    }

    @Test(arguments: [[], [1000]] as [[UInt32]])
    func withoutTheReportsOfTwoNodeosNoBlockIsDropped(heights: [UInt32]) throws {
        let trio: Trio = try group()
        report(heights, in: trio)
        try produce(50, in: trio)
        #expect(firstBlocks(in: trio) == [100, 100, 100])
    }

    @Test func aGroupWithoutNodeosTrimsByDistance() throws {
        let trio: Trio = try Trio(witnesses: [PeerID(2)], snapshotDistance: 10)
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        try produce(50, in: trio)
        #expect(trio.replicas.allSatisfy { $0.raft.baseIndex > 0 && $0.raft.baseIndex == $0.snapshotIndex - 10 })
        #expect(trio.dropped.isEmpty)
    }

    @Test func eachBlockThatTheLimitDropsIsAnnouncedOnce() throws {
        let trio: Trio = try group(entries: 20)
        report([1000, 104], in: trio)
        try produce(70, in: trio)
        for (id, replica) in trio.replicas.enumerated() {
            #expect(replica.raft.baseIndex == replica.snapshotIndex - 30)
            let first: UInt32 = try #require(replica.blocks.firstHeight(from: 0))
            #expect(trio.dropped[id]?.flatMap(\.heights) == Array(105..<first))
            #expect(trio.dropped[id]?.last?.obstacle == .limitReached)
        }
    }

    @Test func largeBlocksReachTheLimitOfBytes() throws {
        let trio: Trio = try group(bytes: 5 * Self.largeBlock + 1000)
        try produce(40, in: trio, size: Self.largeBlock)
        #expect(trio.replicas.allSatisfy { $0.raft.baseIndex == $0.snapshotIndex - 15 })
        #expect(trio.dropped[2]?.last?.obstacle == .limitReached)
    }

    @Test func onANearlyFullDiskTheLogKeepsItsSize() throws {
        let trio: Trio = try group()
        try produce(30, in: trio, size: Self.largeBlock)
        trio.replicas[2].retention.isDiskNearlyFull = true
        try produce(10, in: trio, size: Self.largeBlock)
        let length: LogIndex = trio.replicas[2].snapshotIndex - trio.replicas[2].raft.baseIndex
        try produce(20, in: trio, size: Self.largeBlock)
        #expect(length > 20 && trio.replicas[2].snapshotIndex - trio.replicas[2].raft.baseIndex == length)
        #expect(trio.dropped[2]?.last?.obstacle == .diskNearlyFull && trio.dropped[0] == nil)
    }
}
