// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The decisions of the gates and of the control of nodeos, without I/O, clock or threads. `Gate` and `Node` carry them
// out beside a real nodeos, and the simulator beside a model.
//
// Read in this order: NodeosGuard, Signing/SignaturePermit, P2P/P2PGateRule, P2P/P2PVerdicts, P2P/ProofQueue,
// Control/NodeosControl.

import Antelope
import ProducerHA
import Raft

/// A peer that guards a nodeos. It supplies facts and keeps some values. The decisions that combine them are extensions
/// of this protocol, so that the daemon and the simulator make them with the same code.
package protocol NodeosGuard: AnyObject {
    var producers: GuardedProducers { get }
    /// The clock of leases.
    var now: Instant { get }
    /// In milliseconds since 1970.
    var wallClock: Int64 { get }

    // The group.
    var groupState: GroupState { get }
    /// `Replica.obstacle` at this moment.
    var groupObstacle: CanProduceReason? { get }
    /// A new group waits for nodeos to report the chain's head.
    var groupNeedsChain: Bool { get }
    /// This peer's log has entries that are not committed yet.
    var isCommitting: Bool { get }
    var isDraining: Bool { get }
    /// The group looks for the blocks of a survivor, so the paused nodeos gets blocks that the log lacks.
    var admitsUncommittedBlocks: Bool { get }

    // The linked peers.
    var peersWithHealthyNodeos: Set<PeerID> { get }
    var peerClockOffsets: [Duration] { get }
    /// The `chainHead` that the peer reported last.
    func reportedHead(of peer: PeerID) -> ChainHead?

    // `NodeosControl` and the gates.
    var nodeosStatus: NodeosStatus { get }
    var isNodeosKnownPaused: Bool { get }
    var isNodeosSteady: Bool { get }
    var latestVotes: LatestVotes { get }
    var hasSignatureGate: Bool { get }
    var isSignerFailing: Bool { get }
    /// The digest that the gate has signed for a block that is not committed yet.
    var outstandingDigest: Checksum256? { get }
    /// Whether the gate made this signature, which is that of a block, and the block is not committed yet.
    func isOutstanding(_ signature: Signature) -> Bool

    // What the decisions remember.
    var agreedClock: AgreedClock { get }
    /// Ids of committed blocks by height, as far as the log has them.
    var committedIDs: CommittedIDs { get set }
    var overdue: OverdueBlockWatch { get set }
    var proofs: ProofQueue { get set }
    var publicBlocks: PublicBlockSearch { get set }
    var signedElsewhere: SignedElsewhereWatch { get set }
    var soleCheck: SoleProducerCheck { get }
    /// nodeos's block that was not proposed because of its time stamp.
    var stampedAhead: BlockID? { get set }
    var turns: OwnTurns { get set }
    var votes: VoteWatch { get set }
}

// MARK: - Events

extension NodeosGuard {
    /// Must be called after anything that may have changed what the group wants.
    /// - Returns: what `NodeosControl` is to do from now on.
    package func reviseOrders(_ old: NodeosOrders) -> NodeosOrders {
        let state = groupState
        var new = NodeosOrders()
        switch isDraining ? .draining : groupObstacle {
        case nil: new.mayProduce = !isClockOff && unexpectedProducers.isEmpty
        // The lease is some milliseconds late: refusing signatures is enough. If it does not return, another reason
        // takes its place.
        case .leaseExpired: new.mayProduce = old.mayProduce
        default: break
        }
        // The last blocks of a superseded region are not part of the chain.
        if state.region.superseded == nil, let head = state.head?.block {
            (new.committed, new.committedSlot) = (head.id, head.slot)
        }
        new.chainID = state.chainID
        // A nodeos that has a provisional block is ahead of the group's head, and has not diverged.
        new.isStandby = state.region.epoch > 0 && state.region.activity == .standby || state.provisional != nil
        new.lacksVotes = lacksVotes
        new.lacksOnlyOwnVotes = lacksOnlyOwnVotes
        if !new.mayProduce || new.lacksVotes { overdue.stop() }
        followPublicBlocks()
        return new
    }

    /// A block was committed and applied. Must be called in the order of the log.
    package func noteCommitted(_ id: BlockID) {
        committedIDs.insert(id)
        votes.sawBlock(votes: latestVotes, now: now)
    }

    /// The state was restored from a snapshot.
    package func noteRestored() {
        committedIDs.removeAll()
        signedElsewhere.logJumped(to: groupState.head?.block.number ?? 0)
        prepareCommittedIDs()
    }

    /// Records the committed ids that the state shows without the log.
    package func prepareCommittedIDs() {
        let state = groupState
        committedIDs.branch.lostFrom = state.region.superseded?.lostFrom
        if let head = state.head { committedIDs.insert(head.block.id) }
    }

    /// `NodeosControl` has reported a new status.
    package func noteStatus(_ status: NodeosStatus) {
        // The block was replaced, or the clock was set.
        if let head = status.head, head != stampedAhead { stampedAhead = nil }
        if let irreversible = status.irreversible { votes.sawIrreversible(irreversible.blockNumber, now: now) }
        publicBlocks.nodeosChanged()
        proofs.nodeosChanged()
        followPublicBlocks()
        if status.isReadyToProduce { overdue.start(at: now) }
    }

    func followPublicBlocks() {
        let (state, status, ids) = (groupState, nodeosStatus, committedIDs)
        publicBlocks.follow(state, nodeos: status, ids: ids)
        let isOthers = status.hasHead(ofOtherThan: producers)
        signedElsewhere.suspect(publicBlocks.followHead(of: status, isOfOtherProducer: isOthers, ids: ids))
    }

    /// See `SignaturePermit.confirmedPaused`.
    package func confirmsPause(_ status: NodeosStatus) -> Bool {
        status.pausedAt != nil && status.pausedAt == groupState.head?.block.id
    }

    /// nodeos is ready and waits for its turn, so it can confirm its head before a signing request needs that.
    package func isIdle(_ status: NodeosStatus) -> Bool {
        status.isReadyToProduce && status.hasHead(ofOtherThan: producers)
    }
}
