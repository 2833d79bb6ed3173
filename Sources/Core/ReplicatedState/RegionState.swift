// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// The part of the replicated state that decides whether this region may produce, and how it relates to other regions.
public struct RegionState: Hashable, Sendable {
    /// Increases with every change of this state. It is 0 before the bootstrap.
    public var epoch: Epoch = .unset
    public var activity = RegionActivity.standby
    public var isPaused = false
    /// The epoch of the last activation, or 0. Of two active regions, the one with the higher value wins.
    public var activatedEpoch: Epoch = .unset
    /// The entry of the last activation, or 0.
    public var activatedAt: LogIndex = 0
    /// The block from which the last activation or rebase continued.
    public var base: BlockID?
    /// The last block that came from another region. This region produced all later blocks of its log. If nil, it may
    /// have produced all of them.
    public var inherited: BlockID?
    /// Who paused the region. Nil if it is not paused, or if that is unknown.
    public var pause: OperatorAct?
    /// The entry in which an operator last confirmed, forced or switched to this region, or 0.
    public var confirmedAt: LogIndex = 0
    /// A switch that has begun and not ended.
    public var openSwitch: OpenSwitch?
    /// Set when another region continues without this one. An activation or a rebase clears it.
    public var superseded: Superseded?
    public var lastDrill: Drill?
    var authorship = Authorship()

    /// Whether a forced switch, a rebase or `survive` may lie in the region's past. Each raises the epoch, but so do a pause and
    /// an activation. So this is the usual case: it is true of every group from `prodha setup` once that is activated.
    public var mayHaveOrphanedBlocks: Bool { epoch > .first }

    /// Records that another region took over.
    public struct Superseded: Hashable, Sendable {
        public var by: RegionReport
        /// The height from which this region's blocks may be orphaned.
        public var orphanedFrom: UInt32
        /// This region's last block at that time.
        public var head: BlockID?
        /// Unix milliseconds, by the clock of the peer that wrote the entry.
        public var at: Int64

        /// Whether the loss may include the log's block of this height. If the log has the block from which the other
        /// region continued, that block and all below it belong to the chain.
        public func mayCover(height: UInt32, logHas: (BlockID) -> Bool) -> Bool {
            guard let fork = by.inherited, logHas(fork) else { return height >= orphanedFrom }
            return height > fork.blockNumber
        }
    }

    /// The height from which this region's blocks may be orphaned after `superseder` took over. The fork point that it
    /// reports is only an upper bound: it may have been rebased since, or be the second region to take over, and
    /// whether this region has the same block is not known here.
    public func orphanedFrom(after superseder: RegionReport) -> UInt32 {
        let own = inherited.map { min($0.blockNumber, .max - 1) + 1 } ?? 0
        return min(superseder.inherited?.blockNumber ?? own, own, superseded?.orphanedFrom ?? .max)
    }

    /// Updates `inherited` when `block` replaces the head. A block above the region's own head, or above the point
    /// where it was superseded, comes from another region. Any other block does not show who produced those below it.
    mutating func inherit(_ block: BlockID, over head: BlockID?) {
        let lowest = superseded?.orphanedFrom ?? .max
        let isBeyond = head.map { block.blockNumber > $0.blockNumber || block.blockNumber >= lowest && block != $0 }
        let isFromOtherRegion = isBeyond.map { activity != .active && $0 } ?? true
        if isFromOtherRegion || block.blockNumber <= inherited?.blockNumber ?? 0 { inherited = block }
    }
}

extension BlockReference {
    public init(_ id: BlockID) { self.init(blockNum: id.blockNumber, blockID: id.hex) }
}

extension Entry {
    /// The loss that this entry records, without the region's last block.
    public var supersession: RegionState.Superseded? {
        switch kind {
        case .region:
            guard let change = RegionChange(encoded: payload), let by = change.superseder else { return nil }
            return .init(by: by, orphanedFrom: change.orphanedFrom, head: nil, at: change.act?.at.unixMilliseconds ?? 0)
        case .operation:
            guard case .leftBehind(let by, let orphanedFrom, let at) = Record(encoded: payload) else { return nil }
            return .init(by: by, orphanedFrom: orphanedFrom, head: nil, at: at)
        default: return nil
        }
    }
}
