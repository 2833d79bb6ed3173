// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API

/// Recommended timings for the round trip that the leader measures.
public struct TimingAdvice: Hashable, Sendable {
    /// The round trip from the leader to a quorum.
    public var roundTrip: Milliseconds
    public var leadershipExpiry: Milliseconds
    public var electionLower: Milliseconds
    public var configuredExpiry: Milliseconds

    /// Nil while no leader has measured a quorum's round trips.
    init?(_ answers: [StatusDocument]) {
        guard let leader = answers.first(where: { $0.raft.role == .leader }),
            let time = leader.peers.filter(\.connected).compactMap(\.rttMS).reachingQuorum(of: leader.raft.quorumSize)
        else { return nil }
        roundTrip = time
        configuredExpiry = leader.raft.lease.expiryMS
        // Multiples of 50 ms, never below the defaults. A lease survives three late answers, an election two.
        func rounded(_ value: Double) -> Milliseconds { Milliseconds((value / 50).rounded(.up) * 50) }
        leadershipExpiry = max(750, rounded(roundTrip.value * 4))
        electionLower = max(250, rounded(roundTrip.value * 2))
    }

    /// The lease is shorter than two round trips, so that a late answer ends it.
    public var isUrgent: Bool { configuredExpiry.value < roundTrip.value * 2 }

    public var text: String {
        "a round trip to a quorum takes \(span(roundTrip.value)); leadership_expiry_ms \(Int(leadershipExpiry.value)) and "
            + "election_timeout_lower_bound_ms \(Int(electionLower.value)) fit"
    }

    var document: Tree {
        [
            "round_trip_ms": roundTrip, "leadership_expiry_ms": leadershipExpiry,
            "election_timeout_lower_bound_ms": electionLower,
        ]
    }
}
