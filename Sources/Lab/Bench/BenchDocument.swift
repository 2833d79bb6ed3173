// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API

/// What `prodha bench` measured, on one machine and in one run.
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

    /// What the disk and the wire allow, in microseconds.
    struct Floor: Codable, Hashable, Sendable {
        var bytes: Int
        /// One write with fdatasync, alone and while every other member writes too.
        var syncUS: Latency
        var syncAtOnceUS: Latency
        /// So many bytes there and one back, over loopback.
        var roundTripUS: Latency
        /// The medians of the last two together: a durable commit cannot take less.
        var commitUS: Double
    }

    /// Commits of one size by so many clients.
    struct Commits: Codable, Hashable, Sendable {
        var bytes: Int
        var clients: Int
        var count: Int
        var perSecond: Double
        var latencyUS: Latency
        /// Requests that had to be sent again.
        var again: Int
        /// How often another member had to be found in the middle of it.
        var leadersLost = 0
    }

    /// Times of something that was done several times, in milliseconds.
    struct Times: Codable, Hashable, Sendable {
        var count: Int
        var min: Double
        var median: Double
        var max: Double
    }

    /// While others took every processor.
    struct Busy: Codable, Hashable, Sendable {
        var seconds: Double
        /// Terms that began.
        var elections: UInt64
        var commits: [Commits]
    }

    /// Of one member; of several the largest.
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
        /// No commit while the leader was killed, and while it was told to end.
        var failoverMS: Times?
        var handOverMS: Times?
        /// From the start of a killed follower until it knew all commits again, and how many those were.
        var recoveryMS: Times?
        var recoveredEntries: UInt64?
        /// After all of it.
        var used: Process?
    }
}

extension BenchDocument.Latency {
    /// Each share is the smallest sample that so many of a thousand do not exceed; 0 without samples.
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
