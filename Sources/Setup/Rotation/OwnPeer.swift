// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Checks
import Configuration
import Keys
import Operations
import Vocabulary

/// What a change of keys needs to know about the group, at one moment.
struct OwnPeerFacts {
    /// Those of this machine's running gate.
    var keys: [PublicKey] = []
    /// Those of each other peer that has a nodeos, by its name. None for one that does not answer.
    var othersKeys: [String: [PublicKey]] = [:]
    var isInMaintenance = false
    /// Another peer leads, and has a nodeos.
    var isRelieved = false
    /// Why blocks or votes could be lost without this machine's nodeos.
    var indispensability: String?
    /// Another nodeos will have its production test in one of the next turns.
    var expectsTest = false
    /// New after each start of nodeos: its p2p id, or its process id if there is no p2p gate to see that.
    var nodeID: String?
    /// Each of `keys` has made a test signature.
    var hasSigned = false
    /// Why this peer could not produce, apart from maintenance.
    var fault: String?
}

/// The peer and the nodeos on this machine.
protocol OwnPeer {
    func facts() throws(CommandError) -> OwnPeerFacts
    func chain(about producers: [String]) throws(CommandError) -> RunningNodeos
    func setMaintenance(_ isOn: Bool) throws(CommandError)
    func run(_ commands: [ShellCommand]) throws(CommandError)
    /// Returns when a new nodeos answers behind the gates.
    func restartNodeos(with commands: [ShellCommand]) throws(CommandError)
}

struct RunningOwnPeer: OwnPeer {
    let id: Int
    let settings: NodeosSettings
    let nodeosFile: String
    let wait: Duration
    let inspector: Inspector
    let who: String
    let progress: @Sendable (String) -> Void

    func facts() throws(CommandError) -> OwnPeerFacts {
        let view = inspector.clusterView()
        guard let region = view.region(named: nil), let status = region.peers.first(where: { $0.id == id })?.status
        else {
            if view.isDenied { throw .denied("the peers refuse the token; run this as root, or set PRODHA_TOKEN") }
            throw .unreachable("peer \(id) does not answer; see prodha status")
        }
        var facts = OwnPeerFacts(keys: Self.keys(in: status), nodeID: status.evidence?.chain?.nodeID)
        if status.nodeos?.p2p == nil {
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
        facts.isInMaintenance = region.maintenance.contains { $0.peer == id }
        facts.isRelieved = region.peers.contains { $0.isLeader && $0.id != id && $0.status?.nodeos != nil }
        facts.indispensability = region.risk(ofRestartingNodeosOf: id)
        facts.expectsTest = region.expectsProductionTest(besides: id)
        // A failed production test can be repeated only after the maintenance.
        let excused = [Check.maintenance, .productionTest]
        let faults = region.findings.filter {
            $0.peer == id && $0.severity >= .fault && !excused.contains($0.check)
        }
        facts.fault = faults.first?.sentence ?? (status.nodeos?.condition == .well ? nil : "nodeos is not at the head")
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
            operation: "key-\(String(UInt64.random(in: 0 ... .max), radix: 36))", who: who, reason: "prodha key add")
        let outcome = ActRunner(inspector, progress: progress).carryOut(
            MaintenanceAct("\(id)", isOn: isOn), region: nil, metadata)
        guard outcome.kind.exitCode == 0 else {
            throw CommandError(
                outcome.message, name: outcome.reason ?? outcome.kind.rawValue, exitCode: outcome.kind.exitCode)
        }
    }

    func run(_ commands: [ShellCommand]) throws(CommandError) {
        progress("")
        try MachineShell.run(commands)
    }

    func restartNodeos(with commands: [ShellCommand]) throws(CommandError) {
        progress("")
        try NodeosRestart(configFile: nodeosFile, settings: settings, isGuarded: true, wait: wait).run(commands)
    }
}
