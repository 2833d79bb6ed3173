// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Elections with pre-vote (3.4, 9.6, 4.2.3), and what the votes mean for the lease.

extension RaftCore {
    /// This peer has a vote in `term`: its group was new, or it has caught up with the leader of an earlier term.
    func mayVote(in term: Term) -> Bool { hardState.voterSince.map { $0 <= term } ?? false }

    /// A peer without data may vote only in a new group: a quorum has met without data, and none of them knows of an
    /// existing group. Otherwise its disk may have been replaced, and its votes and lease grants are forgotten.
    ///
    /// Links come up in any order, so it waits for absent peers first. One of them may have the group's data, and would be
    /// elected with these votes although its log may lack committed entries.
    mutating func bootstrapIfNew(at now: Instant) {
        let due = bootstrapDue.take() ?? now + settings.bootstrapWait
        guard hasEmptyDisk, hardState.voterSince == nil, !settings.joins else { return }
        let empty = 1 + links.values.count { $0.emptyDisk }
        guard empty >= settings.quorum, peersWithGroup.isEmpty else { return }
        let areAllPresent = settings.peers.allSatisfy { $0 == settings.id || links[$0] != nil }
        guard areAllPresent || now >= due else {
            bootstrapDue = due
            return
        }
        changeHardState { $0.voterSince = 0 }
        note(.voteGained(from: 0))
    }

    /// A vote that was gained for a new group, and never used, must not elect a peer of an older one.
    mutating func noticeGroup(of peer: PeerID) {
        peersWithGroup.insert(peer)
        guard hasEmptyDisk, hardState.voterSince != nil else { return }
        stopCampaign()
        changeHardState { $0.voterSince = nil }
    }

    /// By how many election timeouts a peer with low priority waits longer before it becomes a candidate.
    public static let lowPriorityTimeouts = 4

    /// Up to this many failed elections double the timer, so that distant votes arrive in time and candidates get out
    /// of step.
    static let mostDoublings = 3

    mutating func resetElectionTimer(at now: Instant) {
        let bounds = settings.electionTimeout
        let patience = hasLowPriority ? bounds.upperBound * Self.lowPriorityTimeouts : .zero
        let length = bounds.lowerBound + random.duration(below: bounds.upperBound - bounds.lowerBound)
        electionDeadline =
            now + patience + .nanoseconds(length.inNanoseconds << min(electionsFailed, Self.mostDoublings))
    }

    mutating func setLeader(_ peer: PeerID?) {
        guard leader != peer else { return }
        leader = peer
        note(.leaderChanged(peer, term: term))
    }

    mutating func becomeFollower(term newTerm: Term, leader newLeader: PeerID?, at now: Instant) {
        invariant(newTerm >= term, "term \(newTerm) after \(term)")
        if role == .leader { leaveLeadership(.higherTerm(newTerm), at: now) }
        stopCampaign()
        if newTerm > term {
            changeHardState {
                $0.term = newTerm
                $0.vote = nil
            }
            leaderContact = nil
        }
        setLeader(newLeader)
    }

    mutating func loseLeadership(_ reason: LossReason, at now: Instant) {
        leaveLeadership(reason, at: now)
        setLeader(nil)
    }

    private mutating func leaveLeadership(_ reason: LossReason, at now: Instant) {
        role = .follower
        progress = [:]
        leaderContact = nil
        resetElectionTimer(at: now)
        note(.lostLeadership(term: term, reason))
    }

    mutating func stopCampaign() {
        role = .follower
        votes = [:]
    }

    // MARK: - The candidate

    mutating func startPreElection(at now: Instant) {
        if role == .candidate { electionsFailed += 1 }
        resetElectionTimer(at: now)
        setLeader(nil)
        stopCampaign()
        guard mayVote(in: term + 1), mayLead else { return }
        role = .preCandidate
        votes[settings.id] = now
        for peer in members.voters where links[peer] != nil { requestVote(of: peer) }
        if votes.count >= members.quorum { startElection(at: now) }
    }

