// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// Tells which logged blocks are still on the chain. Blocks leave it when another region goes on without them, or when
/// an operator sets a block of another branch as the head. Every index keyed by height must follow it.
public struct Branch: Sendable {
    private var head: UInt32?
    /// The blocks from this height on were set as bases, and the log has built on none of them.
    private var givenFrom: UInt32?
    /// The height of the last base, if it was set without an answer of the other regions.
    private var blindBase: UInt32?
    /// Another region may have gone on without the blocks from this height on; nil if none has.
    public var orphanedFrom: UInt32?

    public init() {}

    public mutating func applied(_ number: UInt32) {
        if number > head ?? 0 { givenFrom = nil }
        head = max(head ?? 0, number)
    }

    /// Applies an entry that concerns earlier blocks. Orphaned blocks stay in the index until this region continues
    /// from the other one's blocks.
    ///
    /// Rule "blind base": a forced activation or a rebase whose base does not link to the log's blocks takes all those
    /// blocks out of the indexes, or only those of a recorded loss. A planned switch after a forced one does the same,
    /// if the region has recorded no loss (`RegionChange.branchChange`). Say east's log ends at 52e, west was forced
    /// from 50 and is lost at block 90, and east is forced from 90 without having heard of west. If east's indexes kept
    /// 51e and 52e, it would serve them as the chain's.
    /// - Parameter id: finds the id of the log's block at a height.
    /// - Returns: from this height on, earlier blocks have left the chain, or may have; nil if none have.
    public mutating func follow<Failure: Error>(
        _ change: BranchChange, id: (UInt32) throws(Failure) -> BlockID?
    ) throws(Failure) -> UInt32? {
        orphanedFrom = change.orphanedFrom ?? orphanedFrom
        let orphaned = change.discardsOrphans ? orphanedFrom : nil
        if change.discardsOrphans { orphanedFrom = nil }
        guard let base = change.base, let block = try? BlockHeader(parsingPrefixOf: base) else { return orphaned }
        let below = block.previous.blockNumber
        defer { (head, blindBase) = (block.number, change.isBlind ? block.number : nil) }
        guard let head else { return orphaned }
        guard below <= head else {
            defer { givenFrom = block.number }
            // The blocks between the head and the new base are unknown. Only the other regions can say where they begin,
            // and they say nothing of an earlier base, which may be of an orphaned branch.
            return [orphaned ?? (change.isBlind ? 0 : nil), givenFrom].compactMap(\.self).min()
        }
        let (own, parent) = (try id(block.number), try id(below))
        // The region continues its own branch, so the blocks that another one had left out are the chain's again. A standby
        // continues nothing: say east's blocks 101 to 105 are orphaned, and it is rebased onto its 105. West's chain
        // still lacks them.
        if change.isActive, own == block.id, block.number == head { return block.number }
        if own != block.id { givenFrom = min(givenFrom ?? .max, block.number) }
        if own == block.id || parent == block.previous { return min(orphaned ?? .max, block.number) }
        // The other region may have been rebased below the recorded fork since.
        let firstKnownRival = parent == nil ? block.number : below
        if let orphaned, orphaned <= firstKnownRival {
            // A recorded loss begins above the region's base, which it takes for the other region's block. But if an operator
            // rebased this region onto a block 102 that the other one had orphaned, that block is not on the chain either.
            return blindBase.flatMap { $0 &+ 1 == orphaned ? $0 : nil } ?? orphaned
        }
        // The base is on another branch, and nobody knows where that branch begins.
        return 0
    }
}
