// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import POSIX

/// What a machine's start script or unit, and the arguments of its nodeos, tell about that nodeos.
struct NodeosStart {
    private static let argumentsOption = "--nodeos-arguments"

    /// Nil if neither is given.
    private(set) var commandLine: NodeosCommandLine?
    private(set) var service = NodeosService()
    private(set) var notes: [SetupNote] = []
    /// Whether nodeos can make a socket where the peer finds it. A container needs a mount, which its file must show.
    private(set) var sharesSockets: Bool = true

    /// - Parameters:
    ///   - arguments: they take the place of those in the script.
    ///   - configFile: the path of the `config.ini`, as the operator gave it.
    init(script file: InputFile? = nil, arguments: String? = nil, configFile: String = "") throws(SetupNote) {
        let given = configFile.hasPrefix("/") && configFile.hasSuffix(".ini") ? configFile : nil
        if let file, Self.isComposeFile(file) {
            try takeComposeFile(file, arguments: arguments, configFile: given)
        } else {
            try takeScript(file, arguments: arguments, configFile: given)
        }
        if let moved = commandLine?.moved, !moved.isEmpty { service.movedOptions = NodeosCommandLine.list(moved) }
        sharesSockets =
            service.seesNewFolders
            || ((file?.text ?? "") + "\n" + (arguments ?? "")).split(separator: "\n").contains {
                $0.prefix { $0 != "#" }.contains(NodeosFolders.sockets)
            }
    }

