// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import Guard
import Raft
import ReplicatedState
import Transport

// The guard's facts, and what several parts of the peer ask the guard.

extension Group {
    func guardFacts(latestVotes: LatestVotes) -> NodeosGuard.Facts {
        let linked = links?.timings.map {
            NodeosGuard.Facts.Link(to: $0.peer, clockOffset: $0.clockOffset, roundTrip: $0.roundTrip ?? .zero)
        }
        return NodeosGuard.Facts(
            replica, links: linked ?? [], latestVotes: latestVotes, now: Clock.now(),
            wallClock: Clock.unixMilliseconds())
    }
}

extension NodeosAttachment {
    var latestVotes: LatestVotes { p2p?.latestVotes ?? LatestVotes() }
    var facts: NodeosGuard.Facts { group.guardFacts(latestVotes: latestVotes) }

    var status: NodeosStatus { nodeosGuard.status }
    var turns: OwnTurns { nodeosGuard.turns }
    var isAmongOthers: Bool { nodeosGuard.isAmongOthers }
    var isHealthy: Bool { nodeosGuard.isHealthy(facts) }
    var isOrphaned: Bool { nodeosGuard.isOrphaned(facts) }
    var hasFinalBlocks: Bool { nodeosGuard.hasFinalBlocks(facts) }
    var turnEndsIn: Duration? { nodeosGuard.turnEndsIn(facts) }
    var report: GuardReport { nodeosGuard.report(votingKeys: p2p?.ownFinalizerKeys ?? [], facts) }

    func mayShow(_ id: BlockID, madeBy producer: Name?, at slot: BlockTimestamp?) -> Bool {
        nodeosGuard.mayShow(id, madeBy: producer, at: slot, facts)
    }
}
