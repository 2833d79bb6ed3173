// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A follower's side of the lease: for a certain time, it will not help another leader to a lease.
///
/// After a restart nobody knows when the last grant was given, so it counts with the longest one that may still run.
/// That length is durable.
struct LeaseGrant {
    private(set) var longest: Duration
    private var end: Instant
    /// `recent` is the longest grant since this time. Once all earlier grants have ended, `longest` can shrink to it.
    private var since: Instant
    private var recent = Duration.zero

    init(longest: Duration, startedAt: Instant) {
        self.longest = longest
        end = startedAt + longest
        since = startedAt
    }

    /// - Returns: whether `longest` has changed. It must then be durable before the answer is sent.
    mutating func acknowledge(_ grant: Duration, at now: Instant) -> Bool {
        end = max(end, now + grant)
        recent = max(recent, grant)
        if grant > longest {
            longest = grant
            return true
        }
        guard now - since > longest else { return false }
        let isShorter = recent < longest
        (longest, since, recent) = (recent, now, grant)
        return isShorter
    }

    func remaining(at now: Instant) -> Duration { min(max(end - now, .zero), longest) }
}

/// A leader's lease at one moment. Ask for it at each use, and never store the answer.
public enum LeaseStatus: Hashable, Sendable {
    case notLeader
    /// An earlier leader's lease may still run for this long.
    case waiting(Duration)
    /// No quorum has acknowledged a recent message.
    case expired
    /// Given up for the rest of the term.
    case released
    case held(remaining: Duration)

    public var isHeld: Bool { if case .held = self { true } else { false } }
}

extension RaftCore {
    /// The lease at this moment. Ask again at the next use.
    public func lease(at now: Instant) -> LeaseStatus {
        guard role == .leader else { return .notLeader }
        if leaseReleased { return .released }
        if now < leaseNotBefore { return .waiting(leaseNotBefore - now) }
        guard persistedWrite >= ownGrantWrite, let round = quorumRound(),
            let now = clocks.corrected(now, since: round)
        else { return .expired }
        let end = round + (shorterLease.flatMap { round <= $0.until ? $0.length : nil } ?? leaseLength)
        return now < end ? .held(remaining: end - now) : .expired
    }

    /// A lease lasts at least this many round trips.
    private static let answersInALease = 8

    /// A successor must wait for a dead leader's lease, so the lease is as short as the peers' answers allow.
    mutating func chooseLease(at now: Instant) {
        leaseLength = settings.leaseLength
        if let shortest = settings.shortestLease {
            leaseLength = min(leaseLength, max(shortest, electionTook * Self.answersInALease))
        }
        (shorterLease, lastSlowAnswer) = (nil, now)
    }

    /// After so long with quick answers, a slow election was an exception.
    private static let quickAnswersPeriod = Duration.seconds(5)

    /// A term can last for months, and one slow election must not lengthen the lease for all that time.
    private mutating func shortenLeaseOfSlowElection(at now: Instant) {
        guard let shortest = settings.shortestLease, leaseLength > shortest, shorterLease == nil else { return }
        let areAnswersQuick = quorumRound().map { now - $0 <= shortest / 2 } ?? false
        if !areAnswersQuick { lastSlowAnswer = now }
        if let lastSlowAnswer, now - lastSlowAnswer >= Self.quickAnswersPeriod { leaseLength = shortest }
    }

    var leaseGrant: Duration { leaseLength.stretched(byDrift: settings.maxClockDrift) }

    /// How long the leader keeps a longer lease after the short one has expired.
    private static let longLeasePeriod = Duration.seconds(600)

    /// Lengthens the lease when answers are too slow for it, and goes back after `longLeasePeriod`. The long lease can cost a
    /// successor a second block, so half as much again comes first, as long as that would have bridged the silence.
    mutating func fitLease(at now: Instant) {
        shortenLeaseOfSlowElection(at: now)
        if let shorter = shorterLease, now - shorter.until > Self.longLeasePeriod {
            (leaseLength, shorterLease) = (shorter.length, nil)
        }
        guard leaseLength < settings.leaseLength, leaseAnnounced, lease(at: now) == .expired else { return }
        let short = shorterLease?.length ?? leaseLength
        let medium = min(short * 3 / 2, settings.leaseLength)
        let fitting = quorumRound().map { now - $0 < medium } == true ? medium : settings.leaseLength
        if fitting > leaseLength { (leaseLength, shorterLease) = (fitting, (short, now)) }
    }

    mutating func giveGrant(_ length: Duration, at now: Instant) {
        guard grant.acknowledge(length, at: now) else { return }
        let longest = grant.longest
        changeHardState { $0.grant = longest }
    }

    mutating func announceLease(at now: Instant) {
        guard role == .leader, !leaseAnnounced, lease(at: now).isHeld else { return }
        leaseAnnounced = true
        note(.leaseAcquired(term: term))
    }
}
