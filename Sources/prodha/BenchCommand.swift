// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import ArgumentParser
import Lab
import Node
import Operations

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

            Exit codes: 0 measured; 1 something failed, and the message says what; 64 usage; 130 ^C.
            """)

    enum Format: String, CaseIterable, ExpressibleByArgument {
        case table, json, svg
    }

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Measurements: \(Bench.Measurement.allCases.map(\.rawValue).joined(separator: ", ")), separated "
                + "by commas. Default: all.", valueName: "list"))
    var only: String?

    @Option(name: .long, help: ArgumentHelp("Number of peers, from 3 to 9.", valueName: "number"))
    var peers = 3

    @Option(name: .long, help: ArgumentHelp("Turns of each group, for commits and the floor.", valueName: "number"))
    var rounds = 3

    @Option(
        name: .long,
        help: ArgumentHelp("Bytes of a block, from 256 to 4194304. Several are separated by commas.", valueName: "list")
    )
    var sizes = "256,4096,262144"

    @Option(
        name: .long,
        help: ArgumentHelp("Clients that commit at the same time. 1: skip this measurement.", valueName: "number"))
    var clients = 64

    @Option(name: .long, help: ArgumentHelp("Length of a turn.", valueName: "seconds"))
    var seconds: Double = 3

    @Option(
        name: .long,
        help: ArgumentHelp("How often the leader is killed, and stopped with SIGTERM.", valueName: "number"))
    var kills = 5

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Time between two commits of the single client, and two samples of the floor. A chain has 500.",
            valueName: "ms"))
    var pace = 0

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Commits in the log before the measurements.", valueName: "number"))
    var entries = 10_000

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Duration of the measurement on a busy machine.", valueName: "seconds"))
    var busy = 30

    @Option(
        name: .long,
        help: ArgumentHelp("Clients that read the leader's events while blocks are committed.", valueName: "number"))
    var readers = 0

    @Option(
        name: .long, defaultAsFlag: "etcd",
        help: ArgumentHelp(
            "Measure etcd, too: its path, or its name in PATH. Without a value: etcd.", valueName: "path"),
        completion: .file())
    var etcd: String? = nil

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Measure another prodha, too, such as an earlier version.", valueName: "path"),
        completion: .file())
    var beside: String?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Directory on the disk that is measured. Default: $TMPDIR or /tmp.",
            valueName: "directory"), completion: .directory)
    var directory: String?

    @Option(name: .long, help: "Format of the results: table, json, or svg for a picture of the commits.")
    var output = Format.table

    private func bench() throws -> Bench {
        let invocation = Invocation.current
        let isJSON = output == .json
        var bench = Bench(
            report: { invocation.note($0, isJSON: isJSON) }, isStopped: { invocation.isStopped })
        if let only {
            bench.measurements = Set(
                try only.split(separator: ",").map { name in
                    guard let measurement = Bench.Measurement(rawValue: String(name)) else {
                        throw ValidationError("--only: there is no measurement named \(name)")
                    }
                    return measurement
                })
            if bench.measurements.isEmpty { throw ValidationError("--only names no measurement") }
        }
        bench.sizes = try sizes.split(separator: ",").map { text in
            guard let size = Int(text), (256...4_194_304).contains(size) else {
                throw ValidationError("--sizes: \(text) is not a number of bytes from 256 to 4194304")
            }
            return size
        }
        if bench.sizes.isEmpty { throw ValidationError("--sizes names no size") }
        bench.peers = try number(peers, "--peers", in: 3...9)
        bench.rounds = try number(rounds, "--rounds", in: 1...1000)
        bench.clients = try number(clients, "--clients", in: 1...1000)
        bench.pace = .milliseconds(try number(pace, "--pace", in: 0...60_000))
        bench.kills = try number(kills, "--kills", in: 1...1000)
        bench.entries = try number(entries, "--entries", in: 0...10_000_000)
        bench.readers = try number(readers, "--readers", in: 0...60)
        bench.busyTime = .seconds(try number(busy, "--busy", in: 1...86_400))
        guard (0.1...3600).contains(seconds) else {
            throw ValidationError("--seconds is a number of seconds from 0.1 to 3600")
        }
        bench.turn = .milliseconds(Int64(seconds * 1000))
        (bench.etcd, bench.otherProgram, bench.directory) = (etcd, beside, directory)
        return bench
    }

    private func number(_ value: Int, _ name: String, in range: ClosedRange<Int>) throws -> Int {
        guard range.contains(value) else {
            throw ValidationError("\(name) is a number from \(range.lowerBound) to \(range.upperBound)")
        }
        return value
    }

    func validate() throws { _ = try bench() }

    func run() throws {
        let invocation = Invocation.current
        invocation.stopsOnInterrupt()
        let text: String?
        do {
            text = try bench().run(version: "prodha \(Version.current)", environment: invocation.environment).map {
                switch output {
                case .table: $0.table
                case .json: $0.line
                case .svg: $0.picture
                }
            }
        } catch {
            invocation.fail("bench_failed", "\(error)", exitCode: 1, isJSON: output == .json)
            throw ExitCode.failure
        }
        guard let text else { throw ExitCode(130) }
        try invocation.outlet.write(text)
    }
}
