// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

// Changes of the members, one at a time. A leader proposes them only while it holds the lease: then no earlier leader's
// lease runs any more, which a quorum two changes later might know nothing of.

public enum MemberRequest: Hashable, Sendable {
    case add(GroupMembers.Member)
    /// - Parameter isForced: remove it even if the remaining peers that answer are no quorum.
    case remove(PeerID, isForced: Bool)
    case place(PeerID, site: String?, isWitness: Bool)

    public var peer: PeerID {
        switch self {
        case .add(let member): member.id
        case .remove(let peer, _), .place(let peer, _, _): peer
        }
    }
}

/// Why members were not changed.
public enum MemberRefusal: Hashable, Sendable {
    /// A new member's id must be above this one.
    case idTooLow(highest: PeerID)
    case unknownPeer
    /// The peer is the leader; another one must take over first.
    case leads
    /// This peer is still joining.
    case unfinished(PeerID)
    /// Too few of the remaining members answer.
    case noQuorum(answering: Int, needed: Int)
    case tooMany
    case tooFew
}

extension Replica {
    /// The members once all proposed entries are committed; nil unless this peer leads.
    public var proposedMembers: Members? { proposed.map { ($0.members ?? options.members).raft } }

    /// Since the first change, those of the log; before, those of the configuration file.
    public var groupMembers: GroupMembers { state.members ?? options.members }

    mutating func proposeMembers(
        _ request: MemberRequest, _ act: OperatorAct, with entries: [SharedConfiguration.Entry], at now: Instant,
        _ reply: @escaping Reply<ChangeAnswer>
    ) -> ChangeRefusal? {
        let members = groupMembers
        guard members.departing == nil else { return .busy }
        switch request {
        case .add(let new):
            if let learner = members.members.first(where: \.isLearner) { return .member(.unfinished(learner.id)) }
            guard new.id > members.highestID else { return .member(.idTooLow(highest: members.highestID)) }
            guard members.members.count < GroupMembers.most else { return .member(.tooMany) }
            return propose(.join, of: new, act, with: entries, at: now, reply)
        case .remove(let peer, let isForced):
            guard let old = members[peer] else { return .member(.unknownPeer) }
            if peer == raft.id { return .member(.leads) }
            guard let next = members.after(.leave, of: old) else { return .member(.tooFew) }
            let answering = answering(of: next, at: now)
            guard isForced || answering >= next.quorum else {
                return .member(.noQuorum(answering: answering, needed: next.quorum))
            }
            return propose(.leave, of: old, act, with: entries, at: now, reply)
        case .place(let peer, let site, let isWitness):
            guard members[peer] != nil else { return .member(.unknownPeer) }
            if isWitness, peer == raft.id { return .member(.leads) }
            let next = members.placing(peer, site: site, isWitness: isWitness)
            return propose(.vote, of: peer, leaving: next, act, with: entries, at: now, reply)
        }
    }

    private mutating func propose(
        _ step: GroupMembers.Step, of member: GroupMembers.Member, _ act: OperatorAct?,
        with entries: [SharedConfiguration.Entry] = [], at now: Instant, _ reply: @escaping Reply<ChangeAnswer>
    ) -> ChangeRefusal? {
        propose(step, of: member.id, leaving: groupMembers.after(step, of: member), act, with: entries, at: now, reply)
    }

    private mutating func propose(
        _ step: GroupMembers.Step, of peer: PeerID, leaving members: GroupMembers?, _ act: OperatorAct?,
        with entries: [SharedConfiguration.Entry], at now: Instant, _ reply: @escaping Reply<ChangeAnswer>
    ) -> ChangeRefusal? {
        guard let next = proposed else { return .termNotApplied }
        // A leader that has been replaced without knowing it must not start a second change.
        let isSoleLeader = raft.acceptsProposals() && raft.lease(at: now).isHeld
        // Changes go one at a time, and each quorum after one shares a peer with each quorum before it. Otherwise two
        // quorums could each elect a leader.
        let isLastChangeApplied = next.membersAt == state.membersAt
        guard isSoleLeader, isLastChangeApplied else { return .busy }
        guard let members, members.raft.overlaps(raft.members) else { return .busy }
        // They go first, so that no member is ever committed whose certificate the others do not admit.
        if !entries.isEmpty {
            let record: Record = .configuration(ConfigurationChange(entries, isInHistory: false))
            if let refusal = propose(Proposal(kind: .operation, payload: record.encoded()), at: now) { return refusal }
        }
        let change = MemberChange(
            expects: state.membersAt, step: step, peer: peer, members: members, at: regions.wall(at: now), act: act
        )
        return propose(Proposal(kind: .members, payload: change.encoded()), at: now, reply)
    }

    /// Counts the voters that answered recently, including this peer.
    private func answering(of members: GroupMembers, at now: Instant) -> Int {
        members.voters.count { $0 == raft.id || answers($0, at: now) }
    }

    private func answers(_ peer: PeerID, at now: Instant) -> Bool {
        guard let follower = raft.progress[peer], follower.isLinked, follower.isVoter else { return false }
        return follower.hasAnswered(within: raft.settings.electionTimeout.upperBound, at: now)
    }

    /// Proposes the second step of a change, which no operator asks for.
    mutating func continueMemberChange(at now: Instant) {
        guard raft.role == .leader, !isShuttingDown, raft.transfer == nil, let members = state.members else { return }
        // Each peer stores with this entry that the removal is committed.
        if let departing = members.departing, !mustLookFor(departing: departing.id, at: now) {
            _ = propose(.release, of: departing, nil, at: now) { _ in }
        }
        // A new member that has all committed entries gets its vote, unless too few of the others answer.
        let learners = members.members.filter { $0.isLearner && !poorlyLinkedLearners.contains($0.id) }
        guard let learner = learners.first(where: { answers($0.id, at: now) }),
            raft.progress[learner.id]?.match ?? 0 >= raft.commitIndex, let next = members.after(.vote, of: learner),
            answering(of: next, at: now) >= next.quorum
        else { return }
        _ = propose(.vote, of: learner, nil, at: now) { _ in }
    }
}
