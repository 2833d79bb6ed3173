// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// Failover moves the active role from one region to another, without I/O, clocks or randomness. The regions' states and
// the time go into `RegionSwitch`, and the next request comes out. This file has the inputs.

/// The old or the new region of a switch.
public enum Side: Hashable, Sendable { case from, to }

/// The head of a nodeos of the new region that answers and is on the chain.
public struct NodeosHead: Hashable, Sendable {
    /// Its id is empty while the peer cannot prove that the block is public.
    public var block: BlockReference
    public var isLeaders: Bool

    public init(_ block: BlockReference, isLeaders: Bool) { (self.block, self.isLeaders) = (block, isLeaders) }

    /// Whether this nodeos can continue from `last`, the old region's last block. With the block before it, it gets `last` from
    /// the log; a higher head has other producers' blocks on top. The leader checks the ids before the activation.
    fileprivate func canContinue(from last: BlockReference) -> Bool {
        guard block.blockNum == last.blockNum else { return UInt64(block.blockNum) + 1 >= last.blockNum }
        return block == last || block.blockID.isEmpty
    }
}

/// The state of the new region's nodeos instances.
public enum Chain: Hashable, Sendable {
    /// No peer of the region has a nodeos: there is nothing to wait for.
    case none
    /// Too few nodeos answered, or not the leader's.
    case unknown
    /// `needed` nodeos, with the leader's, are at most `behind` blocks below the old region's head. `of` is the block that was
    /// looked up: `holders` nodeos can continue from it. They count only if the leader's is one of them.
    case nodeos(behind: UInt32, holders: Int, of: BlockReference?, needed: Int)

    /// - Parameters:
    ///   - last: the old region's last block, once it has stopped.
    ///   - height: that of the chain in the old region, while it is active.
    public init(_ heads: [NodeosHead], needed: Int, last: BlockReference?, height: UInt32?) {
        guard heads.count >= needed, needed > 0, let leaders = heads.first(where: \.isLeaders) else {
            self = .unknown
            return
        }
        let lowest = min(heads.map(\.block.blockNum).sorted(by: >)[needed - 1], leaders.block.blockNum)
        let goal = last?.blockNum ?? height ?? 0
        let holders = last.map { last in
            leaders.canContinue(from: last) ? heads.count { $0.canContinue(from: last) } : 0
        }
        self = .nodeos(behind: goal - min(goal, lowest), holders: holders ?? 0, of: last, needed: needed)
    }

    /// Whether the nodeos are close enough to the old region's head for that region to stop.
    var isNear: Bool {
        switch self {
        case .none: true
        case .unknown: false
        case .nodeos(let behind, _, _, _): behind <= SwitchLimits.nearBlocks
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

/// A region's state as its leader reports it while holding the lease, so it includes every earlier commit. Stale facts
/// do no harm, because each request names the epoch that it expects; but the switch may report a wrong result.
public struct RegionFacts: Hashable, Sendable {
    public var name: String
    /// Grows with every change of the region's state.
    public var epoch: Epoch
    public var activity: RegionActivity
    public var isPaused: Bool
    /// The epoch of the last activation, or 0 if there was none.
    public var activatedEpoch: Epoch
    public var head: BlockReference?
    /// How far the chain has come, if other producers continue it above `head`.
    public var chainHeight: UInt32?
    /// False if a stopped region may have a provisional block above `head`, which it may even have shown before.
    public var isHeadFinal = true
    /// It is active, but another region may have taken over while it was away.
    public var isUnconfirmed = false
    /// It has returned without some peers, and is making sure that none has gone on alone.
    public var looksForSurvivor = false
    /// Its log records that another region has gone on without it, or it has heard that a third one has taken over.
    public var isSuperseded = false
    /// Its producer's turn among others is in progress or about to begin, and the operator waits for its end.
    public var isInTurn = false
    /// Its leader is ready to produce, but no block of its producer is due within the time limit of `Step.prove`.
    public var awaitsTurn = false
    /// The block from which the last activation continued, if known.
    public var base: BlockReference?
    public var openSwitch: OpenSwitch?
    public var chain = Chain.unknown
    /// The lowest block above `base` that was seen on a follower. It proves that the new region produces.
    public var witnessed: BlockReference?
    /// The time between the slots of `base` and the next block, once a follower has that block.
    public var gapMS: Int64?

    public init(
        name: String, epoch: Epoch, activity: RegionActivity, isPaused: Bool, activatedEpoch: Epoch,
        head: BlockReference?, openSwitch: OpenSwitch?
    ) {
        self.name = name
        self.epoch = epoch
        self.activity = activity
        self.isPaused = isPaused
        self.activatedEpoch = activatedEpoch
        self.head = head
        self.openSwitch = openSwitch
    }

    /// "east is standby at epoch 7"
    var sentence: String { "\(name) is \(activity) at epoch \(epoch)" }
}

/// The result of reading a region's state. It may be stale by the time it is used.
public enum Reading: Hashable, Sendable {
    case facts(RegionFacts)
    /// No leader answered, for the given reason.
    case silent(String)
}
