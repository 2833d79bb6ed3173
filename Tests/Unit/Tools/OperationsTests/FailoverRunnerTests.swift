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
private let drill = FailoverRequest(.drill, region: "west", confirmation: "west")
private let resume = FailoverRequest(.resume, region: nil)
private let rollBack = FailoverRequest(.rollBack, region: nil)

@Suite(.longProof) struct FailoverRunnerTests {
    @Test func aPlannedSwitchDoesNotBeginWithoutTheNewRegionsReport() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["west"]?.givesReport = false }
        let outcome = try await Operator(fakes)(planned)
        #expect(outcome.message.contains("no report"), "\(outcome)")
        #expect(fakes.world.changes.isEmpty && fakes["east"].standing == .active)
    }

    @Test(arguments: ["disk is full", "clock is", "has no vote"])
    func aFaultOfTheNewRegionRefusesASwitchUntilItIsAccepted(words: String) async throws {
        let fakes = try await FakeRegions()
        var evidence = StatusDocument.Evidence(service: "prodha@3")
        (evidence.diskBlocked, evidence.voter) = (words == "disk is full", words != "has no vote")
        if words == "clock is" { evidence.clockOffsetMS = 3000 }
        fakes.change { $0.regions["west"]?.evidence = evidence }
        for request in [planned, drill] {
            let outcome = try await Operator(fakes)(request)
            #expect(outcome.kind.exitCode == 3 && fakes.world.requests == 0, "\(outcome)")
            #expect(outcome.message.contains(words) && outcome.message.contains("--accept-faults"))
        }
        var accepting = planned
        accepting.acceptsFaults = true
        let outcome = try await Operator(fakes)(accepting)
        #expect(outcome.kind == .done && fakes["west"].standing == .active, "\(outcome)")
    }

    @Test func aPlannedSwitchCompletesAndIsVerified() async throws {
        let fakes = try await FakeRegions()
        let alice = Operator(fakes)
        let outcome = try await alice(planned)
        #expect(outcome.kind == .done && outcome.kind.exitCode == 0, "\(outcome.message)")
        expectSettled(fakes, outcome, "planned")
        #expect(
            fakes.world.changes == [
                "east standby 4", "east activating 5", "west active 6", "east standby 6",
            ])
        let proof = try #require(outcome.proof)
        #expect(proof.last.blockID == fakes["east"].head.id && proof.isIndependent)
        #expect(proof.first.blockNum == proof.last.blockNum + 1)
        let first = try #require(fakes["west"].blocks.first { $0.number == proof.first.blockNum })
        #expect(proof.gapMS == Int64(first.slot - fakes["east"].head.slot) * 500)
        #expect(
            outcome.message.hasPrefix(
                "west is active now; block \(proof.last.blockNum) was the last, block"))
        // Both logs say how it ended, and by whom it was begun.
        for region in ["east", "west"] {
            let end = try #require(fakes[region].ended.first)
            #expect(end.result == .done && end.id == outcome.operation)
            #expect(fakes[region].enders.first == "alice@ops-1")
            #expect(end.gapMS == proof.gapMS, "\(region)")
        }
        let steps = outcome.steps.map(\.step)
        #expect(steps.starts(with: ["begin", "stop", "hand over", "activate"]), "\(steps)")
        // Each step is printed with its deadline.
        let told = alice.told.withLockedValue { $0 }
        for step in ["begin", "stop", "hand over", "activate", "close"] {
            #expect(
                told.contains { $0.contains(" \(step): ") && $0.contains("(within ") }, "\(step): \(told)")
        }
    }

    @Test func aDrillSwitchesThereAndBack() async throws {
        let fakes = try await FakeRegions()
        let outcome = try await Operator(fakes)(
            FailoverRequest(.drill, region: "west", confirmation: "west"))
        #expect(outcome.kind == .done, "\(outcome.message)")
        #expect(fakes["east"].standing == .active && fakes["west"].standing == .standby)
        #expect(outcome.proof != nil && outcome.proofOfReturn != nil)
        #expect(fakes["east"].ended.count == 2 && fakes["west"].ended.count == 2)
        #expect(fakes.world.violations.isEmpty)
        #expect(fakes["east"].base == fakes["west"].head)
        #expect(fakes["west"].doneKinds == [.planned, .drill] && outcome.message.hasPrefix("drill passed; "))
    }

    @Test func aDrillThatHasSeenNoBlockHasNotPassed() async throws {
        let fakes = try await FakeRegions()
        fakes.change {
            $0.regions["east"]?.makesBlocks = false
            $0.regions["west"]?.makesBlocks = false
        }
        let outcome = try await Operator(fakes)(
            FailoverRequest(.drill, region: "west", confirmation: "west", isNow: true))
        #expect(outcome.kind == .done && outcome.message.hasPrefix("drill inconclusive; "), "\(outcome.message)")
    }

    @Test func aDrillInWhichTheNewRegionMakesNoBlockReturnsAndDoesNotCount() async throws {
        let fakes = try await FakeRegions()
        fakes.change {
            $0.regions["east"]?.makesBlocks = false
            $0.regions["west"]?.makesBlocks = false
            $0.regions["west"]?.nodeosHead = 1001
            $0.regions["east"]?.nodeosHead = 1001
        }
        var request = drill
        request.acceptsFaults = true
        let outcome = try await Operator(fakes)(request)
        #expect(outcome.kind == .failed && outcome.cause == .noBlock, "\(outcome.message)")
        #expect(fakes["east"].standing == .active && fakes["west"].doneKinds == [.planned, .planned])
    }

    /// No status shows that a paused region is unconfirmed.
    @Test(arguments: [false, true]) func aDryRunRefusesWhatTheSwitchWouldRefuse(isUnconfirmed: Bool) async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["east"]?.isUnconfirmed = isUnconfirmed }
        let dryRun = try await Operator(fakes)(FailoverRequest(.planned, region: "west", isDryRun: true))
        #expect(dryRun.kind == (isUnconfirmed ? .refused : .wouldBegin) && fakes.world.requests == 0, "\(dryRun)")
        #expect(try await Operator(fakes)(planned).kind == (isUnconfirmed ? .refused : .done))
    }

    /// The first switch completed, so the outcome is neither "rolled back" nor "nothing was done".
    @Test func aDrillThatCannotSwitchBackReportsTheActiveRegion() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.refuseActivation = { $0 == "east" } }
        let outcome = try await Operator(fakes)(drill)
        #expect(outcome.kind == .failed && outcome.kind.exitCode == 1 && outcome.cause == .notBack)
        // The fake region makes blocks as it is asked, and a slow machine asks more often.
        let last = fakes["east"].head.number
        #expect(outcome.message.hasPrefix("drill failed; there: block \(last) was the last"), "\(outcome.message)")
        #expect(outcome.message.contains("Not back: rolled back: "), "\(outcome.message)")
        #expect(
            outcome.message.hasSuffix("active now: west; prodha failover --region east brings it back"),
            "\(outcome.message)")
        #expect(outcome.proof != nil && outcome.proofOfReturn == nil)
        #expect(
            fakes.world.regions.values.allSatisfy { !$0.doneKinds.contains(.drill) }, "it must not count as a drill")
        #expect(fakes["west"].standing == .active && fakes.world.violations.isEmpty)
    }

    @Test func theWayBackWaitsUntilTheOldLeadersNodeosHasANewBlock() async throws {
        let fakes = try await FakeRegions()
        var alice = Operator(fakes)
        let (told, looks) = (alice.told, NIOLockedValueBox(0))
        alice.interruptions = {
            // nodeos starts to lag at the last request of the first switch, so that the first reading of the switch
            // back sees the lag.
            guard fakes.world.requests == 8 else { return 0 }
            let isOnWayBack = told.withLockedValue { $0.contains { $0.hasPrefix("the way back") } }
            let look = looks.withLockedValue { looks in
                if isOnWayBack { looks += 1 }
                return looks
            }
            let lastOwn = fakes["west"].base?.number
            fakes.change { $0.regions["east"]?.nodeosHead = look < 4 ? lastOwn : nil }
            return 0
        }
        let outcome = try await alice(drill)
        #expect(outcome.kind == .done && looks.withLockedValue { $0 } >= 4, "\(outcome.message)")
    }

    @Test func anInterruptionEndsTheWaitForTheWayBack() async throws {
        let fakes = try await FakeRegions()
        var alice = Operator(fakes)
        let told = alice.told
        let looks = NIOLockedValueBox(0)
        alice.interruptions = {
            // After the last request of the first switch, the old region is no longer ready, so the switch back waits
            // for it.
            if fakes.world.requests == 8 { fakes.change { $0.regions["east"]?.isSilent = true } }
            guard told.withLockedValue({ $0.contains { $0.hasPrefix("the way back") } }) else { return 0 }
            return looks.withLockedValue { looks in
                looks += 1
                return looks > 2 ? 1 : 0
            }
        }
        let outcome = try await alice(drill)
        #expect(outcome.kind == .failed && outcome.cause == .notBack, "\(outcome.kind) \(outcome.message)")
        #expect(outcome.message.contains("Not back: interrupted before the way back began. active now: west"))
        #expect(fakes["west"].standing == .active && fakes.world.requests == 8)
    }

    private static let faults: [FakeRegions.Fault] = [
        .answerLost, .requestLost, .late(1), .late(4), .doubled, .garbage, .unknown, .newLeader,
        .doneByANewLeader,
    ]

    /// The runner trusts no answer, so losing one does no harm. A switch without faults makes eight requests.
    @Test(arguments: faults)
    func noLostLateOrDoubledRequestDoesHarm(_ fault: FakeRegions.Fault) async throws {
        for number in 0..<8 {
            let fakes = try await FakeRegions()
            fakes.change { $0.fault = { at, _ in at == number ? fault : .none } }
            let outcome = try await Operator(fakes)(planned)
            // A single fault does not cause a rollback.
            #expect(outcome.kind == .done, "\(fault) at \(number): \(outcome.message)")
            expectSettled(fakes, outcome, "\(fault) at \(number)")
        }
    }

    @Test(arguments: [1, 3, 7])
    func manyFaultsAtOnceDoNoHarm(_ seed: UInt64) async throws {
        for round in 0..<3 {
            let fakes = try await FakeRegions()
            let start = seed &* 0x9e37_79b9 &+ UInt64(round) &* 77
            fakes.change {
                $0.fault = { number, _ in
                    let dice = (start &+ UInt64(number) &* 2_654_435_761) >> 7 % 24
                    return dice < UInt64(Self.faults.count) ? Self.faults[Int(dice)] : .none
                }
            }
            var outcome = try await Operator(fakes)(planned)
            fakes.change { $0.fault = nil }
            if outcome.kind == .halfway || outcome.kind == .unknown {
                outcome = try await Operator(fakes)(resume)
            }
            expectSettled(fakes, outcome, "seed \(seed), round \(round)")
        }
    }

    // MARK: - Interrupted

    /// The command dies after its nth request, which may or may not take effect. Another operator continues from the
    /// logs.
    @Test(arguments: [FakeRegions.Fault.none, .requestLost, .late(3)], [true, false])
    func anInterruptedSwitchIsResumedOrRolledBack(_ fault: FakeRegions.Fault, _ isForward: Bool)
        async throws
    {
        for number in 0..<8 {
            let fakes = try await FakeRegions()
            let killed = NIOLockedValueBox(0)
            fakes.change {
                $0.fault = { at, _ in at == number ? fault : .none }
                $0.onRequest = { at in if at == number { killed.withLockedValue { $0 = 2 } } }
            }
            var alice = Operator(fakes)
            alice.interruptions = { killed.withLockedValue { $0 } }
            let left = try await alice(planned)
            let comment = "\(fault) at \(number): \(left.message)"
            // Only an interruption at the last request leaves nothing to resume.
            #expect([.halfway, .unknown, .done].contains(left.kind), Comment(rawValue: comment))
            var bob = Operator(fakes)
            bob.who = "bob@ops-2"
            var outcome = try await bob(isForward ? resume : rollBack)
            fakes.deliverTheRest()
            // The begin request may have been in flight, and so invisible to the second operator.
            if number == 0, fakes["east"].openSwitch != nil { outcome = try await bob(rollBack) }
            expectSettled(fakes, outcome, comment)
            if isForward, left.kind == .halfway {
                #expect(outcome.kind == .done || outcome.kind == .unchanged, Comment(rawValue: comment))
                #expect(fakes["west"].standing == .active, Comment(rawValue: comment))
            }
        }
    }

    @Test func oneInterruptionRollsBackWhileThatIsPossible() async throws {
        var kinds: [OutcomeKind] = []
        for number in 0..<8 {
            let fakes = try await FakeRegions()
            let pressed = NIOLockedValueBox(0)
            fakes.change {
                $0.onRequest = { at in if at == number { pressed.withLockedValue { $0 = 1 } } }
            }
            var alice = Operator(fakes)
            alice.interruptions = { pressed.withLockedValue { $0 } }
            let outcome = try await alice(planned)
            expectSettled(fakes, outcome, "^C at \(number)")
            kinds.append(outcome.kind)
            if outcome.kind == .rolledBack {
                #expect(outcome.kind.exitCode == 4 && outcome.message.contains("east is active, as before"))
                #expect(outcome.message.contains("the operator interrupted it"), "\(outcome.message)")
            } else {
                #expect(outcome.message.contains("too late to roll back"), "\(outcome.message)")
            }
        }
        #expect(kinds.prefix(4).allSatisfy { $0 == .rolledBack }, "\(kinds)")
        #expect(kinds.last == .done, "\(kinds)")
    }

    @Test func aPlannedSwitchWaitsForTheEndOfTheTurn() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["east"]?.turns = [4_200, 3_000, 0] }
        let alice = Operator(fakes)
        let outcome = try await alice(planned)
        expectSettled(fakes, outcome, "in a turn")
        let waits = alice.told.withLockedValue { $0.filter { $0.contains("until after its turn") } }
        #expect(!waits.contains { $0.contains(" s s") })
        #expect(waits.count == 1 && waits[0].contains("waits 3.0 s") && waits[0].contains("--now"), "\(waits)")
    }

    @Test func aTurnThatBeginsDuringThePreparationDelaysTheStop() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["east"]?.turns = [0, 0, 0, 9_000, 5_000, 1_000, 0] }
        let turnsAtStop = NIOLockedValueBox<[Milliseconds]?>(nil)
        var alice = Operator(fakes)
        alice.interruptions = {
            let east = fakes["east"]
            if east.standing != .active { turnsAtStop.withLockedValue { $0 = $0 ?? east.turns } }
            return 0
        }
        expectSettled(fakes, try await alice(planned), "before a turn")
        #expect(turnsAtStop.withLockedValue { $0 } == [0])
    }

    @Test func theNowOptionSkipsTheWaitForTheEndOfTheTurn() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.regions["east"]?.turns = [3_000] }
        let alice = Operator(fakes)
        var request = planned
        request.isNow = true
        expectSettled(fakes, try await alice(request), "now")
        #expect(alice.told.withLockedValue { !$0.contains { $0.contains("until after its turn") } })
    }

    @Test func aSecondSwitchIsRefusedAndNamesTheFirstOperator() async throws {
        let fakes = try await FakeRegions()
        let killed = NIOLockedValueBox(0)
        fakes.change { $0.onRequest = { at in if at == 2 { killed.withLockedValue { $0 = 2 } } } }
        var alice = Operator(fakes)
        alice.interruptions = { killed.withLockedValue { $0 } }
        let left = try await alice(planned)
        #expect(left.kind == .halfway && left.kind.exitCode == 6, "\(left.message)")
        #expect(
            left.message.contains("--resume") && left.message.contains("east is standby"),
            "\(left.message)")
        var bob = Operator(fakes)
        bob.who = "bob@ops-2"
        let refused = try await bob(planned)
        #expect(refused.kind == .refused && refused.kind.exitCode == 3)
        #expect(refused.cause == .reported(Check.switchRunning.name))
        #expect(
            refused.message.contains("a planned switch from east to west by alice@ops-1"),
            "\(refused.message)")
        #expect(refused.message.contains("--resume") && refused.message.contains("--rollback"))
    }

    /// One goes forward, the other one back, at the same time.
    @Test func aConcurrentSwitchAndRollbackDoNoHarm() async throws {
        for number in 1..<7 {
            let fakes = try await FakeRegions()
            let (stream, signal) = AsyncStream<Void>.makeStream()
            fakes.change { $0.onRequest = { at in if at == number { signal.finish() } } }
            async let first = Operator(fakes)(planned)
            for await _ in stream {}
            var bob = Operator(fakes)
            bob.who = "bob@ops-2"
            let second = try await bob(rollBack)
            let outcome = try await first
            let comment = "\(number): \(outcome.message) | \(second.message)"
            #expect(fakes.world.violations.isEmpty, Comment(rawValue: comment))
            // A third operator finishes whatever they left open.
            let last = try await Operator(fakes)(resume)
            let active = fakes.world.regions.values.count { $0.standing == .active }
            #expect(active == 1, "\(comment) | \(last.message)")
            #expect(
                fakes.world.regions.values.allSatisfy { $0.openSwitch == nil },
                "\(comment) | \(last.message)")
            if outcome.kind == .done { #expect(fakes["west"].standing == .active, "\(comment)") }
            if outcome.kind == .rolledBack { #expect(fakes["east"].standing == .active, "\(comment)") }
        }
    }

    // MARK: - Switches that cannot finish

    @Test func aSilentRegionLeavesTheSwitchHalfwayUntilItReturns() async throws {
        for (number, region) in [(3, "east"), (4, "west"), (5, "west")] {
            let fakes = try await FakeRegions()
            fakes.change { $0.fault = { at, _ in at == number ? .silence : .none } }
            let outcome = try await Operator(fakes)(planned)
            let comment = Comment(rawValue: "\(number): \(outcome.message) \(fakes.world.changes)")
            let silent = fakes.world.regions.first { $0.value.isSilent }?.key
            if outcome.kind == .halfway {
                #expect(outcome.kind.exitCode == 6, comment)
                #expect(outcome.message.contains("cannot be asked"), comment)
            } else {
                #expect(outcome.kind == .rolledBack, comment)
            }
            #expect(silent != nil || region.isEmpty, comment)
            #expect(fakes.world.violations.isEmpty, comment)
            fakes.change { world in
                world.fault = nil
                for name in world.regions.keys { world.regions[name]?.isSilent = false }
            }
            expectSettled(fakes, try await Operator(fakes)(rollBack), "\(comment)")
        }
    }

    @Test func aRefusedActivationIsRolledBackAndReported() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.refuseActivation = { $0 == "west" } }
        let outcome = try await Operator(fakes)(planned)
        expectSettled(fakes, outcome, "refused")
        #expect(
            outcome.kind == .rolledBack && outcome.message.contains(ErrorKind.baseRefused.what),
            "\(outcome.message)")
        #expect(
            fakes["west"].ended.allSatisfy { $0.result == .rolledBack } && !fakes["west"].ended.isEmpty)
    }

    @Test func aRollbackAnnouncesNoStageOfTheSwitch() {
        #expect(Set(Step.allCases.map { SwitchStage($0, towards: .back) }) == [.rollBack])
    }

    @Test func aRollbackReportsTheOldRegionsCurrentState() async throws {
        let fakes = try await FakeRegions()
        fakes.change { $0.refuseActivation = { $0 == "west" } }
        var alice = Operator(fakes)
        alice.interruptions = {
            // Somebody stops it as soon as it is active again.
            fakes.change { world in
                guard world.changes.last?.hasPrefix("east active") == true, let epoch = world.regions["east"]?.epoch
                else { return }
                world.regions["east"]?.epoch = epoch.next
                world.regions["east"]?.standing = .standby
                world.changes.append("east stopped by hand")
            }
            return 0
        }
        let outcome = try await alice(planned)
        #expect(outcome.kind == .rolledBack)
        #expect(
            outcome.message.hasSuffix("east was active again, and is standby now: somebody stopped it since"),
            "\(outcome.message)")
    }

    /// The test runs each command that the message suggests, after which the switch is closed in both logs.
    @Test func anOvertakenSwitchIsClosedByTheSuggestedCommands() async throws {
        let fakes = try await FakeRegions()
        let killed = NIOLockedValueBox(0)
        fakes.change { $0.onRequest = { at in if at == 3 { killed.withLockedValue { $0 = 2 } } } }
        var alice = Operator(fakes)
        alice.interruptions = { killed.withLockedValue { $0 } }
        #expect(try await alice(planned).kind == .halfway)
        fakes.change { world in
            world.regions["east"]?.epoch = 9
            world.regions["east"]?.standing = .standby
        }
        let stuck = try await Operator(fakes)(resume)
        #expect(stuck.kind == .failed && stuck.cause == .overtaken, "\(stuck.message)")
        #expect(stuck.message.contains("failover --region R --accept-loss"), "\(stuck.message)")
        #expect(stuck.message.contains("still open: prodha failover --rollback"), "\(stuck.message)")
        #expect(!stuck.message.contains("--force"), "both answer: \(stuck.message)")
        let right = FailoverRequest(.planned, region: "east", confirmation: "east", acceptsLoss: true)
        let done = try await Operator(fakes)(right)
        #expect(done.kind == .done && fakes["east"].standing == .active, "\(done.message)")
        let closed = try await Operator(fakes)(rollBack)
        #expect(closed.kind == .rolledBack || closed.kind == .unchanged, "\(closed.message)")
        #expect(fakes["east"].standing == .active && fakes["west"].standing == .standby)
        #expect(fakes["east"].openSwitch == nil && fakes["west"].openSwitch == nil, "\(closed.message)")
    }
}
