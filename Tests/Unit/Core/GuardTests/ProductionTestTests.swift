// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Raft
import Testing
import Vocabulary

@testable import Guard
@testable import ReplicatedState

private func at(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000) }

@Suite struct ProductionTestTests {
    private static let refusal = SigningResponse.refused(.mayNotProduce(.productionTest))
    private let own = Name(rawValue: 1 << 59)
    private let second = Name(rawValue: 2 << 59)
    private let request: SigningRequest

    init() throws { request = SigningRequest(number: 1, digest: .zero, key: try GuardRig().key, connection: 1) }

    @discardableResult private func attempt(
        _ test: inout ProductionTest, _ response: SigningResponse?, resumedAt: Int64 = 0, isComplete: Bool = true
    ) -> ProductionTest.Result? {
        test.begin(for: own, in: BlockTimestamp(slot: 14), resumeDue: at(1))
        test.nodeosWasResumed(at: at(resumedAt))
        if let response { test.saw(request, response) }
        return test.end(isComplete: isComplete, at: at(2), wallClock: 2000)
    }

    @Test func aPassCountsForOneProducerAndOneDay() {
        var test = ProductionTest()
        #expect(test.isDue(for: own, at: at(0)) && test.result(for: [own]) == nil && test.result(for: []) == nil)
        attempt(&test, Self.refusal)
        #expect(test.result(for: [own]) == .passed && test.result(for: [own, second]) == nil && test.lastPass == 2000)
        #expect(!test.isDue(for: own, at: at(86_401)) && test.isDue(for: own, at: at(86_402)))
    }

    @Test func theSecondMissIsAFailureThatSaysWhatWasSeen() {
        let cases: [(SigningResponse?, ProductionFailure)] = [
            (nil, .noRequest), (.wrongKey, .unknownKey(request.key)), (.refused(.abandoned), .abandoned(request.key)),
        ]
        for (response, failure) in cases {
            var test = ProductionTest()
            let results = [attempt(&test, response), attempt(&test, response)]
            #expect(results == [nil, .failed(failure)] && test.result(for: [second, own]) == .failed(failure))
            #expect(!test.isDue(for: own, at: at(61)) && test.isDue(for: own, at: at(62)))
            #expect(test.result(for: []) == .failed(failure))
            test.doubt(at: at(3))
            #expect(test.isDue(for: own, at: at(3)) && test.result(for: [own]) == .failed(failure))
        }
    }

    @Test func aNodeosThatSignsByItselfIsNotTestedAgain() {
        var test = ProductionTest()
        test.begin(for: own, in: BlockTimestamp(slot: 14), resumeDue: at(1))
        test.sawUnprovedBlock(in: BlockTimestamp(slot: 13))
        #expect(!test.hasOwnKey)
        test.sawUnprovedBlock(in: BlockTimestamp(slot: 14))
        #expect(test.end(isComplete: false, at: at(2), wallClock: 0) == .failed(.ownKey))
        test.doubt(at: at(3))
        #expect(!test.isDue(for: own, at: at(100_000)))
        test.nodeosEnded()
        #expect(test.isDue(for: own, at: at(4)) && test.result(for: [own]) == nil)
    }

    @Test func aTestRenewsNoOldTroubleOfTheSigner() {
        var gate = SignatureGate(keys: [request.key])
        gate.confirmedPaused()
        let again = SigningRequest(number: 2, digest: .zero, key: request.key, connection: 1)
        let events: [(SignatureGate.Event, Int64)] = [
            (.requested(request), 0), (.failed(request, reason: "locked"), 0), (.requested(again), 100), (.tick, 101),
        ]
        for (event, time) in events {
            _ = gate.step(event, .init(obstacle: time > 0 ? .productionTest : nil, isCommitting: false, now: at(time)))
        }
        #expect(gate.trouble != nil && !gate.isFailing(at: at(101)))
    }

    @Test func aDisturbedAttemptIsNoMiss() {
        var test = ProductionTest()
        for _ in 1...3 {
            attempt(&test, nil, resumedAt: 2)
            attempt(&test, nil, isComplete: false)
        }
        #expect(test.result(for: [own]) == nil)
    }

    @Test func theMarkStaysUntilNodeosHasAskedForASignature() throws {
        let rig = try GuardRig()
        func writes() -> [Bool] {
            rig.value.step(.nodeos(.testMarkStored(hasSucceeded: true)), rig.facts).compactMap {
                if case .storeTestMark(let isSet) = $0 { isSet } else { nil }
            }
        }
        rig.value.productionTest.begin(for: own, in: BlockTimestamp(slot: 14), resumeDue: at(1))
        #expect(writes() == [true])
        rig.value.productionTest.sawUnprovedBlock(in: BlockTimestamp(slot: 14))
        rig.value.nodeosEnded()
        attempt(&rig.value.productionTest, nil)
        #expect(writes() == [])
        attempt(&rig.value.productionTest, Self.refusal)
        #expect(writes() == [false])
    }

