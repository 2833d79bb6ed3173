// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Vocabulary

/// `prodha setup --install --start`: unpacks a machine's archive, puts its nodeos behind the gates, and starts its peer.
public struct MachineStart {
    /// In milliseconds: the age of the head of a nodeos that gets blocks, at most.
    private static let liveHead: Int64 = 2000

    private let path: String
    private let archive: MachineArchive
    private let restartCommand: String?
    var root = UsualFile.folder
    var restart: NodeosRestart?

    /// - Parameter restartCommand: restarts nodeos in place of the commands that its script or unit showed.
    public init(_ path: String, restartCommand: String? = nil) throws(CommandError) {
        let archive = try MachineArchive(reading: path)
        (self.path, self.archive, self.restartCommand) = (path, archive, restartCommand)
        // A plain nodeos that a script has brought back is left to produce as it did before.
        restart = archive.service?.nodeos.configFile.map {
            NodeosRestart(configFile: $0, settings: archive.configuration.nodeos, isGuarded: false)
        }
        guard !archive.hasNodeos || archive.service != nil else {
            throw .badConfiguration(
                "\(path) does not say how nodeos is restarted, because no --nodeos-script showed that; leave out --start, and "
                    + "run the commands that setup has printed")
        }
    }

    public func run(isDryRun: Bool = false) throws(CommandError) -> SetupReport {
        try ArchiveInstallation.requireWritable(root)
        let unit = GroupPlan(regions: [], name: archive.groupName).unit(of: archive.machine)
        // The unit is enabled last. From then on nodeos may produce for the group, and must not be restarted here.
        let isFinished = isBehindItsGate ? try MachineShell.succeeds("systemctl is-enabled --quiet \(unit)") : false
        let service = isFinished ? nil : archive.service
        try MachineShell.run(service?.nodeos.precondition ?? [])
        // An earlier run has restarted it, and it may have spent an hour on reading its state since.
        let isRestarted = service != nil && hasInstalledFile
        if !isRestarted, restartCommand == nil {
            try service?.nodeos.requireTimeToStop()
            try service?.nodeos.requireProgram()
        }
        var report = try ArchiveInstallation.run(path, in: root, isDryRun: isDryRun, precedesCopy: !isFinished)
        if isFinished, try MachineShell.succeeds("systemctl is-active --quiet \(unit)") {
            report.summary.append("\(unit) runs already")
            return report
        }
        let install = [service?.nodeos.install("\(report.directory)/\(MachineArchive.nodeosFile)")].compactMap(\.self)
        let restarting = service.map { known in
            restartCommand.map { [ShellCommand(stringLiteral: $0)] } ?? known.nodeos.restart(after: "")
        }
        let enable: [ShellCommand] = ["systemctl enable --now \(unit)"]
        report.isChanged = true
        guard !isDryRun else {
            report.steps = [
                SetupStep(
                    ["It would run:"], on: archive.machine, (isRestarted ? [] : install + (restarting ?? [])) + enable)
            ]
            return report
        }
        if !isRestarted, let turn = service?.turn, mayProduce(at: turn.url) {
            var end = TurnEnd(of: Set(turn.producers))
            try end.wait(asking: turn.url)
        }
        if !isRestarted { try MachineShell.run(install) }
        do {
            if isRestarted { try restart?.resume() } else { try restart?.run(restarting ?? []) }
        } catch {
            throw CommandError(
                "\(error), and repeat this command. \(unit) was not started", name: error.name, exitCode: error.exitCode
            )
        }
        try MachineShell.run(enable)
        report.summary.append("started \(unit)")
        return report
    }

    /// Whether the plain nodeos may still be making its turns.
    private func mayProduce(at url: String) -> Bool {
        let head = (try? RunningNodeos.ask(at: url, about: []))?.head
        // If an earlier attempt has restarted it, it gets no block until the peer runs.
        if isBehindItsGate { return head.map { $0.ageMS < Self.liveHead } ?? false }
        let processes = archive.service?.nodeos.configFile.flatMap { try? NodeosProcess.all(reading: $0) } ?? []
        return head != nil || !processes.isEmpty
    }

    /// Whether the running nodeos has read the archive's file, and has no option that leads past the gates.
    private var hasInstalledFile: Bool {
        guard let file = archive.service?.nodeos.configFile,
            (try? NodeosConfigFile.text(of: file)) == archive.nodeosText,
            let now = restart?.look(), now.bypass == nil
        else { return false }
        return !now.processes.isEmpty && now.processes.allSatisfy { NodeosProcess(id: $0).isNewer(than: file) }
    }

    /// True without a nodeos.
    private var isBehindItsGate: Bool {
        guard let file = archive.service?.nodeos.configFile, let signer = archive.configuration.nodeos.signer else {
            return true
        }
        let urls = [try? NodeosConfigFile.text(of: file), archive.nodeosText].map {
            ProviderLines($0 ?? "").url(ofGate: signer.listen)
        }
        return urls[0] == urls[1]
    }
}
