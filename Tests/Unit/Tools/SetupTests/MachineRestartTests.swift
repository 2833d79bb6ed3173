// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import NIOConcurrencyHelpers
import Operations
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup
@testable import StatusFixtures

/// Peer 2, which leads, and its nodeos.
private final class Machine: OwnPeer {
    let scratch: Scratch
    var state: MachineFixture = MachineFixture()
    var nodeID: String = "0"
    var isWritingSnapshot: Bool = false
    var nodeosRuns = true
    var (options, handsOver) = (MachineRestart.Options(), true)
    var findings: [Diagnostic] = []
    /// The step that fails, and the one during which the operator presses ^C.
    var (failing, interrupted): (String?, String?)
    var afterStep: (String) -> Void = { _ in }
    var beforeLook: () -> Void = {}
    private let isStopped = NIOLockedValueBox(false)
    private(set) var steps: [String] = []

    init(_ subject: MachineRestart.Subject = .both) throws {
        scratch = try Scratch()
        (options.subject, options.wait) = (subject, .zero)
    }

    private func step(_ name: String, _ effect: () -> Void) throws(CommandError) {
        guard !Invocation.current.isStopped else { throw .halfway("stopped") }
        steps.append(name)
        guard name != failing else { throw .halfway("\(name) has failed") }
        effect()
        afterStep(name)
        if name == interrupted { isStopped.withLockedValue { $0 = true } }
    }

    func member() throws(CommandError) -> ClusterMember {
        guard !Invocation.current.isStopped else { throw .unreachable("stopped") }
        beforeLook()
        return state.member
    }

    func nodeID(of member: ClusterMember) -> String? { nodeID }

    func chain(about producers: [String]) throws(CommandError) -> RunningNodeos { throw .usage("not needed") }

    func setMaintenance(_ isOn: Bool, for purpose: MaintenancePurpose) throws(CommandError) {
        guard isOn != state.isInMaintenance else { return }
        try step(isOn ? "on" : "off") {
            (state.isInMaintenance, state.maintenancePurpose, state.isRelieved) = (
                isOn, isOn ? purpose : nil, handsOver
            )
        }
    }

    func run(_ commands: [ShellCommand]) throws(CommandError) {
        for command in commands {
            let isPeer = command == "systemctl restart prodha@2"
            try step(isPeer ? "peer" : command.description) { if isPeer { state.uptime = 0 } }
        }
    }

    var nodeos: NodeosRestart.Sighting { .init(answers: nodeosRuns) }

    func stopNodeos(with commands: NodeosCommands) throws(CommandError) { try step("stop") { nodeosRuns = false } }

    func startNodeos(with commands: NodeosCommands, isStopped: Bool) throws(CommandError) {
        if !isStopped { try stopNodeos(with: commands) }
        try step("start") { (nodeosRuns, nodeID) = (true, "\(steps.count)") }
    }

    func restart(isDryRun: Bool = false) -> (code: Int32, text: String, cause: FailureCause?) {
        isStopped.withLockedValue { $0 = false }
        var invocation = Invocation.current
        invocation.shouldStop = { [isStopped] in isStopped.withLockedValue { $0 } }
        return Invocation.$current.withValue(invocation) {
            do throws(CommandError) {
                let commands = try NodeosCommands(NodeosService(isAssumed: false), stop: nil, restart: nil)
                let plan = RestartPlan(
                    host: "bp2", region: "east", id: 2, folder: scratch.path, unit: "prodha@2",
                    nodeos: state.isWitness || options.subject == .peer ? nil : commands, options)
                let restart = MachineRestart(plan: plan, peer: self, options: options, validate: { self.findings })
                let report = try isDryRun ? restart.run(confirm: nil) : restart.run { _ in }
                return (0, report.lines.joined(separator: "\n"), nil)
            } catch {
                return (error.exitCode, error.description, error.cause)
            }
        }
    }
}

@Suite struct MachineRestartTests {
    private static let allSteps = ["on", "peer", "stop", "upgrade", "start", "off"]

    private func upgrading() throws -> Machine {
        let machine = try Machine()
        machine.options.whileStopped = "upgrade"
        return machine
    }

    @Test func onlyWhatIsNamedIsRestartedAndOnlyInMaintenance() throws {
        for (machine, steps) in [
            (try upgrading(), Self.allSteps), (try Machine(.nodeos), ["on", "stop", "start", "off"]),
            (try Machine(.peer), ["on", "peer", "off"]),
        ] {
            let result = machine.restart()
            #expect(result.code == 0 && result.text.hasSuffix("on bp2; the peer is ready") && machine.steps == steps)
        }
    }

    @Test(arguments: [true, false]) func aWitnessTakesItsTurnLikeTheOthers(isRace: Bool) throws {
        let witness = try Machine()
        witness.state.isWitness = true
        witness.afterStep = { [unowned witness] _ in witness.state.isSpareInMaintenance = isRace }
        #expect(witness.restart().code == (isRace ? 3 : 0))
        #expect(witness.steps == (isRace ? ["on", "off"] : ["on", "peer", "off"]))
    }

