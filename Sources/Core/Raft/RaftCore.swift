// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule

/// One peer's part in the consensus. It is told what happened, and answers what to do.
///
/// Each call of `step` gets a reading of this peer's clock that was made after the event. The properties stay valid
/// until the next call, except for the lease: it must be compared with the clock each time it is needed.
public struct RaftCore: Sendable {
    public enum Role: Hashable, Sendable {
        case follower
        /// Asks whether it would be elected.
        case preCandidate
        case candidate
        case leader
    }

    public let settings: Settings
    /// The members according to the applied entries, or to the settings until the first change.
    public internal(set) var members: Members
    var membersHaveChanged: Bool
    public internal(set) var role = Role.follower
    /// The leader of the current term, as far as this peer knows.
    public internal(set) var leader: PeerID?
    public internal(set) var commitIndex: LogIndex
    /// This peer's own log is durable up to here.
    public internal(set) var persistedIndex: LogIndex
    /// What the leader knows about each follower; empty on other peers.
    public internal(set) var progress: [PeerID: Progress] = [:]
    public internal(set) var hardState: HardState
    /// A transfer that this peer has started as the leader.
    public internal(set) var transfer: Transfer?
    /// The disk is full.
    public internal(set) var storageIsBlocked = false
    /// This peer becomes a candidate only when one that lacks entries asks for its vote, or after several more election
    /// timeouts, and when it is told to take over. It votes as usual. May be set between steps.
    public var hasLowPriority = false

    var log: Log
    var grant: LeaseGrant
    /// Peers with a link, and what their greetings said.
    var links: [PeerID: Link] = [:]
    var random: SplitMix64

    // Followers and candidates.
    package var electionDeadline: Instant
    var leaderContact: Instant?
    /// The votes of the current election, and when each voter's lease grant has ended, on this peer's clock.
    var votes: [PeerID: Instant] = [:]
    /// In this term's election, the lease of the term before is known to be given up, and any earlier one to have ended
    /// by then.
    var released: (term: Term, earlierLeaseEnds: Instant)?
    /// When this peer asked for the votes of the current term.
    var campaigningSince = Instant(nanoseconds: 0)
    /// Elections in a row in which this peer did not get enough votes in time.
    var electionsFailed = 0
    /// When this peer last gave another one its vote.
    var votedAt: Instant?
    /// Where the leader's log ended when this peer first heard from it in this term.
    var leadersEnd: (term: Term, index: LogIndex)?
    /// The leader's latest known commit index.
    var leadersCommit: (term: Term, index: LogIndex)?
    /// When the leader sent the last new entries, by its clock. Nil if they came over an earlier link.
    var entriesSent: (term: Term, at: Instant)?
    /// How many writes the other peers' disks have, as far as they have said.
    public internal(set) var watermarks: [PeerID: Watermark]
    /// This peer's own, as of its last finished write.
    public private(set) var durableWatermark: Watermark

    // The leader.
    var stream = ProposalStream()
    var leadingSince = Instant(nanoseconds: 0)
    /// From the request for votes to the quorum's last one: a round trip and a write.
    public internal(set) var electionTook = Duration.zero
    var heartbeatDue = Instant(nanoseconds: 0)
    var leaseNotBefore = Instant(nanoseconds: 0)
    /// The length of the lease in this term.
    public internal(set) var leaseLength: Duration
    /// The lease's length before it was extended in this term, and when the last message with that length was sent.
    var shorterLease: (length: Duration, until: Instant)?
    /// When this leader was elected, or its quorum last answered too slowly for the shortest lease.
    var lastSlowAnswer: Instant?
    var leaseReleased = false
    var leaseAnnounced = false
    /// The leader's own lease grant is part of this write.
    var ownGrantWrite: UInt64 = 0
    var uncommittedBytes = 0
    /// Since when entries have been waiting without any commit; nil when none wait.
    var waitsSince: Instant?

