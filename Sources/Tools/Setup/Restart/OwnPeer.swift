// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Keys
import Operations
import Vocabulary

/// The peer and the nodeos on this machine.
protocol OwnPeer {
    func facts() throws(CommandError) -> OwnPeerFacts
    func chain(about producers: [String]) throws(CommandError) -> RunningNodeos
    func setMaintenance(_ isOn: Bool, for purpose: MaintenancePurpose) throws(CommandError)
    func run(_ commands: [ShellCommand]) throws(CommandError)
    /// What can be seen of nodeos without the peer.
    var nodeos: NodeosRestart.Sighting { get }
    /// These two are those of `NodeosRestart`.
    func stopNodeos(with commands: NodeosCommands) throws(CommandError)
    func startNodeos(with commands: NodeosCommands, isStopped: Bool) throws(CommandError)
}

struct RunningOwnPeer: OwnPeer {
    let id: Int
    let settings: NodeosSettings
    /// Nil if nodeos's file is not known, and nodeos is left alone.
    let restart: NodeosRestart?
    let inspector: Inspector
    /// The operator, for the group's history.
    let who: String

    init(_ configuration: Configuration, _ files: PeerFiles?, _ inspector: Inspector, who: String) {
        (id, settings, restart) = (configuration.selfID, configuration.nodeos, files.map { NodeosRestart($0) })
        (self.inspector, self.who) = (inspector, who)
    }

    func facts() throws(CommandError) -> OwnPeerFacts {
        let view = inspector.clusterView()
        guard let region = view.region(named: nil), let status = region.peers.first(where: { $0.id == id })?.status
        else {
            if view.isDenied {
                throw .denied("the peers refuse the token; run this as root (sudo), or set PRODHA_TOKEN")
            }
            throw .unreachable("peer \(id) does not answer; see prodha status")
        }
        var facts = OwnPeerFacts(status, in: region, of: view)
        guard let processes = restart?.processes() else { return facts }
        if status.nodeos?.p2p == nil { facts.nodeID = processes.count == 1 ? "process \(processes[0].id)" : nil }
        if processes.contains(where: \.isWritingSnapshot) { facts.snapshot = .writing }
        return facts
    }

    func chain(about producers: [String]) throws(CommandError) -> RunningNodeos {
        try RunningNodeos.ask(at: settings.http?.description ?? "", about: producers)
    }

    func setMaintenance(_ isOn: Bool, for purpose: MaintenancePurpose) throws(CommandError) {
        let metadata = RequestMetadata(
            operation: "\(purpose.rawValue)-\(String(UInt64.random(in: 0 ... .max), radix: 36))", who: who,
            reason: purpose.command + (isOn ? "; if it has ended, repeat it" : ""))
        let line = ProgressLine()
        defer { line.clear() }
        let result: CommandResult = OperationRunner(inspector, progress: { line.show($0) })
            .setMaintenance(of: PeerName(id: id), isOn: isOn, OperationRequest(metadata))
        guard result.kind.isSuccess else { throw CommandError(result.kind, cause: result.cause, result.message) }
    }

    func run(_ commands: [ShellCommand]) throws(CommandError) { try MachineShell.run(commands) }

    var nodeos: NodeosRestart.Sighting {
        restart?.look() ?? .init(answers: settings.http.flatMap { try? RunningNodeos.info(at: $0) } != nil)
    }

    func stopNodeos(with commands: NodeosCommands) throws(CommandError) { try restart?.stop(with: commands) }

    func startNodeos(with commands: NodeosCommands, isStopped: Bool) throws(CommandError) {
        try restart?.start(with: commands, isStopped: isStopped)
    }
}
