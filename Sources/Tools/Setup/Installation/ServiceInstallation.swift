// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// `prodha setup --install --services`: gives an installed machine the queue and the access for clients that its archive has.
public enum ServiceInstallation {
    /// - Parameter root: the folder in which the machine's first archive was unpacked.
    public static func run(_ path: String, in root: String = UsualFile.folder, isDryRun: Bool = false)
        throws(CommandError) -> SetupReport
    {
        try ArchiveUpdate.with(path, in: root) { update throws(CommandError) in
            let archive: MachineArchive = update.archive
            // Without clients, the peer itself opens its API to the other regions, and to nobody else.
            let ofClients: [String] =
                archive.configuration.servesRemoteClients ? ["api.listen", "api.tls", "api.remote_clients"] : []
            try update.take(["amqp", "api.read_token_file"] + ofClients)
            let new: Configuration = update.new
            let named: [Tar.Entry] = update.entries(for: [
                new.readTokenFile, new.amqp?.passwordFile, new.amqp?.tls?.rootFile,
            ])
            let kept: [String] = keptSettings(of: new, against: archive.configuration, files: named)
            var report: SetupReport = update.report(
                written: try update.write(named, isDryRun: isDryRun), remarks: kept, isDryRun: isDryRun)
            let restart: ShellCommand = "systemctl restart \(GroupPlan.unit(ofGroup: archive.groupName))"
            if report.isChanged { report.steps = [SetupStep(["Now run:"], on: archive.machine, [restart])] }
            return report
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
