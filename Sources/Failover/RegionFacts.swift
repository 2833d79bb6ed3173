// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// The layer Failover: how the active role goes from one region to another. Values without I/O, clock or chance: what
// the regions say and the time go in, the next request comes out. `RegionSwitch` is the engine. Imports Vocabulary alone.

/// Of the two regions of a switch: the one that was active, and the one that is to be.
public enum Side: Hashable, Sendable { case from, to }

/// How the nodeos of a region's peers stand; asked for in the new region only.
public enum Chain: Hashable, Sendable {
    /// No peer of the region has a nodeos: there is nothing to wait for.
    case none
    /// Too few of them could be asked.
    case unknown
    /// `behind`: how many blocks the head of the old region is above what a quorum of them has. `holders`: how many of
    /// them hold the block `of`, by number and id. `needed`: how many must.
    case nodeos(behind: UInt32, holders: Int, of: BlockReference?, needed: Int)

    /// Whether the nodeos are close enough to the old region's head for that region to stop.
    var isNear: Bool {
        switch self {
        case .none: true
        case .unknown: false
        case .nodeos(let behind, _, _, _): behind <= Limits.nearBlocks
        }
    }

    /// Whether enough of the nodeos hold `block`.
    public func holds(_ block: BlockReference) -> Bool {
        switch self {
        case .none: true
        case .unknown: false
        case .nodeos(_, let holders, let held, let needed): held == block && holders >= needed
        }
    }
}

/// How a region stands, from the leader of its group, while it holds the lease: what was committed before it was asked
/// is in it. Older ones do no harm, but may lead to an ending that does not know how the logs stand.
public struct RegionFacts: Hashable, Sendable {
    public var name: String
    /// Grows with every change of the region's state.
    public var epoch: UInt64
    public var standing: RegionActivity
    public var isPaused: Bool
    /// The epoch at which it became active last; 0: it never was.
    public var activatedEpoch: UInt64
    public var head: BlockReference?
    /// The block that it went on from when it became active last, where one was named.
    public var base: BlockReference?
    public var openSwitch: OpenSwitch?
    public var chain = Chain.unknown
    /// The lowest block above `base` that a peer which does not lead has been seen to have.
    public var witnessed: BlockReference?
    /// The time between the slots of `base` and the next block, once a follower has that block.
    public var gapMS: Int64?

    public init(
        name: String, epoch: UInt64, standing: RegionActivity, isPaused: Bool, activatedEpoch: UInt64,
        head: BlockReference?, openSwitch: OpenSwitch?
    ) {
        self.name = name
        self.epoch = epoch
        self.standing = standing
        self.isPaused = isPaused
        self.activatedEpoch = activatedEpoch
        self.head = head
        self.openSwitch = openSwitch
    }

    /// "east is standby at epoch 7"
    var sentence: String { "\(name) is \(standing) at epoch \(epoch)" }
}

/// What came of asking a region how it stands. It may be old by the time that it is used.
public enum Reading: Hashable, Sendable {
    case facts(RegionFacts)
    /// Nobody answered who could know; why.
    case silent(String)
}
