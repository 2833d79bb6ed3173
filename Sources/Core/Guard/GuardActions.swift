// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import Leadership
import Raft
import ReplicatedState
import Vocabulary

extension NodeosGuard {
    /// The part of the guard that waits for the result of a call.
    package enum Caller: Hashable, Sendable {
        case control(NodeosControl.CallID)
        case proof
        case base
        case lastTurn
        case rival
        case comparison(height: UInt32)
    }

    package enum Action {
        // nodeos. Each of these has a `NodeosEvent` for its result. Only a schedule that cannot be read is not reported.
        case call(Caller, NodeosRequest)
        case readSchedule
        case readActiveFinalizerKey(Term)
        case activateFinalizerKey(FinalizerActivation.Transaction, Term)
        /// Store this durably for `Settings.hasTestMark` of the next start.
        case storeTestMark(isSet: Bool)
        /// Close the links that nodeos has dialled at these addresses. The next list of connections shows the result.
        case disconnect([String])

        // The signing port.
        /// Report the result with `SignatureGate.Event.signed` or `failed`.
        case sign(SigningRequest)
        case respond(to: SigningRequest, SigningResponse)

        // The p2p gate.
        case verdict(ProofQueue.Verdict)
        /// Send this committed block to the other nodes.
        case release(BlockRef, [UInt8], isFirstSender: Bool)
        /// End all links, so that nodeos begins its synchronization anew. See `StalledSync`.
        case relink
        /// Ask every linked node for the blocks after this one; nil if nodeos's head is not known. See `BlockFetch`.
        /// The links with listed nodes are made anew, except those that they have opened if `keepsAcceptedLinks`.
        case askForBlocks(after: BlockID?, keepsAcceptedLinks: Bool)
        /// Connect again to the listed nodes whose links are silent or down. See `HeadInquiry`.
        case askForHeads
        /// Make the node of every link send something. See `OutsideNodes`.
        case probeLinks
        /// Store these names for `Settings.outsideNodes` of the next start.
        case remember(outsideNodes: [String])
        /// `defersIncomingBlocks` has ended.
        case judgeDeferredBlocks
        /// Votes with these keys are the group's, although they come from other nodes.
        case setPeerFinalizerKeys(Set<FinalizerKey.Fingerprint>)

        // The group.
        case propose(BlockRef, [UInt8])
        /// Read the committed block of this height, and report it with `loaded` within seconds.
        case load(height: UInt32)
        case perform(ReplicaWork)
        /// Propose this change, with which the region becomes standby for a survivor.
        case standBy(RegionChange)
        /// Report the answer with `answeredByRegion`, if there is one.
        case askRegion(BranchComparison.Question)
        /// Send `report` to this peer, or else to all.
        case sendReport(to: PeerID?)
        /// Ask `HandOverPolicy`, with `handOverFacts`.
        case reviewLeadership

        // The ends of requests.
        /// Only for a region's change and a shutdown. The guard goes on with the other purposes itself.
        case drained(Drain.Purpose)
        case activationEnded(Activation.ID, Activation.Outcome)
        /// The last action. What still waits for a signature or a verdict gets none.
        case stopped

        case notice(Notice)
    }

    /// What the log and the other parts of the peer may want to know. The guard waits for no reaction.
    package enum Notice {
        case statusChanged(NodeosStatus)
        /// The producer has entered or left the schedule.
        case scheduled(Bool)
        /// `SignatureGate.Event.signed` had the first signature of a block, so its `keepsQueueOrder` has counted.
        case queueOrderWasJudged
        case ownBlockCommitted
        case productionTested(ProductionTest.Result)
        /// Somebody else has paused the producing nodeos. It is resumed.
        case foundPaused
        /// nodeos has dialled these addresses by itself.
        case closesLinksPastGate([String])
        case unusedSignature(Checksum256)
        case unreadableBlock(height: UInt32)
        case stampedAhead(height: UInt32, seconds: Int64)
        case notCommitted(height: UInt32, CommitBlockReason)
        case signedElsewhere(BlockID)
        case syncStalled(behindBy: Int64)
        case startsAt(height: UInt32)
        /// The operator has given up the blocks up to this one.
        case startsWithoutBlocks(AnnouncedHead)
        case finalizerIsActive
        case finalizerWasNotActivated(reason: String)
    }
}

/// What the guard asks of the replica, besides blocks.
package enum ReplicaWork {
    case transfer(to: PeerID)
    case renewTerm
    case bootstrap(Replica.Bootstrap)
    case admitOtherProducers
    /// See `ReturnCheck.listened`.
    case listenedToChain
    /// See `Replica.yieldsToOtherSigner`.
    case yield(Bool)

    package func apply(to replica: inout Replica, at now: Instant) -> [Action] {
        switch self {
        case .transfer(let peer): return replica.step(.transfer(to: peer), at: now)
        case .renewTerm: return replica.step(.renewTerm, at: now)
        case .bootstrap(let first): return replica.bootstrap(first, at: now)
        case .admitOtherProducers: return replica.admitOtherProducers(at: now)
        case .listenedToChain:
            replica.returnCheck.listened()
            return []
        case .yield(let yields):
            replica.yieldsToOtherSigner = yields
            return []
        }
    }
}
