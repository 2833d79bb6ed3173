// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Glibc
import POSIX
import Vocabulary

/// What the operator says about a machine's nodeos. A running nodeos tells all of it but its script.
public struct NodeosHints: Hashable, Sendable, Codable {
    /// The path of its start script or unit. The file is never read.
    public var script: String?
    public var arguments: String?
    public var configFile: String?
    public var user: String?

    public init(script: String? = nil, arguments: String? = nil, configFile: String? = nil, user: String? = nil) {
        (self.script, self.arguments, self.configFile, self.user) = (script, arguments, configFile, user)
    }
}

/// How a machine's nodeos is started, and with which arguments.
struct NodeosStart: Sendable, Codable {
    /// Programs that start nodeos again by themselves, so that a second start by a script would fight with them.
    private static let supervisors: [String] = ["supervisord", "runsv", "s6-supervise", "PM2"]

    var service: NodeosService
    /// Nil if neither a process nor the operator has shown it.
    var commandLine: NodeosCommandLine?
    var isRunning: Bool = false

    /// Whether nodeos has one of `NodeosFolders` at the same path as the machine. An installation checks this for a nodeos
    /// that setup has not seen.
    func sees(_ folder: String) -> Bool { service.seesNewFolders || service.mounts?.pathOnMachine(folder) == folder }
}

extension NodeosStart {
    /// Looks at no machine.
    init(_ hints: NodeosHints, known: NodeosService = .unseen) throws(CommandError) {
        self.init(service: known)
        if let path = hints.script {
            // Only a script's own path is absolute. Any other is that of a copy.
            let script: NodeosService.Script = .init(path: path.hasPrefix("/") ? path : path.lastPathPart)
            service.manager = NodeosUnit(file: path).map { .unit(name: $0.name, owner: $0.owner) } ?? .script(script)
            if [".yaml", ".yml"].contains(where: path.hasSuffix) {
                (service.manager, service.mounts) = (.unknown, ContainerMounts())
            }
        }
        if let text = hints.arguments { learn(try NodeosRun(text, option: "--nodeos-arguments")) }
        service.configFile = hints.configFile ?? service.configFile
        service.user = hints.user ?? service.user
    }

    /// Asks the nodeos of this machine. If none runs, systemd may know its arguments.
    /// - Parameter isOnlyChain: the group has no name, so a single nodeos is taken for its own.
    init(onThisMachine hints: NodeosHints, known: NodeosService, isOnlyChain: Bool) throws(CommandError) {
        try self.init(hints, known: known)
        let isFound: Bool = service.configFile.map { access($0, F_OK) == 0 } ?? false
        // The processes that nodeos forks for EOS VM OC have its command line.
        var candidates: [NodeosProcess] = NodeosProcess.all.filter(\.mayUseItsFile).uniqued {
            [$0.configFile.flatMap(NodeosProcess.identity), $0.account.map { [UInt($0.user)] }]
        }
        // A guest system on this machine may have a unit of the same name.
        let ofUnit: [NodeosProcess] = candidates.filter {
            NodeosUnit(controlGroups: $0.controlGroups) == service.unit && service.unit?.runs($0) == true
        }
        let stopped: NodeosRun? = ofUnit.isEmpty && commandLine == nil ? service.unit.flatMap(NodeosRun.init) : nil
        if let file = service.configFile, hints.configFile != nil || isFound && ofUnit.isEmpty {
            candidates = try NodeosProcess.all(reading: file).uniqued(by: \.account)
            // The user of nodeos gets the new file, with the gate's secret.
            guard candidates.count < 2 else {
                let ids: String = enumeration(candidates.map { "\($0.id)" })
                throw .badConfiguration(
                    "the processes \(ids) of different users all name \(file); stop all but your nodeos")
            }
        } else if !ofUnit.isEmpty || stopped?.configFile != nil || !isOnlyChain {
            candidates = ofUnit
        }
        if candidates.count == 1 {
            try learn(from: candidates[0])
        } else if let stopped, stopped.configFile != nil, hints.configFile == nil {
            learn(stopped)
        }
        service.user = hints.user ?? service.user
        if case .script(var script) = service.manager {
            script.locate(beside: service.configFile)
            service.manager = .script(script)
        }
    }

    private mutating func learn(_ run: NodeosRun) {
        commandLine = run.line
        (service.isAssumed, service.mounts) = (false, run.mounts ?? service.mounts)
        // The arguments of a stopped container have paths that are not the machine's.
        var run: NodeosRun = run
        run.mounts = service.mounts
        service.configFile = run.onMachine(run.configFile) ?? service.configFile
        service.dataFolder = run.onMachine(run.dataFolder)
        service.user = run.account?.name ?? service.user
        let folders: [(String, String)] = run.line.staying.compactMap { option in
            guard option.name.hasSuffix("-dir"), !NodeosCommandLine.ownNames.contains(option.name) else { return nil }
            return (option.value.hasPrefix("/") ? run.onMachine(option.value) : option.value).map { (option.name, $0) }
        }
        service.folderOptions = folders.isEmpty ? nil : Dictionary(folders) { $1 }
    }

    mutating func learn(from process: NodeosProcess) throws(CommandError) {
        guard let run = process.run else { return }
        guard process.sharesNetwork else {
            throw .badConfiguration(
                "nodeos, process \(process.id), has a network of its own, where prodha cannot reach it and its addresses "
                    + "mean something else; start it in the machine's, as with --network host")
        }
        (service.mounts, isRunning) = (nil, true)
        learn(run)
        if let unit = NodeosUnit(controlGroups: process.controlGroups), unit.runs(process) {
            service.manager = .unit(name: unit.name, owner: unit.owner)
            service.isConfined = unit.isConfined ? true : nil
        } else if var script = service.script {
            script.locate(beside: service.configFile)
            script.learn(from: process, run)
            service.manager = Self.manager(of: process, startedBy: script)
        }
    }

