// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing

@testable import Queue

@Suite struct OvertakingWatchTests {
    private enum Step {
        case give(UInt8)
        case answer
        case finish(UInt8)
        case ask, refuse, commit
    }

    /// The decision at each signing request.
    private func decisions(_ steps: Step...) -> [String] {
        func id(_ number: UInt8) -> TransactionID { BlockID(number: UInt32(number), digest: .zero).checksum }
        var watch = OvertakingWatch()
        var decisions: [String] = []
        for step in steps {
            switch step {
            case .give(let number): watch.gave(id(number))
            case .answer: watch.answered()
            case .finish(let number): watch.finished(id(number))
            case .commit: watch.ownBlockCommitted()
            case .ask where watch.maySign(): decisions.append("sign")
            case .ask, .refuse: decisions.append(watch.refused() ? "requeue" : "refuse")
            }
        }
        return decisions
    }

    @Test func aTransactionThatMissesACommittedBlockCostsNothing() {
        #expect(decisions(.give(1), .ask, .answer, .commit, .give(2), .ask) == ["sign", "sign"])
    }

    @Test func aRefusalWithoutOpenTransactionsCostsNothing() {
        #expect(decisions(.give(1), .answer, .finish(1), .refuse, .give(2), .ask) == ["refuse", "sign"])
    }

    @Test func theBlockAfterAnUnusedSignatureIsRefused() {
        #expect(decisions(.give(1), .answer, .ask, .give(2), .answer, .ask, .ask) == ["sign", "requeue", "sign"])
    }

    @Test func theBlockAfterARefusalIsRefused() {
        #expect(decisions(.give(1), .answer, .give(2), .answer, .refuse, .ask, .ask) == ["requeue", "requeue", "sign"])
    }

    @Test func anUnansweredTransactionMayBeInYetAnotherBlock() {
        #expect(
            decisions(.give(1), .answer, .ask, .give(2), .ask, .answer, .ask, .ask)
                == ["sign", "requeue", "requeue", "sign"])
    }

    @Test func aLateCommitDoesNotRestoreTheBlockAfterIt() {
        #expect(decisions(.ask, .give(1), .answer, .give(2), .refuse, .commit, .ask) == ["sign", "requeue", "requeue"])
    }

    @Test(arguments: [true, false]) func aTransactionCommittedByAnotherLeaderIsNoLongerInDoubt(wasSigned: Bool) {
        #expect(decisions(.give(1), .answer, wasSigned ? .ask : .refuse, .finish(1), .give(2), .ask).last == "sign")
    }

    @Test func aTransactionThatNeverAppearsIsForgotten() {
        #expect(decisions(.give(1), .answer, .commit, .commit, .commit, .commit, .commit, .refuse) == ["refuse"])
    }
}
