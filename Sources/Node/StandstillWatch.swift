// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Raft

/// Decides when to log that no peer of this group can produce: after ten seconds, then once a minute.
struct StandstillWatch {
    static let gracePeriod = Duration.seconds(10)

    private var since: Instant?
    private var lines = OnceAMinute()
    private var wasLogged = false

    enum Line: Equatable {
        case continues(Duration)
        case ended(Duration)
    }

    /// - Parameter isStill: production has stopped, and no operator intended that.
    mutating func update(isStill: Bool, at now: Instant) -> Line? {
        guard isStill else {
            defer { self = StandstillWatch() }
            return wasLogged ? since.map { .ended(now - $0) } : nil
        }
        let beginning = since ?? now
        since = beginning
        guard now - beginning >= Self.gracePeriod, lines.isDue(now) else { return nil }
        wasLogged = true
        return .continues(now - beginning)
    }
}

extension Node {
    /// The leader logs a standstill. Without a leader, every peer does.
    func logStandstill(at now: Instant) {
        let reason = visibleObstacle(at: now)
        switch standstill.update(isStill: reason.map { $0.outlook != .intended } ?? false, at: now) {
        case .continues(let length):
            guard let reason else { break }
            if replica.raft.leader == nil, replica.state.groupID != nil { self.links?.askWhetherRemoved() }
            let links = replica.raft.leader == nil || reason == .noQuorum ? linkProblems : []
            logger.warning(
                "nobody has been able to produce for \(length.components.seconds) s: \(([reason.message] + links).joined(separator: " "))",
                metadata: ["reason": "\(reason.rawValue)"])
        case .ended(let length):
            logger.notice("the standstill is over", metadata: ["seconds": "\(length.components.seconds)"])
        case nil: break
        }
    }

    /// A sentence for each peer without a link.
    private var linkProblems: [String] {
        others.sorted().filter { !isLinked(to: $0) }.map { peer in
            let link = links?.links[peer]
            return "Peer \(peer) is not linked: \(link?.lastRefusal ?? link?.lastFailure ?? "it has not called yet")."
        }
    }

    /// If the round trip to a quorum exceeds the shortest election timeout, candidates restart before their votes
    /// arrive, and no leader lasts. Only longer timeouts help, so the warning suggests values.
    func warnOfDistantPeers(at now: Instant) {
        let shortest = settings.raft.electionTimeout.lowerBound
        guard replica.raft.leader == nil,
            let roundTrip = others.compactMap({ links?.links[$0]?.roundTrip }).reachingQuorum(of: quorum),
            roundTrip >= shortest, distanceWarnings.isDue(now)
        else { return }
        let time = roundTrip.inMilliseconds
        let advice = advisedTimings(roundTrip: time)
        logger.warning(
            """
            no peer leads, and a round trip to a quorum takes \(Int(time)) ms, longer than the shortest election timer of \
            \(Int(shortest.inMilliseconds)) ms: write "election_timeout_lower_bound_ms": \(advice.election) and \
            "leadership_expiry_ms": \(advice.lease), or more, into the file of every peer
            """)
    }
}