    private static func manager(of process: NodeosProcess, startedBy script: NodeosService.Script)
        -> NodeosService.Manager
    {
        guard process.hasOwnRoot else {
            let isSupervised: Bool = process.ancestors.contains { supervisors.contains(where: $0.name.hasPrefix) }
            return isSupervised ? .unknown : .script(script)
        }
        let ids: [Substring] = ([process] + process.ancestors).map { "\($0.id)" }
        for engine in ["docker", "podman", "nerdctl"] {
            let list: ShellCommand = "\(engine) ps -q | xargs -r \(engine) inspect --format '{{.State.Pid}} {{.Name}}'"
            let rows: [Substring] = MachineShell.output(of: "(\(list)) 2> /dev/null")?.split(separator: "\n") ?? []
            guard let row = rows.first(where: { ids.contains($0.prefix(while: \.isNumber)) }) else { continue }
            return .container(
                engine: engine, name: String(row.drop { $0 != " " }.drop(while: " /".contains)), script: script)
        }
        return .unknown
    }

    /// Its `config.ini` on this machine.
    func file() throws(CommandError) -> String {
        if let file = service.configFile, access(file.parentFolder, F_OK) == 0 { return file }
        let files: [String] = NodeosProcess.all.filter(\.mayUseItsFile).compactMap(\.configFileOnMachine).uniqued()
        throw .refused(
            .cannotRestartNodeos,
            files.isEmpty
                ? "no nodeos runs that could show its config.ini; start it, or give its arguments to --nodeos-arguments"
                : "nodeos runs here with \(enumeration(files)); give --nodeos-config the file of this chain",
            as: .badConfiguration)
    }

    /// Refuses unless they are known, and the script exists.
    func commands(restart: String?) throws(CommandError) -> NodeosCommands {
        if restart == nil, !service.isCertain {
            throw .refused(
                .cannotRestartNodeos,
                "no systemd unit of its own runs nodeos; give --nodeos-script the script that starts it, or --restart the "
                    + "command that restarts it",
                as: .badConfiguration)
        }
        if restart == nil, let path = service.script?.path, access(path, R_OK) != 0 {
            throw .refused(
                .cannotRestartNodeos,
                "cannot read \(path): \(errorText()); give --nodeos-script its path on this machine",
                as: .badConfiguration)
        }
        return try NodeosCommands(service, stop: nil, restart: restart)
    }

    static func text(of conflicts: [NodeosOption]) -> String {
        "nodeos has \(NodeosCommandLine.list(conflicts)) on its command line, and would not be safe behind the gates with that."
    }

    /// Refuses if nodeos could come back with an option that undoes the new file.
    ///
    /// The script is not read, so the running nodeos speaks for it until the operator has edited it. Even then the options
    /// must have moved into the new files, or the group would lack those peers and keys.
    /// - Parameter hasOtherCommand: the operator has given the command that restarts nodeos.
    func requireNoConflict(with file: String, _ settings: NodeosSettings, hasOtherCommand: Bool) throws(CommandError) {
        let conflicts: [NodeosOption] = commandLine?.conflicts(with: file, settings) ?? []
        guard !conflicts.isEmpty else { return }
        let hasMoved: Bool =
            commandLine?.moved.filter(conflicts.contains).allSatisfy { option in
                service.movedOptions?.split(separator: ", ").contains("--\(option.name)") == true
            } ?? true
        let process: NodeosProcess? = service.configFile.flatMap { try? NodeosProcess.all(reading: $0).first }
        let sources: [String] = service.script.map { [$0.path] } ?? service.unit?.files ?? []
        let isEdited: Bool = sources.contains { access($0, F_OK) == 0 && process?.isNewer(than: $0) == false }
        guard !hasMoved || !isEdited && !hasOtherCommand else { return }
        throw .refused(
            .cannotRestartNodeos,
            Self.text(of: conflicts) + " "
                + (hasMoved
                    ? "Remove it from the script or unit, or give --restart a command without it"
                    : "Move it from the script or unit into config.ini, restart nodeos, and make the archives from that file"),
            as: .badConfiguration)
    }
}

extension NodeosService.Script {
    /// The original of a copy lies with nodeos's file, or in the folder above that.
    fileprivate mutating func locate(beside configFile: String?) {
        guard !path.hasPrefix("/"), let folder = configFile?.parentFolder else { return }
        let places: [String] = [folder, folder.parentFolder].compactMap { path.resolved(in: $0) }
        path = places.first { access($0, F_OK) == 0 } ?? places.first ?? path
    }

    fileprivate mutating func learn(from process: NodeosProcess, _ run: NodeosRun) {
        if process.hasOwnRoot {
            // With `--user $(id -u)`, nodeos gets the id of whoever runs the script.
            isForRoot = run.account?.user == 0 || Account(owning: path)?.user != run.account?.user
            return
        }
        let parent: NodeosProcess? = process.ancestors.first
        isForRoot = isForRoot || ["sudo", "su", "runuser"].contains(parent?.name) && parent?.account?.user == 0
        // A login may lack the folder in which the operator's own shell has found nodeos.
        let folders: [Substring] = run.variables?["PATH"]?.split(separator: ":") ?? []
        searchFolder = folders.first { $0.hasPrefix("/") && access("\($0)/\(process.calledName)", X_OK) == 0 }.map(
            String.init)
    }
}
