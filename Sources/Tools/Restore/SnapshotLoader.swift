// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ChainFiles
import Checks
import CommandKit
import FoundationEssentials
import Glibc
import NodeosAPI
import POSIX
import Setup
import Vocabulary

/// Runs nodeos once with `--snapshot`, and ends it when it has a state. The operator's unit or script cannot do that: it
/// takes no further option, or has `--genesis-json`, which excludes this one.
///
/// This nodeos has no key, no producer and no link. So it neither signs nor votes, and never opens `safety.dat`.
struct SnapshotLoader {
    private static let interval = Duration.milliseconds(200)

    let launch: NodeosLaunch
    let options: EffectiveOptions
    let folder: RestoreFolder

    /// - Parameter data: nodeos's own data directory, below which it reads the trace API's ABIs.
    static func configuration(_ options: EffectiveOptions, data: String, socket: String) -> String {
        let lines = options.all.filter {
            NodeosLaunch.passes($0.name, $0.value) && $0.name != NodeosLaunch.replayOption
        }.map { option in
            switch option.name {
            // Locking needs the limits of nodeos's unit.
            case "database-map-mode" where option.value == "locked": "\(option.name) = heap"
            case "trace-rpc-abi":
                "\(option.name) = \(option.value.replacing(/=(?![\/{])/, with: "=\(data)/", maxReplacements: 1))"
            default: "\(option.name) = \(option.value)"
            }
        }
        let own = [
            "plugin = eosio::chain_api_plugin", "http-server-address =", "unix-socket-path = \(socket)",
            "p2p-listen-endpoint = 127.0.0.1:0", "state-history-endpoint = 127.0.0.1:0",
            // That is the default only with a producer, and Leap 4 refuses many other values if it has such threads.
            "read-only-threads = 0",
        ]
        return (lines + own).uniqued().joinedLines
    }

    /// The arguments with which a nodeos that has all other options uses only its own data directory, and little room.
    static func trialArguments(_ options: EffectiveOptions) -> [String] {
        let folders = options.all.filter {
            $0.name.hasSuffix("-dir") && $0.name != "protocol-features-dir" && !$0.value.isEmpty
                && NodeosLaunch.passes($0.name, $0.value)
        }
        return folders.map { "--\($0.name)=\($0.name)" }.uniqued() + [
            "--chain-state-db-size-mb=256", "--chain-state-db-guard-size-mb=8", "--database-map-mode=mapped",
            "--resource-monitor-not-shutdown-on-threshold-exceeded",
        ]
    }

    /// Also proves that the program can be run.
    func version() throws(CommandError) -> NodeosVersion? {
        let text = try launch.account.perform {
            MachineShell.output(of: "\(launch.program) --version 2> /dev/null", environment: launch.environment)
        }
        guard let text else {
            throw .usage("cannot run \(launch.program); give --nodeos-command the program and its arguments")
        }
        return NodeosVersion(text.trimmed)
    }

    /// The nodeos that an interrupted run has left at work.
    var process: NodeosProcess? { (try? NodeosProcess.all(reading: folder.configFile))?.first }

    /// A folder for nodeos's socket, whose path may have at most 107 bytes.
    static func newPlace() -> String { "/tmp/prodha-reinit-\(String(UInt64.random(in: 0 ... .max), radix: 36))" }

    func remove(place: String) { try? launch.account.perform { try FileManager.default.removeItem(atPath: place) } }

    /// A folder on the file system of nodeos's state. EOS VM OC maps a file there as executable, which /tmp often forbids.
    /// Nil if nodeos has no folder yet that its user may write.
    private func makeTrialFolder() -> String? {
        let parents = [
            options.layout(data: launch.dataFolder).state, launch.dataFolder, launch.dataFolder.parentFolder,
        ]
        return parents.map { "\($0)/prodha-trial" }.first { folder in
            // A killed command may have left it.
            remove(place: folder)
            return (try? launch.account.perform { mkdir(folder, 0o700) }) == 0
        }
    }

