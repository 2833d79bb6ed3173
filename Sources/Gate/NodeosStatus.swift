// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA
import Raft

/// What the group wants from the local nodeos, and which block it committed last.
public struct NodeosOrders: Hashable, Sendable {
    /// Everything except nodeos itself allows production: this peer holds the lease, its region is active and not
    /// paused, and so on.
    public var mayProduce: Bool
    /// Nil until the group has a head.
    public var committed: Committed?
    /// Another region produces the chain, so nodeos may be ahead of the group.
    public var isStandby = false
    /// The chain that nodeos must follow; nil if unknown.
    public var chainID: Checksum256?
    /// Blocks were produced, but no finalizer has voted for so long that Spring stops producing by itself: this machine
    /// may be cut off from the chain. Resuming nodeos would override that protection.
    public var lacksVotes = false

    public struct Committed: Hashable, Sendable {
        public var id: BlockID
        public var previous: BlockID
        public var number: UInt32 { id.blockNumber }

        public init(id: BlockID, previous: BlockID) {
            self.id = id
            self.previous = previous
        }

        public init(_ block: BlockRef) { self.init(id: block.id, previous: block.previous) }
    }

    public init(mayProduce: Bool = false, committed: Committed? = nil, chainID: Checksum256? = nil) {
        self.mayProduce = mayProduce
        self.committed = committed
        self.chainID = chainID
    }
}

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
        case diverged(BlockPosition)
        case well
    }

    /// nodeos will never undo its block of this height, and that block belongs to the chain. If nodeos cannot accept
    /// the group's blocks, even an irreversible block may be one that another region abandoned.
    public func hasMadeIrreversible(_ number: UInt32) -> Bool {
        if case .diverged = condition { return false }
        return number <= irreversible?.number ?? 0
    }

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
    public var head: BlockPosition?
    /// The slot of the head, as of the last `get_info`.
    public var headTime: BlockTimestamp?
    public var irreversible: BlockPosition?
    public var chainID: Checksum256?
    /// The group's head minus nodeos's, in blocks; negative when nodeos is ahead.
    public var distance: Int64?
    /// The group's head, if nodeos is known to be paused and its head, read after the pause, is that block or a block
    /// of other producers above it.
    public var pausedAt: BlockID?
    /// nodeos produces on top of the group's head.
    public var isReadyToProduce = false
    /// nodeos has stopped producing because it receives no finalizers' votes.
    public var isWithoutVotes = false
    /// By how many milliseconds nodeos's clock is ahead of this machine's, if the difference is too large.
    public var clockOffset: Int64?
    /// What nodeos refused or failed to do last; nil after a success.
    public var problem: String?
}

extension NodeosControl {
    public typealias CallID = UInt64

    public enum Signing: Hashable, Sendable {
        case signed, refused, newConnection
    }

    public enum Event: Sendable {
        case tick
        case orders(NodeosOrders)
        case signing(Signing)
        /// Read nodeos's head after this moment and report it with this number. If two questions wait, only the later
        /// one counts.
        case confirm(UInt64)
        /// nodeos has closed its p2p links: it may have ended.
        case linksLost
        /// The group refused this proposed block, but may accept it later.
        case notCommitted(BlockID)
        /// - wallClock: this machine's time when the response arrived, in milliseconds since 1970.
        case answered(CallID, NodeosAnswer, wallClock: Int64)
        case failed(CallID, NodeosFailure)
        /// The group's block of this height; nil if the log lacks it.
        case loaded(UInt32, FeedBlock?)
    }

    public enum Action: Hashable, Sendable {
        /// Call nodeos. Report the result by the call's deadline, with `answered` or `failed`.
        case call(CallID, NodeosRequest)
        /// Read a block from the group's log. Report it with `loaded` within seconds.
        case load(UInt32)
        /// The result of `confirm`: nodeos's head at some time after that event, or nil.
        case confirmed(UInt64, head: BlockID?)
        /// Propose nodeos's own block, which follows the group's head.
        case propose(FeedBlock)
        case statusChanged(NodeosStatus)
    }

    public struct Bounds: Sendable {
        /// Time between two reports of nodeos, and between two answers to `confirm`.
        public var infoInterval = Duration.milliseconds(250)
        public var confirmInterval = Duration.milliseconds(20)
        /// A paused nodeos finishes the current block: one signing request follows within `settleTime`, or none
        /// (measured: at most 458 ms). `afterLastRequest` after its response nodeos accepts blocks (measured: 20 to 30
        /// ms).
        public var settleTime = Duration.milliseconds(600)
        public var afterLastRequest = Duration.milliseconds(30)
        /// A pause that took longer (measured: at most 8.5 ms) means that nodeos was stalled. Then two requests may
        /// follow.
        public var slowPause = Duration.milliseconds(30)
        /// How often nodeos's production state is checked.
        public var checkInterval = Duration.seconds(1)
        /// An older head is read again before production is resumed.
        public var freshHead = Duration.milliseconds(500)
        /// How long nodeos's head may differ from the group's while it produces, or while its own block is proposed.
        public var stuckTime = Duration.seconds(1)
        /// Time before a refused block is proposed again, and before a late clock is trusted again.
        public var proposePause = Duration.milliseconds(100)
        public var clockRest = Duration.seconds(60)
        /// How long an accepted block may take to become visible, and the time before the second check.
        public var verifyTime = Duration.milliseconds(500)
        public var firstVerifyWait = Duration.milliseconds(5)
        /// Time before a failed call is repeated. It doubles each time.
        public var firstBackoff = Duration.milliseconds(20)
        public var greatestBackoff = Duration.seconds(1)
        /// How long nodeos may have a problem before this peer should hand over leadership. If its port is closed, it has ended.
        public var unwellTime = Duration.seconds(2)
        /// A nodeos that was killed closes its port up to 100 ms after its links. Until then it is asked so often, and for so long.
        public var dyingInterval = Duration.milliseconds(10)
        public var dyingTime = Duration.milliseconds(500)
        /// The same for a nodeos that reports no problem but produces no block: six slots.
        public var idleTime = Duration.seconds(3)
        /// How long a signed block may take to arrive over p2p. After that it is read from nodeos.
        public var ownBlockTime = Duration.milliseconds(15)
        /// The largest accepted difference between two clocks, in milliseconds.
        public var clockOffset: Int64 = 5000

        public init() {}

        func backoff(_ failures: Int) -> Duration {
            min(firstBackoff * (1 << min(max(failures, 1) - 1, 16)), greatestBackoff)
        }
    }
}
