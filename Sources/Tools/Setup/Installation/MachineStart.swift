// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import FoundationEssentials
import Glibc
import Vocabulary

/// `prodha setup --install --start`: unpacks a machine's archive, puts its nodeos behind the gates, and starts its peer.
public struct MachineStart {
    /// In milliseconds: the age of the head of a nodeos that gets blocks, at most.
    private static let liveHead: Int64 = 2000

    private let path: String
    private let archive: MachineArchive
    private let restartCommand: String?
    private let choices: ArchiveInstallation.Choices
    private let root: String
    private let start: NodeosStart
    private var configFile: String? { start.service.configFile }
    /// Nil without a nodeos.
    var nodeos: NodeosRestart?

    /// - Parameter restartCommand: restarts nodeos in place of the commands that its script or unit showed.
    public init(
        _ path: String, _ choices: ArchiveInstallation.Choices = .init(), restartCommand: String? = nil,
        in root: String = UsualFile.folder
    ) throws(CommandError) {
        self.choices = choices
        let archive = try MachineArchive(reading: path)
        (self.path, self.archive, self.restartCommand, self.root) = (path, archive, restartCommand, root)
        try ArchiveInstallation.requireWritable(root)
        start = try ArchiveInstallation.start(of: archive, choices.hints, in: archive.folder(in: root))
        guard archive.hasNodeos else { return }
        // A plain nodeos that a script has brought back is left to produce as it did before.
        nodeos = NodeosRestart(
            configFile: try start.file(), settings: archive.configuration.nodeos, folder: archive.folder(in: root))
    }

    /// What puts nodeos behind the gates.
    private struct Change {
        var commands: NodeosCommands
        /// Empty if an earlier run has restarted nodeos, which may have spent an hour on reading its state since.
        var preparation: [ShellCommand]
        /// With the user that must read the new file.
        var service: NodeosService
    }

    public func run(isDryRun: Bool = false) throws(CommandError) -> SetupReport {
        let plan: GroupPlan = GroupPlan(regions: [], name: archive.groupName)
        let unit: String = plan.instance(of: archive.machine)
        let timers: [String] = archive.hasNodeos ? plan.timers(of: archive.machine) : []
        // The unit is enabled last. From then on nodeos may produce for the group, and must not be restarted here.
        let isFinished = isBehindItsGate ? try MachineShell.succeeds("systemctl is-enabled --quiet \(unit)") : false
        let change = isFinished ? nil : try plannedChange()
        var choices: ArchiveInstallation.Choices = choices
        if let change { choices.hints.user = change.service.user }
        var report = try ArchiveInstallation.run(path, choices, in: root, isDryRun: isDryRun, precedesCopy: !isFinished)
        if isFinished, !isDryRun { try recordRestartCommand(&report, started: []) }
        var units: [String] = [unit] + timers
        if isFinished, try MachineShell.succeeds("systemctl is-active --quiet \(unit)") {
            report.summary.append("\(unit) runs already")
            units = []
            for timer in timers where try !MachineShell.succeeds("systemctl is-enabled --quiet \(timer)") {
                units.append(timer)
            }
            if units.isEmpty { return report }
        }
        let enable: [ShellCommand] = [.enabling(units)]
        report.isChanged = true
        guard !isDryRun else {
            let restart = change.map { change in
                let stop = change.commands.startAlsoStops ? [] : change.commands.stop
                return change.preparation.isEmpty ? [] : change.preparation + stop + change.commands.start
            }
            report.steps = [SetupStep(["It would run:"], on: archive.machine, (restart ?? []) + enable)]
            return report
        }
        var failureOfScript: CommandError?
        if let change, let nodeos {
            if !change.preparation.isEmpty {
                // A snapshot can last for many turns.
                try nodeos.waitUntilStoppable()
                if let turn = archive.record?.turn, mayProduce(at: turn.url) {
                    var end = TurnEnd(of: Set(turn.producers))
                    try end.wait(asking: turn.url)
                }
                try MachineShell.run(change.preparation)
                configFile.map(ConfigBackups.restrict)
            }
            Invocation.current.stopsOnInterrupt()
            do throws(CommandError) {
                if change.preparation.isEmpty {
                    try nodeos.resume()
                } else {
                    failureOfScript = try keepingAlive(nodeos) { () throws(CommandError) in
                        try restart(nodeos, change, &report)
                    }
                }
                try requireUser(of: change.service, nodeos)
            } catch {
                throw .commandFailed("\(error). \(unit) was not started. \(RestartSequence.adviceToRepeat)")
            }
            if failureOfScript == nil { try recordRestartCommand(&report, started: nodeos.processes()) }
            // A nodeos that was stopped shows its folders only now.
            if !start.isRunning { _ = try ArchiveInstallation.run(path, choices, in: root, precedesCopy: false) }
        }
        try MachineShell.run(enable)
        if let failureOfScript {
            throw .commandFailed(
                "\(failureOfScript). For now, nodeos runs behind the gates with its former arguments, and logs to journalctl -t nodeos. \(unit) runs. Each later restart needs a start that works, so correct it, and test it with prodha restart nodeos"
            )
        }
        if units.contains(unit) { report.summary.append("started \(unit)") }
        if !timers.isEmpty { report.summary.append("snapshots and the automatic restore of nodeos are on") }
        return report
    }

