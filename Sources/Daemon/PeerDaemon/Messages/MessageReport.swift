// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// What each peer reports once a second, so that the group sends each message once. It travels like a `PeerReport`, as a
/// version that no reader of those accepts.
struct MessageReport: Document {
    private static let version: UInt8 = 1

    /// A peer that could send the group's messages.
    struct Candidate: DocumentPart, Comparable {
        var id: Int
        /// Its file has `on_change`.
        var hasHook: Bool
        /// How many peers it has seen without a break for `GroupMessages.steadyTime`, itself included. The peer with the
        /// most sees the most findings.
        var reach: Int

        private var rank: (Int, Int, Int) { (hasHook ? 1 : 0, reach, ~id) }

        static func < (a: Self, b: Self) -> Bool { a.rank < b.rank }

        func outranks(_ others: [Candidate]) -> Bool { others.allSatisfy { $0.id == id || $0 < self } }
    }

    /// A finding whose beginning was sent, by itself or with another peer's that has the same cause.
    struct Episode: DocumentPart {
        /// Random and negative, so that it differs from the id of every turn.
        var id: Int64
        var check: CheckMessage
    }

    var own: Candidate
    /// The best among this peer and those that it hears. Two peers without a link learn of each other from it.
    var best: Candidate
    var open: [Episode]
    /// Turns that wait to be sent.
    var turns: [TurnMessage]
    /// The ids of episodes whose end was sent, and of turns and failovers that were sent.
    var done: [Int64]
    /// Failovers that wait to be sent. Version 0.6.0 has none, and sends none.
    var failovers: [FailoverMessage]?

    func encoded() -> [UInt8] { [Self.version] + json() }
}

extension MessageReport {
    init?(encoded: [UInt8]) {
        guard encoded.first == Self.version, let report = try? Self(json: encoded.dropFirst()) else { return nil }
        self = report
    }
}