    // Writes, and messages that wait for them.
    var lastWrite: UInt64 = 0
    var persistedWrite: UInt64 = 0
    /// The last write that changed the hard state.
    var hardStateWrite: UInt64 = 0
    var writesUnderWay: Deque<(sequence: UInt64, lastIndex: LogIndex, bytes: Int, watermark: Watermark)> = []
    var bytesUnderWay = 0
    var isRetiring = false
    var hardStateIsDirty = false
    var firstUnwritten: LogIndex?
    var unwrittenSnapshot: Snapshot?
    var held: [(needs: UInt64, message: Message, to: PeerID)] = []
    var effects: [Effect] = []
    var lastStep: Instant
    var clocks = ClockOffsets()
    /// When a quorum without data ends its wait for the absent peers; nil unless it waits.
    var bootstrapDue: Instant?
    /// The peers whose latest greeting showed that a group exists. The end of a link does not disprove that.
    var peersWithGroup: Set<PeerID> = []

    struct Link {
        var emptyDisk: Bool
        var since: Instant
        var presence = Presence()
    }

    /// - Parameters:
    ///   - randomSeed: differs from peer to peer and from start to start.
    ///   - now: a reading of the clock after the process started.
    public init(
        settings: Settings, recovered: RecoveredLog, randomSeed: UInt64, hasLowPriority: Bool = false, at now: Instant
    ) {
        invariant(
            recovered.applied <= recovered.hardState.commit || recovered.applied == recovered.baseIndex,
            "applied through \(recovered.applied), committed through \(recovered.hardState.commit)")
        self.settings = settings
        membersHaveChanged = recovered.members != nil
        members = recovered.members ?? Members(voters: settings.peers, quorum: settings.quorum)
        leaseLength = settings.leaseLength
        hardState = recovered.hardState
        (watermarks, durableWatermark) = (recovered.watermarks, recovered.hardState.watermark)
        log = Log(recovered)
        commitIndex = recovered.applied
        persistedIndex = recovered.lastIndex
        // The disk of a peer without data may have been replaced. It may have granted a lease of the configured length,
        // and stores this with its first write.
        if recovered.hardState == HardState() { hardState.grant = settings.grant }
        grant = LeaseGrant(longest: hardState.grant, startedAt: now)
        random = SplitMix64(seed: randomSeed)
        electionDeadline = now
        self.hasLowPriority = hasLowPriority
        lastStep = now
        _ = clocks.note(now)
        resetElectionTimer(at: now)
    }

    // MARK: - What is true now

    public var id: PeerID { settings.id }
    public var term: Term { hardState.term }
    public var lastIndex: LogIndex { log.lastIndex }
    public var lastTerm: Term { log.lastTerm }
    /// The last entry that was dropped from the log.
    public var baseIndex: LogIndex { log.baseIndex }
    /// This peer never voted and never wrote to its log: it is new, or its disk was replaced.
    public var hasEmptyDisk: Bool { term == 0 && hardState.vote == nil && lastIndex == 0 }
    /// This peer has a vote in the current term.
    public var isVoter: Bool { mayVote(in: term) }
    /// The disk is full or hangs, and as many writes wait for it as may be kept in memory. The peer then does not lead,
    /// and ignores all messages as if they were lost.
    public var isBacklogged: Bool {
        writesUnderWay.count >= settings.limits.unfinishedWrites || bytesUnderWay >= settings.limits.unfinishedBytes
    }

    /// - Parameters:
    ///   - count: proposals that come first.
    ///   - bytes: of their payloads.
    public func acceptsProposals(beyond count: Int = 0, bytes: Int = 0) -> Bool {
        role == .leader && transfer == nil && uncommittedBytes + bytes < settings.limits.uncommittedBytes
            && lastIndex + LogIndex(count) - commitIndex < LogIndex(settings.limits.uncommittedEntries)
    }

    /// A follower without a vote has caught up, but needs an entry that was made after its link came up (see
    /// `gainVoteIfCaughtUp`). In an idle group, the leader must make one.
    public var newcomerAwaitsEntry: Bool {
        role == .leader
            && progress.values.contains {
                $0.isLinked && !$0.isVoter && $0.match == lastIndex && $0.linkedAt == lastIndex
            }
    }

