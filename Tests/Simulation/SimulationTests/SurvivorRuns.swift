// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import LongProofs
import Testing

@testable import Simulation

/// PRODHA_SEEDS and PRODHA_FIRST_SEED say how many seeds are run, and which.
@Suite(.longProof) struct SurvivorRuns {
    @Test func oldMembersNeverProduceBesideASurvivorThatTheyCanHear() {
        let runner = Runner.fromEnvironment(seeds: 12)
        let (report, violation) = runner.runSurvivors()
        print(report)
        if let violation { Issue.record("\(violation)") }
        if runner.seeds >= 100 { #expect(report.shortfalls() == []) }
    }

    /// In this run, a leader renews its term, and an empty peer then refuses a message of the old one.
    @Test func aRefusalFromAnEarlierTermDoesNotCrashTheLeader() {
        #expect(SurvivorRun(seed: 1483, isPrinted: false).run().1 == nil)
    }
}
