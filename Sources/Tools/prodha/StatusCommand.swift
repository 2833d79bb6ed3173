// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import Checks
import CommandKit
import Console
import Operations

struct StatusCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the chain, every peer of every region, and whether each is ready to take over.",
        discussion: """
            Asks all peers at once, each with its own deadline. A one-sentence summary precedes the table. Marks: * \
            the leader, x a peer that gave no status, ! a problem.

            Examples:
              prodha status
              prodha status -o json | jq .verdict
              prodha status --wait 5m


            """
                + OutcomeKind.help(
                    [.usage, .denied, .badConfiguration],
                    own: [
                        .done: "every peer is ready, and no check has a finding",
                        .failed: "the result could not be written", .degraded: "degraded",
                        .unreachable: "no peer gave a status",
                    ]))

    @OptionGroup var target: TargetOptions

    @Flag(name: .shortAndLong, help: "Ask again every second, until ^C; the exit code is that of the last answers.")
    var watch = false

    @Option(
        help: ArgumentHelp(
            "Wait up to this long (90s, 5m) for exit code 0, then show the last answers once.", valueName: "time"))
    var wait: WaitingTime?

    @Flag(name: .shortAndLong, help: "Show everything, even if the findings then do not fit the terminal.")
    var all = false

    /// The terminal's rows, less those of the prompt and of the command or the title of a watch.
    private var height: Int? {
        all ? nil : Invocation.current.terminal.size.flatMap { $0.rows > 2 ? $0.rows - 2 : nil }
    }

    func validate() throws {
        if watch, wait != nil { throw ValidationError("--wait ends by itself and --watch does not; give one of them") }
    }

    var printsAsItGoes: Bool { watch }

    func execute() throws {
        let client = try target.client()
        let report = target.report(of: ClusterView.self)
        guard watch else {
            let view =
                wait.map { self.view(from: client, untilWellWithin: $0.duration) } ?? client.clusterView(.showing)
            try target.print(report.text(view, height: height))
            throw ExitCode(view.exitCode)
        }
        try repeatedly(client)
    }

    /// Also waits while no peer answers, since the peers may be starting. Waiting does not help against a refused token.
    private func view(from client: ClusterClient, untilWellWithin limit: Duration) -> ClusterView {
        var (view, isFirst) = (client.clusterView(.showing), true)
        Poll(every: .seconds(1), timeout: limit, progress: { _ in }).run { () -> Poll.Step<Void> in
            if !isFirst { view = client.clusterView(.showing) }
            isFirst = false
            return .unless(view.verdict == .well || view.isDenied ? nil : "the group is not healthy")
        }
        return view
    }

    private func repeatedly(_ client: ClusterClient) throws {
        let terminal = Invocation.current.terminal
        let isPainted = terminal.kind == .full && target.output == .table
        let invocation = Invocation.current
        // The console manages the cursor and ^C itself.
        let hidesCursor = isPainted && invocation.ownsProcess
        if hidesCursor { Cursor.hide() } else { invocation.endsOnInterrupt() }
        defer { if hidesCursor { Cursor.show() } }
        var screen = Screen()
        let clock = ContinuousClock()
        while !invocation.isStopped {
            let next = clock.now + .seconds(1)
            let view = client.clusterView(.showing)
            if invocation.isStopped { return }
            Cursor.setExitCode(view.exitCode)
            let report = target.report(of: ClusterView.self)
            if isPainted {
                let size = terminal.size ?? (rows: 24, columns: terminal.width)
                let lines = StatusScreen(width: size.columns, height: height, style: report.style).lines(view)
                try target.print(screen.repaint(lines, rows: size.rows, columns: size.columns))
            } else {
                try target.print(report.streamedText(view))
            }
            Pause.until(next)
        }
    }
}
