// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// `prodha setup --install --services`: gives an installed machine the queue and the access for clients that its archive has.
/// They go into the generated file, so whatever the operator has written into `group.yaml` wins.
public enum ServiceInstallation {
    /// - Parameter root: the folder in which the machine's first archive was unpacked.
    public static func run(_ path: String, in root: String = UsualFile.folder, isDryRun: Bool = false)
        throws(CommandError) -> SetupReport
    {
        let archive: MachineArchive = try MachineArchive(reading: path)
        let folder: String = archive.folder(in: root)
        let file: String = "\(folder)/\(MachineArchive.groupFile)"
        guard let bytes = contents(ofFile: file) else {
            throw .cannotWrite(
                DeniedRead.text(for: file, otherwise: "cannot read \(file); on a new machine, leave out --services"))
        }
        let lock: Int32 = try PeerFiles.lock(folder)
        defer { close(lock) }
        func load(with generated: GeneratedFile) throws(CommandError) -> Configuration {
            let result: LoadResult = ConfigurationLoader.load(
                bytes: bytes, file: file, generated: generated, environment: [:], purpose: .tool)
            if let configuration = result.configuration { return configuration }
            throw .badConfiguration("\(file) would not be valid, so nothing was changed", findings: result.diagnostics)
        }
        var generated: GeneratedFile = try GeneratedFile(beside: file)
        let old: Configuration = try load(with: generated)
        guard old.regionName == archive.machine.region, old.selfID == archive.machine.id else {
            throw .usage("\(path) is for \(archive.machine.name), and this machine is \(old.regionName)-\(old.selfID)")
        }
        // Without clients, the peer itself opens its API to the other regions, and to nobody else.
        let ofClients: [String] =
            archive.configuration.servesRemoteClients ? ["api.listen", "api.tls", "api.remote_clients"] : []
        generated.takeDefaults(
            for: ["amqp", "api.read_token_file"] + ofClients,
            fromYAML: Array((archive.text(of: MachineArchive.groupFile) ?? "").utf8))
        let new: Configuration = try load(with: generated)
        let named: [Tar.Entry] = files(of: archive, namedIn: new, folder: folder)
        let missing: [Tar.Entry] = named.filter { access($0.name, F_OK) != 0 }
        let kept: [String] = keptSettings(of: new, against: archive.configuration, files: named)
        guard old != new || !missing.isEmpty else {
            return SetupReport(
                isChanged: false, isDryRun: isDryRun, directory: folder, summary: ["\(folder) is up to date"] + kept)
        }
        let edit: InputFile = InputFile(name: GeneratedFile.path(beside: file), text: generated.text)
        if !isDryRun {
            for entry in missing { try ArchiveInstallation.put(entry) }
            try GeneratedFile.prepare(beside: file)
            try NewFile.edit([edit])
        }
        let restart: ShellCommand = "systemctl restart \(GroupPlan.unit(ofGroup: archive.groupName))"
        return SetupReport(
            isChanged: true, isDryRun: isDryRun, directory: folder,
            summary: (missing.map(\.name) + [edit.name]).map { "wrote \($0)" } + kept,
            steps: [SetupStep(["Now run:"], on: archive.machine, [restart])])
    }

    /// The archive's files for readers and for the broker that the peer would use, with their paths on the machine.
    private static func files(of archive: MachineArchive, namedIn peer: Configuration, folder: String) -> [Tar.Entry] {
        let used: [String] = [peer.readTokenFile, peer.amqp?.passwordFile, peer.amqp?.tls?.rootFile].compactMap {
            $0?.lastPathPart
        }
        return archive.entries.filter { used.contains($0.name) }.map {
            Tar.Entry(name: "\(folder)/\($0.name)", bytes: $0.bytes, access: $0.access)
        }
    }

    /// The operator may have moved the broker or changed its password since the archive was made.
    private static func keptSettings(of peer: Configuration, against given: Configuration, files: [Tar.Entry])
        -> [String]
    {
        let hasOtherQueue: Bool =
            given.amqp.map { $0.addresses != peer.amqp?.addresses || $0.queue != peer.amqp?.queue } ?? false
        let isClosed: Bool = given.servesRemoteClients && (!peer.servesRemoteClients || peer.apiListen.isLoopback)
        let differing: [Tar.Entry] = files.filter {
            access($0.name, F_OK) == 0 && $0.name.lastPathPart != PrometheusFiles.peersToken
                && !NewFile.holds($0.name, $0.bytes)
        }
        let names: [String] =
            (hasOtherQueue ? ["the section amqp"] : []) + (isClosed ? ["api.listen or api.remote_clients"] : [])
        return (names + differing.map(\.name)).map {
            "kept \($0), although the archive has another; to take that, remove it here and repeat this"
        }
    }
}
