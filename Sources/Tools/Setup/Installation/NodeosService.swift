// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import POSIX
import Vocabulary

/// Where a machine's nodeos has its file, who runs it, and how it is restarted. What is nil is not known.
package struct NodeosService: Hashable, Sendable, Codable {
    struct Script: Hashable, Sendable, Codable {
        var path: String
        var argument: String?
        /// It changes to nodeos's user by itself.
        var isForRoot: Bool = false
        /// False in a stored record of a script that stays in the foreground, which a supervisor may run.
        var detaches: Bool = true
        /// The folder of the PATH in which it has found nodeos.
        var searchFolder: String?
    }

    enum Manager: Hashable, Sendable, Codable {
        /// `owner` is the user whose own service manager runs the unit.
        case unit(name: String?, owner: String?)
        case script(Script)
        /// The script makes the container anew. A stored record may lack it, and prodha then needs `--restart`.
        case container(engine: String, name: String, script: Script?)
        case unknown
    }

    /// A week, in seconds, because Podman before 4.7 cannot wait without a limit. nodeos writes its state when it ends.
    static let stopTimeout = 604_800

    /// Nothing is known. A machine without a record is taken to have the usual unit, if systemd knows that.
    var isAssumed = true
    var configFile: String? = "/etc/nodeos/config.ini"
    var dataFolder: String?
    /// The options for folders that stay on the command line, such as `blocks-dir`.
    var folderOptions: [String: String]?
    var user: String? = "nodeos"
    var manager = Manager.unit(name: "nodeos", owner: nil)
    /// The options that the operator must remove from the command line.
    var movedOptions: String?
    /// Set if nodeos runs in a container: those that its process has shown. A stored record may lack it, and the next one.
    var mounts: ContainerMounts?
    /// Its unit lets it write only to certain folders.
    var isConfined: Bool?

    /// Before anybody has looked at the machine.
    static let unseen: Self = Self(isAssumed: false, configFile: nil, user: nil, manager: .unknown)

    var unit: NodeosUnit? {
        if case .unit(let name?, let owner) = manager { NodeosUnit(name: name, owner: owner) } else { nil }
    }

    var script: Script? {
        switch manager {
        case .script(let script): script
        case .container(_, _, let script): script
        case .unit, .unknown: nil
        }
    }

    /// nodeos writes to both of its folders, so their owner is its user.
    private var ownFolder: String? { dataFolder ?? configFile?.parentFolder }

    /// The user of nodeos on this machine.
    var account: Account? {
        guard let user else { return ownFolder.flatMap(Account.init(owning:)) }
        // The user of a container need not exist here.
        return Account(named: user) ?? UInt32(user).map(Account.init(user:))
    }

    /// prodha knows the commands that restart nodeos.
    var isCertain: Bool { !isAssumed && configFile != nil && !start.isEmpty && script?.detaches != false }

    var isInContainer: Bool { if case .container = manager { true } else { mounts != nil } }

    /// Whether a restart could make nodeos's container anew. That cannot be ruled out for a script, or for a unit that runs a
    /// program such as Compose. Only a unit's `RootDirectory` or `RootImage` is known to stay.
    var mayReplaceContainer: Bool { systemUnit.flatMap { try? SystemdUnit.installed($0) }?.hasOwnRoot != true }

    /// Whether nodeos could use `NodeosFolders`. The installation can open only a named unit of the system for them.
    var seesNewFolders: Bool { !isInContainer && (isConfined != true || systemUnit != nil) }

    var systemUnit: String? { if case .unit(let name, nil) = manager { name } else { nil } }

    /// Stops nodeos so that its manager does not start it again. Empty if a signal does that.
    var halt: [ShellCommand] {
        if case .container(let engine, let name, _) = manager {
            return ["\(engine) stop -t \(Self.stopTimeout) \(name)"]
        }
        guard let unit else { return [] }
        // After a series of failed starts, systemd would refuse the next one.
        return [
            "\(unit.systemctl) stop \(unit.name)", "\(unit.systemctl) reset-failed \(unit.name) 2> /dev/null || true",
        ]
    }

    /// Starts a stopped nodeos as its operator does. Empty if that is not known.
    var start: [ShellCommand] {
        switch manager {
        case .unit, .unknown, .container(_, _, nil): unit.map { ["\($0.systemctl) restart \($0.name)"] } ?? []
        case .script(let script): [start(script)]
        case .container(let engine, let name, let script?):
            // With --rm, the container is gone already, or its name is free only when the engine has removed it.
            ["while \(engine) rm \(name) 2>&1 | grep -q 'in progress'; do sleep 1; done", start(script)]
        }
    }

    /// Makes systemd read a unit from which the operator has removed the moved options.
    var reload: [ShellCommand] { movedOptions == nil ? [] : unit.map { ["\($0.systemctl) daemon-reload"] } ?? [] }

    /// Fails before anything has changed, if nodeos could not be started again.
    var precondition: [ShellCommand] { script.map { ["ls \($0.path) > /dev/null"] } ?? [] }

    /// Ends nodeos for good. Nil if that is not known.
    var stop: ShellCommand? {
        switch manager {
        case .unit, .unknown: isAssumed ? nil : unit.map { "\($0.systemctl) disable --now \($0.name)" }
        case .script: configFile.map { "prodha stop-nodeos \($0)" }
        case .container: halt.first
        }
    }

    private func start(_ script: Script) -> ShellCommand {
        // Through bash, the script need not be executable.
        var run: ShellCommand = "bash ./\(script.path.lastPathPart)"
        if let argument = script.argument { run = "\(run) \(argument)" }
        if let folder = script.searchFolder { run = "PATH=$PATH:\(folder) \(run)" }
        let enter: ShellCommand = "cd \(script.path.parentFolder)"
        guard isInContainer, script.isForRoot else {
            // `su` fails for an unknown user, and must not fall back to root.
            let user: String = script.isForRoot ? "root" : account?.name ?? "unknown user"
            return "su - \(user) -s /bin/bash -c \(shell("\(enter) && \(run)"))"
        }
        // A login could lead the script to another engine than the one that has stopped the container. Its `~` must stay
        // the home folder in which it lies, or it would mount other folders.
        let home: ShellCommand = script.path.homeFolder.map { " && export HOME=\($0)" } ?? ""
        return "(\(enter)\(home) && \(run))"
    }
}
