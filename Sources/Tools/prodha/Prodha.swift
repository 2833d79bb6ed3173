// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The executable: one small file per command, no logic.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Operations
import Vocabulary

@main
struct Prodha: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "prodha",
        abstract: "High availability for block producers of EOSIO-style chains.",
        discussion: """
            Several machines share one producer key, each with a nodeos and a prodha peer. One of them produces at a \
            time, and another takes over when it fails, without double signing. Begin with `prodha status`. The manual is \
            in /usr/share/doc/prodha; during an outage, read troubleshooting.md there.

            On a machine of the group, commands find the peers and their credentials in /etc/prodha/group.yaml or \
            group.json. From elsewhere, give --config a copy of that file, or --peer one API or more, as host:port, \
            https://host:port or unix:/path; the other peers are learnt from them. For https, --cacert names the CA, by \
            default api.tls.ca_file or else the system's CAs, and --cert and --key are your own certificate. The variables \
            PRODHA_CONFIG, PRODHA_PEER, PRODHA_CACERT, PRODHA_CERT and PRODHA_KEY take the place of these options, and \
            PRODHA_TOKEN has the token. --timeout limits the wait for each peer: 2, 2s or 500ms, up to 300s.
            """,
        version: Build.title,
        groupedSubcommands: [
            CommandGroup(
                name: "Inspection",
                subcommands: [
                    StatusCommand.self, DoctorCommand.self, HistoryCommand.self, LogCommand.self, FindCommand.self,
                    BundleCommand.self, ConsoleCommand.self,
                ]),
            CommandGroup(
                name: "Maintenance",
                subcommands: [
                    RestartCommand.self, TransferCommand.self, MaintenanceCommand.self, PauseCommand.self,
                    ResumeCommand.self, SnapshotCommand.self,
                ]),
            CommandGroup(
                name: "Failover and recovery",
                subcommands: [
                    ReinitCommand.self, FailoverCommand.self, ConfirmCommand.self, DiscardLossCommand.self,
                    SurviveCommand.self, RejoinCommand.self,
                ]),
            CommandGroup(
                name: "Setup",
                subcommands: [
                    SetupCommand.self, ValidateCommand.self, ActivateCommand.self, DeactivateCommand.self,
                    ConfigCommand.self, MemberCommand.self, RegionCommand.self, TokenCommand.self, KeyCommand.self,
                    CertificateCommand.self,
                ]),
            CommandGroup(name: "Evaluation", subcommands: [DemoCommand.self, BenchCommand.self]),
            CommandGroup(
                name: "Service",
                subcommands: [
                    RunCommand.self, ReloadCommand.self, AfterTurnCommand.self, StopNodeosCommand.self,
                    ServeRequestCommand.self,
                ]),
        ]
    )

    static func main() {
        let arguments = ProgramArguments.own
        var isJSON: Bool = asksForJSON(arguments)
        do {
            if let mistake = unknownCommand(in: arguments) { throw ExitCode(mistake.report(isJSON: isJSON)) }
            var command = try parseAsRoot(arguments)
            isJSON = (command as? any Command)?.printsErrorsAsJSON == true
            try command.run()
        } catch {
            let end = report(error, among: arguments, isJSON: isJSON)
            if exitCode(for: end) == .usage { Invocation.current.hintAtPasting(in: arguments, isJSON: isJSON) }
            exit(withError: end)
        }
    }

    /// For a command line that cannot be parsed.
    private static func asksForJSON(_ arguments: [String]) -> Bool {
        let words: [Substring] = arguments.prefix { $0 != "--" }.flatMap { $0.split(separator: "=", maxSplits: 1) }
        return zip(words, words.dropFirst()).contains { ["-o", "--output"].contains($0) && $1 == "json" }
    }

    /// ArgumentParser repeats an argument that it cannot use, which may be a secret or have control characters. So this
    /// function writes the message of a failure, and returns only the exit code.
    private static func report(_ error: any Error, among arguments: [String], isJSON: Bool) -> any Error {
        var text = fullMessage(for: error)
        guard exitCode(for: error) != .success, !text.isEmpty else { return error }
        let values = arguments.map {
            $0.hasPrefix("--") && $0.contains("=") ? String($0.drop { $0 != "=" }.dropFirst()) : $0
        }
        func clean(_ message: String) -> String {
            values.filter { !$0.isEmpty }.reduce(message) { $0.replacing($1, with: Scrubber.quotable($1)) }
        }
        if isJSON, exitCode(for: error) == .usage {
            return ExitCode(CommandError.usage(clean(message(for: error))).report(isJSON: true))
        }
        text = clean(text)
        // Otherwise all line breaks in the message are ArgumentParser's own.
        if !arguments.allSatisfy(\.isPrintable) {
            let mistake = clean(message(for: error))
            text = text.replacing(mistake, with: printable(mistake, limit: .max))
        }
        Invocation.current.sink.writeError(text + "\n")
        return exitCode(for: error)
    }
}

extension ExitCode {
    /// The exit codes of the operator commands. The daemon declares those of `run`.
    static let degraded: ExitCode = ExitCode(OutcomeKind.degraded.exitCode)
    static let usage: ExitCode = ExitCode(OutcomeKind.usage.exitCode)
    static let unreachable: ExitCode = ExitCode(OutcomeKind.unreachable.exitCode)
    static let denied: ExitCode = ExitCode(OutcomeKind.denied.exitCode)
    static let badConfiguration: ExitCode = ExitCode(OutcomeKind.badConfiguration.exitCode)
}
