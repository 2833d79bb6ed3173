// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import ProducerHA
import Raft

// Supplies the facts on which the extensions of `NodeosGuard` decide.

extension NodeosAttachment: NodeosGuard {
    var producers: GuardedProducers { settings.producers }
    var now: Instant { Clock.now() }
    var wallClock: Int64 { Clock.unixMilliseconds() }

    var groupState: GroupState { node.replica.state }
    var groupObstacle: CanProduceReason? { node.replica.obstacle(at: now) }
    var groupNeedsChain: Bool { node.replica.need != nil }
    var isCommitting: Bool { node.replica.raft.commitIndex < node.replica.raft.lastIndex }
    var admitsUncommittedBlocks: Bool { node.survivors.admitsUncommittedBlocks }

    var peersWithHealthyNodeos: Set<PeerID> { node.replica.peersWithHealthyNodeos }
    var peerClockOffsets: [Duration] {
        node.links?.links.values.compactMap { $0.connectedSince == nil ? nil : $0.clockOffset } ?? []
    }
    func reportedHead(of peer: PeerID) -> ChainHead? { peerChains[peer]?.head }

    var nodeosStatus: NodeosStatus { driver.status }
    var isNodeosKnownPaused: Bool { driver.isKnownPaused }
    var isNodeosSteady: Bool { driver.isHealthy }
    var latestVotes: LatestVotes { p2p?.latestVotes ?? LatestVotes() }
    var isSignerFailing: Bool { hasSignerTrouble(now) }
    var outstandingDigest: Checksum256? { signatures?.permit.outstanding?.digest }
    func isOutstanding(_ signature: Signature) -> Bool { signatures?.gave(signature) ?? false }
}
