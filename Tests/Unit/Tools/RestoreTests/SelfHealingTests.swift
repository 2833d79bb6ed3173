// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Testing

@testable import Restore
@testable import Setup

@Suite struct AutomaticReinitTests {
    private static let unusable: [StateDatabase] = [.dirty, .missing, .unusable(because: "it is damaged")]

    @Test(arguments: unusable, [UnitActivity.failed, .unknown])
    func afterAPowerFailureAStateThatCannotStartIsRestoredOnce(_ state: StateDatabase, _ unit: UnitActivity) {
        #expect(AutomaticReinit.decide(.init(state: state, unit: unit)) == .restore)
        #expect(AutomaticReinit.decide(.init(state: state, unit: unit, mark: .refused)) == .restore)
        #expect(AutomaticReinit.decide(.init(state: state, unit: unit, mark: .tried)) == .hasFailed)
        #expect(AutomaticReinit.decide(.init(state: state, unit: unit, hasLeader: false)) == .awaitLeader)
    }

    @Test(arguments: [StateDatabase.clean, .inUse])
    func aNodeosThatRunsOrCouldStartIsLeftAlone(_ state: StateDatabase) {
        #expect(AutomaticReinit.decide(.init(state: state, unit: .failed)) == .notNeeded)
    }

    @Test(arguments: unusable)
    func anOperatorsWorkIsNotDisturbed(_ state: StateDatabase) {
        let works: [AutomaticReinit.Facts] = [
            .init(state: state, unit: .stopped), .init(state: state, wasStopped: true),
            .init(state: state, unit: .failed, hadUsableState: true, wasStopped: true),
            .init(state: state, hasInterruptedRestore: true), .init(state: state, isInMaintenance: true),
        ]
        for facts in works { #expect(AutomaticReinit.decide(facts) == .leaveToOperator, "\(facts)") }
    }

    @Test func withoutABootOnlyACrashIsRestored() {
        let decisions: [AutomaticReinit.Decision] = Self.unusable.map {
            AutomaticReinit.decide(.init(state: $0, hadUsableState: true))
        }
        #expect(decisions == [.restore, .leaveToOperator, .leaveToOperator])
    }

    @Test func aStoppedNodeosOnATmpfsIsRestoredWhenABootHasTriedToStartIt() {
        #expect(AutomaticReinit.decide(.init(state: .missing, unit: .failed, wasStopped: true)) == .restore)
    }

    @Test(arguments: [
        ("loaded", "inactive", "dead", "success", 912, UnitActivity.stopped),
        ("loaded", "failed", "failed", "timeout", 912, .stopped),
        ("loaded", "deactivating", "stop-post", "success", 0, .stopped),
        ("masked", "inactive", "dead", "success", 0, .stopped),
        ("loaded", "failed", "failed", "exit-code", 912, .failed),
        ("loaded", "failed", "failed", "signal", 912, .failed),
        ("loaded", "activating", "auto-restart", "exit-code", 912, .failed),
        ("loaded", "inactive", "dead", "success", 0, .unknown),
        ("not-found", "inactive", "dead", "success", 0, .unknown),
    ])
    func systemdTellsAStopFromACrash(
        load: String, active: String, sub: String, result: String, endedAt: Int, expected: UnitActivity
    ) {
        let shown: String =
            "Result=\(result)\nLoadState=\(load)\nActiveState=\(active)\nSubState=\(sub)\n"
            + "InactiveEnterTimestampMonotonic=\(endedAt)\n"
        #expect(
            UnitActivity(shown: Dictionary(SystemdUnit.settings(in: shown).map { ($0.name, $0.value) }) { $1 })
                == expected)
    }
}

@Suite struct FirstSnapshotTests {
    @Test func onlyASpareOfASettledRegionWithoutASnapshotMakesOne() {
        #expect(FirstSnapshot.isDue(.init()))
        let obstacles: [FirstSnapshot.Facts] = [
            .init(hasSnapshot: true), .init(hasActiveRegion: false), .init(isRegionSettled: false),
            .init(isSpare: false),
        ]
        for facts in obstacles { #expect(!FirstSnapshot.isDue(facts), "\(facts)") }
    }

    @Test func aFailedRunIsRepeatedOnlyAfterADelay() {
        #expect(!FirstSnapshot.isDue(.init(failureAge: FirstSnapshot.delayAfterFailure - 1)))
        #expect(FirstSnapshot.isDue(.init(failureAge: FirstSnapshot.delayAfterFailure)))
    }
}