    /// nil if the entry was dropped or does not exist yet.
    public func termOfEntry(at index: LogIndex) -> Term? { log.term(at: index) }

    /// Empty if the entries have to be read from the store.
    public func entriesInMemory(from first: LogIndex, through last: LogIndex) -> [Entry] {
        first > last ? [] : log.entries(from: first, through: last)
    }

    /// How long ago the latest message was sent that a quorum acknowledged; nil if there is none.
    public func quorumSilence(at now: Instant) -> Duration? { quorumRound().map { now - $0 } }

    /// What each greeting must say about the other peer's disk.
    public func watermark(of peer: PeerID) -> Watermark { watermarks[peer] ?? .none }

    /// When `step(.tick)` is next needed, if nothing else happens before.
    public var nextWake: Instant {
        var wake = electionDeadline
        if role == .leader {
            wake = min(heartbeatDue, quorumDeadline, stream.holdsUntil ?? heartbeatDue)
            if leaseNotBefore > lastStep { wake = min(wake, leaseNotBefore) }
        }
        if let transfer { wake = min(wake, transfer.deadline) }
        if let bootstrapDue { wake = min(wake, bootstrapDue) }
        return wake
    }

    // MARK: - What happens

    /// - Parameter now: a reading of the clock after the event; for a message, after its arrival.
    public mutating func step(_ event: Event, at now: Instant) -> [Effect] {
        lastStep = max(lastStep, now)
        // After a jump, earlier messages may no longer count for the lease.
        if clocks.note(now), role == .leader { heartbeatDue = min(heartbeatDue, now) }
        switch event {
        case .tick: tick(at: now)
        case .answered(let peer, let askedAt): links[peer]?.presence.answered(askedAt: askedAt, now: now)
        case .reported(let watermark, let peer): remember(watermark, of: peer)
        case .received(let message, let peer):
            notePresence(of: peer, in: message, at: now)
            if peer != settings.id, role == .leader || !isBacklogged { receive(message, from: peer, at: now) }
        case .linkUp(let peer, let emptyDisk, let group, let remembers):
            noticeLostWrites(remembered: remembers, by: peer, at: now)
            let hasGroup = group != nil || remembers != .none
            linkUp(peer, Link(emptyDisk: emptyDisk, since: now), hasGroup: hasGroup, at: now)
        case .linkDown(let peer): linkDown(peer, at: now)
        case .propose(let proposals): propose(proposals, at: now)
        case .persisted(let sequence): persisted(through: sequence, at: now)
        case .members(let members): take(members, at: now)
        case .loaded(let entries, let first, let peer): loaded(entries, from: first, for: peer, at: now)
        case .compacted(let index): log.compact(through: min(index, min(commitIndex, persistedIndex)))
        case .transfer(let peer): startTransfer(to: peer, at: now)
        case .requestLeadership:
            if let leader, leader != settings.id { send(.transferRequest(term: term), to: leader) }
        case .retire: retire(at: now)
        case .resign: if role == .leader { loseLeadership(.resigned, at: now) }
        case .renewTerm: renewTerm(at: now)
        case .survive(let snapshot): survive(with: snapshot, at: now)
        case .storageBlocked(let isBlocked):
            storageIsBlocked = isBlocked
            if isBlocked && role == .leader { loseLeadership(.storageBlocked, at: now) }
        }
        advanceTransfer(at: now)
        announceLease(at: now)
        return finishStep()
    }

    private mutating func tick(at now: Instant) {
        if bootstrapDue != nil { bootstrapIfNew(at: now) }
        if role == .leader {
            endStreamIfDue(at: now)
            if now >= quorumDeadline {
                loseLeadership(.quorumLost, at: now)
            } else if isBacklogged {
                loseLeadership(.storageBlocked, at: now)
            } else if isStalled(at: now) {
                loseLeadership(.stalled, at: now)
            } else if now >= heartbeatDue {
                fitLease(at: now)
                sendHeartbeats(at: now)
            }
        } else if now >= electionDeadline {
            startPreElection(at: now)
        }
        expireTransfer(at: now)
    }

