// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

public enum Message: Hashable, Sendable {
    /// Asks whether the receiver would vote for the sender, before the sender begins a new term (9.6).
    case preVoteRequest(VoteRequest)
    case preVoteResponse(PreVoteResponse)
    case voteRequest(VoteRequest)
    case voteResponse(VoteResponse)
    /// Without entries, a heartbeat.
    case append(Append)
    case appendResponse(AppendResponse)
    case installSnapshot(InstallSnapshot)
    /// The leader asks the receiver to start an election at once (3.10).
    case timeoutNow(TimeoutNow)
    /// A follower asks the leader to transfer leadership to it.
    case transferRequest(term: Term)

    public var term: Term {
        switch self {
        case .preVoteRequest(let message): message.term
        case .preVoteResponse(let message): message.term
        case .voteRequest(let message): message.term
        case .voteResponse(let message): message.term
        case .append(let message): message.term
        case .appendResponse(let message): message.term
        case .installSnapshot(let message): message.term
        case .timeoutNow(let message): message.term
        case .transferRequest(let term): term
        }
    }
}

/// How many writes a peer's disk has. Votes, acknowledgements and reports carry it. The receiver stores it, and repeats it
/// when the two connect again: if the disk then has fewer writes, it has lost some, or an old copy was restored.
public struct Watermark: Hashable, Comparable, Sendable {
    /// The first term in which the peer has a vote. It grows when a peer that had lost its data gets a vote again.
    public var voterSince: Term
    /// `HardState.writes`.
    public var writes: UInt64

    /// Unknown, or the peer has no vote.
    public static let none = Watermark(voterSince: 0, writes: 0)

    public init(voterSince: Term, writes: UInt64) {
        self.voterSince = voterSince
        self.writes = writes
    }

    public static func < (a: Watermark, b: Watermark) -> Bool {
        (a.voterSince, a.writes) < (b.voterSince, b.writes)
    }
}

extension Message {
    var durable: Watermark? {
        switch self {
        case .voteResponse(let response): response.durable
        case .appendResponse(let response): response.durable
        case .preVoteRequest, .preVoteResponse, .voteRequest, .append, .installSnapshot, .timeoutNow, .transferRequest:
            nil
        }
    }

    func with(_ durable: Watermark) -> Message {
        switch self {
        case .voteResponse(var response):
            response.durable = durable
            return .voteResponse(response)
        case .appendResponse(var response):
            response.durable = durable
            return .appendResponse(response)
        case .preVoteRequest, .preVoteResponse, .voteRequest, .append, .installSnapshot, .timeoutNow, .transferRequest:
            return self
        }
    }
}

public struct VoteRequest: Hashable, Sendable {
    /// The term that the candidate wants to lead.
    public var term: Term
    public var lastIndex: LogIndex
    public var lastTerm: Term
    /// Only in a pre-vote, and once the members have changed.
    public var committed: CommitHint?

    public init(term: Term, lastIndex: LogIndex, lastTerm: Term) {
        self.term = term
        self.lastIndex = lastIndex
        self.lastTerm = lastTerm
    }
}

public struct PreVoteResponse: Hashable, Sendable {
    /// If granted, the term that was asked for; else the voter's own term.
    public var term: Term
    public var granted: Bool
    /// Only in a pre-vote, and once the members have changed.
    public var committed: CommitHint?

    public init(term: Term, granted: Bool) {
        self.term = term
        self.granted = granted
    }
}

public struct VoteResponse: Hashable, Sendable {
    public var term: Term
    public var granted: Bool
    /// How long the voter's longest grant still lasts, on its own clock. The winner may hold no lease until this time
    /// has passed since the vote arrived.
    public var grantRemaining: Duration
    public var durable: Watermark

    public init(term: Term, granted: Bool, grantRemaining: Duration, durable: Watermark = .none) {
        self.term = term
        self.granted = granted
        self.grantRemaining = grantRemaining
        self.durable = durable
    }
}

/// The part of a leader's message that renews the lease. The answer repeats `sentAt`.
public struct Round: Hashable, Sendable {
    /// A reading of the leader's clock; it means nothing to other peers.
    public var sentAt: Instant
    /// For how long, on its own clock, the receiver is not to help another leader to a lease.
    public var grant: Duration

    public init(sentAt: Instant, grant: Duration) {
        self.sentAt = sentAt
        self.grant = grant
    }
}

public struct Append: Hashable, Sendable {
    public var term: Term
    public var round: Round
    public var previousIndex: LogIndex
    public var previousTerm: Term
    public var commit: LogIndex
    public var entries: [Entry]

    public init(
        term: Term, round: Round, previousIndex: LogIndex, previousTerm: Term, commit: LogIndex, entries: [Entry]
    ) {
        self.term = term
        self.round = round
        self.previousIndex = previousIndex
        self.previousTerm = previousTerm
        self.commit = commit
        self.entries = entries
    }
}

public struct AppendResponse: Hashable, Sendable {
    public enum Result: Hashable, Sendable {
        /// Up to here the follower's log equals the leader's and is durable.
        case matches(through: LogIndex)
        /// The entry at `previousIndex`, before the sent ones, is missing or differs. Above the hint the logs cannot
        /// agree.
        case conflict(previousIndex: LogIndex, hintIndex: LogIndex, hintTerm: Term)
    }

    public var term: Term
    /// `Round.sentAt` of the message that is answered.
    public var sentAt: Instant
    /// The sender has a vote in this term. Otherwise its answer counts neither for commits nor for the lease.
    public var isVoter: Bool
    public var result: Result
    public var durable: Watermark

    public init(term: Term, sentAt: Instant, isVoter: Bool, result: Result, durable: Watermark = .none) {
        self.term = term
        self.sentAt = sentAt
        self.isVoter = isVoter
        self.result = result
        self.durable = durable
    }
}

public struct InstallSnapshot: Hashable, Sendable {
    public var term: Term
    public var round: Round
    public var snapshot: Snapshot

    public init(term: Term, round: Round, snapshot: Snapshot) {
        self.term = term
        self.round = round
        self.snapshot = snapshot
    }
}

public struct TimeoutNow: Hashable, Sendable {
    /// The term of the leader that hands over.
    public var term: Term
    /// The leader has given up its own lease. An earlier leader's may still run for this long; nil if unknown.
    public var earlierLease: Duration?

    public init(term: Term, earlierLease: Duration?) {
        self.term = term
        self.earlierLease = earlierLease
    }
}

/// An entry that the sender knows to be committed.
public struct CommitHint: Hashable, Sendable {
    public var index: LogIndex
    public var term: Term

    public init(index: LogIndex, term: Term) {
        self.index = index
        self.term = term
    }
}
