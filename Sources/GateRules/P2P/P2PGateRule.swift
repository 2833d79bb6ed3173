// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Antelope

// The rules that decide which blocks may pass the p2p gate. Blocks of unguarded producers always pass.

public enum P2POutgoingVerdict: Hashable, Sendable {
    case pass
    case hold
}

public enum P2PIncomingVerdict: Hashable, Sendable {
    case pass
    case drop(P2PDropReason)
}

/// Why a block from outside does not reach the local nodeos. The link remains.
public enum P2PDropReason: String, Hashable, Sendable, CaseIterable {
    /// The group has committed another block at this height.
    case otherBlockCommitted = "other_block_committed"
    /// The block is above the committed head. nodeos gets the group's blocks from its own peer.
    case aboveCommittedHead = "above_committed_head"
    /// Another region continued without this block.
    case orphaned = "left_behind"
    /// nodeos is not known to be paused. It would drop the block and never accept it over p2p again.
    case nodeosNotPaused = "nodeos_not_paused"
}

public enum P2PVoteVerdict: Hashable, Sendable {
    case pass
    /// Hold it until the block that it names is committed.
    case hold
    /// The group has committed another block at that height.
    case drop
}

/// What the log knows about a block's height.
public enum P2PHeight: Hashable, Sendable {
    /// At or below the committed head, and the log has a block of this height.
    case committed(BlockID)
    /// At or below the committed head, but the log has no block of this height.
    case belowTheLog
    /// Above the committed head, or the group has no head.
    case aboveTheHead
    /// The log has this block, but another region continued without it, so it is not part of the chain.
    case orphaned
    /// Another region continued from a lower block. The log had a block of this height, but no longer has it.
    case maybeOrphaned
}

/// Whether nodeos may be making blocks. During that time Leap drops blocks that come over p2p. It may remember their
/// ids and never accept them again.
public enum P2PProduction: Hashable, Sendable {
    /// A pause was confirmed, and the time for finishing a block has passed.
    case paused
    /// nodeos was resumed, or a pause is not confirmed yet.
    case possible
    /// nodeos was resumed, and its peer may produce. So no other peer's block is on its way.
    case leading
    /// nodeos has not answered yet.
    case unknown
}

public enum P2PGateRule {
    /// Decides whether a block from the local nodeos may leave this machine.
    /// - Parameters:
    ///   - isSignedHere: the gate made its signature, and the block is not committed yet.
    ///   - isIrreversible: the block is at or below nodeos's last irreversible block. This is never true for an own
    ///     uncommitted block: at most the block before it is irreversible, because the permit stops nodeos there.
    ///   - isPublic: the block lies below a block of the chain, or has arrived through this gate with the same signature.
    public static func outgoing(
        _ id: BlockID, isGuarded: Bool, height: P2PHeight, isSignedHere: Bool, isIrreversible: Bool, isPublic: Bool
    ) -> P2POutgoingVerdict {
        guard isGuarded else { return .pass }
        switch height {
        case .committed(let committed): return committed == id ? .pass : .hold
        case .orphaned: return .hold
        case .maybeOrphaned: return isPublic ? .pass : .hold
        case .belowTheLog, .aboveTheHead: break
        }
        if isSignedHere { return .hold }
        return isIrreversible || isPublic ? .pass : .hold
    }

    /// Decides whether a block from outside may reach the local nodeos.
    /// - Parameter isActive: this group makes the guarded blocks, or is changing to or from that state. Otherwise
    ///   another region makes them, and they come over p2p.
    public static func incoming(
        _ id: BlockID, isGuarded: Bool, height: P2PHeight, isActive: Bool, production: P2PProduction, nodeosHasIt: Bool
    ) -> P2PIncomingVerdict {
        guard isGuarded else { return .pass }
        guard isActive else {
            if height == .orphaned { return .drop(.orphaned) }
            // nodeos asks again for a block that was dropped here, once it sees a descendant. It never asks again for
            // one that it dropped itself.
            return [.possible, .leading].contains(production) && !nodeosHasIt ? .drop(.nodeosNotPaused) : .pass
        }
        switch height {
        case .committed(let committed):
            guard committed == id else { return .drop(.otherBlockCommitted) }
        case .aboveTheHead: return .drop(.aboveCommittedHead)
        case .orphaned: return .drop(.orphaned)
        case .belowTheLog, .maybeOrphaned: break
        }
        return production == .paused || nodeosHasIt ? .pass : .drop(.nodeosNotPaused)
    }

    // MARK: - Among other producers

    // Where other producers build the chain, too, the log does not say which blocks the chain has. A block that somebody
    // made with the producer's key outside the group is part of it as soon as another producer builds on it. A nodeos
    // that never gets that block can follow the chain no further.

    /// Like `outgoing`, for a guarded block. A public block passes even if the group committed another at its height.
    public static func outgoingAmongOthers(
        _ id: BlockID, height: P2PHeight, isSignedHere: Bool, isIrreversible: Bool, isPublic: Bool
    ) -> P2POutgoingVerdict {
        if height == .committed(id) { return .pass }
        guard !isSignedHere else { return .hold }
        return isPublic || isIrreversible ? .pass : .hold
    }

    /// Like `incoming`, for a guarded block while this group is active. nodeos checks the signature and chooses the
    /// branch, as it does for the blocks of other producers.
    public static func incomingAmongOthers(production: P2PProduction, nodeosHasIt: Bool) -> P2PIncomingVerdict {
        switch production {
        case .paused, .leading: .pass
        case .possible, .unknown: nodeosHasIt ? .pass : .drop(.nodeosNotPaused)
        }
    }
}