    @Test(arguments: [false, true]) func aPeerThatStartsWithTheMarkDoubtsItsNodeos(hasMark: Bool) throws {
        let rig = try GuardRig()
        var settings = NodeosGuard.Settings(producers: .all, signingKeys: [rig.key], finalizer: nil)
        settings.hasTestMark = hasMark
        #expect((NodeosGuard(settings, rig.facts).branch(rig.facts) == .suspect(.rivalFromTest)) == hasMark)
    }

    @Test func aMarkIsWrittenOneAtATimeAndAgainAfterAFailure() {
        var mark = TestMark.stored(isSet: false)
        #expect([true, false].map { mark.beginStoring(isSet: $0, at: at(0)) } == [true, false])
        mark.storingEnded(hasSucceeded: false, at: at(1))
        #expect([60, 61].map { mark.beginStoring(isSet: true, at: at($0)) } == [false, true])
    }

    @Test func aRestartAndOtherKeysEndAPass() throws {
        func schedule(key: String) -> NodeosGuard.NodeosEvent {
            var schedule = ActiveSchedule(turns: ProducerSchedule([own]), keys: [own: [key]])
            schedule.producers = [ScheduledProducer(name: own, stage: .active, authority: .init(key: key))]
            return .schedule(schedule)
        }
        func result(after change: (GuardRig) -> Void) throws -> ProductionTest.Result? {
            let rig = try GuardRig()
            rig.value.handle(schedule(key: "old"), rig.facts)
            attempt(&rig.value.productionTest, Self.refusal)
            change(rig)
            return rig.value.productionTestResult
        }
        #expect(try result { $0.value.handle(schedule(key: "old"), $0.facts) } == .passed)
        #expect(try result { $0.value.handle(.keysChanged([$0.key]), $0.facts) } == .passed)
        #expect(try result { $0.value.handle(schedule(key: "new"), $0.facts) } == nil)
        #expect(try result { $0.value.handle(.keysChanged([]), $0.facts) } == nil)
        let afterRestart = try result {
            $0.nodeosStatus.isPortClosed = true
            $0.noteStatus()
        }
        #expect(afterRestart == nil)
        #expect(try result { for id in ["a", "a"] { $0.value.nodeosGreeted(as: id) } } == .passed)
        #expect(try result { for id in ["a", "b"] { $0.value.nodeosGreeted(as: id) } } == nil)
    }

    @Test func nothingIsSignedDuringATestEvenWithTheLease() throws {
        for isTesting in [false, true] {
            let rig = try GuardRig()
            rig.value.signer.confirmedPaused()
            if isTesting { rig.value.control.trial = ProductionTrial(requestDue: at(1), takesBlocks: false) }
            let signs = rig.value.step(.signing(.requested(request)), rig.facts).contains {
                if case .sign = $0 { true } else { false }
            }
            #expect(signs == !isTesting)
        }
    }

    @Test(arguments: [false, true]) func blocksWaitUntilNodeosIsBackFromATestThatWasGivenUp(isBack: Bool) throws {
        let rig = try GuardRig()
        func endsDeferral(after seconds: Int) -> Bool {
            rig.facts.now = rig.facts.now + .seconds(seconds)
            rig.value.endDeferralIfDue(rig.facts)
            return rig.value.actions.contains { if case .judgeDeferredBlocks = $0 { true } else { false } }
        }
        rig.groupState.region.activity = .standby
        rig.value.beginDeferral(rig.facts)
        rig.value.control.production = .unknown
        #expect(!endsDeferral(after: 4) && rig.value.defersIncomingBlocks)
        #expect(rig.value.report(votingKeys: [], rig.facts).defersBlocks)
        if isBack { rig.value.control.production = .paused }
        #expect(endsDeferral(after: isBack ? 0 : 1) && !rig.value.defersIncomingBlocks)
    }

    @Test(arguments: 1...6, [1, 2, 21]) func everySpareGetsTheFirstPlaceInTurn(count: Int, producers: Int) {
        let spares = (1...count).map { PeerID($0) }
        let turns = (0..<count).map { round in
            (0..<12).map {
                TestSlots.tester(
                    in: BlockTimestamp(slot: UInt32(round * producers * 12 + $0)), among: spares, producers: producers)
            }
        }
        #expect(turns.map { $0[2] } == spares)
        #expect(turns.allSatisfy { Set($0.compactMap(\.self)).count == min(2, count) })
    }
}
