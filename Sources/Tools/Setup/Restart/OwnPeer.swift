// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Keys
import Operations
import Vocabulary

/// The command that puts this machine's peer in maintenance. The group's log has its name in the operation id.
enum MaintenancePurpose: String, CaseIterable {
    case keyAdd = "key"
    case restart

    var command: String { self == .keyAdd ? "prodha key add" : "prodha restart" }
}

/// What a restart or a change of keys needs to know about the group, at one moment.
struct OwnPeerFacts {
    /// Those of this machine's running gate.
    var keys: [PublicKey] = []
    /// Those of each other peer that has a nodeos, by its name. None for one that does not answer.
    var othersKeys: [String: [PublicKey]] = [:]
    var isInMaintenance = false
    /// Nil if an operator has begun it.
    var maintenancePurpose: MaintenancePurpose?
    var othersInMaintenance: [Int] = []
    /// Another peer leads, and has a nodeos unless none has one.
    var isRelieved = false
    /// Why blocks or votes could be lost without this machine's peer and nodeos.
    var indispensability: String?
    /// Another nodeos will have its production test in one of the next turns.
    var expectsTest = false
    /// New after each start of nodeos: its p2p id, or its process id if there is no p2p gate to see that.
    var nodeID: String?
    /// Each of `keys` has made a test signature.
    var hasSigned = false
    /// Why this peer could not produce, apart from maintenance.
    var fault: String?
    /// Its last production test has failed. That can be repeated only after the maintenance.
    var failedTest: String?
    /// nodeos's head, while that is behind the chain's.
    var headWhileBehind: UInt32?
    var uptime = Duration.zero
}

/// The peer and the nodeos on this machine.
protocol OwnPeer {
    func facts() throws(CommandError) -> OwnPeerFacts
    func chain(about producers: [String]) throws(CommandError) -> RunningNodeos
    func setMaintenance(_ isOn: Bool) throws(CommandError)
    func run(_ commands: [ShellCommand]) throws(CommandError)
    /// Whether a process reads nodeos's file, or nodeos answers.
    var nodeosRuns: Bool { get }
    /// Returns when nodeos has ended. What the commands leave running gets SIGTERM.
    func stopNodeos(with commands: [ShellCommand]) throws(CommandError)
    /// Returns when a new nodeos answers behind the gates.
    func restartNodeos(with commands: [ShellCommand]) throws(CommandError)
}

struct RunningOwnPeer: OwnPeer {
    /// The peers' statuses are taken at different moments.
    private static let blocksOfSlack: UInt32 = 4

    let id: Int
    let settings: NodeosSettings
    /// Nil if nodeos is left alone.
    let nodeosFile: String?
    let inspector: Inspector
    let who: String
    let purpose: MaintenancePurpose
    let progress: @Sendable (String) -> Void

    func facts() throws(CommandError) -> OwnPeerFacts {
        let view = inspector.clusterView()
        guard let region = view.region(named: nil), let status = region.peers.first(where: { $0.id == id })?.status
        else {
            if view.isDenied {
                throw .denied("the peers refuse the token; run this as root (sudo), or set PRODHA_TOKEN")
            }
            throw .unreachable("peer \(id) does not answer; see prodha status")
        }
        var facts = OwnPeerFacts(keys: Self.keys(in: status), nodeID: status.evidence?.chain?.nodeID)
        if status.nodeos?.p2p == nil, let nodeosFile {
            let processes = try NodeosProcess.all(reading: nodeosFile)
            facts.nodeID = processes.count == 1 ? "process \(processes[0].id)" : nil
        }
        facts.hasSigned = status.evidence?.chain?.signerTest.map { $0.problem == nil } ?? false
        for other in view.regions {
            for peer in other.peers where peer.isWitness != true && (other.name != region.name || peer.id != id) {
                facts.othersKeys[view.regions.count > 1 ? "\(peer.name) of \(other.label)" : peer.name] = Self.keys(
                    in: peer.status)
            }
        }
        facts.uptime = .milliseconds(status.peer.uptimeMS.value)
        let operation = region.maintenance.first { $0.peer == id }?.act.operation
        facts.isInMaintenance = operation != nil
        facts.maintenancePurpose = MaintenancePurpose.allCases.first { operation?.hasPrefix("\($0.rawValue)-") == true }
        facts.othersInMaintenance = region.maintenance.map(\.peer).filter { $0 != id }
        let leader = region.peers.first { $0.isLeader && $0.id != id }?.status
        facts.isRelieved = leader != nil && (leader?.nodeos != nil || status.nodeos == nil)
        facts.indispensability = region.risk(ofRestarting: id)
        facts.expectsTest = region.expectsProductionTest(besides: id)
        // No wait here ends what follows from another peer's fault.
        let faults = region.findings.filter { $0.peer == id && $0.severity >= .fault && $0.cause?.peer ?? id == id }
        facts.failedTest = faults.first { $0.check == .productionTest }?.sentence
        facts.fault = faults.first { ![Check.maintenance, .productionTest].contains($0.check) }?.sentence
        guard let nodeos = status.nodeos else { return facts }
        // Among other producers a nodeos is `well` with the group's last block, which can be a round old.
        let heads = (leader.map { [$0] } ?? region.peers.compactMap(\.status)).compactMap(\.nodeos?.head?.blockNum)
        let (head, goal) = (nodeos.head?.blockNum ?? 0, heads.max() ?? 0)
        if nodeos.condition != .well || goal - min(goal, head) > Self.blocksOfSlack {
            facts.fault = facts.fault ?? "nodeos is not at the head"
            if head < goal || nodeos.condition == .behind { facts.headWhileBehind = head }
        }
        return facts
    }

    private static func keys(in status: StatusDocument?) -> [PublicKey] {
        (status?.nodeos?.signer?.keys ?? []).compactMap { try? PublicKey(text: $0) }
    }

    func chain(about producers: [String]) throws(CommandError) -> RunningNodeos {
        try RunningNodeos.ask(at: settings.http?.description ?? "", about: producers)
    }

    func setMaintenance(_ isOn: Bool) throws(CommandError) {
        let metadata = RequestMetadata(
            operation: "\(purpose.rawValue)-\(String(UInt64.random(in: 0 ... .max), radix: 36))", who: who,
            reason: purpose.command + (isOn ? "; if it has ended, repeat it" : ""))
        let outcome = ActRunner(inspector, progress: progress).carryOut(
            MaintenanceAct(PeerName(id: id), isOn: isOn), region: nil, metadata)
        guard outcome.kind.exitCode == 0 else {
            throw CommandError(
                outcome.message, name: outcome.reason ?? outcome.kind.rawValue, exitCode: outcome.kind.exitCode)
        }
    }

    func run(_ commands: [ShellCommand]) throws(CommandError) {
        progress("")
        try MachineShell.run(commands)
    }

    private var processes: [NodeosProcess] { nodeosFile.flatMap { try? NodeosProcess.all(reading: $0) } ?? [] }
    var nodeosRuns: Bool { !processes.isEmpty || settings.http.flatMap { try? RunningNodeos.info(at: $0) } != nil }

    func stopNodeos(with commands: [ShellCommand]) throws(CommandError) {
        progress("")
        for process in processes { try process.waitUntilStoppable() }
        try run(commands)
        for process in processes { try process.stop() }
        if nodeosRuns { throw .halfway("nodeos still runs; give --stop the command that stops it") }
    }

    func restartNodeos(with commands: [ShellCommand]) throws(CommandError) {
        guard let nodeosFile else { return }
        progress("")
        try NodeosRestart(configFile: nodeosFile, settings: settings, isGuarded: true).run(commands)
    }
}
