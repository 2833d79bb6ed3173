// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import LongProofs
import Simulation
import Testing

@testable import ChainSimulation

/// Whole peers on a chain; how many seeds, and which, as for `RandomRuns`.
@Suite(.serialized, .longProof) struct ChainRuns {
    @Test(arguments: Moment.all) func aRareMomentCostsNoMoreThanAnyOther(_ moment: Moment) {
        #expect(moment.run(isSample: true) == nil)
    }

    @Test func allPromisesHoldOnAChain() {
        let runner = Runner.fromEnvironment(seeds: 6)
        let (report, violation) = runner.runChains()
        print(report)
        if let violation { Issue.record("\(violation)") }
        if runner.seeds >= 100 { #expect(report.shortfalls() == []) }
    }

    @Test func allPromisesOfTwoRegionsHoldOnAChain() {
        let runner = Runner.fromEnvironment(seeds: 4)
        let (report, violation) = runner.runChainsWithTwoRegions()
        print(report)
        if let violation { Issue.record("\(violation)") }
        if runner.seeds >= 100 { #expect(report.shortfallsOfTwoRegions() == []) }
    }

    /// Outside the schedule, the active region's log stays below the block from which the other was forced.
    @Test func aRegionThatWasForcedAndMadeNoBlockCanTakeOverAgain() {
        let (_, violation) = TwoRegionPlan(seed: 307).run()
        if let violation { Issue.record("\(violation)") }
    }

    @Test func aSeedWithTwoRegionsAlwaysGivesTheSameRun() {
        let hashes = (0..<2).map { _ in TwoRegionPlan(seed: 1).run().0.traceHash }
        #expect(hashes[0] == hashes[1])
    }

    @Test(arguments: [7, 8] as [UInt64]) func aSeedAlwaysGivesTheSameRun(seed: UInt64) {
        let hashes = (0..<2).map { _ in ChainPlan(seed: seed).run().0.traceHash }
        #expect(hashes[0] == hashes[1])
    }

    @Test func noFaultOutlivesItsCause() {
        let runner = Runner.fromEnvironment(seeds: 6)
        let (report, violation) = runner.runChainsWithLastingFaults()
        print(report)
        if let violation { Issue.record("\(violation)") }
        if runner.seeds >= 100 { #expect(report.shortfallsOfLastingFaults() == []) }
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func aNodeosThatHasSignedAheadRightlyFailsItsProductionTest(seed: UInt64) {
        var plan = ChainPlan(seed: seed)
        plan.makeSpareSignAhead()
        let (report, violation) = plan.run()
        #expect(violation == nil)
        #expect(report.counts["production tests failed", default: 0] > 0)
    }

    @Test func blocksComeSoonAfterLeadershipHasFlapped() {
        var cases = 0
        for seed in UInt64(1)...6 {
            var plan = ChainPlan(seed: seed)
            plan.makeLeadershipFlap()
            let (report, violation) = plan.run()
            #expect(violation == nil)
            cases += report.counts["leaders on a rival block", default: 0]
        }
        #expect(cases > 0)
    }
}
