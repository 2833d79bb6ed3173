// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import POSIX
import Vocabulary

/// Where a machine's nodeos has its file, who runs it, and how it is restarted. What is nil is not known: the commands
/// then ask the machine, or use a variable that the operator must set.
package struct NodeosService: Hashable, Sendable, Codable {
    struct Script: Hashable, Sendable, Codable {
        var path: String
        var argument: String?
        /// It changes to nodeos's user by itself.
        var isForRoot: Bool
        /// It returns while nodeos runs.
        var detaches: Bool
    }

    enum Manager: Hashable, Sendable, Codable {
        /// `owner` is the user whose own service manager runs the unit.
        case unit(name: String?, owner: String?)
        case script(Script)
        /// The script makes the container anew. A stored record may lack it if no options had moved.
        case container(engine: String, name: String, script: Script?)
        case unknown
    }

    /// A week, in seconds, because Podman before 4.7 cannot wait without a limit. nodeos writes its state when it ends.
    static let stopTimeout = 604_800

    /// Setup has seen no script or unit.
    var isAssumed = true
    var configFile: String? = "/etc/nodeos/config.ini"
    var dataFolder: String?
    /// The options for folders that stay on the command line, such as `blocks-dir`.
    var folderOptions: [String: String]?
    var user: String? = "nodeos"
    var manager = Manager.unit(name: "nodeos", owner: nil)
    /// The options that the operator must remove from the command line.
    var movedOptions: String?
    /// Set if nodeos runs in a container: those that its script shows. A stored record may lack it, and the next one.
    var mounts: ContainerMounts?
    /// Its unit lets it write only to certain folders.
    var isConfined: Bool?

    var script: Script? {
        switch manager {
        case .script(let script): script
        case .container(_, _, let script): script
        case .unit, .unknown: nil
        }
    }

    /// nodeos writes to both of its folders, so their owner is its user.
    private var ownFolder: String? { dataFolder ?? configFile?.parentFolder }
    private var target: ShellCommand { configFile.map { "\($0)" } ?? #""${NODEOS_CONFIG:?}""# }

    /// The user of nodeos on this machine.
    var account: Account? {
        guard let user else { return ownFolder.flatMap(Account.init(owning:)) }
        // The user of a container need not exist here.
        return Account(named: user) ?? UInt32(user).map(Account.init(user:))
    }

    var owner: ShellCommand {
        if let user { return "\(user)" }
        guard let ownFolder else { return #""${NODEOS_USER:?}""# }
        // Only `su` needs a name, which the user of a container may not have.
        return "\"$(stat -Lc \(script?.isForRoot == false ? "%U" : "%u") \(ownFolder))\""
    }

    /// The commands need no variable and no decision of the operator, so prodha may run them.
    var isCertain: Bool { !isAssumed && configFile != nil && stop != nil && script?.detaches != false }

    var isInContainer: Bool { if case .container = manager { true } else { mounts != nil } }

    /// Whether a restart could make nodeos's container anew. That cannot be ruled out for a script, or for a unit that runs a
    /// program such as Compose. Only a unit's `RootDirectory` or `RootImage` is known to stay.
    var mayReplaceContainer: Bool { (try? definition()).flatMap { StartScript($0).unit }?.hasOwnRoot != true }

    /// Whether nodeos could use `NodeosFolders`. The installation can open only a named unit of the system for them.
    var seesNewFolders: Bool { !isInContainer && (isConfined != true || systemUnit != nil) }

    /// The same for a record of any version. A unit that starts a container has no user with a name.
    var canUseNewFolder: Bool {
        guard seesNewFolders else { return false }
        guard case .unit = manager else { return true }
        return user.map { UInt32($0) == nil } ?? false
    }

    var systemUnit: String? { if case .unit(let name, nil) = manager { name } else { nil } }

    /// Stops nodeos so that its manager does not start it again. Empty if a signal does that.
    var halt: [ShellCommand] {
        switch manager {
        case .unit(let name?, let owner):
            // After a series of failed starts, systemd would refuse the next one.
            let systemctl = Self.systemctl(of: owner)
            return ["\(systemctl) stop \(name)", "\(systemctl) reset-failed \(name) 2> /dev/null || true"]
        case .container(let engine, let name, _): return ["\(engine) stop -t \(Self.stopTimeout) \(name)"]
        case .unit, .script, .unknown: return []
        }
    }

    /// Starts a stopped nodeos as its operator does.
    var start: [ShellCommand] {
        switch manager {
        case .unit(let name, let owner): ["\(Self.systemctl(of: owner)) restart \(Self.unit(name))"]
        case .script(let script): [start(script)]
        case .container(let engine, let name, let script?):
            // With --rm, the container is gone already, or its name is free only when the engine has removed it.
            ["while \(engine) rm \(name) 2>&1 | grep -q 'in progress'; do sleep 1; done", start(script)]
        case .container(let engine, let name, nil): ["\(engine) start \(name)"]
        case .unknown: [#"sh -c "${NODEOS_RESTART:?}""#]
        }
    }

    /// Makes systemd read a unit from which the operator has removed the moved options.
    var reload: [ShellCommand] {
        guard case .unit(_, let owner) = manager, movedOptions != nil else { return [] }
        return ["\(Self.systemctl(of: owner)) daemon-reload"]
    }

    /// The user whose own service manager runs nodeos.
    var unitOwner: String? { if case .unit(_, let owner) = manager { owner } else { nil } }

    /// The unit with its drop-ins, or the script, as it is now on this machine.
    func definition() throws(CommandError) -> InputFile {
        if let script { return try InputFile(reading: script.path) }
        guard case .unit(let name?, let owner) = manager else { throw .usage("setup has recorded none") }
        // systemd refuses `cat` for a user's unit.
        let show: ShellCommand = "\(Self.systemctl(of: owner)) show -p FragmentPath -p DropInPaths \(name)"
        let answer = MachineShell.output(of: "\(show) 2>&1 || true") ?? ""
        let properties = SystemdUnit.settings(in: answer)
        guard let fragment = properties.first(where: { $0.name == "FragmentPath" })?.value else {
            throw .usage("`\(show)` has failed: \(answer.prefix { !$0.isNewline })")
        }
        guard !fragment.isEmpty else { throw .usage("systemd knows no unit \(name)") }
        let dropIns = properties.first { $0.name == "DropInPaths" }?.value.split(separator: " ").map(String.init) ?? []
        let texts = try ([fragment] + dropIns).map(InputFile.init(reading:)).map(\.text)
        // The file of a template lacks the instance.
        return InputFile(name: "\(fragment.parentFolder)/\(name).service", text: texts.joined(separator: "\n"))
    }

    /// What the operator must know or do before the commands.
    var remarks: [String] {
        var lines: [String] = []
        if let movedOptions { lines.append("First remove \(movedOptions) from nodeos's command line.") }
        if configFile == nil { lines.append("Set NODEOS_CONFIG to the path of nodeos's config.ini.") }
        if user == nil {
            lines.append(
                ownFolder.map { "The user of nodeos is taken to be the owner of \($0)." }
                    ?? "Set NODEOS_USER to the user of nodeos.")
        }
        if case .unit(nil, _) = manager { lines.append("Set NODEOS_UNIT to the name of nodeos's unit.") }
        if manager == .unknown { lines.append("Set NODEOS_RESTART to the command that restarts nodeos.") }
        if script?.detaches == false {
            lines.append(
                "The script keeps nodeos in the foreground. If a supervisor runs it, restart nodeos with that instead.")
        }
        return lines
    }

    /// Fails before anything has changed, if nodeos could not be started again.
    var precondition: [ShellCommand] { script.map { ["ls \($0.path) > /dev/null"] } ?? [] }

    /// An unchanged file is left alone, and gets no further backup. A backup has the old file's keys, and its mode.
    func install(_ file: String) -> [ShellCommand] {
        [
            "install -C --backup=numbered -m 600 -o \(owner) \(file) \(target)",
            "find \(target)* -maxdepth 0 -type f -name '*~' -exec chmod 600 {} +",
        ]
    }

    /// For the operator to run.
    /// - Parameter wait: stands before the command that stops nodeos.
    func restart(after wait: ShellCommand) -> [ShellCommand] {
        let stopping: [ShellCommand] =
            switch manager {
            case .script: ["prodha stop-nodeos \(target)"]
            case .container: halt
            case .unit, .unknown: []
            }
        let commands = stopping + start
        return reload + ["\(wait)\(commands[0])"] + commands.dropFirst()
    }

    /// Nil if it is not known.
    var stop: ShellCommand? {
        switch manager {
        case .unit(let name?, let owner): "\(Self.systemctl(of: owner)) disable --now \(name)"
        case .script where configFile != nil: "prodha stop-nodeos \(target)"
        case .container: halt.first
        default: nil
        }
    }

    static func systemctl(of owner: String?) -> ShellCommand {
        owner.map { "systemctl --user -M \($0)@" } ?? "systemctl"
    }
    private static func unit(_ name: String?) -> ShellCommand { name.map { "\($0)" } ?? #""${NODEOS_UNIT:?}""# }

    private func start(_ script: Script) -> ShellCommand {
        // Through bash, the script need not be executable.
        var run: ShellCommand = "bash ./\(script.path.lastPathPart)"
        if let argument = script.argument { run = "\(run) \(argument)" }
        if !script.detaches { run = "setsid -f \(run) < /dev/null 2>&1 | setsid -f logger -t nodeos > /dev/null 2>&1" }
        let enter: ShellCommand = "cd \(script.path.parentFolder)"
        guard isInContainer, script.isForRoot else {
            return Self.login(as: script.isForRoot ? "root" : owner, running: shell("\(enter) && \(run)"))
        }
        // A login could lead the script to another engine than the one that has stopped the container. Its `~` must stay
        // what setup has taken it for, or it would mount other folders.
        let home: ShellCommand = script.path.homeFolder.map { " && export HOME=\($0)" } ?? ""
        return "(\(enter)\(home) && \(run))"
    }

    static func login(as user: ShellCommand, running command: String) -> ShellCommand {
        "su - \(user) -s /bin/bash -c \(command)"
    }
}
