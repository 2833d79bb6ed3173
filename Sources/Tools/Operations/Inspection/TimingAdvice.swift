// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Vocabulary

/// Recommended timings for the round trip that the leader measures.
public struct TimingAdvice: Hashable, Sendable {
    /// The round trip from the leader to a quorum.
    public var roundTrip: Milliseconds
    private var advice: (lease: Int, election: Int) { advisedTimings(roundTrip: roundTrip.value) }
    public var configuredExpiry: Milliseconds

    /// Nil while no leader has measured a quorum's round trips.
    init?(leader: StatusDocument?) {
        guard let leader,
            let time = leader.peers.filter(\.connected).compactMap(\.rttMS).reachingQuorum(of: leader.raft.quorumSize)
        else { return nil }
        roundTrip = time
        configuredExpiry = leader.raft.lease.expiryMS
    }

    /// The lease is shorter than two round trips, so that a late answer ends it.
    public var isUrgent: Bool { configuredExpiry.value < roundTrip.value * 2 }

    public var text: String {
        "a round trip to a quorum takes \(span(roundTrip.value)), so the advice is at least \(advice.lease) for "
            + "leadership_expiry_ms (it is \(Int(configuredExpiry.value))) and \(advice.election) for election_timeout_lower_bound_ms"
    }

    var document: Tree {
        [
            "round_trip_ms": roundTrip, "leadership_expiry_ms": advice.lease,
            "election_timeout_lower_bound_ms": advice.election,
        ]
    }
}
