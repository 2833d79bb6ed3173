// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import FoundationEssentials
import Glibc

/// Measures groups of real processes on this machine. They take turns, so that other work on it affects all alike.
public struct Bench {
    public enum Measurement: String, CaseIterable, Sendable {
        case floor, idle, commits, busy, failover, handover, recovery
    }

    public var measurements = Set(Measurement.allCases)
    public var peers = 3
    /// Turns of each group, for the floor and for commits.
    public var rounds = 3
    /// Bytes of the blocks that one client commits.
    public var sizes = [256, 4096, 262_144]
    /// How many clients commit blocks of 256 bytes at the same time; 1: none do.
    public var clients = 64
    public var turn = Duration.seconds(3)
    /// From one commit of the single client to the next, at least. A chain has a block every half second.
    public var pace = Duration.zero
    public var kills = 5
    /// Commits in the log before anything but `idle` is measured.
    public var entries = 10_000
    /// Clients that read the leader's events while blocks are committed.
    public var readers = 0
    public var busyTime = Duration.seconds(30)
    /// A program to measure beside this one; nil: none.
    public var etcd: String?
    public var otherProgram: String?
    /// Nil: $TMPDIR or /tmp.
    public var directory: String?
    /// Told what is being measured.
    public var report: (String) -> Void
    public var isStopped: () -> Bool

    private static let clientsSize = 256
    private static let idleTime = Duration.seconds(20)

    public init(report: @escaping (String) -> Void, isStopped: @escaping () -> Bool) {
        (self.report, self.isStopped) = (report, isStopped)
    }

    /// Returns nil when it was stopped. The logs stay if a measurement fails.
    /// - Parameter version: of this program.
    public func run(version: String, environment: [String: String]) throws -> BenchDocument? {
        // Whoever started this program may have SIGCHLD ignored, and then no child can be waited for.
        signal(SIGCHLD, SIG_DFL)
        var bench = self
        bench.etcd = try etcd.map { try find($0, environment) }
        bench.otherProgram = try otherProgram.map { try find($0, environment) }
        let place = try temporaryDirectory("bench", in: directory, environment: environment)
        do {
            let document = try bench.measure(version, place)
            try? FileManager.default.removeItem(atPath: place)
            return document
        } catch is BenchStopped {
            try? FileManager.default.removeItem(atPath: place)
            return nil
        }
    }

    private func find(_ name: String, _ environment: [String: String]) throws -> String {
        if let file = programFile(name, environment: environment) { return file }
        throw BenchFailure(
            "cannot start \(name): it is not a program, or not in PATH; give its path, or install Debian's etcd-server")
    }

