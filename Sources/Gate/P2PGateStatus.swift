import Antelope
// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Configuration
import Keys
import NIOCore

public enum P2PDirection: String, Hashable, Sendable {
    /// Another node connected to `listen`.
    case dialedIn = "in"
    /// The gate connected to both ends.
    case dialedOut = "out"
    /// The local nodeos connected to `local_listen`, and the gate to the peer.
    case dialedByNodeos = "nodeos"
}

/// Traffic of a link in one direction, including released blocks, but without frames that were held back or dropped.
public struct P2PTraffic: Hashable, Sendable {
    public var frames: UInt64 = 0
    public var bytes: UInt64 = 0
}

public struct P2PLinkStatus: Sendable {
    /// Numbers links from 1 in the order of their creation.
    public var number: UInt64
    public var outside: String
    public var direction: P2PDirection
    public var since: NIODeadline
    public var isUp: Bool
    /// From the local nodeos to the other node, and back.
    public var out = P2PTraffic()
    public var `in` = P2PTraffic()
    /// Blocks that were held back on this link, and blocks that `release` sent over it.
    public var held: UInt64 = 0
    public var released: UInt64 = 0
    public var queuedBytes = 0
}

/// One of `nodeos.p2p.peers`.
public struct P2PPeerStatus: Sendable {
    public var address: HostPort
    public var isLinked: Bool
    /// Failed attempts since the last link lasted for `P2PLimits.settledAfter`.
    public var failures: Int
    public var lastFailure: String?
}

/// The gate's status for documents and metrics. Counters start with the gate.
public struct P2PGateStatus: Sendable {
    public var links: [P2PLinkStatus]
    public var peers: [P2PPeerStatus]
    /// The local nodeos accepted the last connection. Nil before the first.
    public var isNodeosReachable: Bool?
    /// By how many milliseconds the local nodeos's clock is ahead of this machine's. nodeos sends its time to each node
    /// every 10 s. Nil after a minute without it. Only for people: a delayed message makes the clock appear late.
    public var nodeosClockOffset: Int64?
    public var counters: P2PCounters
    /// The finalizer keys with which the local nodeos has voted since the gate started.
    public var finalizers: [P2PFinalizerStatus]
    public var lastVoteReceived: NIODeadline?
}

public struct P2PFinalizerStatus: Sendable {
    public var key: FinalizerKey
    /// The block of its latest vote, and when that was sent.
    public var block: BlockID
    public var at: NIODeadline
    /// Another node voted with this key within `P2PVotes.sharedTime`.
    public var isShared: Bool

    init(_ own: P2PVotes.Own) {
        (key, block, at) = (own.key, own.block, own.at)
        isShared = own.sharedAt.map { .now() - $0 <= P2PVotes.sharedTime } ?? false
    }
}

public struct P2PCounters: Hashable, Sendable {
    /// Blocks that were held back, each id once, and released blocks.
    public var held: UInt64 = 0
    public var released: UInt64 = 0
    /// Blocks from nodeos that were dropped because `release` had already sent them over the link.
    public var duplicates: UInt64 = 0
    public var dropped: [P2PDropReason: UInt64] = [:]
    public var withheldTransactions: UInt64 = 0
    public var linksMade: UInt64 = 0
    public var linksLost: UInt64 = 0
    /// Connections that were closed before they became a link: above a limit, invalid or too slow.
    public var turnedAway: UInt64 = 0
}

/// A limited number of ids; the oldest makes room for the newest.
public struct RecentIDs<ID: Hashable> {
    private let limit: Int
    private var ids: Set<ID> = []
    private var order: [ID] = []
    private var oldest = 0

    public init(limit: Int) { self.limit = limit }

    public func contains(_ id: ID) -> Bool { ids.contains(id) }

    /// False: the id is already known.
    @discardableResult
    public mutating func insert(_ id: ID) -> Bool {
        guard ids.insert(id).inserted else { return false }
        if order.count < limit {
            order.append(id)
        } else {
            ids.remove(order[oldest])
            order[oldest] = id
            oldest = (oldest + 1) % limit
        }
        return true
    }
}
