// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// What a peer stores of the other peers' disks, and when.
@Suite struct WatermarkTests {
    private let trio: Trio

    init() throws {
        trio = try Trio.serving()
        trio.lead(for: .seconds(2))
    }

    private func stored(by id: Int, of peer: Int) -> Watermark? {
        trio.watermarks[id]?.last?.stored.peers[PeerID(peer)]
    }

    private func exchangeReports() {
        for from in 0..<3 {
            for to in 0..<3 where to != from {
                trio.step(to, .reported(trio.replicas[from].reportedWatermark, by: PeerID(from)))
            }
        }
    }

    @Test func watermarksCostAProducingGroupNoSync() throws {
        let before: [Int] = (0..<3).map { trio.watermarks[$0]?.count ?? 0 }
        var head: BlockRef?
        for slot in 1...10 as ClosedRange<UInt32> {
            let block: [UInt8] = try Chain.block(on: head, slot: slot)
            head = try Chain.ref(block)
            _ = try trio.answer(to: block, at: 0)
            exchangeReports()
            trio.lead(for: .milliseconds(500))
        }
        for id in 0..<3 {
            #expect(trio.watermarks[id]?.dropFirst(before[id]).map(\.isShared) == Array(repeating: true, count: 9))
        }
    }

    @Test func anIdleGroupStoresTheLastWatermarksOnce() throws {
        _ = try trio.answer(to: Chain.block(on: nil, slot: 1), at: 0)
        exchangeReports()
        trio.lead(for: WatermarkWriter.longestDelay * 1.1)
        #expect(stored(by: 0, of: 1) == trio.replicas[1].raft.durableWatermark)
        #expect(stored(by: 2, of: 0) == trio.replicas[0].raft.durableWatermark)
        let writes: [Int: Int] = trio.watermarks.mapValues(\.count)
        exchangeReports()
        trio.lead(for: .seconds(3))
        #expect(trio.watermarks.mapValues(\.count) == writes)
    }

    @Test func aPeerStoresTheWatermarksWhenItIsStopped() throws {
        _ = try trio.answer(to: Chain.block(on: nil, slot: 1), at: 0)
        exchangeReports()
        trio.shutDown(2)
        #expect(stored(by: 2, of: 0) == trio.replicas[0].raft.durableWatermark)
    }

    /// After a power failure, the others would accuse it of having lost that write.
    @Test func aPeerReportsNoWriteBeforeItsSync() throws {
        let before: Watermark = trio.replicas[1].reportedWatermark
        trio.stalled = [1]
        _ = try trio.answer(to: Chain.block(on: nil, slot: 1), at: 0)
        #expect(trio.replicas[1].raft.hardState.writes > before.writes)
        #expect(trio.replicas[1].reportedWatermark == before)
    }

    /// Otherwise its greeting would show a group, and keep the others from beginning one.
    @Test func aPeerWithoutAGroupIgnoresReportedWatermarks() throws {
        let new: Trio = try Trio()
        new.step(0, .reported(Watermark(voterSince: 0, writes: 1), by: PeerID(1)))
        #expect(new.replicas[0].raft.watermarks.isEmpty && new.replicas[1].reportedWatermark == .none)
    }

    @Test func aSurvivorForgetsTheWatermarks() {
        trio.cut = [1, 2]
        trio.now = trio.now + .seconds(60)
        trio.step(0, .tick)
        let act: OperatorAct = OperatorAct(operation: "survive", who: "somebody", from: "here", reason: "", at: 1000)
        trio.perform(trio.replicas[0].survive(act, at: trio.now), 0)
        #expect(trio.replicas[0].state.members?.voters == [PeerID(0)])
        #expect(trio.replicas[0].raft.watermarks.isEmpty)
    }

    /// These peers have just agreed to begin a new group, and then meet a peer that remembers the old one.
    @Test func anEmptyDiskLosesItsVoteWithoutAnAlarm() throws {
        let new: Trio = try Trio()
        #expect(new.replicas[0].raft.isVoter)
        let remembered: Watermark = Watermark(voterSince: 0, writes: 500)
        let actions: [Action] = new.replicas[0].step(
            .linkUp(PeerID(1), emptyDisk: false, group: nil, remembers: remembered), at: new.now)
        #expect(!actions.contains { if case .notice(.writesLost) = $0 { true } else { false } })
        #expect(!new.replicas[0].raft.isVoter)
    }
}