    /// Its command may be folded, a list, in the image or in another file, so it is never read.
    private mutating func takeComposeFile(_ file: InputFile, arguments: String?, configFile: String?) throws(SetupNote)
    {
        let place = SourcePlace(file: file.name)
        // Which of several services is nodeos, only the operator knows.
        let hasHostNetwork = file.text.contains(/(?m)^[^#\n]*network_mode["']?\s*:\s*["']?host/)
        try check(.init(place: place, cause: "Compose", remedy: hasHostNetwork ? nil : "give it network_mode: host"))
        guard let arguments else { throw NodeosCommandLine.unclear(place, "setup does not read a Compose file") }
        commandLine = try read(arguments: arguments)
        (service.isAssumed, service.configFile, service.user) = (false, configFile, nil)
        (service.manager, service.mounts) = (.unknown, ContainerMounts())
    }

    private static func isComposeFile(_ file: InputFile) -> Bool {
        !file.text.hasPrefix("#!")
            && ([".yaml", ".yml"].contains(where: file.name.hasSuffix)
                || file.text.contains(/(?m)^[^\w#\n]*services["']?\s*:/))
    }

    private mutating func takeScript(_ file: InputFile?, arguments: String?, configFile given: String?)
        throws(SetupNote)
    {
        let script = file.map { StartScript($0, at: $0.path, read: $0.neighbour) }
        let calls = script?.commands.filter { $0.nodeos != nil } ?? []
        if let file, let template = script?.unit?.template {
            throw SetupNote(
                .error, at: SourcePlace(file: file.name),
                "this is a template, and does not show its instance; save it under the unit's whole name, and give that file: "
                    + "systemctl cat \(template)INSTANCE > \(template)INSTANCE.service")
        }
        if let file, let script { try check(script, file, calls: calls) }
        if let arguments {
            commandLine = try read(arguments: arguments)
        } else if let file {
            guard script?.isComplete == true, !calls.isEmpty else {
                throw NodeosCommandLine.unclear(
                    SourcePlace(file: file.name, line: script?.unit?.commands.last?.line),
                    script?.isComplete == true
                        ? "setup finds no command that starts nodeos, here or in a script beside this file"
                        : "the script is too long to follow")
            }
            commandLine = try NodeosCommandLine(forms: calls.compactMap { $0.nodeos?.arguments })
        }
        let launcher = calls.first?.nodeos?.launcher ?? Launcher(script?.commands.flatMap(\.words) ?? [])
        if let script { findUser(launcher, unit: script.unit, hasCall: !calls.isEmpty) }
        let folder = Set(calls.map(\.folder)).count == 1 ? calls[0].folder : nil
        findFolders(launcher, from: folder, home: file?.name.homeFolder, given: given)
        if launcher.isInContainer { service.mounts = launcher.mounts(from: folder) }
        if let unit = script?.unit {
            service.manager = .unit(name: unit.name, owner: unit.manager)
            if unit.isConfined { service.isConfined = true }
            if unit.hasOwnRoot { (service.configFile, service.dataFolder, service.mounts) = (given, nil, .init()) }
        } else if let file {
            service.manager = manager(of: file, commands: script?.commands ?? [], launcher: launcher)
        }
    }

    /// The arguments alone, as a shell would split them.
    private mutating func read(arguments: String) throws(SetupNote) -> NodeosCommandLine {
        let place = SourcePlace(file: Self.argumentsOption)
        let commands = StartScript(InputFile(name: place.file, text: arguments)).commands
        guard commands.count(where: { $0.words.contains { $0.text.hasPrefix("--") } }) <= 1 else {
            throw SetupNote(
                .error, at: place, "this is more than one command; put values with ; & | ( or ) in single quotes")
        }
        let call = arguments.trimmed.hasPrefix("-") ? nil : commands.compactMap(\.nodeos).first
        try check(call?.launcher.isolation)
        let words = call?.arguments ?? commands.first?.words ?? []
        return try NodeosCommandLine(forms: [words.map { ScriptWord(text: $0.text, isKnown: $0.isKnown, place: place) }]
        )
    }

    // MARK: - Network

    private mutating func check(_ script: StartScript, _ file: InputFile, calls: [ScriptCommand]) throws(SetupNote) {
        try check(script.unit?.isolation)
        // Without a visible nodeos, any container of the script may be the one.
        let launchers =
            calls.isEmpty
            ? script.commands.map { Launcher($0.outer + $0.words) } : calls.compactMap { $0.nodeos?.launcher }
        for launcher in launchers { try check(launcher.isolation) }
        for other in script.otherFiles.uniqued() {
            notes.append(
                SetupNote(
                    .note, at: SourcePlace(file: file.name), "setup has also read \(other), which this file names"))
        }
    }

    private mutating func check(_ isolation: Launcher.Isolation?) throws(SetupNote) {
        guard let isolation else { return }
        if let remedy = isolation.remedy {
            throw SetupNote(
                .error, at: isolation.place,
                "\(isolation.cause) gives nodeos a network of its own, where prodha cannot reach it and its addresses "
                    + "mean something else; \(remedy)")
        }
        notes.append(
            SetupNote(
                .warning, at: isolation.place,
                "\(isolation.cause) may give nodeos a network of its own; continue only if it shares the machine's, as with "
                    + "--network host", consent: .hostNetwork))
    }

    // MARK: - Service

    private mutating func findUser(_ launcher: Launcher, unit: SystemdUnit?, hasCall: Bool) {
        service.isAssumed = false
        let named = hasCall ? launcher.user : nil
        if launcher.isInContainer {
            // A name means another user inside a container.
            service.user = named?.known.flatMap { UInt32($0) == nil ? nil : $0 }
        } else {
            service.user = named.map(\.known) ?? unit?.user
        }
    }

    private mutating func findFolders(_ launcher: Launcher, from folder: String?, home: String?, given: String?) {
        func onMachine(_ path: String?) -> String? { path.flatMap { launcher.pathOnMachine($0, from: folder) } }
        let named = onMachine(commandLine?.configFile(home: nil))
        let usual = onMachine(
            commandLine?.configFile(home: service.user == "root" ? "/root" : service.user == nil ? home : nil))
        service.configFile = named ?? given ?? (service.isAssumed ? service.configFile : usual)
        service.dataFolder = onMachine(commandLine?.value(of: "data-dir"))
        let names = (commandLine?.staying ?? []).map(\.name).filter {
            $0.hasSuffix("-dir") && !NodeosCommandLine.ownNames.contains($0)
        }
        let folders = names.compactMap { name in
            commandLine?.value(of: name).flatMap { $0.hasPrefix("/") ? onMachine($0) : $0 }.map { (name, $0) }
        }
        service.folderOptions = folders.isEmpty ? nil : Dictionary(folders) { $1 }
    }

    private func manager(of file: InputFile, commands: [ScriptCommand], launcher: Launcher) -> NodeosService.Manager {
        let calls = commands.filter { $0.nodeos != nil }
        let plain = calls.first { $0.scriptArguments.isEmpty || !Set($0.scriptArguments).isDisjoint(with: ["*", ""]) }
        let start = calls.first { $0.scriptArguments.contains("start") }
        guard let call = start ?? plain, var path = file.path, !launcher.has("pm2") else { return .unknown }
        // A loop starts nodeos again by itself, so a second run of the script would fight with the first.
        guard !call.isInLoop else { return .unknown }
        let waits = commands.drop { $0.nodeos == nil }.contains {
            $0.waits && [[], call.scriptArguments].contains($0.scriptArguments)
        }
        // The original of a copy most likely lies with nodeos's other files.
        let folders = [service.configFile?.parentFolder, service.dataFolder].compactMap(\.self)
        if !file.name.hasPrefix("/"), let first = folders.first,
            !folders.contains(where: { $0.isWithin(path.parentFolder) })
        {
            path = "\(first.lastPathPart == "config" ? first.parentFolder : first)/\(path.lastPathPart)"
        }
        // With `--user $(id -u)`, nodeos gets the id of whoever runs the script.
        let passesOwnUser = launcher.isInContainer && launcher.user?.text.contains(/id -u|\$\{?E?UID/) == true
        let script = NodeosService.Script(
            path: path, argument: start == nil ? nil : "start",
            isForRoot: (launcher.user != nil || launcher.isInContainer) && !passesOwnUser,
            detaches: (call.isInBackground || launcher.detaches) && !waits)
        guard launcher.isInContainer else { return .script(script) }
        // Podman's containers belong to the user who has started them, which the script does not show.
        guard let engine = launcher.engine, engine != "podman", let name = launcher.containerName else {
            return .unknown
        }
        // The script makes the container anew, and that must not cost the chain's data.
        let usual = "/root/.local/share/eosio/nodeos/data"
        let data = commandLine?.value(of: "data-dir", missing: usual)?.resolved(in: launcher.containerFolder)
        let isDataKept = data.map { service.mounts?.keeps($0) == true } ?? false
        return isDataKept ? .container(engine: engine, name: name, script: script) : .unknown
    }
}
