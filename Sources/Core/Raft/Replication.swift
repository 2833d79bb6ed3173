// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Log replication, commits and snapshots (3.5, 3.6, 5, 10.2). The same messages renew the lease.

extension RaftCore {
    // MARK: - The leader sends

    /// When the latest message was sent that a quorum, including this leader, has acknowledged.
    func quorumRound() -> Instant? {
        let needed = members.quorum - 1
        guard needed > 0 else { return lastStep }
        let rounds = votingFollowers.compactMap(\.acknowledgedRound).sorted(by: >)
        return rounds.count >= needed ? rounds[needed - 1] : nil
    }

    /// When a leader without answers from a quorum steps down (6.2).
    var quorumDeadline: Instant {
        max(leadingSince, quorumRound() ?? leadingSince) + patience
    }

    /// How long a leader waits for answers. The duration of its election accounts for distant peers.
    var patience: Duration { settings.electionTimeout.upperBound + electionTook }

    mutating func propose(_ proposals: [Proposal], at now: Instant) {
        invariant(role == .leader && transfer == nil, "only a leader that stays takes proposals")
        for proposal in proposals {
            uncommittedBytes += proposal.payload.count
            appendToLog(
                Entry(index: lastIndex + 1, term: term, kind: proposal.kind, payload: proposal.payload))
        }
        waitsSince = waitsSince ?? now
        stream.proposed(at: now)
        replicateToAll(at: now, heartbeat: false)
    }

    mutating func endStreamIfDue(at now: Instant) {
        guard let due = stream.holdsUntil, now >= due else { return }
        stream = ProposalStream()
        replicateToAll(at: now, heartbeat: false)
    }

    mutating func sendHeartbeats(at now: Instant) {
        heartbeatDue = now + settings.heartbeatInterval
        replicateToAll(at: now, heartbeat: true)
    }

    private mutating func replicateToAll(at now: Instant, heartbeat: Bool) {
        for peer in members.others(than: settings.id) { replicate(to: peer, at: now, heartbeat: heartbeat) }
    }

    /// Sends a follower what it lacks, as far as its window allows.
    /// - Parameter heartbeat: send at least one message.
    mutating func replicate(to peer: PeerID, at now: Instant, heartbeat: Bool) {
        guard var follower = progress[peer], follower.isLinked else { return }
        defer { progress[peer] = follower }
        var heartbeat = heartbeat
        while true {
            switch follower.state {
            case .snapshot(let index):
                guard heartbeat else { return }
                if let sentAt = follower.snapshotSentAt, now - sentAt > settings.electionTimeout.upperBound * 4 {
                    // The snapshot was lost.
                    follower.probe(from: index + 1)
                    continue
                }
                sendAppend([], after: max(follower.match, baseIndex), to: peer, &follower, at: now)
                return
            case .probing:
                if follower.awaitsProbe && !heartbeat { return }
            case .replicating:
                if !follower.hasRoom(settings.limits) && !heartbeat { return }
            }
            let previous = follower.next - 1
            guard previous >= baseIndex else {
                effects.append(.sendSnapshot(term: term, round: makeRound(at: now), to: peer))
                follower.snapshotSent(index: commitIndex, at: now)
                return
            }
            var entries: [Entry] = []
            let isRepeat = follower.state == .probing && follower.awaitsProbe
            if follower.next <= lastIndex && !follower.isLoading && !isRepeat && follower.hasRoom(settings.limits) {
                entries = log.entries(from: follower.next, bytes: settings.limits.appendBytes)
                if entries.isEmpty {
                    let through = min(log.firstInMemory - 1, follower.next + 1023)
                    effects.append(.load(from: follower.next, through: through, for: peer))
                    follower.isLoading = true
                }
            }
            guard !entries.isEmpty || heartbeat || follower.lacksCommit(commitIndex) && stream.holdsUntil == nil else {
                return
            }
            sendAppend(entries, after: previous, to: peer, &follower, at: now)
            heartbeat = false
            if entries.isEmpty || follower.state == .probing { return }
        }
    }

