// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A transfer of leadership (3.10), as the old leader sees it.
public struct Transfer: Hashable, Sendable {
    public enum Phase: Hashable, Sendable {
        /// The leader accepts no proposals, and waits until everything is committed and the target has it.
        case draining
        /// The leader has given up its lease for the rest of the term, and told the target to take over.
        case released
    }

    public var target: PeerID
    public var term: Term
    public var phase: Phase
    public var deadline: Instant
}

extension RaftCore {
    mutating func startTransfer(to target: PeerID, at now: Instant) {
        func refuse(_ outcome: TransferOutcome) { note(.transferEnded(to: target, outcome)) }
        guard members.voters.contains(target) else { return refuse(.notAMember) }
        guard role == .leader else { return refuse(.notLeader) }
        guard target != settings.id else { return refuse(.leaderIs(target)) }
        guard transfer == nil else { return refuse(.busy) }
        guard links[target] != nil, let follower = progress[target] else { return refuse(.targetUnreachable) }
        guard follower.isVoter else { return refuse(.targetHasNoVote) }
        transfer = Transfer(
            target: target, term: term, phase: .draining, deadline: now + patience)
    }

    mutating func advanceTransfer(at now: Instant) {
        guard let under = transfer else { return }
        if role == .leader && term == under.term {
            guard under.phase == .draining, let follower = progress[under.target] else { return }
            guard follower.match == lastIndex, commitIndex == lastIndex, follower.isLinked else { return }
            leaseReleased = true
            // The request, the votes and the successor's first message are on their way for two round trips.
            transfer = Transfer(
                target: under.target, term: term, phase: .released, deadline: now + patience + electionTook)
            let earlierLease = max(leaseNotBefore - now, .zero)
            send(.timeoutNow(TimeoutNow(term: term, earlierLease: earlierLease)), to: under.target)
        } else if let leader, term > under.term {
            transfer = nil
            note(.transferEnded(to: under.target, .leaderIs(leader)))
        }
    }

    /// Ends a transfer that took too long. The leader never takes its lease back in the same term.
    mutating func expireTransfer(at now: Instant) {
        guard let under = transfer, now >= under.deadline else { return }
        transfer = nil
        let stillLeads = role == .leader && term == under.term
        if stillLeads && under.phase == .draining {
            let reachable = progress[under.target]?.isLinked == true
            note(.transferEnded(to: under.target, reachable ? .targetBehind : .targetUnreachable))
            if isRetiring { loseLeadership(.retired, at: now) }
            return
        }
        if stillLeads { loseLeadership(.handOverFailed, at: now) }
        note(.transferEnded(to: under.target, .unknown))
    }
}