    private var mayLead: Bool {
        !storageIsBlocked && !isBacklogged && !isRetiring && members.voters.contains(settings.id)
    }

    /// This peer does not lead any more, but still votes. A leader continues until its transfer has ended.
    mutating func retire(at now: Instant) {
        isRetiring = true
        if role != .leader { stopCampaign() } else if transfer == nil { loseLeadership(.retired, at: now) }
    }

    /// The leader has chosen this peer as its successor.
    mutating func takeOver(earlierLease: Duration?, at now: Instant) {
        guard mayVote(in: term + 1), mayLead else { return }
        startElection(at: now)
        released = earlierLease.map { (term, now + $0) }
    }

    /// A transfer to itself: the leader gives up its lease, and no earlier one runs while it holds its own.
    mutating func renewTerm(at now: Instant) {
        // An entry that is not committed would be reported as lost, although the next term commits it.
        let isIdle = transfer == nil && commitIndex == lastIndex
        // The next term waits for no earlier lease. That is safe only if this peer's own is the only one.
        let holdsOnlyLease = lease(at: now).isHeld
        guard mayLead, isIdle, holdsOnlyLease else { return }
        loseLeadership(.renewed, at: now)
        takeOver(earlierLease: .zero, at: now)
    }

    /// Begins another group with this state. Its members arrive as `Event.members`.
    mutating func survive(with snapshot: Snapshot, at now: Instant) {
        invariant(snapshot.term > term && snapshot.index > lastIndex, "a survivor's state that is not the latest")
        becomeFollower(term: snapshot.term, leader: nil, at: now)
        changeHardState { $0.voterSince = min($0.voterSince ?? snapshot.term, snapshot.term) }
        (transfer, links, electionsFailed) = (nil, [:], 0)
        // The others return without data, and count their writes anew in terms that the old group may have used.
        watermarks = [:]
        electionDeadline = now
        forgetPersisted(from: commitIndex + 1)
        log.reset(toBase: snapshot.index, term: snapshot.term)
        commitIndex = snapshot.index
        (firstUnwritten, unwrittenSnapshot) = (nil, snapshot)
        effects.append(.restore(snapshot))
    }

    private mutating func startElection(at now: Instant) {
        let id = settings.id
        changeHardState {
            $0.term += 1
            $0.vote = id
        }
        role = .candidate
        campaigningSince = now
        released = nil
        setLeader(nil)
        votes = [:]
        resetElectionTimer(at: now)
        for peer in members.voters where links[peer] != nil { requestVote(of: peer) }
    }

    mutating func requestVote(of peer: PeerID) {
        var request = VoteRequest(term: term, lastIndex: lastIndex, lastTerm: lastTerm)
        if role == .preCandidate {
            request.term += 1
            request.committed = commitHint(through: lastIndex)
            send(.preVoteRequest(request), to: peer)
        } else {
            // A crash must lose neither the log that the request describes nor this peer's own vote.
            sendWhenPersisted(.voteRequest(request), to: peer)
        }
    }

    mutating func count(_ response: PreVoteResponse, from peer: PeerID, at now: Instant) {
        if response.granted {
            guard role == .preCandidate, response.term == term + 1, members.voters.contains(peer) else { return }
            votes[peer] = now
            if votes.count >= members.quorum { startElection(at: now) }
        } else if response.term > term {
            becomeFollower(term: response.term, leader: nil, at: now)
        }
    }

    mutating func count(_ response: VoteResponse, from peer: PeerID, at now: Instant) {
        guard members.voters.contains(peer), votes[peer] == nil else { return }
        guard role == .candidate, response.term == term, response.granted else { return }
        votes[peer] = now + response.grantRemaining
        winWithAQuorum(at: now)
    }

    /// The candidate's own vote counts once it is durable.
    mutating func countOwnVote(at now: Instant) {
        guard votes[settings.id] == nil, hardStateWrite <= persistedWrite else { return }
        votes[settings.id] = now + grant.remaining(at: now)
        winWithAQuorum(at: now)
    }

