// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA
import Raft

@testable import Guard
@testable import Node

/// A guard whose facts a test sets. At first nodeos is well, and the group's head is block 100.
final class FakeGuard: NodeosGuard {
    var producers = GuardedProducers.all
    var now = Instant(nanoseconds: 0)
    let wallClock: Int64 = 0

    var groupState: GroupState
    var groupObstacle: CanProduceReason?
    let groupNeedsChain = false
    let isCommitting = false
    let isDraining = false
    var admitsUncommittedBlocks = false

    let peersWithHealthyNodeos: Set<PeerID> = []
    let peerClockOffsets: [Duration] = []
    func reportedHead(of peer: PeerID) -> ChainHead? { nil }

    var nodeosStatus = NodeosStatus(condition: .well)
    let isNodeosKnownPaused = true
    let isNodeosSteady = true
    let latestVotes = LatestVotes()
    var hasSignatureGate = true
    let isSignerFailing = false
    var outstandingDigest: Checksum256?
    var outstandingSignature: Signature?
    func isOutstanding(_ signature: Signature) -> Bool { signature == outstandingSignature }

    let agreedClock = AgreedClock()
    var committedIDs = CommittedIDs()
    var overdue = OverdueBlockWatch(producers: .all)
    var proofs = ProofQueue()
    var publicBlocks = PublicBlockSearch()
    var signedElsewhere = SignedElsewhereWatch()
    var soleCheck = SoleProducerCheck(ownKeys: [])
    var stampedAhead: BlockID?
    var turns = OwnTurns()
    var votes = VoteWatch()

    init() throws {
        groupState = try FakeGroup(activeAt: .other(100)).replica.state
    }
}
