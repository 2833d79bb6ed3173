// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing
import Vocabulary

@testable import PeerDaemon

@Suite struct NewcomerSettingsTests {
    private func restarts(hasData: Bool = false, changedAt: Int64 = 500, produces: Bool = false) -> [Bool] {
        let act = OperatorAct(operation: "op", who: "", from: "", reason: "", at: changedAt)
        let shared = SharedConfiguration(SharedConfiguration().entries(for: [.setting(key: "a", value: "1")], act))
        var newcomer = NewcomerSettings(hasData: hasData, knows: SharedConfiguration(), at: 1000)
        return (0..<2).map { _ in newcomer.mustRestart(for: shared, hasPendingSettings: true, produces: produces) }
    }

    @Test func aNewPeerRestartsOnceForSettingsFromBeforeItsStart() { #expect(restarts() == [true, false]) }

    @Test func noOtherPeerRestartsByItself() {
        for decisions in [restarts(hasData: true), restarts(changedAt: 1500), restarts(produces: true)] {
            #expect(decisions == [false, false])
        }
    }
}