    private mutating func sendAppend(
        _ entries: [Entry], after previous: LogIndex, to peer: PeerID, _ follower: inout Progress, at now: Instant
    ) {
        guard let previousTerm = log.term(at: previous) else {
            impossible("entry \(previous) is not in the log \(baseIndex)...\(lastIndex)")
        }
        let append = Append(
            term: term, round: makeRound(at: now), previousIndex: previous, previousTerm: previousTerm,
            commit: commitIndex, entries: entries)
        send(.append(append), to: peer)
        follower.commitSent = commitIndex
        if follower.state == .probing {
            follower.awaitsProbe = true
        } else if let last = entries.last {
            follower.sent(through: last.index, bytes: entries.reduce(0) { $0 + $1.payload.count })
        }
    }

    /// The leader grants its own lease with each message that it sends.
    private mutating func makeRound(at now: Instant) -> Round {
        giveGrant(leaseGrant, at: now)
        // An earlier lease may last longer. The peers that granted it may lose their disks before the next election, so
        // all followers grant the rest of it.
        return Round(sentAt: now, grant: max(leaseGrant, leaseNotBefore - now))
    }

    /// The store has read entries that were no longer in memory.
    mutating func loaded(_ entries: [Entry], from first: LogIndex, for peer: PeerID, at now: Instant) {
        guard role == .leader, var follower = progress[peer], follower.isLoading else { return }
        follower.isLoading = false
        guard !entries.isEmpty else {
            // The store could not read them, or has dropped them. The next heartbeat tries again.
            progress[peer] = follower
            return
        }
        var isWanted = follower.isLinked && follower.next == first && first > baseIndex
        if case .snapshot = follower.state { isWanted = false }
        let isSound = entries.first?.index == first && entries.allSatisfy { log.term(at: $0.index) == $0.term }
        var rest = entries[...]
        while isWanted && isSound && !rest.isEmpty && follower.hasRoom(settings.limits) {
            var (count, bytes) = (0, 0)
            for entry in rest {
                bytes += entry.payload.count
                if bytes > settings.limits.appendBytes && count > 0 { break }
                count += 1
            }
            sendAppend(Array(rest.prefix(count)), after: follower.next - 1, to: peer, &follower, at: now)
            rest = rest.dropFirst(count)
            if follower.state == .probing { break }
        }
        progress[peer] = follower
        if follower.state == .replicating { replicate(to: peer, at: now, heartbeat: false) }
    }

    // MARK: - The leader receives

    mutating func accept(_ response: AppendResponse, from peer: PeerID, at now: Instant) {
        guard role == .leader, response.term == term, var follower = progress[peer] else { return }
        follower.lastContact = now
        follower.roundTrip = now - response.sentAt
        follower.isVoter = response.isVoter
        follower.voterSince = response.durable == .none ? nil : response.durable.voterSince
        if response.isVoter {
            follower.acknowledgedRound = max(follower.acknowledgedRound ?? response.sentAt, response.sentAt)
        }
        switch response.result {
        case .matches(let index):
            guard index <= lastIndex else { break }
            follower.acknowledged(through: index)
            switch follower.state {
            case .probing: follower.replicate()
            case .snapshot: if index >= baseIndex { follower.replicate() }
            case .replicating: break
            }
        case .conflict(let previous, let hintIndex, let hintTerm):
            switch follower.state {
            case .snapshot: break
            case .replicating: if previous > follower.match { follower.probe(from: follower.match + 1) }
            case .probing:
                // All logs agree at index 0. A conflict there refuses a message that this peer sent in an earlier term.
                guard previous == follower.next - 1, previous > 0 else { break }
                // The follower had acknowledged more than this, so it has lost its data.
                if hintIndex < follower.match { follower.match = 0 }
                let agreed = log.highest(atOrBelow: hintIndex, termAtMost: hintTerm).index
                let last = max(follower.match, min(agreed, previous - 1))
                // Below the base only a snapshot helps.
                follower.probe(from: hintIndex < baseIndex ? baseIndex : last + 1)
            }
        }
        progress[peer] = follower
        commitWhatAQuorumHas(at: now)
        replicate(to: peer, at: now, heartbeat: false)
    }

    /// The highest index that this peer and the selected followers could commit: it is durable on a quorum, and of this
    /// term (3.6.2). nil if there is nothing new.
    private func committableIndex(among isIncluded: (Progress) -> Bool) -> LogIndex? {
        var matches = [persistedIndex]
        for follower in votingFollowers where isIncluded(follower) { matches.append(follower.match) }
        guard matches.count >= members.quorum else { return nil }
        matches.sort(by: >)
        let index = matches[members.quorum - 1]
        guard index > commitIndex, log.term(at: index) == term else { return nil }
        return index
    }

