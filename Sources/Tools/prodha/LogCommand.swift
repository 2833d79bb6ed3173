// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Configuration
import Console
import Glibc
import Operations
import PeerDaemon

/// A span of time on the command line: 30s, 10m, 2h, 1d.
struct Span: ExpressibleByArgument {
    let seconds: Int64

    init?(argument: String) {
        guard let seconds = PastTime.seconds(argument, now: Int64(time(nil))) else { return nil }
        self.seconds = seconds
    }
}

struct LogCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "log",
        abstract: "Show the replicated log: blocks, changes of the region, operators, leaders.",
        discussion: """
            Shows committed entries, by default the newest. With --data-dir, reads the log of a stopped peer without \
            changing it. That includes uncommitted entries, and stops at the first damaged one. JSON is one document \
            per line.

            Examples:
              prodha log --follow
              prodha log --incident --since 10m


            """
                + OutcomeKind.help(
                    [.usage, .denied, .badConfiguration],
                    own: [
                        .done: "shown, also after ^C",
                        .failed: "the data is damaged or cannot be read, or the result could not be written",
                        .unreachable: "no peer returned its log",
                    ], further: [75: "the peer is running, so omit --data-dir"]))

    @Option(help: ArgumentHelp("The first entry.", valueName: "index"), completion: .logIndices)
    var from: UInt64?

    @Option(help: ArgumentHelp("The last entry.", valueName: "index"), completion: .logIndices)
    var to: UInt64?

    @Option(
        name: [.customShort("n"), .long],
        help: ArgumentHelp("The maximum number of entries. Default without --from: 50.", valueName: "number"))
    var limit: UInt64?

    @Flag(name: .shortAndLong, help: "Print new entries until ^C, also across leader changes.")
    var follow = false

    @Option(
        help: ArgumentHelp("The region. Default: that of the file, and with --incident all.", valueName: "region"),
        completion: .regions)
    var region: String?

    @Option(
        name: .customLong("of"),
        help: ArgumentHelp(
            "Read from this peer (2, west/2, west-2 or an address), not from the leader.", valueName: "peer"),
        completion: .peers)
    var peer: PeerName?

    @Option(help: ArgumentHelp("Read a stopped peer's data instead.", valueName: "directory"), completion: .directory)
    var dataDir: String?

    @Flag(help: "Show one timeline of all regions: findings, leaders, restarts, restores, operators, links, gaps.")
    var incident = false

    @Option(
        help: ArgumentHelp(
            "With --incident, the start: 10m, 03:10, \"2026-12-22 03:10\" or with a zone.", valueName: "time"))
    var since: Span?

    @OptionGroup var target: TargetOptions

    private static let tail: UInt64 = 50

    private var range: LogRange { LogRange(from: from, to: to, limit: limit ?? (from == nil ? Self.tail : nil)) }

    func validate() throws {
        if let from, let to, from > to { throw ValidationError("--from \(from) lies behind --to \(to)") }
        if from == 0 { throw ValidationError("the first entry is 1") }
        if limit == 0 { throw ValidationError("--limit 0 shows nothing") }
        if dataDir != nil, follow || peer != nil || region != nil {
            throw ValidationError("--data-dir goes with --from, --to and --limit alone")
        }
        if incident, follow || peer != nil || dataDir != nil || from != nil || to != nil || limit != nil {
            throw ValidationError("--incident goes with --since and --region alone")
        }
        if since != nil, !incident { throw ValidationError("--since goes with --incident") }
        if follow, to != nil { throw ValidationError("--follow has no end, so --to makes no sense") }
    }

    var printsAsItGoes: Bool { follow }

    func execute() throws {
        var report = LogReport(target.report())
        if incident { return try showIncident() }
        if let dataDir { return try readOffline(dataDir, &report) }
        let client = try target.client()
        if follow { Invocation.current.endsOnInterrupt() }
        try Invocation.whileOutputIsRead {
            try client.readLog(
                range, region: region, peer: peer, follows: follow,
                note: target.note, body: { try target.print(report.text($0)) })
        }
        if follow, Invocation.current.terminal.isClosed { throw ExitCode.failure }
    }

    private func showIncident() throws {
        let progress = ProgressLine()
        defer { progress.clear() }
        let incident = try target.client().incident(
            region: region, lastSeconds: since?.seconds, progress: progress.show)
        progress.clear()
        let report = target.report(of: Incident.self)
        try target.print(report.text(incident))
        if incident.clocks.isEmpty, incident.items.isEmpty { throw ExitCode.unreachable }
    }

    private func readOffline(_ directory: String, _ report: inout LogReport) throws {
        let log: OfflineLog
        do {
            log = try OfflineLog(dataDirectory: directory)
        } catch {
            throw CommandError(
                DeniedRead.text(for: directory, otherwise: error.message), cause: .cannotRead, exitCode: error.exitCode)
        }
        var last: UInt64?
        do {
            guard let kept = try log.bounds() else {
                Invocation.current.sink.writeError(line: "prodha: \(directory) holds no entries")
                return
            }
            if log.commitIndex < min(to ?? .max, kept.upperBound) {
                Invocation.current.sink.writeError(
                    line: "prodha: what is known here to be committed ends at \(log.commitIndex)")
            }
            guard let selected = range.indices(oldest: kept.lowerBound, newest: kept.upperBound) else { return }
            try log.entries(from: selected.lowerBound, through: selected.upperBound) { entry in
                last = entry.index
                try target.print(report.text([entry]))
            }
        } catch let error as OfflineLog.Failure {
            let place = last.map { "; the last sound entry shown is \($0)" } ?? ""
            throw CommandError(.failed, cause: .damaged, error.message + place)
        }
    }
}
