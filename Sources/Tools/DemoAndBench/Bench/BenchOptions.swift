// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser

/// The options of `prodha bench`.
public struct BenchOptions: ParsableArguments {
    enum Measurement: String, CaseIterable {
        case floor, idle, commits, busy, failover, handover, recovery
    }

    @Option(
        help: ArgumentHelp(
            "Measurements: \(Measurement.allCases.map(\.rawValue).joined(separator: ", ")), separated "
                + "by commas. Default: all.", valueName: "list"))
    var only: String?

    @Option(help: ArgumentHelp("Number of peers, from 3 to 9.", valueName: "number"))
    var peers = 3

    @Option(help: ArgumentHelp("Turns of each group, for commits and the floor.", valueName: "number"))
    var rounds = 3

    @Option(
        help: ArgumentHelp("Bytes of a block, from 256 to 4194304. Several are separated by commas.", valueName: "list")
    )
    var sizes = "256,4096,262144"

    @Option(help: ArgumentHelp("Clients that commit at the same time. 1: skip this measurement.", valueName: "number"))
    var clients = 64

    @Option(help: ArgumentHelp("Length of a turn.", valueName: "seconds"))
    var seconds: Double = 3

    @Option(help: ArgumentHelp("How often the leader is killed, and stopped with SIGTERM.", valueName: "number"))
    var kills = 5

    @Option(
        help: ArgumentHelp(
            "Time between two commits of the single client, and two samples of the floor. A chain has 500.",
            valueName: "ms"))
    var pace = 0

    @Option(help: ArgumentHelp("Commits in the log before the measurements.", valueName: "number"))
    var entries = 10_000

    @Option(help: ArgumentHelp("Duration of the measurement on a busy machine.", valueName: "seconds"))
    var busy = 30

    @Option(
        help: ArgumentHelp("Clients that read the leader's events while blocks are committed.", valueName: "number"))
    var readers = 0

    @Option(
        defaultAsFlag: "etcd",
        help: ArgumentHelp(
            "Measure etcd, too: its path, or its name in PATH. Without a value: etcd.", valueName: "path"),
        completion: .file())
    var etcd: String? = nil

    @Option(
        help: ArgumentHelp("Measure another prodha, too, such as an earlier version.", valueName: "path"),
        completion: .file())
    var beside: String?

    @Option(
        help: ArgumentHelp(
            "Directory on the disk that is measured. Default: $TMPDIR or /tmp.",
            valueName: "directory"), completion: .directory)
    var directory: String?

    public init() {}

    var blockSizes: [Int] { sizes.split(separator: ",").compactMap { Int($0) } }
    var measurements: Set<Measurement> {
        Set(only?.split(separator: ",").compactMap { Measurement(rawValue: String($0)) } ?? Measurement.allCases)
    }

    public func validate() throws {
        for name in only?.split(separator: ",") ?? [] where Measurement(rawValue: String(name)) == nil {
            throw ValidationError("--only: there is no measurement named \(name)")
        }
        if measurements.isEmpty { throw ValidationError("--only names no measurement") }
        for text in sizes.split(separator: ",") where !(256...4_194_304).contains(Int(text) ?? 0) {
            throw ValidationError("--sizes: \(text) is not a number of bytes from 256 to 4194304")
        }
        if blockSizes.isEmpty { throw ValidationError("--sizes names no size") }
        try check(peers, "--peers", in: 3...9)
        try check(rounds, "--rounds", in: 1...1000)
        try check(clients, "--clients", in: 1...1000)
        try check(pace, "--pace", in: 0...60_000)
        try check(kills, "--kills", in: 1...1000)
        try check(entries, "--entries", in: 0...10_000_000)
        try check(readers, "--readers", in: 0...60)
        try check(busy, "--busy", in: 1...86_400)
        guard (0.1...3600).contains(seconds) else {
            throw ValidationError("--seconds is a number of seconds from 0.1 to 3600")
        }
    }

    private func check(_ value: Int, _ name: String, in range: ClosedRange<Int>) throws {
        guard range.contains(value) else {
            throw ValidationError("\(name) is a number from \(range.lowerBound) to \(range.upperBound)")
        }
    }
}
