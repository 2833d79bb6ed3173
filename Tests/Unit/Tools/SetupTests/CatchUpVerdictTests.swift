// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Setup

@Suite struct CatchUpVerdictTests {
    @Test func aRestoredNodeosIsReadyOnlyAtTheChainsHead() {
        var catchUp = CatchUp(target: 3765, isTargetHead: false, timeout: .seconds(300))
        func verdict(_ head: UInt32, age: Double, at second: Int) -> CatchUp.Verdict {
            catchUp.verdict(on: .init(head: head, headAge: Milliseconds(age * 1000)), at: .seconds(second))
        }
        #expect(verdict(3765, age: 250, at: 0) == .waiting("catching up: block 3765, which is 4 min old"))
        #expect(verdict(4000, age: 100, at: 100) == .waiting("catching up: block 4000, which is 100 s old"))
        guard case .ended(_, isReady: false) = verdict(4000, age: 130, at: 130) else {
            Issue.record("a nodeos that stays behind must not be ready")
            return
        }
        #expect(
            verdict(4500, age: 0.3, at: 131)
                == .ended("nodeos has caught up to block 4500, and its peer is ready.", isReady: true))
    }

    @Test func aNodeosThatStaysBehindNamesItsPeersOtherFinding() {
        var catchUp = CatchUp(target: 900, isTargetHead: true, timeout: .seconds(300))
        let sighting = CatchUp.Sighting(head: 500, otherFault: "peer 2's gate cannot reach nodeos")
        _ = catchUp.verdict(on: sighting, at: .zero)
        guard case .failed(let text) = catchUp.verdict(on: sighting, at: .seconds(301)) else {
            Issue.record("it still waits")
            return
        }
        #expect(text.contains("gate cannot reach nodeos") && !text.contains("nodeos.p2p.peers"))
    }

    @Test func aNodeosThatStaysBehindNamesALinkedNodeOnAnotherBranch() {
        var catchUp = CatchUp(target: 900, isTargetHead: true, timeout: .seconds(300))
        let sighting = CatchUp.Sighting(head: 500, forkedNode: "api1:9876")
        _ = catchUp.verdict(on: sighting, at: .zero)
        guard case .failed(let text) = catchUp.verdict(on: sighting, at: .seconds(301)) else {
            Issue.record("it still waits")
            return
        }
        #expect(text.contains("The node api1:9876 is on another branch"))
    }

    @Test func onlyANodeosThatAnswersAndStaysBehindOrHasEndedEndsTheWait() {
        var catchUp = CatchUp(target: 900, isTargetHead: true, timeout: .seconds(300))
        func hasFailed(_ sighting: CatchUp.Sighting, at second: Int) -> Bool {
            if case .failed = catchUp.verdict(on: sighting, at: .seconds(second)) { true } else { false }
        }
        #expect(!hasFailed(.init(process: .silent), at: 7200) && !hasFailed(.init(head: 500), at: 7201))
        #expect(!hasFailed(.init(head: 501), at: 7500) && hasFailed(.init(head: 501), at: 7801))
        #expect(hasFailed(.init(process: .ended, head: 900), at: 0))
    }
}
