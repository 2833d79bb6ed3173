// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Console
import Operations

struct BundleCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "bundle",
        abstract: "Collect status, logs, metrics and configuration in an archive for support.",
        discussion: """
            Asks all peers at once and writes a compressed tar archive that only its owner can read: the status, what \
            happened, the records of losses, and from each peer its status, log entries, history, timeline, metrics, \
            configuration and the latest lines of its own log. Passwords, tokens and private keys are removed by \
            the peers and again by this command; blocks and the data of transactions are not in it. \
            `MANIFEST` in it lists all files, with sizes and SHA-256, \
            and what is missing and why; the list is printed, too. An existing file is never overwritten.

            Example:
              prodha bundle


            """
                + OutcomeKind.help(
                    [.usage, .unreachable, .denied, .badConfiguration],
                    own: [
                        .done: "all peers are in it", .degraded: "something is missing",
                        .cannotWrite: "the file cannot be written",
                    ]))

    @Option(
        help: ArgumentHelp(
            "The archive. Default: prodha-bundle-REGION-TIME.tar.gz in this folder.", valueName: "file.tar.gz"))
    var file: String?

    @Option(
        help: ArgumentHelp(
            "The number of recent log entries to fetch from each peer, at most 20000.", valueName: "number"))
    var logEntries = BundleCollector.defaultLogEntries

    @OptionGroup var target: TargetOptions

    var canBeWatched: Bool { false }

    /// Without a token, the bundle lacks the peers' logs and configurations.
    var codesOfDenial: [ExitCode] { [.degraded, .unreachable, .denied] }

    func validate() throws {
        guard BundleCollector.logEntries.contains(logEntries) else {
            throw ValidationError(
                "--log-entries \(logEntries) is not from 1 to \(BundleCollector.logEntries.upperBound)")
        }
        if let file, file.isEmpty || file == "-" || file.hasSuffix("/") {
            throw ValidationError("--file wants the name of a file")
        }
    }

    func execute() throws {
        let progress = ProgressLine()
        let collector = BundleCollector(
            try target.client(), logEntries: logEntries, toolVersion: Build.version,
            progress: { progress.show($0) })
        defer { progress.clear() }
        if let file { try NewFile.check(file) }
        let bundle = try collector.collect()
        let path = file ?? bundle.folder + ".tar.gz"
        progress.show("writing \(path)")
        try bundle.write(to: path)
        progress.clear()
        let report = target.report(of: SupportBundle.self)
        try target.print(report.text(bundle, path: path))
        throw ExitCode(bundle.exitCode)
    }
}
