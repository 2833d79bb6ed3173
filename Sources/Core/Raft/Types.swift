// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The consensus core: no I/O, no clock, no threads and no random source of its own. Time, messages and finished writes
// go into `RaftCore.step`, and effects come out, so the daemon and the simulator run the same code.
//
// Read in this order: Types, Message, Event, Lease, Log, Progress, Members, RaftCore, Election, Replication, Transfer.
// Sections are those of Ongaro's thesis ("Consensus: Bridging Theory and Practice", 2014).

/// The id of a member, as the configuration gives it. Never negative.
public struct PeerID: Hashable, Comparable, Sendable, CustomStringConvertible {
    public let value: Int

    public init(_ value: Int) { self.value = value }

    public static func < (a: PeerID, b: PeerID) -> Bool { a.value < b.value }
    public var description: String { String(value) }
}

/// The group's random name, 16 bytes. Its first leader makes it.
public struct GroupID: Hashable, Sendable, CustomStringConvertible {
    public let bytes: [UInt8]

    public init?(bytes: [UInt8]) {
        guard bytes.count == 16 else { return nil }
        self.bytes = bytes
    }

    public var description: String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}

/// A Raft term; 0 before the first election.
public typealias Term = UInt64

/// A position in the log. The first entry has index 1; 0 is the position before it.
public typealias LogIndex = UInt64

/// A reading of this peer's monotonic clock, which counts through suspend. Readings of two peers cannot be compared.
public struct Instant: Hashable, Comparable, Sendable {
    /// Nanoseconds since an origin that is the same for the life of the process.
    public var nanoseconds: Int64
    /// By how many nanoseconds the time of day was ahead of `nanoseconds`; 0 if it was not read. Not part of the
    /// instant: it shows whether the monotonic clock stood still between two readings.
    public var wallAhead: Int64

    public init(nanoseconds: Int64, wallAhead: Int64 = 0) {
        self.nanoseconds = nanoseconds
        self.wallAhead = wallAhead
    }

    public static func == (a: Instant, b: Instant) -> Bool { a.nanoseconds == b.nanoseconds }
    public func hash(into hasher: inout Hasher) { hasher.combine(nanoseconds) }
    public static func < (a: Instant, b: Instant) -> Bool { a.nanoseconds < b.nanoseconds }
    public static func + (a: Instant, b: Duration) -> Instant {
        Instant(nanoseconds: a.nanoseconds &+ b.inNanoseconds, wallAhead: a.wallAhead)
    }
    public static func - (a: Instant, b: Instant) -> Duration { .nanoseconds(a.nanoseconds - b.nanoseconds) }

    /// The time since an earlier reading, by the clock that counted more: the other one may have stood still or been
    /// set.
    public func passed(since earlier: Instant) -> Duration {
        self - earlier + .nanoseconds(max(wallAhead - earlier.wallAhead, 0))
    }
}

/// Nil stands for never.
package func earlier(_ one: Instant?, _ other: Instant?) -> Instant? {
    guard let one, let other else { return one ?? other }
    return min(one, other)
}

extension Duration {
    public var inNanoseconds: Int64 {
        components.seconds * 1_000_000_000 + components.attoseconds / 1_000_000_000
    }

    public var inMilliseconds: Double { Double(inNanoseconds) / 1e6 }

    /// This duration on a clock that runs faster by the given relative rate (0.01 is one percent).
    public func stretched(byDrift drift: Double) -> Duration {
        .nanoseconds(Int64((Double(inNanoseconds) * (1 + drift)).rounded(.up)))
    }
}

/// The core knows only `noop`; the layer above defines the other kinds.
public struct EntryKind: RawRepresentable, Hashable, Sendable {
    public let rawValue: UInt8

    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The entry with which a new leader begins its term (thesis 6.4). Its payload is empty.
    public static let noop = EntryKind(rawValue: 0)
}

/// One entry of the replicated log.
public struct Entry: Hashable, Sendable {
    public var index: LogIndex
    public var term: Term
    public var kind: EntryKind
    public var payload: [UInt8]

    public init(index: LogIndex, term: Term, kind: EntryKind, payload: [UInt8] = []) {
        self.index = index
        self.term = term
        self.kind = kind
        self.payload = payload
    }
}

