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

    var groupState: GroupState { group.replica.state }
    var groupObstacle: CanProduceReason? { group.replica.obstacle(at: now) }
    var groupNeedsChain: Bool { group.replica.need != nil }
    var isCommitting: Bool { group.replica.raft.commitIndex < group.replica.raft.lastIndex }
    var admitsUncommittedBlocks: Bool { observer?.admitsUncommittedBlocks == true }

    var peersWithHealthyNodeos: Set<PeerID> { group.replica.peersWithHealthyNodeos }
    var peerClockOffsets: [Duration] {
        group.links?.links.values.compactMap { $0.connectedSince == nil ? nil : $0.clockOffset } ?? []
    }
    func reportedHead(of peer: PeerID) -> ChainHead? { peerChains[peer]?.head }

    var nodeosStatus: NodeosStatus { driver.status }
    var isNodeosKnownPaused: Bool { driver.isKnownPaused }
    var isNodeosSteady: Bool { driver.isHealthy }
    var latestVotes: LatestVotes { p2p?.latestVotes ?? LatestVotes() }
    var hasSignatureGate: Bool { signatures != nil }
    var isSignerFailing: Bool { hasSignerTrouble(now) }
    var outstandingDigest: Checksum256? { signatures?.permit.outstanding?.digest }
    func isOutstanding(_ signature: Signature) -> Bool { signatures?.gave(signature) ?? false }
}
