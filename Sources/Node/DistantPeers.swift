// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

extension Node {
    /// If the round trip to a quorum exceeds the shortest election timeout, candidates restart before their votes
    /// arrive, and no leader lasts. Only longer timeouts help, so the warning suggests values.
    func warnOfDistantPeers(at now: Instant) {
        let shortest = settings.raft.electionTimeout.lowerBound
        guard replica.raft.leader == nil,
            let roundTrip = others.compactMap({ links?.links[$0]?.roundTrip }).reachingQuorum(of: quorum),
            roundTrip >= shortest, distanceWarnings.isDue(now)
        else { return }
        let time = roundTrip.inMilliseconds
        // Round up to tenths of a second.
        func multiple(_ factor: Double) -> Int { Int((time * factor / 100).rounded(.up)) * 100 }
        logger.warning(
            """
            no peer leads, and a round trip to a quorum takes \(Int(time)) ms, longer than the shortest election timer of \
            \(Int(shortest.inMilliseconds)) ms: write "election_timeout_lower_bound_ms": \(multiple(4)) and \
            "leadership_expiry_ms": \(multiple(3)), or more, into the file of every peer
            """)
    }
}
