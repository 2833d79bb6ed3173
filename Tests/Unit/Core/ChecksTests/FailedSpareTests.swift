// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing

@testable import Checks
@testable import StatusFixtures

@Suite struct FailedSpareTests {
    @Test func aLossIsNotCalledSurvivedOnSparesThatHaveFailed() {
        var group = Group { $0.chain.productionTest?.failedBefore = true }
        func survival() -> Survival {
            CheckInput(group.peers[1], others: [group.peers[0], group.peers[2]], now: PeerFixture.inDays(0)).survival(
                ofLosing: [3]
            )
        }
        #expect(survival() == .survives)
        group.peers[1].evidence.chain?.productionTest?.failedBefore = true
        #expect(
            survival()
                == .unknown(because: "each nodeos that is left has failed before, and has not proved itself since"))
    }
}