    private mutating func remember(_ durable: Watermark, of peer: PeerID) {
        if durable > watermark(of: peer) { watermarks[peer] = durable }
    }

    private mutating func receive(_ message: Message, from peer: PeerID, at now: Instant) {
        if let durable = message.durable { remember(durable, of: peer) }
        switch message {
        case .preVoteRequest(let request):
            take(request.committed)
            answer(preVote: request, from: peer, at: now)
        case .preVoteResponse(let response):
            take(response.committed)
            count(response, from: peer, at: now)
        case .voteRequest(let request):
            if request.term > term { becomeFollower(term: request.term, leader: nil, at: now) }
            answer(vote: request, from: peer, at: now)
        case .voteResponse(let response):
            if response.term > term { becomeFollower(term: response.term, leader: nil, at: now) }
            count(response, from: peer, at: now)
        case .append(let append):
            guard follow(peer, term: append.term, round: append.round, at: now) else { return }
            accept(append, from: peer, at: now)
        case .appendResponse(let response):
            if response.term > term { becomeFollower(term: response.term, leader: nil, at: now) }
            accept(response, from: peer, at: now)
        case .installSnapshot(let install):
            guard follow(peer, term: install.term, round: install.round, at: now) else { return }
            accept(install, from: peer, at: now)
        case .timeoutNow(let timeout):
            guard timeout.term == term, leader == peer, role != .leader else { return }
            takeOver(earlierLease: timeout.earlierLease, at: now)
        case .transferRequest:
            if role == .leader && transfer == nil { startTransfer(to: peer, at: now) }
        }
    }

    private mutating func linkUp(_ peer: PeerID, _ link: Link, hasGroup: Bool, at now: Instant) {
        guard peer != settings.id else { return }
        links[peer] = link
        if hasGroup { noticeGroup(of: peer) } else { peersWithGroup.remove(peer) }
        entriesSent = nil
        bootstrapIfNew(at: now)
        switch role {
        case .leader:
            let next = lastIndex + 1
            progress[peer]?.relinked(next: next)
            replicate(to: peer, at: now, heartbeat: true)
        case .preCandidate, .candidate: if votes[peer] == nil, members.voters.contains(peer) { requestVote(of: peer) }
        case .follower: break
        }
    }

    private mutating func linkDown(_ peer: PeerID, at now: Instant) {
        links[peer] = nil
        if role == .leader {
            progress[peer]?.isLinked = false
            progress[peer]?.isLoading = false
        } else if leader == peer {
            // The leader's process has probably ended, so this peer need not wait for its whole election timer.
            leaderContact = nil
            guard !hasLowPriority else { return }
            let spread = settings.electionTimeout.upperBound - settings.electionTimeout.lowerBound
            electionDeadline = min(electionDeadline, now + random.duration(below: spread))
        }
    }

    // MARK: - Writes, and messages that wait for them

    mutating func send(_ message: Message, to peer: PeerID) { effects.append(.send(message, to: peer)) }

    /// Sends once everything that has changed so far is durable.
    mutating func sendWhenPersisted(_ message: Message, to peer: PeerID) {
        hold(message, to: peer, until: hasUnwritten ? lastWrite + 1 : lastWrite)
    }

    /// Sends once the present term, vote and lease grant are durable; the log need not be.
    mutating func sendWhenHardStatePersisted(_ message: Message, to peer: PeerID) {
        hold(message, to: peer, until: hardStateIsDirty ? lastWrite + 1 : hardStateWrite)
    }

    mutating func note(_ notice: Notice) { effects.append(.notice(notice)) }

    mutating func changeHardState(_ change: (inout HardState) -> Void) {
        change(&hardState)
        hardStateIsDirty = true
    }