    /// Proves that nodeos starts with these options, on an empty chain in a temporary folder.
    func requireAcceptedOptions() throws(CommandError) {
        let place = Self.newPlace()
        let data = makeTrialFolder() ?? place
        // ^C must not leave that nodeos behind.
        Invocation.current.stopsOnInterrupt()
        defer {
            for folder in [place, data] { remove(place: folder) }
            Invocation.current.endsOnInterruptAgain()
        }
        let log = "\(place)/nodeos.log"
        let process = try start(
            config: "\(place)/config.ini", data: data, log: log, place: place, arguments: Self.trialArguments(options))
        let info = awaitAnswer(of: process, place: place, log: log, as: "trying the options")
        // Its data are of no use, and so neither is the wait for its orderly end.
        kill(-process.id, SIGKILL)
        Child(id: process.id).wait()
        guard !Invocation.current.isStopped else { throw .refused(.interrupted, "the command was interrupted") }
        guard info != nil else {
            throw .refused(
                .cannotRestartNodeos,
                "nodeos does not start with the options with which it would load the snapshot: \(Self.complaint(in: log))"
            )
        }
    }

    /// nodeos continues if this command ends.
    func begin(place: String) throws(CommandError) -> NodeosProcess {
        try start(
            config: folder.configFile, data: launch.dataFolder, log: folder.logFile, place: place,
            arguments: [
                "--snapshot", folder.snapshotFile.contains(" ") ? "\"\(folder.snapshotFile)\"" : folder.snapshotFile,
            ])
    }

    /// Returns what nodeos says when it has a state, or nil if it has ended. Loading takes up to an hour, and a replay of
    /// the block log longer, so only nodeos's own end limits the wait.
    func awaitLoad(by process: NodeosProcess, place: String) -> NodeosInfo? {
        awaitAnswer(of: process, place: place, log: folder.logFile, as: "loading")
    }

    /// The lines in which nodeos says why it has ended.
    static func complaint(in log: String) -> String {
        let file = try? OpenFile(reading: log)
        let tail = file.map { $0.bytes(at: $0.size - min($0.size, 64 << 10), count: 64 << 10) } ?? []
        let lines = String(decoding: tail, as: UTF8.self).split(whereSeparator: \.isNewline).map(\.trimmed)
        // Boost's exceptions have their text on one line, and nodeos's own on the line after the heading.
        let marker = "std::exception::what: "
        if let line = lines.first(where: { $0.hasPrefix(marker) }) {
            return printable(line.trimmingPrefix(marker).trimmed, limit: 600)
        }
        let start = lines.firstIndex { $0.prefix(20).contains("error") } ?? max(0, lines.count - 2)
        let texts = lines[start...].prefix(3).map { line in
            line.firstRange(of: "] ").map { line[$0.upperBound...].trimmed } ?? line
        }
        return texts.isEmpty ? "it has logged nothing" : printable(texts.joined(separator: " "), limit: 600)
    }

    private func start(config: String, data: String, log: String, place: String, arguments: [String])
        throws(CommandError)
        -> NodeosProcess
    {
        let replay = options.value(NodeosLaunch.replayOption) == nil ? [] : ["--\(NodeosLaunch.replayOption)"]
        let command = [launch.program, "--config-dir", launch.configFolder, "--config", config, "--data-dir", data]
        return try launch.account.perform {
            guard mkdir(place, 0o700) == 0 else { throw CommandError.cannotWrite(place, number: errno) }
            for file in [config, log] { unlink(file) }
            try NewFile.write(
                config, Array(Self.configuration(options, data: launch.dataFolder, socket: "\(place)/http").utf8))
            // The caller's working directory may be closed to nodeos's user.
            return NodeosProcess(
                id: try spawn(
                    ["env", "--chdir=\(data)"] + command + arguments + replay, environment: launch.environment,
                    isolation: .session,
                    output: .file(log, flags: O_WRONLY | O_CREAT | O_EXCL, mode: 0o640)
                ).id)
        }
    }

    private func awaitAnswer(of process: NodeosProcess, place: String, log: String, as step: String) -> NodeosInfo? {
        var (lines, last) = (GrowingFile(log, fromStart: true), "")
        let outcome = Poll(every: Self.interval).run { () -> Poll.Step<NodeosInfo?> in
            guard process.isRunning else { return .done(nil) }
            if let info = try? RunningNodeos.info(at: ServiceURL(unixSocket: "\(place)/http")) { return .done(info) }
            if let line = lines.takeLines().last { last = ": \(line.drop { $0 != "]" }.dropFirst().trimmed)" }
            return .waiting("nodeos is \(step)\(last)")
        }
        return outcome.value ?? nil
    }
}
