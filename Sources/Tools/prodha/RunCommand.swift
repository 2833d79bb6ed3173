// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Configuration
import Glibc
import PeerDaemon
import Setup

struct RunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run one peer of a group.",
        discussion: """
            Takes EOSIO-Taurus's producer-ha-config file as it is. Runs in the foreground and logs to standard error. \
            SIGTERM hands leadership to another peer and ends; SIGHUP reads the file again; SIGUSR1 reopens the file \
            that standard error goes to, for log rotation.

            Example:
              prodha run --config group.yaml --self 1 --data-dir /var/lib/prodha/1


            """
                + OutcomeKind.help(
                    [.usage],
                    own: [
                        .done: "after SIGTERM or SIGINT",
                        .cannotWrite: "a disk that failed, data that is damaged, or a directory that cannot be opened",
                        .badConfiguration:
                            "wrong configuration, a --self that contradicts the file, data of another peer, of a group of another shape or of a newer version, settings that this version cannot honour, or a peer that was removed from its group",
                    ],
                    further: [
                        70: "an internal error, please report it with the output",
                        75:
                            "data in use by another process, a nodeos that another prodha of this machine guards, or an address that cannot be listened on",
                    ]))

    @Option(
        help: ArgumentHelp(
            "The configuration file, JSON or YAML. Default: /etc/prodha/group.yaml or group.json.", valueName: "file"),
        completion: .configurationFile)
    var config: String?

    @Option(
        name: .customLong("self"),
        help: ArgumentHelp(
            "This peer's id, if the file has no `self`. A group's name instead selects /etc/prodha/NAME/group.yaml.",
            valueName: "id"), completion: .peers)
    var instance: String?

    private var selfID: Int? { instance.flatMap { Int($0) } }

    @Option(
        help: ArgumentHelp(
            "The data directory, created if missing; overrides `data_dir` in the file.", valueName: "directory"),
        completion: .directory)
    var dataDir: String?

    /// For tests: lets `PRODHA_HALT_AT` suspend the peer. A debug build always allows that.
    @Flag(help: .private)
    var allowTestHalt = false

    /// For prodha-ports@.service: only keeps the ports that this file lists.
    @Option(help: .private)
    var reservePorts: String?

    /// A variable that a service has inherited by accident must not be able to stop a producer.
    private var environment: [String: String] {
        var environment = Invocation.current.environment
        #if !DEBUG
            if !allowTestHalt { environment["PRODHA_HALT_AT"] = nil }
        #endif
        return environment
    }

    /// Loads the configuration and prints its diagnostics. Returns nil if it has errors.
    func load() throws -> Configuration? { load(try file()) }

    private var overrides: ConfigurationLoader.Overrides {
        var overrides: ConfigurationLoader.Overrides = .init(selfID: selfID, dataDirectory: dataDir)
        overrides.refusesOtherSelf = true
        return overrides
    }

    func file() throws -> String {
        guard let name = instance, selfID == nil else { return try config ?? usualFile() }
        return try groupFile(named: name, unless: config)
    }

    func run() throws {
        if let reservePorts { return try PortReservation.hold(recordedIn: reservePorts, environment: environment) }
        let file: String
        // An error about a group's name repeats that argument, so `Prodha.report` must scrub it.
        do { file = try self.file() } catch let error as ValidationError where instance == nil || selfID != nil {
            throw ExitCode(CommandError.usage("\(error). See prodha run --help").report(isJSON: false))
        }
        guard let configuration = load(file) else { throw ExitCode.badConfiguration }
        let code = Daemon.run(
            configuration, environment: environment, versions: Build.versions, overrides: overrides,
            service: { NodeosServiceFacts(beside: file) }, reload: { load(file) })
        throw ExitCode(code)
    }

    private func load(_ file: String) -> Configuration? {
        let result = ConfigurationLoader.load(
            file: file, overrides: overrides,
            environment: Invocation.current.environment, tlsCheck: TLSFilesCheck.checkForRunning)
        let ofUnit = ServiceSandbox.ofThisProcess?.finding(in: file, overrides: overrides)
        for finding in result.diagnostics + [ofUnit].compactMap(\.self) {
            Invocation.current.sink.writeError(line: "\(finding)")
        }
        return result.configuration
    }
}