    mutating func appendToLog(_ entry: Entry) {
        log.append(entry)
        firstUnwritten = min(firstUnwritten ?? entry.index, entry.index)
    }

    mutating func truncateLog(from first: LogIndex) {
        invariant(first > commitIndex, "entry \(first) is committed and would be replaced")
        log.truncate(from: first)
        forgetPersisted(from: first)
        if let unwritten = firstUnwritten { firstUnwritten = min(unwritten, first) }
    }

    /// What replaces these entries is not durable yet.
    mutating func forgetPersisted(from first: LogIndex) {
        persistedIndex = min(persistedIndex, first - 1)
        for at in writesUnderWay.indices {
            writesUnderWay[at].lastIndex = min(writesUnderWay[at].lastIndex, first - 1)
        }
    }

    private var hasUnwritten: Bool { hardStateIsDirty || firstUnwritten != nil || unwrittenSnapshot != nil }

    private mutating func hold(_ message: Message, to peer: PeerID, until write: UInt64) {
        // `hardState.writes` counts all writes to this disk; sequence numbers begin with each process.
        let durable = hardState.voterSince.map {
            Watermark(voterSince: $0, writes: hardState.writes + write - lastWrite)
        }
        let message = message.with(durable ?? .none)
        guard write > persistedWrite else { return send(message, to: peer) }
        // While a write does not finish, every heartbeat adds an answer. The first messages are the vote or the
        // acknowledgement that the write is for, and of the later ones only the newest is of use.
        let alike = held.indices.filter { held[$0].needs == write && held[$0].to == peer }
        if alike.count >= settings.limits.heldPerWrite, let newest = alike.last { held.remove(at: newest) }
        held.append((write, message, peer))
    }

    private mutating func persisted(through sequence: UInt64, at now: Instant) {
        invariant(sequence <= lastWrite, "write \(sequence) was never asked for")
        guard sequence > persistedWrite else { return }
        persistedWrite = sequence
        while let first = writesUnderWay.first, first.sequence <= sequence {
            (persistedIndex, durableWatermark) = (first.lastIndex, first.watermark)
            bytesUnderWay -= first.bytes
            writesUnderWay.removeFirst()
        }
        for item in held where item.needs <= sequence { send(item.message, to: item.to) }
        held.removeAll { $0.needs <= sequence }
        if role == .leader {
            commitWhatAQuorumHas(at: now)
        } else if role == .candidate {
            countOwnVote(at: now)
        }
    }

    private mutating func finishStep() -> [Effect] {
        if hasUnwritten {
            lastWrite += 1
            if hardStateIsDirty { hardStateWrite = lastWrite }
            hardState.commit = max(hardState.commit, commitIndex)
            hardState.writes += 1
            let entries = firstUnwritten.map { log.entries(from: $0) } ?? []
            let write = Persist(
                sequence: lastWrite, hardState: hardState, snapshot: unwrittenSnapshot, entries: entries)
            let bytes = entries.reduce(unwrittenSnapshot?.state.count ?? 0) { $0 + $1.payload.count }
            writesUnderWay.append((lastWrite, lastIndex, bytes, hardState.watermark))
            bytesUnderWay += bytes
            effects.append(.persist(write))
            (hardStateIsDirty, firstUnwritten, unwrittenSnapshot) = (false, nil, nil)
        }
        log.trim(through: min(commitIndex, persistedIndex), toBytes: settings.limits.cachedBytes)
        defer { effects = [] }
        return effects
    }
}

/// A small random generator. The same seed gives the same run (Steele, Lea, Flood 2014).
public struct SplitMix64: RandomNumberGenerator, Sendable {
    private var state: UInt64

    public init(seed: UInt64) { state = seed }

    public mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var z = state
        z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
        z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
        return z ^ (z >> 31)
    }

    mutating func duration(below bound: Duration) -> Duration {
        .nanoseconds(Int64.random(in: 0..<max(bound.inNanoseconds, 1), using: &self))
    }
}
