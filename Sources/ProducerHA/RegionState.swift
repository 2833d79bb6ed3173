// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft

/// The part of the replicated state that decides whether this region may produce, and how it relates to other regions.
public struct RegionState: Hashable, Sendable {
    /// Counts the changes of this state. 0: nothing was decided yet.
    public var epoch: UInt64 = 0
    public var activity = RegionActivity.standby
    public var isPaused = false
    /// The epoch at which it became active last; 0: it never was. Of two regions that with the higher one is right.
    public var activatedEpoch: UInt64 = 0
    /// The entry by which it became active last; 0: none did.
    public var activatedAt: LogIndex = 0
    /// The block that the region went on from when it became active last, or that it was given since.
    public var base: BlockID?
    /// The last block that this region has of others: it made all those above itself, as far as its log counts them. nil: not
    /// known, and it may have made all.
    public var inherited: BlockID?
    /// Who paused it; nil while it is not paused, and where nobody knows.
    public var pause: OperatorAct?
    /// The entry by which an operator said that no other region is active, or that it does not matter; 0: none did.
    public var confirmedAt: LogIndex = 0
    /// A switch that has begun and not ended.
    public var openSwitch: OpenSwitch?
    /// Another region has gone on without this one, which has neither been active since nor been given a block.
    public var superseded: Superseded?
    public var lastDrill: Drill?

    /// No epoch is above it, so that the next one always is a number.
    public static let largestEpoch: UInt64 = 1 << 62

    /// How another region overtook this one.
    public struct Superseded: Hashable, Sendable {
        public var by: RegionReport
        /// The lowest height of which this region's block may not be the chain's.
        public var lostFrom: UInt32
        /// The last block of this region then.
        public var head: BlockID?
        /// By the clock of the peer that wrote it, in milliseconds since 1970.
        public var at: Int64
    }

    /// The lowest height of which this region's block may not be the chain's once that one has gone on without it. Where it
    /// went on from is sure only for a block that this region has as well, and that is not known here: it may have been given
    /// another block since, or be the second one to go on.
    public func lostFrom(after superseder: RegionReport) -> UInt32 {
        let own = inherited.map { min($0.blockNumber, .max - 1) + 1 } ?? 0
        return min(superseder.inherited?.blockNumber ?? own, own, superseded?.lostFrom ?? .max)
    }

    /// Notes a block that this region is given as its head. One above its own head is the last one of the region that was active
    /// since; so is one above where another region left this one. Any other says nothing of the blocks that this region made
    /// below it.
    mutating func inherit(_ block: BlockID, over head: BlockID?) {
        let lowest = superseded?.lostFrom ?? .max
        let isBeyond = head.map { block.blockNumber > $0.blockNumber || block.blockNumber >= lowest && block != $0 }
        let isOfOthers = isBeyond.map { activity != .active && $0 } ?? true
        if isOfOthers || block.blockNumber <= inherited?.blockNumber ?? 0 { inherited = block }
    }

    /// A rehearsal that was done.
    public struct Drill: Hashable, Sendable {
        /// When it ended, by the clock of the peer that wrote it, in milliseconds since 1970.
        public var at: Int64
        /// Between the last block of one region and the first of the other, in milliseconds.
        public var gapMS: Int64?
    }
}

extension BlockReference {
    public init(_ id: BlockID) { self.init(blockNum: id.blockNumber, blockID: id.hex) }
}
