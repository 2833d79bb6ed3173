// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Setup

@Suite struct FinalizerPolicyTests {
    @Test(arguments: [[2], [3], [5], [2, 2], [3, 3], [3, 2], [5, 3], [2, 2, 2], [3, 3, 3]])
    func thePolicySurvivesAnyRegionOrTheThirdPlaceAndAllowsNoTwoChains(_ regions: [Int]) {
        let weights = PolicyProposal.Weights(regions: regions)
        let total = regions.reduce(weights.thirdPlace, +)
        #expect(2 * weights.threshold > total)
        for lost in (regions.count > 1 ? regions : [1]) + [weights.thirdPlace] {
            #expect(total - lost >= weights.threshold, "without \(lost) of \(weights)")
        }
    }

    @Test func twoRegionsOfThreeAlsoSurviveAFurtherMachine() {
        let weights = PolicyProposal.Weights(regions: [3, 3])
        #expect(weights.thirdPlace == 3 && weights.threshold == 5)
        #expect(PolicyProposal.Weights(regions: [3]).thirdPlace == 0)
    }
}