    mutating func commitWhatAQuorumHas(at now: Instant) {
        guard role == .leader, let index = committableIndex(among: { $0.isVoter }) else { return }
        commit(through: index)
        stream.committed(at: now)
        replicateToAll(at: now, heartbeat: false)
    }

    /// Nothing was committed for about as long as a change of leader takes, although a quorum has the entries: some of
    /// that quorum get their vote only in the next term. The next leader can then commit without the peer that stalls
    /// this one.
    func isStalled(at now: Instant) -> Bool {
        let patience = max(settings.electionTimeout.upperBound, settings.grant)
        guard transfer == nil, let waitsSince, now - waitsSince >= patience else { return false }
        let index = committableIndex { follower in
            let hasAnswered = follower.hasAnswered(within: settings.electionTimeout.lowerBound, at: now)
            let willBeVoter = follower.voterSince.map { $0 <= term + 1 } ?? false
            return follower.isLinked && hasAnswered && (follower.isVoter || willBeVoter)
        }
        return index != nil
    }

    mutating func commit(through index: LogIndex) {
        let entries = log.entries(from: commitIndex + 1, through: index)
        invariant(entries.count == Int(index - commitIndex), "entries above \(commitIndex) are not in memory")
        commitIndex = index
        if role == .leader {
            uncommittedBytes = max(0, uncommittedBytes - entries.reduce(0) { $0 + $1.payload.count })
            waitsSince = index < lastIndex ? lastStep : nil
        }
        effects.append(.commit(entries))
    }

    // MARK: - The follower

    /// Follows the sender of a leader's message, and grants its lease. False if the sender does not lead any more.
    mutating func follow(_ peer: PeerID, term leaderTerm: Term, round: Round, at now: Instant) -> Bool {
        // A grant is never forgotten. No configuration permits one that is this long, so the message is damaged.
        guard round.grant <= settings.limits.longestGrant else { return false }
        guard leaderTerm >= term else {
            let answer = AppendResponse(
                term: term, sentAt: round.sentAt, isVoter: false,
                result: .conflict(previousIndex: 0, hintIndex: 0, hintTerm: 0))
            sendWhenHardStatePersisted(.appendResponse(answer), to: peer)
            return false
        }
        invariant(
            leaderTerm > term || (role != .leader && (leader == nil || leader == peer)),
            "peers \(leader.map(\.description) ?? "?") and \(peer) both lead term \(term)")
        if leaderTerm > term || role != .follower || leader != peer {
            becomeFollower(term: leaderTerm, leader: peer, at: now)
        }
        leaderContact = now
        electionsFailed = 0
        resetElectionTimer(at: now)
        giveGrant(round.grant, at: now)
        return true
    }

    mutating func accept(_ append: Append, from peer: PeerID, at now: Instant) {
        let previous = append.previousIndex
        let known = commitIndex
        // A leader's first message begins where its log ended when its term began, or when the link came up.
        if leadersEnd?.term != term { leadersEnd = (term, previous) }
        if leadersCommit?.term != term || leadersCommit?.index ?? 0 < append.commit {
            leadersCommit = (term, append.commit)
        }
        var wroteEntries = false
        var result: AppendResponse.Result
        if previous < commitIndex {
            // Committed entries equal the leader's.
            result = .matches(through: commitIndex)
        } else if log.term(at: previous) != append.previousTerm {
            let hint = log.highest(atOrBelow: previous, termAtMost: append.previousTerm)
            result = .conflict(previousIndex: previous, hintIndex: hint.index, hintTerm: hint.term)
        } else {
            var last = previous
            for entry in append.entries {
                guard entry.index == last + 1, entry.term <= append.term, entry.term >= log.term(at: last) ?? 0 else {
                    return
                }
                if let mine = log.term(at: entry.index), mine != entry.term { truncateLog(from: entry.index) }
                if entry.index > lastIndex {
                    appendToLog(entry)
                    wroteEntries = true
                }
                last = entry.index
            }
            result = .matches(through: last)
            let committed = min(append.commit, last)
            if committed > commitIndex { commit(through: committed) }
        }
        if wroteEntries { entriesSent = (term, append.round.sentAt) }
        if commitIndex > known, !needsAnswer(commit: append) { return }
        gainVoteIfCaughtUp(knowing: known)
        if case .matches(let index) = result, !wroteEntries { result = .matches(through: min(index, persistedIndex)) }
        let response = Message.appendResponse(
            AppendResponse(term: term, sentAt: append.round.sentAt, isVoter: isVoter, result: result))
        if wroteEntries {
            sendWhenPersisted(response, to: peer)
        } else {
            sendWhenHardStatePersisted(response, to: peer)
        }
    }