    private func measure(_ version: String, _ place: String) throws -> BenchDocument {
        // The whole log must stay behind the last snapshot if a peer is to recover that much; usually 7200 entries do.
        let settings =
            measurements.contains(.recovery) && entries > 7200
            ? [#""snapshot_distance": \#(max(entries * 2, 1_000_000))"#] : []
        var groups: [BenchGroup] = []
        for (name, program) in [("prodha", ownProgram), ("other", otherProgram)] {
            guard let program else { continue }
            groups.append(
                try ProdhaGroup(name, program: program, in: place, peers: peers, settings: settings, isStopped))
        }
        if let etcd { groups.append(try EtcdGroup(program: etcd, in: place, peers: peers, isStopped)) }
        defer { for group in groups { group.stop() } }
        var results = groups.map { BenchDocument.Group(name: $0.name) }
        func forEach(_ measurement: Measurement, _ body: (BenchGroup, inout BenchDocument.Group) throws -> Void) throws
        {
            guard measurements.contains(measurement) else { return }
            for at in groups.indices { try body(groups[at], &results[at]) }
        }

        for group in groups {
            report("starting \(peers) members of \(group.name)")
            for member in group.members { try group.start(member) }
            _ = try group.awaitLeader()
        }
        try forEach(.idle) { group, result in
            report("\(group.name): idle for \(Self.idleTime.components.seconds) s")
            try group.awaitAgreement()
            result.idle = try use(group, over: Self.idleTime)
        }
        if measurements != [.floor] { for group in groups { try fill(group) } }
        let floor = try takeRounds(groups, &results, place)
        if measurements.contains(.busy) { try busy(groups, &results, place) }
        try forEach(.failover) { $1.failoverMS = try takeovers($0, "kills of the leader", SIGKILL) }
        try forEach(.handover) { $1.handOverMS = try takeovers($0, "hand-overs", SIGTERM) }
        try forEach(.recovery, recovery)
        for at in groups.indices { results[at].used = try use(groups[at], over: .zero) }
        return BenchDocument(
            version: version, machine: .init(system: systemName(), processors: Self.processors), peers: peers,
            rounds: rounds, floor: floor, groups: results)
    }

    // MARK: - Commits

    private struct Kind: Hashable {
        var bytes: Int
        var clients: Int

        func document(_ load: Load) -> BenchDocument.Commits {
            let (count, seconds) = (load.latencies.count, load.elapsed / .seconds(1))
            return .init(
                bytes: bytes, clients: clients, count: count,
                perSecond: seconds > 0 ? (Double(count) / seconds).rounded(to: 1) : 0,
                latencyUS: .init(load.latencies), again: load.again, leadersLost: load.leadersLost)
        }
    }

    private var kinds: [Kind] {
        sizes.map { Kind(bytes: $0, clients: 1) }
            + (clients > 1 ? [Kind(bytes: Self.clientsSize, clients: clients)] : [])
    }

    private func takeRounds(
        _ groups: [BenchGroup], _ results: inout [BenchDocument.Group], _ place: String
    ) throws -> BenchDocument.Floor? {
        let kinds = measurements.contains(.commits) ? kinds : []
        var loads = groups.map { _ in kinds.map { _ in Load() } }
        var floor = Floor(pace: pace)
        let samples = pace == .zero ? 1000 : max(1, Int(min(turn, .seconds(5)) / pace))
        let bytes = sizes.min() ?? 256
        // The first commits of a group find caches cold and files short.
        if !kinds.isEmpty {
            for group in groups { _ = try Load.run(group, bytes: bytes, clients: 1, for: .seconds(5), limit: 500) }
        }
        for round in 1...rounds where !kinds.isEmpty || measurements.contains(.floor) {
            if measurements.contains(.floor) {
                report("round \(round) of \(rounds): the floor")
                try floor.measure(in: place, bytes: bytes, members: peers, samples: samples)
            }
            try takeTurns(groups, kinds, &loads) { group, kind in
                report(
                    "round \(round) of \(rounds): \(group.name), \(kind.bytes) bytes, \(count(kind.clients, "client"))")
            }
        }
        for at in groups.indices { results[at].commits = zip(kinds, loads[at]).map { $0.document($1) } }
        return measurements.contains(.floor) ? floor.document(bytes: bytes) : nil
    }

    private func takeTurns(
        _ groups: [BenchGroup], _ kinds: [Kind], _ loads: inout [[Load]], _ report: (BenchGroup, Kind) -> Void
    ) throws {
        for (number, kind) in kinds.enumerated() {
            for (at, group) in groups.enumerated() {
                report(group, kind)
                loads[at][number] += try Load.run(
                    group, bytes: kind.bytes, clients: kind.clients, readers: readers, for: turn,
                    pace: kind.clients == 1 ? pace : .zero)
            }
        }
    }

    /// Commits while as many processes as there are processors only count.
    private func busy(_ groups: [BenchGroup], _ results: inout [BenchDocument.Group], _ place: String) throws {
        let kinds = Set(kinds).filter { $0.bytes <= 4096 }.sorted { $0.clients < $1.clients }
        var loads = groups.map { _ in kinds.map { _ in Load() } }
        // They are killed when this array goes.
        let others = try (0..<Self.processors).map { _ in
            try ChildProcess(["/bin/sh", "-c", "while :; do :; done"], output: "\(place)/busy.log")
        }
        func highestTerm(_ group: BenchGroup) -> UInt64 {
            group.members.compactMap { group.progress(of: $0)?.term }.max() ?? 0
        }
        let terms = groups.map(highestTerm)
        let seconds = busyTime.components.seconds
        report("with every processor taken by others, for \(seconds) s")
        let end = ContinuousClock.now + busyTime
        repeat { try takeTurns(groups, kinds, &loads) { _, _ in } } while .now < end
        for at in groups.indices {
            results[at].busy = .init(
                seconds: Double(seconds), elections: max(terms[at], highestTerm(groups[at])) - terms[at],
                commits: zip(kinds, loads[at]).map { $0.document($1) })
        }
        withExtendedLifetime(others) {}
    }

    /// Commits so many entries that the log has as many as were asked for.
    private func fill(_ group: BenchGroup) throws {
        let missing = entries - Int(clamping: group.progress(of: try group.awaitLeader())?.commits ?? 0)
        guard missing > 0 else { return }
        report("\(group.name): \(entries) commits to begin with")
        // A new group takes any block for its first, so that one goes alone.
        _ = try Load.run(group, bytes: 256, clients: 1, for: .seconds(60), limit: 1)
        _ = try Load.run(group, bytes: 256, clients: 64, for: .seconds(24 * 3600), limit: missing)
    }

    // MARK: - Failures

    private func takeovers(_ group: BenchGroup, _ what: String, _ signal: Int32) throws -> BenchDocument.Times {
        BenchDocument.Times(
            try (1...kills).map { number in
                report("\(group.name): \(what), \(number) of \(kills)")
                try group.awaitAgreement()
                let leader = try group.awaitLeader()
                let gap = try TakeoverClient.longestGap(
                    of: group, leader: leader, signal: signal, bytes: sizes.min() ?? 256)
                try group.awaitEnd(of: leader)
                try group.start(leader)
                return gap
            })
    }

    /// Kills a follower, starts it again, and waits until it knows all commits.
    private func recovery(_ group: BenchGroup, _ result: inout BenchDocument.Group) throws {
        report("\(group.name): a follower recovers")
        var times: [Duration] = []
        for _ in 0..<3 {
            try group.awaitAgreement()
            let leader = try group.awaitLeader()
            let all = group.progress(of: leader)?.commits ?? 0
            result.recoveredEntries = all
            let follower = leader % group.members.count + 1
            group.send(SIGKILL, to: follower)
            try group.awaitEnd(of: follower)
            let start = ContinuousClock.now
            try group.start(follower)
            while group.progress(of: follower)?.commits ?? 0 < all {
                try group.check()
                guard .now - start < .seconds(120) else {
                    throw BenchFailure("member \(follower) of \(group.name) does not recover within 120 s")
                }
                usleep(2_000)
            }
            times.append(.now - start)
        }
        result.recoveryMS = BenchDocument.Times(times)
    }

    // MARK: - Processes

    private static var processors: Int { Int(sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

    /// Memory, and processor time over a duration, of the member that takes most.
    private func use(_ group: BenchGroup, over time: Duration) throws -> BenchDocument.Process {
        let pids = group.pids
        let before = pids.map(processorTicks)
        let start = ContinuousClock.now
        while .now < start + time {
            if isStopped() { throw BenchStopped() }
            usleep(50_000)
        }
        let ticks = zip(pids, before).map { processorTicks($0) - $1 }.max() ?? 0
        let seconds = Double(ticks) / Double(sysconf(Int32(_SC_CLK_TCK)))
        return .init(
            residentBytes: pids.map { memory($0, "VmRSS") }.max() ?? 0,
            anonymousBytes: pids.map { memory($0, "RssAnon") }.max() ?? 0,
            processorPercent: time == .zero ? 0 : 100 * seconds / ((.now - start) / .seconds(1)))
    }

    /// A field of /proc/PID/status that has kilobytes, in bytes.
    private func memory(_ pid: Int32, _ field: String) -> UInt64 {
        let line = text("/proc/\(pid)/status").split(separator: "\n").first { $0.hasPrefix(field + ":") }
        return (line?.split(whereSeparator: \.isWhitespace).dropFirst().first.flatMap { UInt64($0) } ?? 0) << 10
    }

    /// utime and stime of /proc/PID/stat, which follow the program's name in brackets.
    private func processorTicks(_ pid: Int32) -> UInt64 {
        let fields = text("/proc/\(pid)/stat").split(separator: ")").last?.split(separator: " ") ?? []
        return fields.dropFirst(11).prefix(2).reduce(0) { $0 + (UInt64($1) ?? 0) }
    }

    private func text(_ path: String) -> String {
        String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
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

extension Double {
    func rounded(to decimals: Int) -> Double {
        let scale = (0..<decimals).reduce(1.0) { product, _ in product * 10 }
        return (self * scale).rounded() / scale
    }
}

extension BenchDocument.Latency {
    /// Each share is the smallest sample that so many of a thousand do not exceed; 0 without samples.
    init(_ samples: [Duration]) {
        let sorted = samples.sorted()
        func microseconds(_ permille: Int) -> Double {
            guard !sorted.isEmpty else { return 0 }
            let rank = (sorted.count * permille + 999) / 1000
            return (sorted[Swift.max(1, rank) - 1] / .microseconds(1)).rounded(to: 1)
        }
        self.init(
            p50: microseconds(500), p90: microseconds(900), p99: microseconds(990), p999: microseconds(999),
            max: microseconds(1000))
    }
}

extension BenchDocument.Times {
    init(_ times: [Duration]) {
        func milliseconds(_ time: Duration?) -> Double { (time.map { $0 / .milliseconds(1) } ?? 0).rounded(to: 1) }
        self.init(
            count: times.count, min: milliseconds(times.min()), median: milliseconds(times.median),
            max: milliseconds(times.max()))
    }
}
