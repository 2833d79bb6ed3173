// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit
import Configuration
import Glibc
import Keys
import POSIX
import Vocabulary

/// `prodha setup --install --savanna`: gives an installed machine the finalizer key of its archive, and the settings with which
/// its peer activates that. It restarts nothing, and a repetition finishes an interrupted run.
public struct SavannaInstallation {
    /// Single keys, so that a key which the operator later writes into `group.yaml` replaces only that one.
    private static let settings: [String] = ["finalizer_key", "account", "permission", "key_file"].map {
        "nodeos.finalizer.\($0)"
    }

    private let path: String
    private let root: String
    private let hasUnusedKey: Bool
    /// Asks the machine's nodeos for its version and for the chain's finalizer policy.
    var askNodeos: (ServiceURL) throws(CommandError) -> (NodeosVersion?, PolicyReport?) = { url throws(CommandError) in
        (NodeosVersion(try RunningNodeos.info(at: url)), try? RunningNodeos.finalizerPolicy(at: url))
    }

    /// - Parameter hasUnusedKey: the operator says that the key has never voted, although the chain may count it.
    public init(_ path: String, hasUnusedKey: Bool, in root: String = UsualFile.folder) {
        (self.path, self.hasUnusedKey, self.root) = (path, hasUnusedKey, root)
    }

    public func run(isDryRun: Bool = false) throws(CommandError) -> SetupReport {
        try ArchiveUpdate.with(path, in: root) { update throws(CommandError) in
            let archive: MachineArchive = update.archive
            guard let key = archive.finalizer else {
                throw .usage(
                    archive.hasNodeos
                        ? "\(path) has no finalizer key; run prodha setup --savanna where it was made, and copy it again"
                        : "\(archive.machine.name) has no nodeos, so it needs no finalizer key")
            }
            let peer: PeerFiles = try PeerFiles(group: update.file, selfID: nil, nodeos: nil)
            let service: NodeosService = try ArchiveInstallation.start(of: archive, in: update.folder).service
            let present: [String] = Self.keys(in: peer.nodeos)
            // The operator may have replaced the archive's key on the machine, and may have left its line.
            guard present.allSatisfy({ FinalizerKey(text: $0) == FinalizerKey(text: key.publicKey) }) else {
                throw .refused(
                    .files,
                    "\(peer.nodeos.name) has another finalizer key, so the archive's may be retired; remove the lines of "
                        + "keys that have never voted, or follow \"Rotate the finalizer keys\" in security.md instead",
                    as: .badConfiguration)
            }
            if present.isEmpty { try requireThatItCanVote(archive, peer, service) }
            try update.take(Self.settings)
            // A later `--install` compares the archive's `nodeos.ini` with the machine's copy.
            let copy: InputFile? = try? InputFile(reading: "\(update.folder)/\(MachineArchive.nodeosFile)")
            let edits: [InputFile] = [peer.nodeos, copy].compactMap(\.self).filter { Self.keys(in: $0).isEmpty }.map {
                InputFile(
                    name: $0.name,
                    text: archive.adding(finalizer: "\(key.publicKey)=KEY:\(key.data)", to: $0.text, service))
            }
            if !isDryRun {
                if let system = ArchiveInstallation.system(of: root) {
                    try NodeosFolders.make(for: archive, service, below: system, keepsOwner: true)
                }
                try NewFile.edit(edits)
            }
            let written: [String] = try update.write(
                update.entries(for: [update.new.nodeos.finalizer?.keyFile]), isDryRun: isDryRun)
            return update.report(written: edits.map(\.name) + written, isDryRun: isDryRun)
        }
    }

    private static func keys(in file: InputFile) -> [String] {
        NodeosConfigFile.options(in: file.text).finalizerProviders.map(\.publicKey)
    }

    /// Refuses a key that would keep nodeos from starting, that others could read, or that has lost its record of votes.
    private func requireThatItCanVote(_ archive: MachineArchive, _ peer: PeerFiles, _ service: NodeosService)
        throws(CommandError)
    {
        guard let url = peer.configuration.nodeos.http else { return }
        let (version, policy): (NodeosVersion?, PolicyReport?) = try askNodeos(url)
        guard version?.family == .spring else {
            throw .refused(
                .files,
                "\(version?.name ?? "this nodeos") does not start with a finalizer key; first install Spring, with prodha "
                    + "restart nodeos --run COMMAND", as: .badConfiguration)
        }
        var status: stat = stat()
        guard stat(peer.nodeos.name, &status) == 0, status.st_mode & S_IROTH == 0 else {
            throw .refused(
                .files,
                "every user could read the key; let only nodeos's user read its file: "
                    + shell("chmod o-r \(peer.nodeos.name)"),
                as: .badConfiguration)
        }
        guard !hasUnusedKey,
            let record = VoteRecord(of: archive, service, below: ArchiveInstallation.system(of: root) ?? root),
            record.isMissing, let obstacle = record.obstacle(given: [policy].compactMap(\.self))
        else { return }
        throw .badConfiguration(
            "\(path) was not installed: \(ArchiveInstallation.text(of: obstacle, on: archive.machine))")
    }
}