    /// Refuses what can be refused before anything has changed. Nil without a nodeos.
    private func plannedChange() throws(CommandError) -> Change? {
        guard let file = configFile else { return nil }
        let folder = archive.folder(in: root)
        let record = try StartRecord.current(in: folder, configFile: file)
        var service: NodeosService = start.service
        let commands: NodeosCommands = try start.commands(restart: restartCommand ?? record.restart)
        if hasInstalledFile { return Change(commands: commands, preparation: [], service: service) }
        try commands.requireSafety()
        try start.requireNoConflict(
            with: archive.nodeosText ?? "", archive.configuration.nodeos, hasOtherCommand: restartCommand != nil)
        if service.isInContainer, service.user == nil, service.dataFolder == nil {
            service.user = try Self.reader(of: file)
        }
        guard let user = service.account?.user else {
            throw .usage("the user of nodeos is not known; give --nodeos-user")
        }
        // An unchanged file is left alone, and gets no further backup.
        let install: ShellCommand =
            "install -C --backup=numbered -m 600 -o \(user) \("\(folder)/\(MachineArchive.nodeosFile)") \(file)"
        return Change(
            commands: commands, preparation: [install] + (restartCommand == nil ? service.reload : []), service: service
        )
    }

    /// A script is first tried when its nodeos has been stopped, and may fail then, as with a pid file that is still there. A
    /// sole producer with a witness cannot take over without this nodeos, so it is started as it has run, with the new file.
    /// The old file never comes back: a group with more nodeos may have taken over, and two would sign.
    /// - Returns: the failure that this has made up for.
    private func keepingAlive(_ nodeos: NodeosRestart, during restart: () throws(CommandError) -> Void)
        throws(CommandError) -> CommandError?
    {
        let former: NodeosRun? = start.service.unit == nil ? nodeos.processes().first(where: \.mayUseItsFile)?.run : nil
        do {
            try restart()
            return nil
        } catch {
            let conflicts: [NodeosOption] =
                former?.line.conflicts(with: archive.nodeosText ?? "", archive.configuration.nodeos) ?? []
            guard !nodeos.runs, !Invocation.current.isStopped, let command = former?.command(without: conflicts),
                (try? nodeos.start(with: NodeosCommands(nil, stop: nil, restart: command.description))) != nil
            else { throw error }
            return error
        }
    }