/// An entry that has no place in the log yet.
public struct Proposal: Sendable {
    public var kind: EntryKind
    public var payload: [UInt8]

    public init(kind: EntryKind, payload: [UInt8] = []) {
        self.kind = kind
        self.payload = payload
    }
}

/// The state after the entry at `index`. It replaces all entries up to there.
public struct Snapshot: Hashable, Sendable {
    public var index: LogIndex
    public var term: Term
    public var state: [UInt8]

    public init(index: LogIndex, term: Term, state: [UInt8]) {
        self.index = index
        self.term = term
        self.state = state
    }
}

/// Members and quorum are those that the group begins with, the same on all peers; timings may differ.
public struct Settings: Sendable {
    /// This peer.
    public var id: PeerID
    /// Every member, this peer included, in ascending order.
    public var peers: [PeerID]
    /// How many peers make a quorum, for elections, commits and leases alike. More than half of them.
    public var quorum: Int
    /// The length of a lease on the leader's clock, from the sending of the round that a quorum acknowledged.
    public var leaseLength: Duration
    /// A leader may take a lease as short as this where its peers answer fast; nil: always `leaseLength`.
    public var shortestLease: Duration?
    /// By how much the rates of two peers' clocks may differ (0.01 is one percent).
    public var maxClockDrift: Double
    public var heartbeatInterval: Duration
    /// An election timer runs for a random time within these bounds.
    public var electionTimeout: Range<Duration>
    public var limits: Limits
    /// This peer joins an existing group, and never bootstraps one.
    public var joins = false
    /// How long a quorum of peers without data waits for the absent ones before it begins a new group.
    public var bootstrapWait = Duration.zero

    public init(
        id: PeerID, peers: [PeerID], quorum: Int, leaseLength: Duration = .milliseconds(750),
        shortestLease: Duration? = nil,
        maxClockDrift: Double = 0.01, heartbeatInterval: Duration = .milliseconds(50),
        electionTimeout: Range<Duration> = .milliseconds(250)..<(.milliseconds(500)), limits: Limits = Limits()
    ) {
        precondition(peers.contains(id), "peer \(id) is not a member of its own group")
        precondition(quorum > peers.count / 2 && quorum <= peers.count, "quorum \(quorum) of \(peers.count) peers")
        precondition(leaseLength > .zero && maxClockDrift >= 0 && heartbeatInterval > .zero)
        precondition(electionTimeout.lowerBound > .zero && !electionTimeout.isEmpty)
        self.id = id
        self.peers = peers.sorted()
        self.quorum = quorum
        self.leaseLength = leaseLength
        self.shortestLease = shortestLease
        self.maxClockDrift = maxClockDrift
        self.heartbeatInterval = heartbeatInterval
        self.electionTimeout = electionTimeout
        self.limits = limits
    }

    /// The longest that a leader asks its followers to grant: its lease, on a clock that runs faster than the leader's.
    public var grant: Duration { leaseLength.stretched(byDrift: maxClockDrift) }
}

/// The bounds of everything that the core keeps or sends.
public struct Limits: Sendable {
    /// Payload bytes in one append message. A larger entry is sent alone.
    public var appendBytes = 1 << 20
    /// Unanswered append messages to one follower.
    public var appendsInFlight = 64
    /// Unanswered payload bytes to one follower.
    public var bytesInFlight = 16 << 20
    /// Payload bytes of uncommitted entries; above it, the leader accepts no proposals.
    public var uncommittedBytes = 64 << 20
    /// Uncommitted entries, likewise.
    public var uncommittedEntries = 8192
    /// The longest grant that a peer gives: twice the longest lease that a configuration may have.
    public var longestGrant = Duration.seconds(120)
    /// Payload bytes of committed entries kept in memory, for followers that are a little behind.
    public var cachedBytes = 4 << 20
    /// Writes that the disk has not finished, and their payload bytes. At either bound the peer stops taking part until
    /// the disk catches up. A healthy disk stays far below them, because the bounds above slow the leader down.
    public var unfinishedWrites = 16384
    public var unfinishedBytes = 256 << 20
    /// Messages to one peer that wait for the same write.
    public var heldPerWrite = 8

    public init() {}
}
