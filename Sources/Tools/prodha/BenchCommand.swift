// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import ArgumentParser
import CommandKit
import DemoAndBench

struct BenchCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench",
        abstract: "Measure commits, failover, recovery and memory on this machine.",
        discussion: """
            Starts a group of its own on this machine, in a directory of its own, and commits blocks through the peers' HTTP \
            API. It does not touch other groups, but it loads the machine, so do not use it where a peer produces. \
            It also measures the floor: what disk and network need at least. Groups and floor take turns, so that other work on \
            the machine affects all of them. Compare figures of one run only. \
            With --etcd, as many members of etcd take their turns with the same client and values of the same size. They use \
            etcd's defaults. \
            The time of a failover is the longest time without a commit for a client that tries one peer after the other.

            Example:
              prodha bench --only floor,commits --directory /var/lib


            """
                + OutcomeKind.help(
                    [.usage],
                    own: [
                        .done: "measured", .failed: "something failed, and the message says what", .interrupted: "^C",
                    ]))

    enum Format: String, CaseIterable, ExpressibleByArgument {
        case table, json, svg
    }

    @OptionGroup var options: BenchOptions

    @Option(name: .long, help: "Format of the results: table, json, or svg for a picture of the commits.")
    var output = Format.table

    func run() throws {
        let invocation = Invocation.current
        invocation.stopsOnInterrupt()
        let text: String?
        do {
            text = try Bench.run(options, version: "prodha \(Build.version)", isJSON: output == .json).map {
                switch output {
                case .table: $0.table
                case .json: $0.line
                case .svg: $0.picture
                }
            }
        } catch {
            throw ExitCode(CommandError(.failed, cause: .benchFailed, "\(error)").report(isJSON: output == .json))
        }
        guard let text else { throw ExitCode(OutcomeKind.interrupted.exitCode) }
        try invocation.print(text, isJSON: output == .json)
    }
}
