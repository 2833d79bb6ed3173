// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA

// Gives `P2PGateRule` its facts. All of them come from memory.

extension NodeosGuard {
    /// nodeos is known to be paused or to produce, so the gate would not have to drop blocks for it.
    package var takesBlocksFromOutside: Bool {
        (isNodeosKnownPaused || nodeosStatus.production == .resumed) && !publicBlocks.isSearching
    }

    /// Whether nodeos's head, a block of a guarded producer, cannot be the group's. Blocks that were committed since a
    /// peer returned are above its height at the return, but are no sign of a survivor.
    package func isMadeElsewhere(_ head: BlockID) -> Bool {
        guard height(of: head) != .committed(head) else { return false }
        // The signature gate keeps a sole producer's nodeos within one block of the group's head.
        let isFarAhead = producers == .all && head.blockNumber > (groupState.head?.block.number ?? 0) + 1
        return isFarAhead || publicBlocks.hasArrived(head)
    }

    private func height(of id: BlockID) -> P2PHeight {
        committedIDs.height(of: id, in: groupState, ofAllProducers: producers == .all)
    }

    /// Another region continued without a block that is irreversible for nodeos, so nodeos cannot return to the chain
    /// by itself.
    package var isOrphaned: Bool { nodeosStatus.irreversible.map { height(of: $0) == .orphaned } ?? false }

    /// Decides about a block from the local nodeos.
    package func judgeOutgoing(_ block: BlockHeader, signature: @autoclosure () -> Signature?) -> P2POutgoingVerdict {
        let isGuarded = producers.contains(block.producer)
        // Most blocks of a public chain are other producers', and each passes here once for every link.
        guard isGuarded else { return .pass }
        let signature = signature()
        let isSignedHere = signature.map(isOutstanding) ?? false
        let isIrreversible = nodeosStatus.hasMadeIrreversible(block.number)
        let isPublic = publicBlocks.contains(block.id, signedWith: signature)
        guard isAmongOthers else {
            return P2PGateRule.outgoing(
                block.id, isGuarded: isGuarded, height: height(of: block.id), isSignedHere: isSignedHere,
                isIrreversible: isIrreversible, isPublic: isPublic)
        }
        return P2PGateRule.outgoingAmongOthers(
            block.id, height: height(of: block.id), isSignedHere: isSignedHere, isIrreversible: isIrreversible,
            isPublic: isPublic)
    }

    /// Decides about a vote from the local nodeos.
    /// - Parameter wasHeld: nodeos sent the block that it names, and the gate held it back.
    package func judgeOutgoing(voteFor id: BlockID, wasHeld: Bool) -> P2PVoteVerdict {
        // nodeos sends its vote before the block. With Savanna, the signed digest is the block's id.
        let isMadeHere = wasHeld || outstandingDigest == id.checksum
        switch height(of: id) {
        case .committed(let committed): return committed == id || !isMadeHere ? .pass : .drop
        case .orphaned, .maybeOrphaned: return isMadeHere ? .drop : .pass
        case .belowTheLog: return .pass
        case .aboveTheHead: return isMadeHere ? .hold : .pass
        }
    }

    /// This group makes the guarded blocks, or is changing to or from that state.
    private var isActive: Bool {
        let state = groupState
        return state.head != nil && state.region.activity != .standby
    }

    /// A block of this height from outside would show that a survivor has gone on, if it were genuine.
    package func mayBeOfSurvivor(height: UInt32) -> Bool {
        !isAmongOthers && isActive && height > groupState.head?.block.number ?? 0
    }

    /// Decides about a block from outside, and remembers it if it passes.
    package func judgeIncoming(_ block: BlockHeader, signature: @autoclosure () -> Signature?) -> P2PIncomingVerdict {
        let (isActive, isAmongOthers, status) = (isActive, isAmongOthers, nodeosStatus)
        if !isAmongOthers, admitsUncommittedBlocks, production == .paused {
            publicBlocks.received(
                .init(id: block.id, previous: block.previous, wasUncommitted: false), signature: signature())
            return .pass
        }
        let isGuarded = producers.contains(block.producer)
        let height = height(of: block.id)
        let nodeosHasIt =
            status.condition == .well && committedIDs[block.number] == block.id
            && status.head.map { block.number <= $0.blockNumber } ?? false
        let isForNodeosToJudge = isGuarded && isActive && (isAmongOthers || admitsAsOtherProducer(block.producer))
        let verdict =
            isForNodeosToJudge
            ? P2PGateRule.incomingAmongOthers(production: production, nodeosHasIt: nodeosHasIt)
            : P2PGateRule.incoming(
                block.id, isGuarded: isGuarded, height: height, isActive: isActive, production: production,
                nodeosHasIt: nodeosHasIt)
        guard verdict == .pass else { return verdict }
        let wasUncommitted =
            isForNodeosToJudge && isAmongOthers && ![.committed(block.id), .belowTheLog].contains(height)
        publicBlocks.received(
            .init(id: block.id, previous: block.previous, wasUncommitted: wasUncommitted),
            signature: isGuarded ? signature() : nil)
        return .pass
    }

    private var production: P2PProduction {
        if isNodeosKnownPaused { return .paused }
        let status = nodeosStatus
        if status.head == nil { return .unknown }
        return status.isReadyToProduce ? .leading : .possible
    }
}
