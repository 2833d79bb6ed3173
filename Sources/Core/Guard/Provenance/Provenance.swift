// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// All that a peer knows from memory about whether a block is on the chain. `ProvenanceSources.swift` computes it.
///
/// Three tables decide from it and from the `NodeosBranch`: `P2PGateRule` for the p2p gate, `ShownBlocks` for the API, and
/// `FinalBlocks` for the transaction tracker. The defaults prove nothing.
package struct Provenance: Hashable, Sendable {
    /// What the region's log says about the block.
    package enum Record: Hashable, Sendable, CaseIterable {
        /// The log has committed this id, and no recorded loss can include it.
        case committed
        /// The log has committed another block at this height.
        case rivalCommitted
        /// Above the committed head, or the group has no head. That includes a provisional block.
        case aboveTheHead
        /// At or below the committed head, but the log cannot tell: it has no block of this height, or one that another
        /// region may have replaced.
        case unknown
        /// Another region continued without this block, so it is not part of the chain. The log has it, or `BranchComparison` has
        /// found it.
        case orphaned
        /// Another region may have continued without the log's block of this height, or the log no longer has that.
        case maybeOrphaned
    }

    /// Why a peer on standby cannot have signed the block, so that another region has.
    package enum SignOfOtherRegion: Hashable, Sendable, CaseIterable {
        /// The region has never had a block.
        case emptyLog
        /// See `isTooHigh`.
        case tooHigh
        /// Its time is too long after this peer's last signature.
        case tooLate
    }

    package var record: Record
    /// A producer that is not guarded has made it.
    package var isForeign = false
    /// It is the group's head or a proved head of nodeos, or one of those descends from it.
    package var isInPublicChain = false
    /// It has come through the gate with the signature that nodeos has accepted.
    package var isReceived = false
    /// This peer's gate has signed it, and waits for its commit.
    package var isJustSigned = false
    /// It may be among the region's orphaned blocks. The nodes that followed the region have those, too, so its
    /// arrival from outside would prove nothing.
    package var mayBeOrphaned = false
    /// The group makes all blocks, and this one is above `highestOwnHeight`.
    package var isTooHigh = false
    /// Nil unless the region is on standby.
    package var signOfOtherRegion: SignOfOtherRegion?

    package init(_ record: Record) { self.record = record }

    /// The highest block that a sole producer's guarded nodeos can have made, if its group's last block has this height. The
    /// signature gate signs block 102 only when 101 is committed. So if the log ends at 100, block 101 may be a peer's own,
    /// which was never committed, but 102 was made somewhere else.
    package static func highestOwnHeight(above last: UInt32) -> UInt32 { last == .max ? last : last + 1 }
}
