// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Who belongs to the group. It changes by one voter at a time, and the next change waits until the one before is
/// applied: so every quorum shares a voter with every quorum of the change before and after it (4.1).
public struct Members: Hashable, Sendable {
    /// Their votes and acknowledgements count. In ascending order.
    public private(set) var voters: [PeerID]
    /// They get the log, until they have caught up and become voters.
    public private(set) var learners: [PeerID]
    /// It was removed, and gets the log until a quorum of the others has stored that its removal is committed.
    public private(set) var departing: PeerID?
    /// How many voters make a quorum, for elections, commits and leases alike. More than half of them.
    public private(set) var quorum: Int

    public init(voters: [PeerID], learners: [PeerID] = [], departing: PeerID? = nil, quorum: Int) {
        precondition(quorum > voters.count / 2 && quorum <= voters.count, "quorum \(quorum) of \(voters.count) peers")
        self.voters = voters.sorted()
        self.learners = learners.sorted()
        self.departing = departing
        self.quorum = quorum
    }

    public func others(than peer: PeerID) -> [PeerID] {
        (voters + learners + (departing.map { [$0] } ?? [])).filter { $0 != peer }
    }

    /// Whether every quorum of these members shares a voter with every quorum of the other ones.
    public func overlaps(_ other: Members) -> Bool {
        quorum + other.quorum > Set(voters).union(other.voters).count
    }
}

extension RaftCore {
    /// A committed change of the members takes effect: the layer above has applied it.
    mutating func take(_ new: Members, at now: Instant) {
        membersHaveChanged = true
        guard new != members else { return }
        members = new
        // Votes that were counted so far are those of the old members.
        guard role == .leader else { return stopCampaign() }
        guard new.voters.contains(id) else { return loseLeadership(.notAMember, at: now) }
        let others = new.others(than: id)
        progress = progress.filter { others.contains($0.key) }
        for peer in others where progress[peer] == nil {
            progress[peer] = Progress(next: lastIndex + 1, isLinked: links[peer] != nil)
        }
        // A smaller quorum may commit waiting entries, and new members need a first message.
        commitWhatAQuorumHas(at: now)
        sendHeartbeats(at: now)
    }

    /// A leader may fail before all peers know that a change is committed. They then disagree about who may stand and
    /// what a quorum is, and might never elect anybody. So pre-votes pass on what is committed.
    func commitHint(through last: LogIndex) -> CommitHint? {
        guard membersHaveChanged else { return nil }
        let index = min(commitIndex, last)
        return log.term(at: index).map { CommitHint(index: index, term: $0) }
    }

    mutating func take(_ hint: CommitHint?) {
        guard let hint, role != .leader, hint.index > commitIndex, hint.index <= lastIndex else { return }
        if log.term(at: hint.index) == hint.term { commit(through: hint.index) }
    }

    /// The leader's followers whose acknowledgements count, if they have a vote.
    var votingFollowers: [Progress] { progress.compactMap { members.voters.contains($0.key) ? $0.value : nil } }
}