    private mutating func winWithAQuorum(at now: Instant) {
        guard votes.count >= members.quorum, votes[settings.id] != nil else { return }
        // A quorum granted the earlier lease, so one of its members is among these voters.
        leaseNotBefore = votes.values.max() ?? now
        if let released, released.term == term { leaseNotBefore = min(leaseNotBefore, released.earlierLeaseEnds) }
        becomeLeader(at: now)
    }

    private mutating func becomeLeader(at now: Instant) {
        role = .leader
        leadingSince = now
        stream = ProposalStream()
        electionTook = now - campaigningSince
        electionsFailed = 0
        leaseReleased = false
        leaseAnnounced = false
        uncommittedBytes = 0
        waitsSince = now
        progress = [:]
        for peer in members.others(than: settings.id) {
            progress[peer] = Progress(next: lastIndex + 1, isLinked: links[peer] != nil)
        }
        chooseLease(at: now)
        giveGrant(leaseGrant, at: now)
        ownGrantWrite = hardStateIsDirty ? lastWrite + 1 : hardStateWrite
        note(.becameLeader(term: term))
        setLeader(settings.id)
        appendToLog(Entry(index: lastIndex + 1, term: term, kind: .noop))
        sendHeartbeats(at: now)
    }

    // MARK: - The voter

    private func isUpToDate(_ request: VoteRequest) -> Bool {
        (request.lastTerm, request.lastIndex) >= (lastTerm, lastIndex)
    }

    /// There is a leader, so another one is not needed (4.2.3).
    private func hearsALeader(at now: Instant) -> Bool {
        if role == .leader { return true }
        guard leader != nil, let leaderContact else { return false }
        return now - leaderContact < settings.electionTimeout.lowerBound
    }

    /// A follower that heard its leader a moment ago, and has everything that was committed by then.
    public func isInSyncWithLeader(at now: Instant) -> Bool {
        guard role == .follower, hearsALeader(at: now), let leadersCommit, leadersCommit.term == term else {
            return false
        }
        return commitIndex >= leadersCommit.index
    }

    mutating func answer(preVote request: VoteRequest, from peer: PeerID, at now: Instant) {
        let granted =
            request.term > term && mayVote(in: request.term) && isUpToDate(request) && !hearsALeader(at: now)
        var response = PreVoteResponse(term: granted ? request.term : term, granted: granted)
        response.committed = commitHint(through: request.lastIndex)
        send(.preVoteResponse(response), to: peer)
        if granted { withdraw(for: peer, request) }
        campaignInstead(of: request, at: now)
    }

    /// Two peers with equal logs whose timers end together grant each other the pre-vote. Both would then vote for
    /// themselves, and the next attempt would cost a producer another block. So the one with the higher id withdraws.
    private mutating func withdraw(for rival: PeerID, _ request: VoteRequest) {
        let isTie = role == .preCandidate && (request.lastTerm, request.lastIndex) == (lastTerm, lastIndex)
        if isTie, rival < settings.id { stopCampaign() }
    }

    /// The candidate lacks entries that this peer has, and they may be committed: so this peer stands for election
    /// itself, and does not wait until its timer ends. Not while an election that it voted in may still be won.
    private mutating func campaignInstead(of request: VoteRequest, at now: Instant) {
        guard role == .follower, !isUpToDate(request), !hearsALeader(at: now) else { return }
        if let votedAt, now - votedAt < settings.electionTimeout.upperBound { return }
        startPreElection(at: now)
    }

    mutating func answer(vote request: VoteRequest, from peer: PeerID, at now: Instant) {
        let isFree = hardState.vote == nil || hardState.vote == peer
        var response = VoteResponse(term: term, granted: false, grantRemaining: .zero)
        if request.term == term, mayVote(in: term), isFree, isUpToDate(request) {
            if hardState.vote == nil { changeHardState { $0.vote = peer } }
            votedAt = now
            resetElectionTimer(at: now)
            response.granted = true
            response.grantRemaining = grant.remaining(at: now)
        }
        sendWhenHardStatePersisted(.voteResponse(response), to: peer)
    }
}
