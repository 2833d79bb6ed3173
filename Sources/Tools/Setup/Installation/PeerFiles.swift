// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import POSIX
import Vocabulary

/// The configuration of this machine's peer, and what its folder says about nodeos.
package struct PeerFiles {
    package let configuration: Configuration
    package let folder: String
    /// The `config.ini` of nodeos.
    package let nodeos: InputFile
    /// Nil if the operator has named another nodeos than the recorded or usual one.
    let service: NodeosService?
    var start = StartRecord()

    /// - Parameter stop: the operator's commands, which come first.
    package func commands(stop: String?, restart: String?) throws(CommandError) -> NodeosCommands {
        try NodeosCommands(service, stop: stop, restart: restart ?? (service == nil ? nil : start.restart))
    }

    /// Nil unless nodeos is known to run in one. The process knows best.
    var container: NodeosContainer? {
        guard start.account == nil else { return start.container }
        return service?.isInContainer == true ? NodeosContainer() : nil
    }

    package var isInContainer: Bool { container != nil }

    /// Keeps what the running nodeos shows, for a restore after its crash.
    package func recordStart() throws(CommandError) { try StartRecord.update(in: folder, configFile: nodeos.name) }
}

extension PeerFiles {
    package init(group path: String, selfID: Int?, nodeos nodeosPath: String?) throws(CommandError) {
        (configuration, folder) = try Self.load(path, selfID: selfID)
        try configuration.requireNodeos()
        let known = try Self.service(in: folder)
        let file = nodeosPath ?? Self.configFile(of: configuration.nodeos, known) ?? ""
        start = try StartRecord.current(in: folder, configFile: file)
        service = file == known.configFile ? known.informed(by: start) : nil
        let remedy = "give --nodeos-config the file that this peer's nodeos reads"
        if let denial = DeniedRead(file) { throw .badConfiguration("\(denial)") }
        guard access(file, R_OK) == 0 else { throw .badConfiguration("cannot read \(file): \(errorText()); \(remedy)") }
        nodeos = try InputFile(reading: file)
        guard let signer = configuration.nodeos.signer else { return }
        guard let url = ProviderLines(nodeos.text).url(ofGate: signer.listen) else {
            throw .badConfiguration(
                "\(file) has no signature-provider with this peer's gate, \(signer.listen); \(remedy)")
        }
        guard try NodeosProcess.all(reading: file).isEmpty else { return }
        let other = NodeosProcess.all.first { process in
            let text = process.configFile.flatMap { try? NodeosConfigFile.text(of: $0) }
            return text.flatMap { ProviderLines($0).url(ofGate: signer.listen) } == url
        }
        if let other { throw .badConfiguration("nodeos, process \(other.id), does not read \(file); \(remedy)") }
    }

    /// The recorded one, or else the usual unit. That may also be what runs a script which stays in the foreground.
    private static func service(in folder: String) throws(CommandError) -> NodeosService {
        let usual = NodeosService()
        guard let recorded = try ServiceRecord.read(in: folder)?.nodeos else { return usual }
        return recorded.isCertain || recorded.isInContainer || recorded.configFile != usual.configFile
            ? recorded : usual
    }

    /// Without a record, the running nodeos knows better than the usual path.
    private static func configFile(of settings: NodeosSettings, _ service: NodeosService) -> String? {
        guard service.isAssumed, let process = settings.http.flatMap(NodeosProcess.serving),
            service.configFile.map(process.reads) != true
        else { return service.configFile }
        return process.configFileOnMachine ?? service.configFile
    }

    /// The `config.ini` of this peer's running nodeos, if it has changed since that read it. Nil also if the peer is on
    /// another machine, or this user cannot see the process.
    package static func unreadConfigFile(beside path: String, selfID: Int?) -> (peer: Configuration, file: String)? {
        guard let (configuration, folder) = try? load(path, selfID: selfID),
            let process = configuration.nodeos.http.flatMap(NodeosProcess.serving),
            let file = configFile(of: configuration.nodeos, (try? service(in: folder)) ?? NodeosService()),
            process.reads(file)
        else { return nil }
        let record = (try? StartRecord.current(in: folder, configFile: file)) ?? StartRecord()
        return record.hasRead(process, file) ? nil : (configuration, file)
    }

    /// Writes files, perhaps also nodeos's, with a change that the running nodeos need not read.
    func editWithoutRestart(_ edits: [InputFile]) throws(CommandError) {
        let file = nodeos.name
        let upToDate = try NodeosProcess.all(reading: file).first { start.hasRead($0, file) }
        try NewFile.edit(edits)
        guard let upToDate, edits.contains(where: { $0.name == file }) else { return }
        try StartRecord.update(in: folder, configFile: file) { $0.reading = .init(upToDate, file: file) }
    }

    /// Fails for another machine's peer.
    package static func load(_ path: String, selfID: Int?) throws(CommandError) -> (Configuration, folder: String) {
        let (configuration, folder) = try read(path, selfID: selfID)
        let named = selfID == nil ? configuration.selfID : (try? read(path, selfID: nil))?.0.selfID
        if let own = OwnMachine(configuration, named: named).peer(insteadOf: configuration.selfID) {
            throw .usage(
                "this machine, \(Invocation.hostName), is that of peer \(own), and the command acts only on the machine "
                    + "that it runs on; run it on the machine of peer \(configuration.selfID), or give --self \(own)")
        }
        return (configuration, folder)
    }

    /// For a command that the peer itself has started.
    package static func read(_ path: String, selfID: Int?) throws(CommandError) -> (Configuration, folder: String) {
        let result = ConfigurationLoader.load(
            file: path, overrides: .init(selfID: selfID), environment: [:], purpose: .tool)
        guard let configuration = result.configuration, let folder = InputFile(name: path, text: "").path?.parentFolder
        else {
            throw .badConfiguration(
                result.hasErrors ? "\(path) cannot be used" : "\(path) does not say which peer this is; give --self",
                findings: result.diagnostics)
        }
        return (configuration, folder)
    }

    /// Keeps two commands from restarting one nodeos. The caller closes the descriptor.
    package static func lock(_ folder: String) throws(CommandError) -> Int32 {
        let descriptor = access(folder, W_OK) == 0 ? open(folder, O_RDONLY | O_CLOEXEC) : -1
        guard descriptor >= 0 else {
            throw .cannotWrite("cannot write \(folder): \(errorText()); run this as root (sudo)")
        }
        guard lockFile(descriptor) else {
            close(descriptor)
            throw .refused(.otherWork, "another prodha key, reinit or restart runs on this machine; wait for its end")
        }
        return descriptor
    }
}

extension Configuration {
    package func requireNodeos() throws(CommandError) {
        if nodeos.http == nil { throw .usage("\(file) has no nodeos.http; run this on a machine that has a nodeos") }
    }
}