    /// The other nodeos may have a fault while this one is down.
    @Test(arguments: [true, false]) func aRestartOfAnEndedNodeosNeedsOnlyTheOthersQuorum(hasQuorum: Bool) throws {
        let machine = try Machine()
        (machine.nodeosRuns, machine.state.isSpareNodeosDown, machine.state.isSpareDown) = (false, true, !hasQuorum)
        #expect(machine.restart().code == (hasQuorum ? 0 : 3))
        #expect(machine.nodeosRuns == hasQuorum)
    }

    /// A status from before the peer's own maintenance would not show that of another one either.
    @Test func aStatusWithoutTheOwnMaintenanceAllowsNoRestart() throws {
        let machine = try Machine()
        machine.afterStep = { [unowned machine] _ in machine.state.isInMaintenance = false }
        #expect(machine.restart().cause == .neededByGroup && machine.steps == ["on"])
    }

    /// No time at all is allowed without progress.
    @Test(arguments: [true, false]) func aSnapshotIsAwaitedForAsLongAsNodeosWritesIt(isWriting: Bool) throws {
        let machine = try Machine(.nodeos)
        var looks = 0
        machine.beforeLook = { [unowned machine] in
            looks += 1
            (machine.isWritingSnapshot, machine.state.hasUnfinishedSnapshot) = (looks <= 5 && isWriting, looks <= 5)
            #expect(looks > 5 || machine.steps.isEmpty)
        }
        #expect(machine.restart().code == (isWriting ? 0 : 3) && machine.steps.isEmpty != isWriting)
    }

