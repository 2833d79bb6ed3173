// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import FoundationEssentials
import Glibc
import Vocabulary

/// `prodha bench`: measures groups of real processes on this machine. The groups take turns, so that other work on the
/// machine affects all of them alike.
public struct Bench {
    private static let idleSeconds = 20
    /// The size of the blocks that concurrent clients commit.
    private static let smallBlock = 256
    private static let processors = Int(sysconf(Int32(_SC_NPROCESSORS_ONLN)))

    private let options: BenchOptions
    private let directory: String
    private let groups: [BenchGroup]
    private let isJSON: Bool

    /// Returns nil if the operator interrupted the run. The logs are kept if a measurement fails.
    public static func run(_ options: BenchOptions, version: String, isJSON: Bool) throws -> BenchDocument? {
        // If the parent process left SIGCHLD ignored, no child could be waited for.
        signal(SIGCHLD, SIG_DFL)
        let environment = Invocation.current.environment
        func find(_ name: String) throws -> String {
            if let file = programFile(name, environment: environment) { return file }
            throw LabError(
                "cannot start \(name): it is not a program, or not in PATH; give its path, or install Debian's etcd-server"
            )
        }
        // A peer recovers only the entries after its last snapshot, by default at most 7200.
        let needsLongLog = options.measurements.contains(.recovery) && options.entries > 7200
        let distance = needsLongLog ? max(options.entries * 2, 1_000_000) : nil
        let programs: [(any BenchProgram)?] = [
            ProdhaProgram(name: "prodha", file: ownProgram, snapshotDistance: distance),
            try options.beside.map { ProdhaProgram(name: "other", file: try find($0), snapshotDistance: distance) },
            try options.etcd.map { EtcdProgram(file: try find($0)) },
        ]
        let directory = try temporaryDirectory("bench", in: options.directory, environment: environment)
        let groups = try programs.compactMap { $0 }.map { try BenchGroup($0, size: options.peers, in: directory) }
        var document: BenchDocument?
        do {
            document = try Bench(options: options, directory: directory, groups: groups, isJSON: isJSON).measure(
                version)
        } catch is CancellationError {}
        try? FileManager.default.removeItem(atPath: directory)
        return document
    }

    private var smallestSize: Int { options.blockSizes.min() ?? Self.smallBlock }
    private var pace: Duration { .milliseconds(options.pace) }
    private func measures(_ measurement: BenchOptions.Measurement) -> Bool {
        options.measurements.contains(measurement)
    }
    private func report(_ progress: String) { Invocation.current.note(progress, isJSON: isJSON) }

    private func measure(_ version: String) throws -> BenchDocument {
        defer { for group in groups { group.stop() } }
        for group in groups {
            report("starting \(options.peers) members of \(group.name)")
            for member in group.members { try group.start(member) }
            _ = try group.awaitLeader()
        }
        for group in groups where measures(.idle) {
            report("\(group.name): idle for \(Self.idleSeconds) s")
            try group.awaitAgreement()
            group.result.idle = try resourceUse(of: group, over: .seconds(Self.idleSeconds))
        }
        for group in groups where options.measurements != [.floor] { try fillLog(of: group) }
        let floor = try measureRounds()
        if measures(.busy) { try measureBusy() }
        for group in groups where measures(.failover) {
            group.result.failoverMS = try takeovers(in: group, "kills of the leader", SIGKILL)
        }
        for group in groups where measures(.handover) {
            group.result.handOverMS = try takeovers(in: group, "hand-overs", SIGTERM)
        }
        for group in groups where measures(.recovery) {
            report("\(group.name): a follower recovers")
            group.result.recoveryMS = .init(try (1...3).map { _ in try recoveryTime(in: group) })
        }
        for group in groups { group.result.used = try resourceUse(of: group, over: .zero) }
        return BenchDocument(
            version: version, machine: .init(system: systemName(), processors: Self.processors), peers: options.peers,
            rounds: options.rounds, floor: floor, groups: groups.map(\.result))
    }

    // MARK: - Commits

    /// One load for each block size and group, and one with concurrent clients, in the order of their turns.
    private func makeLoads() -> [Load] {
        let single = options.blockSizes.flatMap { size in groups.map { Load($0, bytes: size, clients: 1) } }
        guard options.clients > 1 else { return single }
        return single + groups.map { Load($0, bytes: Self.smallBlock, clients: options.clients) }
    }

    private func takeTurn(_ load: Load) throws {
        try load.run(for: .seconds(options.seconds), readers: options.readers, pace: load.clients == 1 ? pace : .zero)
    }

    /// Alternates between the floor and the groups' commits.
    private func measureRounds() throws -> BenchDocument.Floor? {
        let loads = measures(.commits) ? makeLoads() : []
        let samples = pace == .zero ? 1000 : max(1, Int(min(options.seconds, 5) * 1000) / options.pace)
        var floor = Floor(directory: directory, bytes: smallestSize, samples: samples, pace: pace)
        // Warm-up: the first commits of a group find caches cold and files short.
        for group in groups where measures(.commits) {
            try Load(group, bytes: smallestSize, clients: 1).run(for: .seconds(5), limit: 500)
        }
        for number in 1...options.rounds {
            let round = "round \(number) of \(options.rounds)"
            if measures(.floor) {
                report("\(round): the floor")
                try floor.measure(members: options.peers)
            }
            for load in loads {
                report("\(round): \(load.group.name), \(load.bytes) bytes, \(counted(load.clients, "client"))")
                try takeTurn(load)
            }
        }
        for load in loads { load.group.result.commits.append(load.result) }
        return measures(.floor) ? floor.result : nil
    }

