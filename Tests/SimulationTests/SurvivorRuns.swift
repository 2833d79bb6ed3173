// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Simulation
import Testing

/// PRODHA_SEEDS and PRODHA_FIRST_SEED say how many seeds are run, and which.
@Suite struct SurvivorRuns {
    @Test func oldMembersNeverProduceBesideASurvivorThatTheyCanHear() {
        let runner = Runner.fromEnvironment(seeds: 12)
        let (report, violation) = runner.runSurvivors()
        print(report)
        if let violation { Issue.record("\(violation)") }
        if runner.seeds >= 100 { #expect(report.shortfalls() == []) }
    }
}
