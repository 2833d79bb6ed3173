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

/// Why a block from outside does not reach the local nodeos.
public enum P2PDropReason: String, Hashable, Sendable, CaseIterable {
    /// The group has committed another block at this height.
    case otherBlockCommitted = "other_block_committed"
    /// The block is above the committed head. nodeos gets the group's blocks from its own peer.
    case aboveCommittedHead = "above_committed_head"
    /// Another region continued without this block.
    case orphaned = "left_behind"
    /// nodeos is not known to be paused. It would drop the block and never accept it over p2p again.
    case nodeosNotPaused = "nodeos_not_paused"

    /// nodeos syncs from the node that announces the highest block, and waits for it. Say a restored nodeos stands at the fork,
    /// block 13, the west is at 60, and a node outside has east's 159. If that link stayed, nodeos would never ask the west.
    public var endsLink: Bool { self == .orphaned }
}

/// What a peer knows from memory about a block that its nodeos wants to send or to name.
package enum P2PStanding: Hashable, Sendable {
    /// It is not a guarded producer's, or the log has committed it, or other nodes have it already.
    case proved
    /// It stays, unless a proved block links to it or nodeos's irreversible chain has its id.
    case unproved
    /// The same, but nodeos may have made an orphaned branch irreversible. So its irreversible block must be proved, too.
    case doubtful
    /// It stays, whatever nodeos says.
    case barred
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
    /// The standing of a block that is about to leave. Only its id can prove it: a height or a moment may bar it, but
    /// never lets it pass. The first row that fits decides.
    ///
    /// Say peer 1 signs block 101a and is cut off, and 101a waits behind a slow link. Peer 2 commits 101b and 102b, and peer 1
    /// catches up. When 101a is about to leave, the log is at 102, and nothing is outstanding. Judged by its height or by the
    /// moment, it would pass, and the node outside would have two blocks 101.
    /// - Parameters:
    ///   - doesLogDecide: the group is active, and not among other producers. Otherwise a public block may leave even if the
    ///     group committed another at its height. Say block 24 was uncommitted when all peers stopped, and a plain nodeos made
    ///     24 to 34. The group returns, commits its 24, and becomes standby. Its nodeos need the other 24 from each other.
    ///   - isLogComplete: the group is active and makes all blocks, so the chain has none above its head.
    package static func standing(
        of block: Provenance, on branch: NodeosBranch, doesLogDecide: Bool, isLogComplete: Bool
    ) -> P2PStanding {
        switch block.record {
        case _ where block.isForeign: .proved
        case .committed: .proved
        // Only its commit releases a block that was just signed, even if somebody has made the same one or built on it.
        case _ where block.isJustSigned: .barred
        case .orphaned: .barred
        case .rivalCommitted where doesLogDecide: .barred
        case _ where block.isInPublicChain || block.isReceived: .proved
        case .aboveTheHead where isLogComplete: .barred
        case .maybeOrphaned: .doubtful
        case .rivalCommitted, .aboveTheHead, .unknown: branch == .verified ? .unproved : .doubtful
        }
    }

    /// Decides whether a block from outside may reach the local nodeos.
    /// - Parameter isActive: this group makes the guarded blocks. Otherwise another region makes them, and they come over p2p.
    package static func incoming(
        _ block: Provenance, isActive: Bool, production: P2PProduction, nodeosHasIt: Bool
    ) -> P2PIncomingVerdict {
        switch block.record {
        case _ where block.isForeign: .pass
        case .orphaned: .drop(.orphaned)
        // nodeos asks again for a block that was dropped here, once it sees a descendant. It never asks again for one
        // that it dropped itself.
        case _ where !isActive:
            [.possible, .leading].contains(production) && !nodeosHasIt ? .drop(.nodeosNotPaused) : .pass
        case .rivalCommitted: .drop(.otherBlockCommitted)
        case .aboveTheHead: .drop(.aboveCommittedHead)
        case .committed, .unknown, .maybeOrphaned:
            production == .paused || nodeosHasIt ? .pass : .drop(.nodeosNotPaused)
        }
    }

    // MARK: - Among other producers

    // Where other producers build the chain, too, the log does not say which blocks the chain has. A block that somebody
    // made with the producer's key outside the group is part of it as soon as another producer builds on it. A nodeos
    // that never gets that block can follow the chain no further.

    /// Like `incoming`, for a guarded block while this group is active. nodeos checks the signature and chooses the
    /// branch, as it does for the blocks of other producers.
    public static func incomingAmongOthers(production: P2PProduction, nodeosHasIt: Bool) -> P2PIncomingVerdict {
        switch production {
        case .paused, .leading: .pass
        case .possible, .unknown: nodeosHasIt ? .pass : .drop(.nodeosNotPaused)
        }
    }
}
