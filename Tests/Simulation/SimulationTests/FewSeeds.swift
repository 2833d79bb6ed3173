// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ChainSimulation
import Simulation
import Testing

/// Shows in the debug build that each simulator runs, and finds the mistakes that break most seeds. `make ci` runs 200 of each.
@Suite struct FewSeeds {
    // The first seed and the durations are chosen for a short run. `make ci` begins at seed 1, and shortens no run.
    private let runner = Runner(firstSeed: 3, seeds: 2)

    @Test func aGroupKeepsItsPromises() {
        var runner = runner
        runner.change = { $0.duration = .seconds(20) }
        #expect(runner.run().1 == nil)
    }

    @Test func twoRegionsKeepTheirPromises() { #expect(runner.runRegions { $0.duration = .seconds(20) }.1 == nil) }
    @Test func aSurvivorKeepsItsPromises() { #expect(runner.runSurvivors().1 == nil) }
    @Test func aGroupOnAChainKeepsItsPromises() { #expect(runner.runChains().1 == nil) }
    @Test func twoRegionsOnAChainKeepTheirPromises() { #expect(runner.runChainsWithTwoRegions().1 == nil) }
    @Test func noFaultOutlivesItsCause() { #expect(runner.runChainsWithLastingFaults().1 == nil) }
}
