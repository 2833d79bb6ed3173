// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA
import Raft
import Testing

@testable import GateRules
@testable import Node

/// A guard whose facts a test sets. At first nodeos is well, and the group's head is block 100.
private final class FakeGuard: NodeosGuard {
    let producers = GuardedProducers.all
    let now = Instant(nanoseconds: 0)
    let wallClock: Int64 = 0

    let groupState: GroupState
    var groupObstacle: CanProduceReason?
    let groupNeedsChain = false
    let isCommitting = false
    let isDraining = false
    let admitsUncommittedBlocks = false

    let peersWithHealthyNodeos: Set<PeerID> = []
    let peerClockOffsets: [Duration] = []
    func reportedHead(of peer: PeerID) -> ChainHead? { nil }

    var nodeosStatus = NodeosStatus(condition: .well)
    let isNodeosKnownPaused = true
    let isNodeosSteady = true
    let latestVotes = LatestVotes()
    let isSignerFailing = false
    var outstandingDigest: Checksum256?
    func isOutstanding(_ signature: Signature) -> Bool { false }

    let agreedClock = AgreedClock()
    var committedIDs = CommittedIDs()
    var overdue = OverdueBlockWatch(producers: .all)
    var publicBlocks = PublicBlockSearch()
    var signedElsewhere = SignedElsewhereWatch()
    let soleCheck = SoleProducerCheck(ownKeys: [])
    var stampedAhead: BlockID?
    var turns = OwnTurns()
    var votes = VoteWatch()

    init() throws {
        groupState = try FakeGroup(activeAt: .other(100)).replica.state
    }
}

@Suite struct NodeosGuardTests {
    /// nodeos sends its vote before the block. At height 100, another leader has committed a block in the meantime.
    @Test(arguments: [(100, P2PVoteVerdict.drop), (101, .hold)] as [(UInt32, P2PVoteVerdict)])
    func aVoteForASignedBlockDoesNotLeaveBeforeThatBlock(height: UInt32, verdict: P2PVoteVerdict) throws {
        let peer = try FakeGuard()
        let id = BlockID(number: height, digest: .zero)
        #expect(peer.judgeOutgoing(voteFor: id, wasHeld: false) == .pass)
        peer.outstandingDigest = id.checksum
        #expect(peer.judgeOutgoing(voteFor: id, wasHeld: false) == verdict)
    }

    @Test func aShortOutageRulesOutASuccessorButIsNoReasonToHandOver() throws {
        let peer = try FakeGuard()
        #expect(peer.couldTakeOver)
        peer.nodeosStatus.condition = .unreachable("no answer in time")
        peer.overdue.start(at: peer.now)
        #expect(peer.isHealthy && !peer.couldTakeOver)
    }

    @Test(arguments: [CanProduceReason.noLeader, .notLeader])
    func aFormerLeaderIsNoSuccessorUntilItsNodeosHasConfirmedThePause(obstacle: CanProduceReason) throws {
        let peer = try FakeGuard()
        (peer.groupObstacle, peer.nodeosStatus.production) = (obstacle, .resumed)
        #expect(!peer.couldTakeOver)
        peer.nodeosStatus.production = .pausing
        #expect(peer.couldTakeOver)
    }

    @Test(arguments: [(12, true), (13, false)] as [(UInt32, Bool)])
    func aNodeosThatLacksMoreThanATurnIsNoSuccessor(missing: UInt32, couldTakeOver: Bool) throws {
        let peer = try FakeGuard()
        peer.nodeosStatus.condition = .behind(by: missing)
        #expect(peer.couldTakeOver == couldTakeOver)
    }

    @Test func aShortOutageBeforeNodeosIsResumedIsAReasonToHandOver() throws {
        let peer = try FakeGuard()
        peer.nodeosStatus.condition = .unreachable("no answer in time")
        #expect(!peer.isHealthy)
    }
}