    @Test func nodeosVotesUntilTheNewLeaderHasItsKey() throws {
        let machine = try Machine(.nodeos)
        machine.state.awaitsFinalizerKey = true
        let result = machine.restart()
        #expect(
            result.code == 3 && result.cause == .neededByGroup && result.text.contains("finalizer key")
                && machine.steps == ["on", "off"])
        var looks = 0
        machine.options.wait = .seconds(60)
        machine.beforeLook = { [unowned machine] in
            if machine.state.isInMaintenance { looks += 1 }
            machine.state.awaitsFinalizerKey = looks < 4
            #expect(machine.nodeosRuns && !machine.steps.contains("stop") || looks > 4)
        }
        #expect(machine.restart().code == 0 && machine.steps.contains("stop"))
    }

    @Test func theWaitForAKeyIsOnlyForALeaderThatCanActivateOne() {
        func status(_ state: StatusDocument.FinalizerActivation.State?, isPaused: Bool = false) -> StatusDocument {
            var status = StatusDocument(
                peer: .init(
                    id: 2, region: "east", address: "", api: "", version: "", uptimeMS: 0, time: UTCInstant(seconds: 0)),
                raft: .init(
                    role: .leader, term: 1, leaderID: 2, commitIndex: 1, appliedIndex: 1, lastIndex: 1,
                    snapshotIndex: 0, quorumSize: 2, lease: .init(held: true, remainingMS: 1, expiryMS: 1)), peers: [],
                production: .init(state: .active, activatedEpoch: 1, epoch: 1, paused: isPaused, canProduce: true),
                evidence: .init(service: "prodha"))
            status.nodeos = .init(http: "", reachable: true)
            status.nodeos?.finalizerActivation = state.map { .init(finalizerKey: "", state: $0) }
            return status
        }
        let own = status(.waiting)
        #expect([status(.waiting), status(.sent), status(.failed)].allSatisfy(own.votes(untilReplacedBy:)))
        #expect(
            ![status(.active), status(nil), status(.waiting, isPaused: true)].contains(
                where: own.votes(untilReplacedBy:)))
    }

    @Test func aDryRunNamesTheMachineAndChangesNothing() throws {
        let machine = try upgrading()
        let result = machine.restart(isDryRun: true)
        #expect(result.text.hasPrefix("Plan: restart peer 2 of east and its nodeos, on bp2.") && result.code == 0)
        #expect(result.text.contains("4. Run: upgrade") && machine.steps.isEmpty)
    }

    @Test(arguments: [true, false]) func aMachineThatTheGroupNeedsIsRestartedOnlyByForce(isOtherInMaintenance: Bool)
        throws
    {
        let machine = try upgrading()
        if isOtherInMaintenance {
            machine.state.isSpareInMaintenance = true
        } else {
            machine.state.isSpareNodeosDown = true
        }
        #expect(
            machine.restart(isDryRun: true).cause == .neededByGroup && machine.restart().cause == .neededByGroup
                && machine.steps.isEmpty)
        machine.options.isForced = true
        #expect(machine.restart().code == 0 && machine.steps == Self.allSteps)
    }

    @Test(arguments: [true, false]) func aHandOverThatLeavesNoSpareIsTakenBack(isRace: Bool) throws {
        let machine = try Machine()
        machine.handsOver = isRace
        machine.afterStep = { [unowned machine] _ in machine.state.isSpareInMaintenance = isRace }
        #expect(machine.restart().cause == .neededByGroup && machine.steps == ["on", "off"])
    }

    @Test func aStoppedNodeosIsStartedAlthoughTheGroupIsDegraded() throws {
        let machine = try Machine()
        (machine.nodeosRuns, machine.state.isSpareDown) = (false, true)
        #expect(machine.restart().cause == .neededByGroup)
        machine.options.subject = .nodeos
        #expect(machine.restart().code == 0 && machine.nodeosRuns)
    }

    @Test func nothingStartsWithAFileThatHasAnError() throws {
        let (machine, error) = (try upgrading(), Diagnostic(file: "config.ini", error: "wrong"))
        machine.findings = [error]
        #expect(machine.restart().code == 78 && machine.steps.isEmpty)
        machine.findings = []
        machine.afterStep = { [unowned machine] in if $0 == "upgrade" { machine.findings = [error] } }
        #expect(machine.restart().code == 6 && machine.steps.last == "upgrade")
    }

    @Test(arguments: allSteps.dropFirst().dropLast(), [true, false])
    func aRepetitionFinishesAfterAFailureOrAnInterruption(at step: String, isFailure: Bool) throws {
        let machine = try upgrading()
        (machine.failing, machine.interrupted) = isFailure ? (step, nil) : (nil, step)
        let result = machine.restart()
        #expect(result.code == 6 && result.text.contains("repeat this command") && machine.state.isInMaintenance)
        #expect(result.text.contains("nodeos is stopped") == !machine.nodeosRuns)
        (machine.failing, machine.interrupted) = (nil, nil)
        #expect(machine.restart().code == 0 && machine.nodeosRuns && !machine.state.isInMaintenance)
    }

    @Test func anInterruptedHandOverLeavesNoMaintenanceEvenWithForce() throws {
        let machine = try Machine()
        (machine.interrupted, machine.options.isForced) = ("on", true)
        #expect(machine.restart().code == 130 && machine.steps == ["on", "off"])
    }

    @Test func aRefusedRepetitionKeepsTheMaintenanceAndSaysSo() throws {
        let machine = try upgrading()
        machine.failing = "upgrade"
        _ = machine.restart()
        machine.state.isSpareDown = true
        let result = machine.restart()
        #expect(
            result.code == 3 && result.cause == .neededByGroup && result.text.contains("prodha restart nodeos")
                && machine.state.isInMaintenance)
    }

    @Test func aNodeosThatHasEndedOnAFullDiskIsStartedOnlyByForce() throws {
        let machine = try Machine(.nodeos)
        (machine.nodeosRuns, machine.state.hasFullDisk, machine.state.isRelieved) = (false, true, true)
        #expect(machine.restart().cause == .noRoom && machine.steps.isEmpty)
        machine.options.isForced = true
        #expect(machine.restart().cause != .noRoom && !machine.steps.isEmpty)
    }

    @Test func anOperatorsMaintenanceStays() throws {
        let machine = try Machine()
        (machine.state.isInMaintenance, machine.state.isRelieved) = (true, true)
        #expect(
            machine.restart().text.hasSuffix("prodha maintenance off 2") && machine.steps == ["peer", "stop", "start"])
    }

    @Test(arguments: ["peer", "start", "off"]) func aStepWithoutEffectIsNoSuccess(_ step: String) throws {
        let machine = try Machine()
        machine.afterStep = { [unowned machine] name in
            guard name == step else { return }
            switch step {
            case "peer": machine.state.uptime = 3_600_000
            case "start": machine.nodeID = "0"
            default: machine.state.testFailure = .init(requests: .unknownKey, key: "EOS7")
            }
        }
        #expect(machine.restart().code == 6 && machine.steps.last == step)
    }

    /// No time at all is allowed without progress.
    @Test(arguments: [true, false]) func nodeosIsAwaitedForAsLongAsItCatchesUp(stalls: Bool) throws {
        let machine = try Machine(.nodeos)
        var heads: [UInt32] = stalls ? [5, 5, 10, 20, 20, 30] : [5, 5, 10, 20, 30]
        machine.beforeLook = { [unowned machine] in
            guard machine.steps.contains("start"), !heads.isEmpty else { return }
            machine.state.head = heads.removeFirst()
        }
        #expect(machine.restart().code == (stalls ? 6 : 0) && machine.state.isInMaintenance == stalls)
    }

    @Test func theOperatorsCommandsReplaceThoseOfTheUnit() throws {
        let unit = NodeosService(isAssumed: false)
        #expect(throws: CommandError.self) { try NodeosCommands(nil, stop: nil, restart: nil) }
        #expect(try NodeosCommands(nil, stop: nil, restart: "./restart.sh").stop.isEmpty)
        let restarting = try NodeosCommands(unit, stop: nil, restart: "./restart.sh")
        #expect(restarting.startAlsoStops && restarting.stop.first == "systemctl stop nodeos")
        let both = try NodeosCommands(unit, stop: "./stop.sh", restart: "./start.sh")
        #expect(!both.startAlsoStops && both.stop + both.start == ["./stop.sh", "./start.sh"])
    }
}