    /// Commits small blocks while a spinning process occupies each processor.
    private func measureBusy() throws {
        let loads = makeLoads().filter { $0.bytes <= 4096 }
        let spinners = try (0..<Self.processors).map { _ in
            try ChildProcess(["/bin/sh", "-c", "while :; do :; done"], output: "\(directory)/busy.log")
        }
        defer { for spinner in spinners { spinner.sendToGroup(SIGKILL) } }
        let terms = groups.map(\.highestTerm)
        report("with every processor taken by others, for \(options.busy) s")
        let end = ContinuousClock.now + .seconds(options.busy)
        // Without small blocks there is no load, and only elections are counted.
        if loads.isEmpty { Pause.until(end) } else { repeat { try loads.forEach(takeTurn) } while .now < end }
        for (group, term) in zip(groups, terms) {
            group.result.busy = .init(
                seconds: Double(options.busy), elections: max(term, group.highestTerm) - term,
                commits: loads.filter { $0.group === group }.map(\.result))
        }
    }

    /// Commits until the log has the requested number of entries.
    private func fillLog(of group: BenchGroup) throws {
        let missing = options.entries - Int(clamping: group.commits(of: try group.awaitLeader()) ?? 0)
        guard missing > 0 else { return }
        report("\(group.name): \(options.entries) commits to begin with")
        // A new group accepts any block as its first, so that block must not be overtaken.
        try Load(group, bytes: Self.smallBlock, clients: 1).run(for: .seconds(60), limit: 1)
        try Load(group, bytes: Self.smallBlock, clients: 64).run(for: .seconds(24 * 3600), limit: missing)
    }

    // MARK: - Failures

    private func takeovers(in group: BenchGroup, _ what: String, _ signal: Int32) throws -> BenchDocument.Times {
        let gaps = try (1...options.kills).map { number in
            report("\(group.name): \(what), \(number) of \(options.kills)")
            try group.awaitAgreement()
            let leader = try group.awaitLeader()
            var client = TakeoverClient(group: group, bytes: smallestSize, target: leader)
            let gap = try client.longestGap(whileSending: signal, to: leader)
            try group.awaitEnd(of: leader)
            try group.start(leader)
            return gap
        }
        return BenchDocument.Times(gaps)
    }

    /// Kills a follower, and measures the time from its restart until it knows all commits.
    private func recoveryTime(in group: BenchGroup) throws -> Duration {
        try group.awaitAgreement()
        let leader = try group.awaitLeader()
        let all = group.commits(of: leader) ?? 0
        group.result.recoveredEntries = all
        let follower = group.member(after: leader)
        group.send(SIGKILL, to: follower)
        try group.awaitEnd(of: follower)
        return try ContinuousClock().measure {
            try group.start(follower)
            try group.wait("has not recovered member \(follower.id)", seconds: 120, pauseUS: 2_000) {
                group.commits(of: follower) ?? 0 >= all ? () : nil
            }
        }
    }

    // MARK: - Processes

    /// The highest use of memory, and of processor time during `time`, among the members.
    private func resourceUse(of group: BenchGroup, over time: Duration) throws -> BenchDocument.Process {
        let pids = group.pids
        let before = pids.map(processorTicks)
        let start = ContinuousClock.now
        Pause.until(start + time)
        try checkInterruption()
        let ticks = zip(pids, before).map { processorTicks($0) - $1 }.max() ?? 0
        let seconds = Double(ticks) / Double(sysconf(Int32(_SC_CLK_TCK)))
        return .init(
            residentBytes: pids.map { memory($0, "VmRSS") }.max() ?? 0,
            anonymousBytes: pids.map { memory($0, "RssAnon") }.max() ?? 0,
            processorPercent: time == .zero ? 0 : 100 * seconds / ((.now - start) / .seconds(1)))
    }

    /// A field of /proc/PID/status that has kilobytes, in bytes.
    private func memory(_ pid: Int32, _ field: String) -> UInt64 {
        let line = readFile("/proc/\(pid)/status").split(separator: "\n").first { $0.hasPrefix(field + ":") }
        return (line?.split(whereSeparator: \.isWhitespace).dropFirst().first.flatMap { UInt64($0) } ?? 0) << 10
    }

    /// utime and stime of /proc/PID/stat, which follow the program's name in brackets.
    private func processorTicks(_ pid: Int32) -> UInt64 {
        let fields = readFile("/proc/\(pid)/stat").split(separator: ")").last?.split(separator: " ") ?? []
        return fields.dropFirst(11).prefix(2).reduce(0) { $0 + (UInt64($1) ?? 0) }
    }

    private func systemName() -> String {
        var names = utsname()
        guard uname(&names) == 0 else { return "unknown" }
        func text<Value>(_ value: Value) -> String {
            withUnsafeBytes(of: value) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
        }
        return "\(text(names.sysname)) \(text(names.release)) \(text(names.machine))"
    }
}

func checkInterruption() throws {
    if Invocation.current.isStopped { throw CancellationError() }
}
