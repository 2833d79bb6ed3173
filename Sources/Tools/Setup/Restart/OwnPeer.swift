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
    /// Asks all peers for their status.
    func member() throws(CommandError) -> ClusterMember
    /// New after each start of nodeos: its p2p id, or its process id if there is no p2p gate to see that.
    func nodeID(of member: ClusterMember) -> String?
    /// nodeos has a snapshot's file open, and does nothing else.
    var isWritingSnapshot: Bool { get }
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
    let configuration: Configuration
    /// Nil if nodeos's file is not known, and nodeos is left alone.
    let restart: NodeosRestart?
    let client: ClusterClient
    /// The operator, for the group's history.
    let who: String

    init(_ configuration: Configuration, _ files: PeerFiles?, _ client: ClusterClient, who: String) {
        (self.configuration, restart) = (configuration, files.map { NodeosRestart($0) })
        (self.client, self.who) = (client, who)
    }

    func member() throws(CommandError) -> ClusterMember { try client.member(configuration) }

    func nodeID(of member: ClusterMember) -> String? {
        guard member.status.nodeos?.p2p == nil, let processes = restart?.processes() else {
            return member.status.evidence.chain?.nodeID
        }
        return processes.count == 1 ? "process \(processes[0].id)" : nil
    }

    var isWritingSnapshot: Bool { restart?.processes().contains(where: \.isWritingSnapshot) ?? false }

    func chain(about producers: [String]) throws(CommandError) -> RunningNodeos {
        try RunningNodeos.ask(at: configuration.nodeos.http?.description ?? "", about: producers)
    }

    func setMaintenance(_ isOn: Bool, for purpose: MaintenancePurpose) throws(CommandError) {
        let metadata = RequestMetadata(
            operation: "\(purpose.rawValue)-\(String(UInt64.random(in: 0 ... .max), radix: 36))", who: who,
            reason: purpose.command + (isOn ? "; if it has ended, repeat it" : ""))
        let line = ProgressLine()
        let observer: (@Sendable (String?) -> Void)? = Invocation.current.progress.observer
        defer {
            line.clear()
            observer?(nil)
        }
        let progress: @Sendable (String) -> Void = { text in
            line.show(text)
            observer?(text)
        }
        let result: CommandResult = OperationRunner(client, progress: progress)
            .setMaintenance(of: PeerName(id: configuration.selfID), isOn: isOn, OperationRequest(metadata))
        guard result.kind.isSuccess else { throw CommandError(result.kind, cause: result.cause, result.message) }
    }

    func run(_ commands: [ShellCommand]) throws(CommandError) { try MachineShell.run(commands) }

    var nodeos: NodeosRestart.Sighting {
        restart?.look() ?? .init(answers: configuration.nodeos.http.flatMap { try? RunningNodeos.info(at: $0) } != nil)
    }

    func stopNodeos(with commands: NodeosCommands) throws(CommandError) { try restart?.stop(with: commands) }

    func startNodeos(with commands: NodeosCommands, isStopped: Bool) throws(CommandError) {
        try restart?.start(with: commands, isStopped: isStopped)
    }
}

extension StatusDocument {
    /// Those of the running gate.
    var signingKeys: [PublicKey] { (nodeos?.signer?.publicKeys ?? []).compactMap { try? PublicKey(text: $0) } }
}

extension ClusterMember {
    /// The names of the other peers with a nodeos whose gates do not have this key, or that do not answer.
    func others(lacking key: PublicKey) -> [String] {
        cluster.regions.flatMap { region in
            region.peers.filter {
                $0.isWitness != true && $0.report.target != target && $0.status?.signingKeys.contains(key) != true
            }.map { cluster.name(of: $0, in: region) }
        }.sorted()
    }
}
