// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Foundation
import LongProofs
import NIOConcurrencyHelpers
import SwitchEngine
import Testing
import Vocabulary

@testable import Operations

private let planned = FailoverRequest(.planned, region: "west", confirmation: "west")
private let forced = FailoverRequest(
    .forced, region: "west", confirmation: "west", acceptsLoss: true)
private let resume = FailoverRequest(.resume, region: nil)
private let rollBack = FailoverRequest(.rollBack, region: nil)

@Suite(.longProof) struct ForcedFailoverTests {
    @Test func aRolledBackForcedSwitchReportsTheOldRegionAsUnknown() async throws {
        let fakes = try await FakeRegions()
        fakes.change { world in
            world.regions["east"]?.isSilent = true
            world.refuseActivation = { $0 == "west" }
        }
        let alice = Operator(fakes)
        let outcome = try await alice(forced)
        #expect(outcome.kind == .rolledBack && outcome.kind.exitCode == 4)
        #expect(
            outcome.message.hasSuffix(
                ". Nothing was activated by it; west is standby; whether east is active is not known"),
            "\(outcome.message)")
        #expect(outcome.message.contains(ErrorKind.baseRefused.what), "\(outcome.message)")
        let told = alice.told.withLockedValue { $0.joined(separator: " ") }
        #expect(told.contains("begin: writes into the log of west that"), "\(told)")
        #expect(!told.contains("the logs"), "\(told)")
    }

    @Test func allChecksAreRepeatedAfterTheQuestion() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["east"]?.isSilent = true }
        var alice = Operator(fakes)
        alice.typed = ["west", "accept loss"]
        alice.onProgress = { fakes.change { $0.regions["east"]?.isSilent = false } }
        let outcome = try await alice(FailoverRequest(.forced, region: "west", acceptsLoss: true))
        #expect(outcome.cause == .reported(Check.reachable.name) && fakes.world.changes.isEmpty, "\(outcome.message)")
    }

    /// The new region's head may be older than its activation.
    @Test func withoutABaseNoBlockProvesAForcedSwitch() async throws {
        let fakes = try await FakeRegions()
        fakes.change { world in
            world.regions["east"]?.isSilent = true
            world.tellsBase = false
        }
        let outcome = try await Operator(fakes)(forced)
        #expect(outcome.kind == .done && outcome.proof == nil)
        #expect(outcome.message.contains("west is active now; no block of west was seen"), "\(outcome.message)")
    }

    @Test func aForcedSwitchContinuesFromTheLostRegionsLastKnownBlock() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["east"]?.isSilent = true }
        let outcome = try await Operator(fakes)(forced)
        #expect(outcome.kind == .done, "\(outcome.message)")
        #expect(fakes.world.changes == ["west active 1800000001000000"])
        #expect(fakes["west"].base?.number == 1001, "the block that west had heard of")
        let known = try #require(fakes["west"].givenUp?.known)
        #expect(fakes["west"].givenUp?.region == "east" && known.block.blockNum == 1001 && known.toldBy == 2)
        #expect(known.source == .beacon && known.ageMS == 7000)
        #expect(fakes["west"].openSwitch == nil && fakes["west"].ended.first?.result == .done)
        #expect(outcome.proof?.last.blockNum == 1001)
    }

    enum Meanwhile: CaseIterable { case nothing, oldRegionReturns, oldRegionIsForcedAndStopped }

    @Test(arguments: Meanwhile.allCases) func aResumedForcedSwitchOverrulesNothingLater(_ meanwhile: Meanwhile)
        async throws
    {
        let fakes = try await FakeRegions()
        let (east, west) = (fakes["east"].epoch, fakes["west"].epoch)
        let record = SwitchRecord(id: "s", kind: .forced, from: "east", to: "west", fromExpects: east, toExpects: west)
        let act = OperatorAct(operation: "s/begin", who: "alice", from: "here", reason: "", at: 1_700_000_000_500)
        fakes.change { world in
            world.regions["west"]?.openSwitch = OpenSwitch(record, act: act)
            world.regions["east"]?.isSilent = meanwhile == .nothing
            guard meanwhile == .oldRegionIsForcedAndStopped else { return }
            world.regions["east"]?.activatedEpoch = 1_700_000_060_000_000
            world.regions["east"]?.epoch = 1_700_000_060_000_001
            world.regions["east"]?.standing = .standby
        }
        let outcome = try await Operator(fakes)(resume)
        guard meanwhile != .nothing else {
            // A later switch of which nobody has heard still wins.
            #expect(fakes.world.changes == ["west active 1700000001000000"], "\(outcome.message)")
            return
        }
        #expect(outcome.kind == .refused && fakes.world.changes.isEmpty, "\(outcome.message)")
        #expect(outcome.message.contains("prodha failover --rollback"))
        #expect(try await Operator(fakes)(rollBack).kind == .rolledBack && fakes["west"].openSwitch == nil)
    }

    @Test func aForcedSwitchTakesOverThePlannedOneThatIsOpen() async throws {
        for number in [2, 3] {
            let fakes = try await FakeRegions()
            let killed = NIOLockedValueBox(0)
            fakes.change {
                $0.onRequest = { at in if at == number { killed.withLockedValue { $0 = 2 } } }
            }
            var alice = Operator(fakes)
            alice.interruptions = { killed.withLockedValue { $0 } }
            #expect(try await alice(planned).kind == .halfway)
            fakes.change { $0.regions["east"]?.isSilent = true }
            let outcome = try await Operator(fakes)(forced)
            #expect(outcome.kind == .done, "\(number): \(outcome.message)")
            #expect(fakes["west"].standing == .active && fakes["west"].openSwitch == nil)
            #expect(fakes["west"].activatedEpoch == 1_800_000_001_000_000)
            // East returns, still with the switch in its log.
            fakes.change { $0.regions["east"]?.isSilent = false }
            let closed = try await Operator(fakes)(resume)
            #expect(
                fakes["east"].openSwitch == nil && fakes["east"].standing == .standby, "\(closed.message)")
        }
    }

    @Test func silenceOfTheNewRegionDoesNotShowThatBlocksHaveStopped() async throws {
        let fakes = try await FakeRegions()
        fakes.change { world in
            world.regions["east"]?.isSilent = true
            world.regions["west"]?.nodeosHead = 1001
            world.regions["west"]?.arrivals = .init(last: nil, dueAgeMS: 3000, verdict: .noSign)
        }
        var alice = Operator(fakes)
        alice.typed = ["west", "accept loss"]
        // Its peers still answer the checks that follow the question.
        alice.onProgress = { fakes.change { $0.regions["west"]?.answersLeft = 3 } }
        let outcome = try await alice(FailoverRequest(.forced, region: "west", acceptsLoss: true))
        #expect(outcome.kind == .refused && outcome.cause == .reported(Check.fewAnswer.name), "\(outcome.message)")
    }

    @Test func aPlannedSwitchThatWasForcedOnIsResumedWithoutTheOldRegion() async throws {
        let fakes = try await FakeRegions()
        let killed = NIOLockedValueBox(0)
        fakes.change { $0.onRequest = { at in if at == 3 { killed.withLockedValue { $0 = 2 } } } }
        var alice = Operator(fakes)
        alice.interruptions = { killed.withLockedValue { $0 } }
        #expect(try await alice(planned).kind == .halfway)
        fakes.change { $0.regions["east"]?.isSilent = true }
        alice.interruptions = { fakes["west"].standing == .active ? 2 : 0 }
        _ = try await alice(forced)
        try #require(fakes["west"].standing == .active && fakes["west"].openSwitch?.kind == .planned)
        let outcome = try await Operator(fakes)(resume)
        #expect(outcome.kind == .done && fakes["west"].openSwitch == nil, "\(outcome.message)")
    }

    @Test func theOldRegionIsForcedBackWhenTheNewOneIsLostHalfway() async throws {
        let fakes = try await FakeRegions()
        let killed = NIOLockedValueBox(0)
        fakes.change { $0.onRequest = { at in if at == 3 { killed.withLockedValue { $0 = 2 } } } }
        var alice = Operator(fakes)
        alice.interruptions = { killed.withLockedValue { $0 } }
        #expect(try await alice(planned).kind == .halfway)
        #expect(fakes["east"].standing == .activating)
        fakes.change { $0.regions["west"]?.isSilent = true }
        let stuck = try await Operator(fakes)(rollBack)
        #expect(
            stuck.kind == .halfway
                && stuck.message.hasSuffix(
                    "if west is lost for good: prodha failover --region east --force --accept-loss"),
            "\(stuck.message)")
        let outcome = try await Operator(fakes)(
            FailoverRequest(.forced, region: "east", confirmation: "east", acceptsLoss: true))
        #expect(outcome.kind == .done, "\(outcome.message)")
        #expect(fakes["east"].standing == .active && fakes["east"].openSwitch == nil)
    }

    /// The new region was fenced, and the old one is lost before it can resume.
    @Test func aFencedRegionIsForcedActiveByANewSwitch() async throws {
        let fakes = try await FakeRegions()
        let killed = NIOLockedValueBox(0)
        fakes.change { $0.onRequest = { at in if at == 3 { killed.withLockedValue { $0 = 2 } } } }
        var alice = Operator(fakes)
        alice.interruptions = { killed.withLockedValue { $0 } }
        #expect(try await alice(planned).kind == .halfway)
        fakes.change { world in
            world.regions["west"]?.epoch = 3
            world.regions["east"]?.isSilent = true
        }
        let outcome = try await Operator(fakes)(forced)
        #expect(outcome.kind == .done, "\(outcome.message) \(fakes.world.changes)")
        #expect(fakes["west"].activatedEpoch == 1_800_000_001_000_000 && fakes["west"].openSwitch == nil)
        #expect(fakes["west"].ended.map(\.result) == [.rolledBack, .done])
    }

    @Test(arguments: [FakeRegions.Fault.none, .answerLost, .requestLost, .newLeader])
    func aForcedSwitchResolvesTwoRegionsActiveAtTheSameEpoch(_ fault: FakeRegions.Fault)
        async throws
    {
        let fakes = try await FakeRegions()
        fakes.change { world in
            world.regions["west"]?.standing = .active
            world.regions["west"]?.activatedEpoch = 3
            world.regions["west"]?.epoch = 3
            world.fault = { at, _ in at == 0 ? fault : .none }
        }
        let outcome = try await Operator(fakes)(forced)
        #expect(
            outcome.kind == .done && outcome.message.contains("active since epoch 1800000001000000"),
            "\(outcome.message)")
        #expect(fakes.world.changes == ["west active 1800000001000000"])
    }
}
