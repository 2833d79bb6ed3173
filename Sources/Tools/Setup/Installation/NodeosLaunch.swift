// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import CommandKit
import FoundationEssentials
import Glibc
import POSIX
import Vocabulary

/// How the operator's nodeos is run: enough to find its data, and to run it once with a snapshot.
package struct NodeosLaunch: Hashable, Codable {
    package var program: String
    package var configFolder: String
    package var dataFolder: String
    package var account: Account
    /// Those of the command line that the run with a snapshot gets. None of them has a key.
    package var options: [NodeosOption]
    /// The values of `NodeosLaunch.variables`. A stored restore may have none.
    private var variables: [String: String]?

    /// For the run with a snapshot. The caller's own variables serve where nodeos's start shows none.
    package var environment: [String: String] {
        var environment = Invocation.current.environment.filter { Self.variables.contains($0.key) }
        environment.merge(variables ?? [:]) { own, ofNodeos in "\(ofNodeos):\(own)" }
        // The user of a container has no home on the machine.
        environment["HOME"] = account.home ?? dataFolder
        return environment
    }

    /// Those that decide which program and which libraries are run.
    static let variables: [String] = ["PATH", "LD_LIBRARY_PATH"]
    /// The beginnings of the options that the run with a snapshot does not get.
    private static let withheld = [
        "allowed-connection", "enable-stale-production", "http", "p2p-", "peer-", "private-key", "producer-name",
        "prometheus-", "read-only-threads", "signature-provider", "state-history-endpoint",
        "state-history-unix-socket-path",
        "unix-socket-path", "vote-threads",
    ]
    private static let withheldPlugins = ["net_", "producer_", "prometheus_", "test_control"]
    /// The one option of the command line that no file can have, and that the state history needs.
    package static let replayOption = "disable-replay-opts"
    private static let remedy = "give --nodeos-command the program and its arguments, as `ps -o args=` shows them"

    /// Whether the run with a snapshot gets this option.
    package static func passes(_ name: String, _ value: String) -> Bool {
        if name == "plugin" { return !withheldPlugins.contains { value.contains("::\($0)") } }
        return name == replayOption
            || !NodeosCommandLine.ownNames.contains(name) && !withheld.contains(where: name.hasPrefix)
    }

    /// Asks the running nodeos, or else takes what it has last shown, or what systemd knows.
    /// - Parameters:
    ///   - command: the operator's word, which comes first.
    ///   - earlier: what an interrupted run has found, before it stopped nodeos.
    package static func find(_ files: PeerFiles, command: String?, earlier: Self?) throws(CommandError) -> Self {
        if let container = files.container {
            if command == nil, let earlier { return earlier }
            return try outside(container, files, command: command)
        }
        let running: NodeosRun? = try NodeosProcess.all(reading: files.nodeos.name).first?.run
        if let command {
            let account: Account? = running?.account ?? earlier?.account ?? files.start.account
            let launch = try Self(command: command, files, account: account)
            if files.start.account == nil, files.service?.isCertain != true { try launch.requireFolders(files) }
            return launch
        }
        if let running { return try Self(running, file: files.nodeos.name) }
        if let known = earlier ?? files.start.launch { return known }
        guard let run = files.service?.unit.flatMap(NodeosRun.init) else {
            throw .usage("prodha has not seen this nodeos run, and no unit shows its arguments; \(remedy)")
        }
        return try Self(run, file: files.nodeos.name)
    }

    /// A program of the machine, with the container's folders.
    /// - Parameter command: the program alone, or with the container's arguments, or with paths of the machine.
    private static func outside(_ container: NodeosContainer, _ files: PeerFiles, command: String?) throws(CommandError)
        -> Self
    {
        guard let command else {
            throw .usage(
                "nodeos runs in a container, and a program outside it must load the snapshot; give --nodeos-command a nodeos "
                    + "of the same build on this machine")
        }
        let named =
            try NodeosRun(command, option: "--nodeos-command").line.value(of: "data-dir") ?? container.dataFolder
        var (container, text) = (container, command)
        if named == container.dataFolder {
            guard let data = container.dataOnMachine, let file = files.nodeos.path else {
                throw .refused(
                    .cannotRestartNodeos,
                    "nodeos runs in a container, and where its data directory is on this machine is not known; give "
                        + "--nodeos-command the program, with --config-dir and --data-dir as paths of this machine")
            }
            text += shell(" --config-dir \(file.parentFolder) --config \(file) --data-dir \(data)")
        } else if named != container.dataOnMachine {
            // The operator knows better, so the folders below it are not where they were either.
            container.dataFolder = nil
        }
        var launch = try Self(command: text, files, account: files.start.account)
        let given = launch.options.filter { !container.options.contains($0) }
        let folders = try container.foldersOnMachine(file: files.nodeos.text, except: given.map(\.name))
        let replaced = (given + folders).map(\.name).filter { $0 != "plugin" }
        launch.options = container.options.filter { !replaced.contains($0.name) } + given + folders
        // Without the mounts, a folder below the data directory may be the empty place of another one.
        let layout = EffectiveOptions(file: files.nodeos.text, commandLine: launch.options).layout(
            data: launch.dataFolder)
        if container.dataFolder == nil, !replaced.contains("blocks-dir"), access(layout.stateFile, F_OK) == 0,
            fileNames(in: layout.blocks).isEmpty
        {
            throw .refused(
                .cannotRestartNodeos,
                "nodeos runs in a container, and has a state, but \(layout.blocks) is empty; add --blocks-dir with the path of "
                    + "its blocks on this machine to --nodeos-command")
        }
        return launch
    }

    /// For a stopped nodeos of which nothing shows whether it runs in a container. If it has run, its folders exist.
    private func requireFolders(_ files: PeerFiles) throws(CommandError) {
        let layout = EffectiveOptions(file: files.nodeos.text, commandLine: options).layout(data: dataFolder)
        func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }
        guard exists(layout.stateFile) || exists("\(layout.blocks)/blocks.log") else { return }
        // A reboot empties a tmpfs such as /dev/shm.
        let isVolatile = layout.state.parentFolder != "/" && exists(layout.state.parentFolder)
        let missing = layout.watched.first {
            !$0.isWithin(dataFolder) && !exists($0) && !($0 == layout.state && isVolatile)
        }
        guard let missing else { return }
        throw .refused(
            .cannotRestartNodeos,
            "nodeos has run, but its folder \(missing) is not on this machine. If that is a path of a container, add its option "
                + "with the path on this machine to --nodeos-command, as in --blocks-dir /srv/blocks; otherwise make the folder"
        )
    }

    private init(command: String, _ files: PeerFiles, account: Account?) throws(CommandError) {
        var run: NodeosRun = try NodeosRun(command, option: "--nodeos-command")
        let user: String? = files.service?.isAssumed == false ? files.service?.user : nil
        run.account = account ?? user.flatMap(Account.init(named:))
        (run.workingFolder, run.home) = (FileManager.default.currentDirectoryPath, run.account?.home)
        if let name = run.program, !name.contains("/") {
            run.program = MachineShell.output(of: "command -v \(name)")?.trimmed
        }
        try self.init(run, file: files.nodeos.name)
    }

    /// - Parameter file: the `config.ini` of the nodeos that is meant.
    init(_ run: NodeosRun, file: String) throws(CommandError) {
        guard let program = run.program?.resolved(in: run.workingFolder) else {
            throw .usage("the program of nodeos is not known; \(Self.remedy), with its whole path")
        }
        guard let data = run.dataFolder, let config = run.configFolder,
            let account = run.account ?? Account(owning: data) ?? Account(owning: file)
        else { throw .usage("the folders of nodeos are not known; \(Self.remedy)") }
        // Otherwise these may be the data of another chain.
        guard let own = run.configFile, NodeosProcess.identity(of: own) == NodeosProcess.identity(of: file) else {
            throw .usage("the command that starts nodeos does not name \(file); \(Self.remedy)")
        }
        (self.program, configFolder, dataFolder, self.account) = (program, config, data, account)
        (options, variables) = (run.line.options.filter { Self.passes($0.name, $0.value) }.uniqued(), run.variables)
    }
}