    /// While nodeos is stopped, its record of votes leaves the data directory.
    private func restart(_ nodeos: NodeosRestart, _ change: Change, _ report: inout SetupReport) throws(CommandError) {
        let record: VoteRecord? = ArchiveInstallation.system(of: root).flatMap {
            VoteRecord(of: archive, change.service, below: $0)
        }
        guard let record, record.isToBeMoved, let file = change.service.configFile else {
            return try nodeos.start(with: change.commands)
        }
        let isStopped: Bool = !change.commands.startAlsoStops
        if isStopped { try nodeos.stop(with: change.commands) }
        do throws(CommandError) {
            guard isStopped else { throw .usage("--restart leaves no time between the stop and the start") }
            report.summary.append(try record.move(configFile: file))
        } catch {
            // nodeos still finds its record, and the chain may be waiting for it.
            let text: String =
                "safety.dat is lost if you delete nodeos's data directory, because it was not moved: \(error)"
            report.notes.append(SetupNote(.warning, at: SourcePlace(file: file), text))
        }
        try nodeos.start(with: change.commands, isStopped: isStopped)
    }

    /// The command of `--restart` runs as root, and a start script in it would leave nodeos with root's rights and files.
    private func requireUser(of service: NodeosService, _ nodeos: NodeosRestart) throws(CommandError) {
        guard restartCommand != nil, let owner = service.account, owner.user != 0 else { return }
        let strays: [NodeosProcess] = nodeos.processes().filter { $0.account?.user == 0 }
        for process in strays { try process.stop() }
        guard !strays.isEmpty else { return }
        throw .commandFailed(
            "--restart has started nodeos as root, so it was stopped again. Give its folders back to \(owner.name) with chown, "
                + "and write the command as " + shell("su - \(owner.name) -c COMMAND"))
    }

    /// The user of a stopped container, whose image alone knows it. Only its owner may read the new file.
    private static func reader(of file: String) throws(CommandError) -> String {
        var status = stat()
        guard stat(file, &status) == 0, status.st_mode & 0o044 == 0 else {
            throw .refused(
                .cannotRestartNodeos,
                "no nodeos runs that could show which user must read \(file) in its container. Start nodeos first; or give "
                    + "that file to the user with chown, and set its mode to 600")
        }
        return "\(status.st_uid)"
    }

    /// Keeps the value of `--restart` for all later restarts, unless it is for a single start, such as one from a snapshot.
    private func recordRestartCommand(_ report: inout SetupReport, started: [NodeosProcess]) throws(CommandError) {
        guard let restartCommand, let file = configFile else { return }
        let options = started.flatMap { $0.commandLine?.options ?? [] }.map(\.name)
        let once = NodeosCommandLine.singleStartNames.sorted().first {
            options.contains($0) || restartCommand.contains("--\($0)")
        }
        if let once {
            return report.summary.append("later restarts need --restart again, because this start has --\(once)")
        }
        // The command may name a script by a relative path.
        let directory = FileManager.default.currentDirectoryPath
        let command = shell("cd \(directory) 2> /dev/null || cd /; ") + restartCommand
        let folder = archive.folder(in: root)
        try StartRecord.update(in: folder, configFile: file) { $0.restart = command }
        report.summary.append("later restarts use the same command, which is in \(folder)/\(StartRecord.file)")
    }

    /// Whether the plain nodeos may still be making its turns.
    private func mayProduce(at url: String) -> Bool {
        let head = (try? RunningNodeos.ask(at: url, about: []))?.head
        // If an earlier attempt has restarted it, it gets no block until the peer runs.
        if isBehindItsGate { return head.map { $0.ageMS < Self.liveHead } ?? false }
        let processes = configFile.flatMap { try? NodeosProcess.all(reading: $0) } ?? []
        return head != nil || !processes.isEmpty
    }

    /// Whether the running nodeos has read the archive's file, and has no option that leads past the gates.
    private var hasInstalledFile: Bool {
        guard let file = configFile,
            (try? NodeosConfigFile.text(of: file)).map(archive.installedTexts.contains) == true,
            let now = nodeos?.look(), now.bypass == nil
        else { return false }
        return !now.processes.isEmpty && now.processes.allSatisfy { NodeosProcess(id: $0).isNewer(than: file) }
    }

    /// True without a nodeos.
    private var isBehindItsGate: Bool {
        configFile.map { archive.guards((try? NodeosConfigFile.text(of: $0)) ?? "") } ?? true
    }
}
