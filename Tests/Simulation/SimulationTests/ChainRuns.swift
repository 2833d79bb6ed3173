// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ChainSimulation
import Simulation
import Testing

/// Whole peers on a chain; how many seeds, and which, as for `RandomRuns`.
@Suite(.serialized) struct ChainRuns {
    /// A peer misses the block with a transaction, and a restarted nodeos that lacks that block takes it as new.
    @Test func aTransactionInAMissedBlockIsNotReportedAsExpired() {
        let (_, violation) = ChainPlan(seed: 7556).run()
        #expect(violation?.checker == nil)
    }

    @Test(
        arguments: [
            (1825, "nodeos hangs as a new schedule begins"), (5630, "nodeos hangs right after a signature"),
            (6976, "nodeos stalls for a second"), (2343, "the leader's nodeos lacks three blocks before its turn"),
            (6662, "the former leader's nodeos has ended"), (7507, "the leader is cut off long after a slow election"),
            (227, "a follower reads early blocks before the leader"),
            (4399, "the leader's nodeos misses one block and its votes"),
            (8976, "nobody gets votes, and a follower reads a block before the leader"),
        ] as [(UInt64, String)])
    func aRareMomentCostsNoMoreThanAnyOther(seed: UInt64, moment: String) {
        #expect(ChainPlan(seed: seed).run().1 == nil, "\(moment)")
    }

    @Test func allPromisesHoldOnAChain() {
        let runner = Runner.fromEnvironment(seeds: 6)
        let (report, violation) = runner.runChains()
        print(report)
        if let violation { Issue.record("\(violation)") }
        if runner.seeds >= 100 { #expect(report.shortfalls() == []) }
    }

    /// In this run, a peer that is elected again signs a height that the leader in between has committed.
    @Test func noVoteLeavesForABlockAtACommittedHeight() {
        #expect(ChainPlan(seed: 468).run().1 == nil)
    }

    @Test(arguments: [7, 8] as [UInt64]) func aSeedAlwaysGivesTheSameRun(seed: UInt64) {
        let hashes = (0..<2).map { _ in ChainPlan(seed: seed).run().0.traceHash }
        #expect(hashes[0] == hashes[1])
    }
}
