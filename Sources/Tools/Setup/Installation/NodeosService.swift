// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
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
        /// With the script, if that must make the container anew.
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

    private var script: Script? {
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
    var account: Account? { if let user { Account(named: user) } else { ownFolder.flatMap(Account.init(owning:)) } }

    private var owner: ShellCommand {
        if let user { return "\(user)" }
        guard let ownFolder else { return #""${NODEOS_USER:?}""# }
        // Only `su` needs a name, which the user of a container may not have.
        return "\"$(stat -Lc \(script?.isForRoot == false ? "%U" : "%u") \(ownFolder))\""
    }

    /// The commands need no variable and no decision of the operator, so prodha may run them.
    var isCertain: Bool { !isAssumed && configFile != nil && stop != nil && script?.detaches != false }

    /// Restarts a nodeos whose command line stays as it is.
    package var laterRestart: [ShellCommand] {
        var service = self
        service.movedOptions = nil
        if case .container(let engine, let name, _) = manager {
            service.manager = .container(engine: engine, name: name, script: nil)
        }
        return service.precondition + service.restart(after: "")
    }

    /// Stops nodeos so that its manager does not start it again. Empty if a signal does that.
    package var halt: [ShellCommand] {
        switch manager {
        case .unit(let name?, let owner):
            // After a series of failed starts, systemd would refuse the next one.
            let systemctl = Self.systemctl(of: owner)
            return ["\(systemctl) stop \(name)", "\(systemctl) reset-failed \(name) 2> /dev/null || true"]
        case .container(let engine, let name, _): return ["\(engine) stop -t \(Self.stopTimeout) \(name)"]
        case .unit, .script, .unknown: return []
        }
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
    package var precondition: [ShellCommand] { script.map { ["ls \($0.path) > /dev/null"] } ?? [] }

    /// An unchanged file is left alone, and gets no further backup.
    func install(_ file: String) -> ShellCommand { "install -C --backup=numbered -m 600 -o \(owner) \(file) \(target)" }

    /// - Parameter wait: stands before the command that stops nodeos.
    func restart(after wait: ShellCommand) -> [ShellCommand] {
        switch manager {
        case .unit(let name, let owner):
            let systemctl = Self.systemctl(of: owner)
            let reload: [ShellCommand] = movedOptions == nil ? [] : ["\(systemctl) daemon-reload"]
            return reload + ["\(wait)\(systemctl) restart \(Self.unit(name))"]
        case .script(let script): return ["\(wait)prodha stop-nodeos \(target)", start(script)]
        case .container(let engine, let name, nil): return ["\(wait)\(engine) restart -t \(Self.stopTimeout) \(name)"]
        case .container(let engine, let name, let script?):
            return ["\(wait)\(engine) stop -t \(Self.stopTimeout) \(name)", "\(engine) rm -f \(name)", start(script)]
        case .unknown: return [#"\#(wait)sh -c "${NODEOS_RESTART:?}""#]
        }
    }

    /// Nil if it is not known.
    var stop: ShellCommand? {
        switch manager {
        case .unit(let name?, let owner): "\(Self.systemctl(of: owner)) disable --now \(name)"
        case .script where configFile != nil: "prodha stop-nodeos \(target)"
        case .container(let engine, let name, _): "\(engine) stop -t \(Self.stopTimeout) \(name)"
        default: nil
        }
    }

    private static func systemctl(of owner: String?) -> ShellCommand {
        owner.map { "systemctl --user -M \($0)@" } ?? "systemctl"
    }
    private static func unit(_ name: String?) -> ShellCommand { name.map { "\($0)" } ?? #""${NODEOS_UNIT:?}""# }

    private func start(_ script: Script) -> ShellCommand {
        // Through bash, the script need not be executable.
        var run: ShellCommand = "bash ./\(script.path.lastPathPart)"
        if let argument = script.argument { run = "\(run) \(argument)" }
        if !script.detaches { run = "setsid -f \(run) < /dev/null 2>&1 | setsid -f logger -t nodeos > /dev/null 2>&1" }
        let user: ShellCommand = script.isForRoot ? "root" : owner
        return Self.login(as: user, running: shell("cd \(script.path.parentFolder) && \(run)"))
    }

    static func login(as user: ShellCommand, running command: String) -> ShellCommand {
        "su - \(user) -s /bin/bash -c \(command)"
    }
}
