// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// What the group wants from the local nodeos, and which block it committed last.
public struct NodeosOrders: Hashable, Sendable {
    /// Everything except nodeos itself allows production: this peer holds the lease, its region is active and not
    /// paused, and so on.
    public var mayProduce: Bool
    /// The group's head; nil until it has one.
    public var committed: BlockID?
    /// The slot of the group's head.
    public var committedSlot = BlockTimestamp(slot: 0)
    /// Another region produces the chain, so nodeos may be ahead of the group.
    public var isStandby = false
    /// The head is a base, and the schedule has no other producer. So a higher block that is not its child may be one that
    /// an operator has given up.
    public var isAloneAtBase = false
    /// The chain that nodeos must follow; nil if unknown.
    public var chainID: Checksum256?
    /// No finalizer of the chain has voted for so long that Spring may stop producing by itself: this machine may be
    /// cut off. Resuming a nodeos that has stopped would override that protection.
    public var lacksVotes = false
    /// The chain's finalizers vote, but none of the group's. Spring would stop producing for that alone, although it
    /// only means that the active key is on another machine, which is down.
    public var lacksOnlyOwnVotes = false

    public init(mayProduce: Bool = false) { self.mayProduce = mayProduce }
}

/// What `NodeosControl` knows about the local nodeos.
public struct NodeosStatus: Hashable, Sendable {
    public enum Condition: Hashable, Sendable {
        /// nodeos does not answer, for this reason.
        case unreachable(String)
        case wrongChain(Checksum256)
        /// This version cannot be guarded: the reason, and which to use instead.
        case unsupported(String)
        /// nodeos lacks this many of the group's blocks.
        case behind(by: UInt32)
        /// nodeos's head is a block that the group has not committed.
        case diverged(BlockID)
        case well
    }

    public var isReachable: Bool { if case .unreachable = condition { false } else { true } }

    /// False if the head's producer is unknown.
    public func hasHead(ofOtherThan producers: GuardedProducers) -> Bool {
        headProducer.map { !producers.contains($0) } ?? false
    }

    var isDiverged: Bool { if case .diverged = condition { true } else { false } }

    /// The raw value is the name in the status document.
    public enum Production: String, Hashable, Sendable {
        /// nodeos may produce, as far as it gets signatures.
        case unknown
        /// nodeos was told to pause and may be finishing a block.
        case pausing
        /// nodeos is known to be paused and accepts blocks.
        case paused
        /// nodeos was told to produce, and confirmed it.
        case resumed
    }

    public var condition: Condition
    public var production: Production = .unknown
    public var head: BlockID?
    /// The head, its slot and its producer, as of the last `get_info`. `head` may be a later block of the feed.
    public var reportedHead: BlockID?
    public var headTime: BlockTimestamp?
    public var headProducer: Name?
    /// Nothing listens on nodeos's HTTP port, so the process has ended.
    public var isPortClosed = false
    public var irreversible: BlockID?
    public var earliestBlock: UInt32?
    public var chainID: Checksum256?
    public var version: String?
    /// The group's head minus nodeos's, in blocks; negative when nodeos is ahead.
    public var distance: Int64?
    /// The group's head, if nodeos is known to be paused and its head, read after the pause, is that block or
    /// another producer's block on which nodeos may produce.
    public var pausedAt: BlockID?
    /// nodeos was resumed, and the group could commit its next block.
    public var isReadyToProduce = false
    /// nodeos has stopped producing because it receives no finalizers' votes.
    public var isWithoutVotes = false
    /// By how many milliseconds nodeos's clock is ahead of this machine's, if the difference is too large.
    public var clockOffset: Int64?
    /// What nodeos refused or failed to do last; nil after a success.
    public var problem: String?
}
