// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// What the group wants from the local nodeos, and which block it committed last.
public struct NodeosOrders: Hashable, Sendable {
    /// Everything except nodeos itself allows production: this peer holds the lease, its region is active and not
    /// paused, and so on.
    public var mayProduce: Bool
    /// The group's head; nil until it has one.
    public var committed: BlockID?
    /// Another region produces the chain, so nodeos may be ahead of the group.
    public var isStandby = false
    /// The chain that nodeos must follow; nil if unknown.
    public var chainID: Checksum256?
    /// Blocks were produced, but no finalizer has voted for so long that Spring stops producing by itself: this machine
    /// may be cut off from the chain. Resuming nodeos would override that protection.
    public var lacksVotes = false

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

    /// Whether nodeos's block of this height is irreversible and belongs to the chain. If nodeos has diverged from the
    /// group, even an irreversible block may be one that another region abandoned.
    public func hasMadeIrreversible(_ number: UInt32) -> Bool {
        if case .diverged = condition { return false }
        return number <= irreversible?.blockNumber ?? 0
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
    public var head: BlockID?
    /// The slot of the head, as of the last `get_info`.
    public var headTime: BlockTimestamp?
    public var irreversible: BlockID?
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
        /// The signature gate answered a request, or received one on an unexpected connection.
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

    enum Action: Hashable, Sendable {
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

}

/// The intervals and time limits of `NodeosControl`.
public enum NodeosTiming {
    /// The interval between routine `get_info` calls.
    static let infoInterval = Duration.milliseconds(250)
    /// The shortest interval between `get_info` calls that confirm the head.
    static let confirmInterval = Duration.milliseconds(20)
    /// A paused nodeos finishes the current block: one signing request follows within this time, or none (measured: at
    /// most 458 ms).
    static let settleTime = Duration.milliseconds(600)
    /// nodeos accepts blocks this long after the response to that request (measured: 20 to 30 ms).
    static let afterLastRequest = Duration.milliseconds(30)
    /// If a pause takes longer (measured: at most 8.5 ms), nodeos was stalled, and two requests may follow.
    static let slowPause = Duration.milliseconds(30)
    /// How often nodeos's production state is checked.
    static let checkInterval = Duration.seconds(1)
    /// An older head is read again before production is resumed.
    static let freshHead = Duration.milliseconds(500)
    /// How long nodeos's head may differ from the group's while it produces, or while its own block is proposed.
    static let stuckTime = Duration.seconds(1)
    /// The delay before a refused block is proposed again.
    static let proposePause = Duration.milliseconds(100)
    /// The delay before a late clock is trusted again.
    static let clockRetry = Duration.seconds(60)
    /// How long an accepted block may take to become visible, and the delay before the second check.
    static let verifyTime = Duration.milliseconds(500)
    static let firstVerifyWait = Duration.milliseconds(5)
    /// The delay before a failed call is repeated. It doubles each time.
    static let firstBackoff = Duration.milliseconds(20)
    static let maxBackoff = Duration.seconds(1)
    /// How long nodeos may have a problem before this peer should hand over leadership. A closed port counts at once.
    static let unwellTime = Duration.seconds(2)
    /// The same for a nodeos that reports no problem but produces no block: six slots.
    static let idleTime = Duration.seconds(3)
    /// A killed nodeos closes its HTTP port up to 100 ms after its links. So after the links are lost, it is polled at
    /// `dyingInterval` for `dyingTime`.
    static let dyingInterval = Duration.milliseconds(10)
    static let dyingTime = Duration.milliseconds(500)
    /// How long a signed block may take to arrive over p2p. After that it is read over HTTP.
    static let ownBlockTime = Duration.milliseconds(15)
    /// The largest accepted difference between two clocks, in milliseconds.
    public static let maxClockOffset: Int64 = 5000

    static func backoff(_ failures: Int) -> Duration {
        min(firstBackoff * (1 << min(max(failures, 1) - 1, 16)), maxBackoff)
    }
}