    /// A commit that closely follows its entries needs no answer, because theirs says the same. That saves a quarter of a
    /// block's messages. Heartbeats without a new commit are always answered.
    private func needsAnswer(commit append: Append) -> Bool {
        guard append.entries.isEmpty, isVoter, let entriesSent, entriesSent.term == term else { return true }
        return (append.round.sentAt - entriesSent.at).inNanoseconds > settings.heartbeatInterval.inNanoseconds / 4
    }

    mutating func accept(_ install: InstallSnapshot, from peer: PeerID, at now: Instant) {
        let snapshot = install.snapshot
        // Snapshots would pile up until the disk has room, and the leader sends newer ones.
        if storageIsBlocked { return }
        let known = commitIndex
        if snapshot.index > commitIndex {
            if log.term(at: snapshot.index) == snapshot.term {
                commit(through: snapshot.index)
            } else {
                // This log ends before the snapshot, or differs from it above the commit index.
                forgetPersisted(from: commitIndex + 1)
                log.reset(toBase: snapshot.index, term: snapshot.term)
                commitIndex = snapshot.index
                firstUnwritten = nil
                unwrittenSnapshot = snapshot
                effects.append(.restore(snapshot))
            }
        }
        gainVoteIfCaughtUp(knowing: known)
        let response = AppendResponse(
            term: term, sentAt: install.round.sentAt, isVoter: isVoter, result: .matches(through: commitIndex))
        sendWhenPersisted(.appendResponse(response), to: peer)
    }

    /// If another peer remembers more writes than this disk has, the disk has lost some. It is treated like a replaced
    /// disk.
    mutating func noticeLostWrites(remembered: Watermark, by peer: PeerID, at now: Instant) {
        guard let voterSince = hardState.voterSince, !hasEmptyDisk else {
            // It may get its vote in the same term as the lost disk did, so the count must go on above the remembered
            // one.
            if remembered.writes > hardState.writes { changeHardState { $0.writes = remembered.writes } }
            return
        }
        guard Watermark(voterSince: voterSince, writes: hardState.writes) < remembered else { return }
        note(.writesLost(has: hardState.writes, remembered: remembered.writes, by: peer))
        if role == .leader { loseLeadership(.writesLost, at: now) } else { stopCampaign() }
        // The present leader may have committed its entries with this peer's help. Only a later leader's entries show
        // that a quorum without this peer has them.
        if leadersEnd?.term == term { leadersEnd = (term, .max) }
        changeHardState {
            $0.voterSince = nil
            $0.writes = max($0.writes, remembered.writes)
        }
    }

    /// A peer without a vote gets one for later terms once it has a committed entry of its leader's own term that was
    /// made after this process started. A quorum without this peer has that entry. So no candidate can win any more by
    /// a vote that this peer gave before it lost its data, and everything that it acknowledged before stands below the
    /// entry.
    ///
    /// A learner never had a vote that could have been forgotten, so it gets its vote for this term already. That it is
    /// one must be known from all entries that its leader had at first: it may have become a voter there, and lost its
    /// data since.
    /// - Parameter known: up to here the entries are applied.
    private mutating func gainVoteIfCaughtUp(knowing known: LogIndex) {
        guard hardState.voterSince == nil, let leadersEnd, leadersEnd.term == term else { return }
        let knowsLeadersFirstLog = known >= leadersEnd.index
        guard knowsLeadersFirstLog else { return }
        let hasNewEntryOfThisTerm = commitIndex > leadersEnd.index && log.term(at: commitIndex) == term
        guard hasNewEntryOfThisTerm else { return }
        let first = members.learners.contains(settings.id) ? term : term + 1
        changeHardState { $0.voterSince = first }
        note(.voteGained(from: first))
    }
}
