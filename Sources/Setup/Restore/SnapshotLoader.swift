// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ChainFiles
import Checks
import FoundationEssentials
import NodeosAPI
import Operations
import POSIX
import Vocabulary

/// Runs nodeos once with `--snapshot`, and ends it when it has a state. The operator's unit or script cannot do that: it
/// takes no further option, or has `--genesis-json`, which excludes this one.
///
/// This nodeos has no key, no producer and no link. So it neither signs nor votes, and never opens `safety.dat`.
struct SnapshotLoader {
    /// The beginnings of the options that it does not get.
    private static let withheld = [
        "allowed-connection", "enable-stale-production", "http", "p2p-", "peer-", "private-key", "producer-name",
        "prometheus-", "signature-provider", "state-history-endpoint", "state-history-unix-socket-path",
        "unix-socket-path", "vote-threads",
    ]
    private static let withheldPlugins = ["net_", "producer_", "prometheus_", "test_control"]
    /// The one option of the command line that no file can have, and that the state history needs.
    private static let replayOption = "disable-replay-opts"
    private static let interval = Duration.milliseconds(200)

    let launch: NodeosLaunch

    /// Has the snapshot, and the file and the log of that nodeos. A restore that succeeds removes it.
    var folder: String { "\(launch.dataFolder)/prodha-reinit" }
    var snapshotFile: String { "\(folder)/snapshot.bin" }
    private var configFile: String { "\(folder)/config.ini" }
    private var logFile: String { "\(folder)/nodeos.log" }

    static func passes(_ name: String, _ value: String) -> Bool {
        if name == "plugin" { return !withheldPlugins.contains { value.contains("::\($0)") } }
        return name == replayOption
            || !NodeosCommandLine.ownNames.contains(name) && !withheld.contains(where: name.hasPrefix)
    }

    static func configuration(_ settings: [NodeosLaunch.Option], socket: String) -> String {
        let lines = settings.filter { passes($0.name, $0.value) && $0.name != replayOption }.map { option in
            // Locking needs the limits of nodeos's unit.
            "\(option.name) = \(option.name == "database-map-mode" && option.value == "locked" ? "heap" : option.value)"
        }
        let own = [
            "plugin = eosio::chain_api_plugin", "http-server-address =", "unix-socket-path = \(socket)",
            "p2p-listen-endpoint = 127.0.0.1:0", "state-history-endpoint = 127.0.0.1:0",
        ]
        return (lines + own).uniqued().joinedLines
    }

    /// Also proves that the program can be run.
    func version() throws(CommandError) -> NodeosVersion? {
        let text = try launch.account.perform { MachineShell.output(of: "\(launch.program) --version 2> /dev/null") }
        guard let text else {
            throw .usage("cannot run \(launch.program); give --nodeos-command the program and its arguments")
        }
        return NodeosVersion(text.trimmed)
    }

    /// Ends the nodeos of an interrupted restore, and leaves an empty folder.
    func reset() throws(CommandError) {
        for process in (try? NodeosProcess.all(reading: configFile)) ?? [] { try process.stop() }
        if mkdir(launch.dataFolder, 0o755) == 0 {
            _ = lchown(launch.dataFolder, launch.account.user, launch.account.group)
        }
        try launch.account.perform {
            removeFolder()
            guard mkdir(folder, 0o750) == 0 || errno == EEXIST else {
                throw CommandError.cannotWrite(folder, number: errno)
            }
        }
    }

    func remove() { try? launch.account.perform(removeFolder) }

    private func removeFolder() {
        for file in [snapshotFile, configFile, logFile] { unlink(file) }
        rmdir(folder)
    }

    /// Returns what nodeos said before it ended. A replay of the block log can take hours, so only nodeos's own end
    /// limits the wait.
    func load(_ settings: [NodeosLaunch.Option], progress: (String) -> Void) throws(CommandError) -> NodeosInfo {
        // The path of a socket has at most 107 bytes.
        let place = "/tmp/prodha-reinit-\(String(UInt64.random(in: 0 ... .max), radix: 36))"
        let socket = "\(place)/http"
        defer { try? launch.account.perform { _ = (unlink(socket), rmdir(place)) } }
        let replay = settings.contains { $0.name == Self.replayOption } ? ["--\(Self.replayOption)"] : []
        let command = [
            launch.program, "--config-dir", launch.configFolder, "--config", configFile, "--data-dir",
            launch.dataFolder,
            "--snapshot", snapshotFile,
        ]
        var environment = Invocation.current.environment.filter { ["PATH", "LD_LIBRARY_PATH"].contains($0.key) }
        environment["HOME"] = launch.account.home
        let job = try launch.account.perform {
            guard mkdir(place, 0o700) == 0 else { throw CommandError.cannotWrite(place, number: errno) }
            try NewFile.write(configFile, Array(Self.configuration(settings, socket: socket).utf8))
            // The caller's working directory may be closed to nodeos's user.
            return MachineShell.Job(
                id: try spawn(
                    ["env", "--chdir=\(launch.dataFolder)"] + command + replay, environment: environment,
                    isolation: .session, output: .file(logFile, flags: O_WRONLY | O_CREAT | O_EXCL, mode: 0o640)))
        }
        var log = GrowingFile(logFile, fromStart: true)
        let failure = CommandError.halfway("nodeos could not load the snapshot; \(logFile) says why")
        while job.result() == nil {
            if let info = try? RunningNodeos.info(at: ServiceURL(unixSocket: socket)) {
                progress("nodeos writes its state")
                try NodeosProcess(id: job.id).stop()
                // Its other threads may still be ending.
                var status: Int32 = -1
                guard waitpid(job.id, &status, 0) == job.id, status == 0 else { throw failure }
                return info
            }
            if let line = log.takeLines().last { progress("nodeos: \(line.drop { $0 != "]" }.dropFirst().trimmed)") }
            Pause.until(.now + Self.interval)
        }
        throw failure
    }
}
