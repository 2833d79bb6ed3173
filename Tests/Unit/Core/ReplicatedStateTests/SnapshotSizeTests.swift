// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Testing

@testable import ReplicaFixtures

/// A start replays the entries above the snapshot, so their size is bounded as well as their number.
@Suite struct SnapshotSizeTests {
    @Test func largeBlocksCauseEarlierSnapshotsButStayInTheLog() throws {
        let trio = try Trio(snapshotBytes: 100_000)
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        var (head, snapshotHeights) = (BlockRef?.none, [UInt32]())
        for slot in 1...7 as ClosedRange<UInt32> {
            let block = try Chain.block(on: head, slot: slot, size: 40_000)
            head = try Chain.ref(block)
            _ = try trio.answer(to: block, at: 0)
            let leader = trio.replicas[0]
            if leader.snapshotIndex == leader.state.index, let head { snapshotHeights.append(head.number) }
        }
        #expect(snapshotHeights == [102, 105])
        #expect(trio.replicas[0].raft.baseIndex == 0)
    }
}
