// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

public enum Event: Sendable {
    /// Due at `RaftCore.nextWake`. Early and late ticks are harmless.
    case tick
    case received(Message, from: PeerID)
    /// A link to a peer is up. `group`: the id that the peer knows of its group. `remembers`: the most writes that this peer
    /// ever told it of.
    case linkUp(PeerID, emptyDisk: Bool, group: GroupID?, remembers: Watermark)
    case linkDown(PeerID)
    /// The peer has answered a ping. Report this in the link's order of messages.
    case answered(PeerID, askedAt: Instant)
    /// The peer has reported its `RaftCore.durableWatermark`.
    case reported(Watermark, by: PeerID)
    /// An applied entry or snapshot has changed the members. Report this before any other event.
    case members(Members)
    /// Append these, in order. Allowed only while `acceptsProposals`.
    case propose([Proposal])
    /// Every write up to and including this sequence number is durable.
    case persisted(through: UInt64)
    /// The answer to `Effect.load`: consecutive entries from `from` on. There may be fewer than requested, or none.
    case loaded([Entry], from: LogIndex, for: PeerID)
    /// The store drops the entries up to and including this index; the core must not request them any more.
    case compacted(through: LogIndex)
    /// Transfer leadership. The outcome comes as `Notice.transferEnded`.
    case transfer(to: PeerID)
    /// Ask the leader, if there is one, to transfer leadership to this peer.
    case requestLeadership
    /// Do not lead any more. A transfer that is under way may finish first.
    case retire
    /// Let a new term begin. Some peers get their vote only then, or learn that an entry is old.
    case resign
    /// The leader stands for the next term at once, in which more peers have a vote. Ignored unless it holds the lease
    /// and everything is committed.
    case renewTerm
    /// The group has lost its quorum for good. This state, of a later term and index, replaces the whole log without
    /// anybody's agreement. The links to all peers must have been closed.
    case survive(Snapshot)
    /// The disk is full, or has room again. While it is full, the peer does not lead.
    case storageBlocked(Bool)
}

/// What the driver must do, in this order.
public enum Effect: Sendable {
    /// Make this durable and report it with `Event.persisted`. Writes are made in the order of their sequence numbers;
    /// several may share one sync. The core itself holds back messages that must wait for a write.
    case persist(Persist)
    /// Send at once. The message may be lost, doubled or late.
    case send(Message, to: PeerID)
    /// Apply these committed entries now, in order.
    case commit([Entry])
    case restore(Snapshot)
    /// Read these entries from the store and answer with `Event.loaded`. There is at most one request for each peer.
    case load(from: LogIndex, through: LogIndex, for: PeerID)
    /// Send `InstallSnapshot` with this term and round, and the state as it is applied now.
    case sendSnapshot(term: Term, round: Round, to: PeerID)
    case notice(Notice)
}

/// What the log reports to operators.
public enum Notice: Hashable, Sendable {
    case becameLeader(term: Term)
    case lostLeadership(term: Term, LossReason)
    case leaderChanged(PeerID?, term: Term)
    case leaseAcquired(term: Term)
    case transferEnded(to: PeerID, TransferOutcome)
    /// This peer has a vote from this term on.
    case voteGained(from: Term)
    /// This peer's disk has fewer writes than it once told another peer. It may have lost a vote, a grant or committed
    /// entries, so this peer has no vote until it has caught up.
    case writesLost(has: UInt64, remembered: UInt64, by: PeerID)
}

public enum LossReason: Hashable, Sendable {
    case higherTerm(Term)
    /// No quorum answered for the upper bound of the election timeout (6.2).
    case quorumLost
    /// Commits wait for one peer, although a quorum has the entries: some of that quorum get their vote only in the
    /// next term.
    case stalled
    /// It gave up its lease for a successor, which did not take over.
    case handOverFailed
    /// Its disk is full.
    case storageBlocked
    /// See `Event.resign`.
    case resigned
    /// It stands for the next term, in which more peers have a vote.
    case renewed
    /// The process is about to end.
    case retired
    case writesLost
    /// It was removed from the group.
    case notAMember
}

public enum TransferOutcome: Hashable, Sendable {
    /// Another peer leads a later term.
    case leaderIs(PeerID)
    /// The target did not catch up in time. The old leader keeps the lease.
    case targetBehind
    case notLeader
    case notAMember
    case targetUnreachable
    /// The target started without data, and has not caught up or not been through an election since.
    case targetHasNoVote
    /// The target has no nodeos.
    case targetIsWitness
    /// Another transfer is under way.
    case busy
    /// The old leader stepped down, and no other leader is known yet.
    case unknown
}

/// One write, all or nothing.
public struct Persist: Sendable {
    /// Counts up by one with each write of this process, from 1.
    public var sequence: UInt64
    public var hardState: HardState
    /// Replaces the whole log, before `entries` are written.
    public var snapshot: Snapshot?
    /// Consecutive entries. They replace everything from the first one's index on.
    public var entries: [Entry]
}

/// What must survive a crash beside the log.
public struct HardState: Hashable, Sendable {
    public var term: Term = 0
    public var vote: PeerID?
    /// The longest lease grant that this peer ever gave to any leader.
    public var grant: Duration = .zero
    /// The first term in which this peer has a vote; nil until it has caught up with a leader.
    public var voterSince: Term?
    /// Entries up to here are committed; later ones may be, too.
    public var commit: LogIndex = 0
    /// The number of writes to this disk, including this one, in all processes that ever used it.
    public var writes: UInt64 = 0

    public init() {}

    var watermark: Watermark { voterSince.map { Watermark(voterSince: $0, writes: writes) } ?? .none }
}

/// What the store held when the process started.
public struct RecoveredLog: Sendable {
    public var hardState: HardState
    /// The entry before the oldest kept one; 0 if nothing was ever dropped.
    public var baseIndex: LogIndex
    public var baseTerm: Term
    /// The terms of the kept entries as runs: the first index of each run and its term, ascending.
    public var terms: [TermRun]
    public var lastIndex: LogIndex
    /// The state includes the entries up to here.
    public var applied: LogIndex
    /// All entries above `applied`.
    public var tail: [Entry]
    /// nil if the members have never changed.
    public var members: Members?
    public var watermarks: [PeerID: Watermark] = [:]

    public init(
        hardState: HardState = HardState(), baseIndex: LogIndex = 0, baseTerm: Term = 0, terms: [TermRun] = [],
        lastIndex: LogIndex = 0, applied: LogIndex = 0, tail: [Entry] = [], members: Members? = nil
    ) {
        self.members = members
        self.hardState = hardState
        self.baseIndex = baseIndex
        self.baseTerm = baseTerm
        self.terms = terms
        self.lastIndex = lastIndex
        self.applied = applied
        self.tail = tail
    }
}

/// Consecutive entries of one term.
public struct TermRun: Hashable, Sendable {
    public var first: LogIndex
    public var term: Term

    public init(first: LogIndex, term: Term) {
        self.first = first
        self.term = term
    }
}
