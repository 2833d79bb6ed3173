// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// The results of one run of `prodha bench`.
public struct BenchDocument: Document {
    var schemaVersion = SchemaVersion.current
    var version: String
    var machine: Machine
    /// Members of each group.
    var peers: Int
    /// Turns of each measurement.
    var rounds: Int
    var floor: Floor?
    var groups: [Group]

    struct Machine: Codable, Hashable, Sendable {
        var system: String
        var processors: Int
    }

    /// In microseconds.
    struct Latency: Codable, Hashable, Sendable {
        var p50: Double
        var p90: Double
        var p99: Double
        var p999: Double
        var max: Double
    }

    /// The lower bounds that disk and network set, in microseconds.
    struct Floor: Codable, Hashable, Sendable {
        var bytes: Int
        /// One write with fdatasync, alone and while every other member writes too.
        var syncUS: Latency
        var syncAtOnceUS: Latency
        /// `bytes` bytes in one direction and one byte back, over loopback.
        var roundTripUS: Latency
        /// The sum of the medians of `syncAtOnceUS` and `roundTripUS`: a durable commit cannot be faster.
        var commitUS: Double
    }

    /// The results for one block size and number of clients.
    struct Commits: Codable, Hashable, Sendable {
        var bytes: Int
        var clients: Int
        var count: Int
        var perSecond: Double
        var latencyUS: Latency
        /// Requests that had to be sent again.
        var again: Int
        /// How often the leader changed during the measurement.
        var leadersLost = 0
    }

    /// Statistics of a repeated measurement, in milliseconds.
    struct Times: Codable, Hashable, Sendable {
        var count: Int
        var min: Double
        var median: Double
        var max: Double
    }

    /// The results while other processes occupied every processor.
    struct Busy: Codable, Hashable, Sendable {
        var seconds: Double
        /// The number of new terms.
        var elections: UInt64
        var commits: [Commits]
    }

    /// Resource use; each figure is the highest among the members.
    struct Process: Codable, Hashable, Sendable {
        /// In bytes.
        var residentBytes: UInt64
        var anonymousBytes: UInt64
        /// Percent of one processor.
        var processorPercent: Double
    }

    struct Group: Codable, Hashable, Sendable {
        var name: String
        /// Before the first commit.
        var idle: Process?
        var commits: [Commits] = []
        var busy: Busy?
        /// The longest time without a commit after the leader received SIGKILL, and SIGTERM.
        var failoverMS: Times?
        var handOverMS: Times?
        /// The time that a killed follower needed to restart and catch up, and the number of entries in its log.
        var recoveryMS: Times?
        var recoveredEntries: UInt64?
        /// After the last measurement.
        var used: Process?
    }
}

extension BenchDocument.Latency {
    /// Computes percentiles by the nearest-rank method; all are 0 without samples.
    init(_ samples: [Duration]) {
        let sorted = samples.sorted()
        func microseconds(_ permille: Int) -> Double {
            guard !sorted.isEmpty else { return 0 }
            let rank = (sorted.count * permille + 999) / 1000
            return (sorted[Swift.max(1, rank) - 1] / .microseconds(1)).toTenths
        }
        self.init(
            p50: microseconds(500), p90: microseconds(900), p99: microseconds(990), p999: microseconds(999),
            max: microseconds(1000))
    }
}

extension BenchDocument.Times {
    init(_ times: [Duration]) {
        func milliseconds(_ time: Duration?) -> Double { (time.map { $0 / .milliseconds(1) } ?? 0).toTenths }
        self.init(
            count: times.count, min: milliseconds(times.min()), median: milliseconds(times.median),
            max: milliseconds(times.max()))
    }
}

extension Double {
    var toTenths: Double { (self * 10).rounded() / 10 }
}
