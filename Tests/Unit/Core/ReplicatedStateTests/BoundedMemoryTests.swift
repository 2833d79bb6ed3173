// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import ReplicaFixtures

/// In a state that can last for days, a replica holds no more after thousands of heartbeats than after hundreds.
@Suite struct BoundedMemoryTests {
    /// Counts every value that can be reached, so a list that is added later is covered too.
    private func footprint(_ value: Any) -> Int {
        if let bytes = value as? [UInt8] { return 1 + bytes.count / 8 }
        // A Deque's own mirror is not linked into the build with mutations, and its raw storage cannot be reflected.
        if let items = value as? any Sequence { return footprint(ofElements: items) }
        return Mirror(reflecting: value).children.reduce(1) { $0 + footprint($1.value) }
    }

    private func footprint(ofElements items: some Sequence) -> Int { items.reduce(1) { $0 + footprint($1) } }

    /// The margin allows for optional values and dictionary entries that come and go.
    private func expectNoGrowth(_ trio: Trio, of ids: [Int] = [0, 1, 2], _ round: () throws -> Void) rethrows {
        for _ in 0..<100 { try round() }
        let before = ids.map { footprint(trio.replicas[$0]) }
        for _ in 0..<1500 { try round() }
        for (id, before) in zip(ids, before) { #expect(footprint(trio.replicas[id]) < before + 300, "peer \(id)") }
    }

    private func small() -> Limits {
        var limits = Limits()
        limits.unfinishedWrites = 16
        return limits
    }

    /// Peer 2's disk is full, and it cannot store the term of the new leader, peer 1.
    private func trioWithAFullDisk(_ limits: Limits = Limits()) throws -> Trio {
        let trio = try Trio.serving(limits: limits)
        trio.stalled = [2]
        trio.step(2, .storageBlocked(true))
        trio.step(0, .transfer(to: PeerID(1)))
        trio.deliver()
        try #require(trio.replicas[1].raft.role == .leader)
        return trio
    }

    private func makeRoom(_ trio: Trio, at id: Int) {
        trio.stalled = []
        trio.step(id, .storageBlocked(false))
        trio.step(id, .persisted(through: UInt64(trio.writes[id])))
        trio.lead(for: .seconds(1))
    }

    @Test func aFollowerWithAFullDiskKeepsNoAnswerForEachHeartbeat() throws {
        let trio = try trioWithAFullDisk()
        expectNoGrowth(trio) { trio.lead(for: .milliseconds(100)) }
        makeRoom(trio, at: 2)
        #expect(trio.replicas[1].raft.progress[PeerID(2)]?.match == trio.replicas[1].raft.lastIndex)
    }

    @Test func aFollowerWithAFullDiskStopsCollectingTermsAndEntriesAndCatchesUpLater() throws {
        let trio = try trioWithAFullDisk(small())
        var leader = 1
        expectNoGrowth(trio, of: [2]) {
            trio.step(leader, .transfer(to: PeerID(1 - leader)))
            trio.deliver()
            leader = 1 - leader
        }
        try #require(trio.replicas[leader].raft.role == .leader && trio.replicas[leader].raft.term > 1000)
        #expect(trio.replicas[2].raft.isBacklogged)
        makeRoom(trio, at: 2)
        #expect(trio.replicas[2].state == trio.replicas[leader].state)
    }

    @Test(arguments: [true, false]) func aLeaderWhoseDiskHangsStepsDownAtTheBound(ofBytes: Bool) throws {
        var limits = ofBytes ? Limits() : small()
        if ofBytes { limits.unfinishedBytes = 16_000 }
        let trio = try Trio.serving(limits: limits)
        trio.stalled = [0]
        for slot in 1...UInt32(16) {
            try #require(trio.replicas[0].raft.role == .leader)
            let block = try Chain.block(on: trio.replicas[0].state.head?.block, slot: slot, size: 1000)
            _ = try trio.answer(to: block, at: 0)
            trio.lead(for: .milliseconds(100))
        }
        #expect(trio.replicas[0].raft.role == .follower)
        trio.elect(1)
        makeRoom(trio, at: 0)
        #expect(!trio.replicas[0].raft.isBacklogged && trio.replicas[0].state == trio.replicas[1].state)
    }

    @Test func peersWithoutAQuorumCollectNothing() throws {
        let trio = try Trio.serving()
        trio.cut = [1, 2]
        expectNoGrowth(trio) {
            trio.now = trio.now + .seconds(60)
            for id in 0..<3 { trio.step(id, .tick) }
            _ = trio.change(0, isPaused: true)
            trio.deliver()
        }
    }

    @Test func aStandbyRegionThatHearsAnActiveOneCollectsNothing() throws {
        let trio = try Trio(startsActive: false, otherRegions: ["west"])
        trio.elect(0)
        var head: [UInt8]?
        var slot: UInt32 = 0
        try expectNoGrowth(trio) {
            slot += 1
            head = try Chain.block(on: head.map(Chain.ref), slot: slot)
            let report = RegionReport(
                name: "west", epoch: 1, activity: .active, activatedEpoch: 1, isCurrent: true,
                head: try head.map(Chain.ref)?.id, inherited: nil)
            for id in 0..<3 { trio.hear(report, at: id) }
            trio.lead(for: .milliseconds(100))
        }
    }
}
