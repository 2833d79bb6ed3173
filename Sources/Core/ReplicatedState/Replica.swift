// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Vocabulary

/// One peer: the consensus core, the replicated state, and the callers that wait for it. A value without I/O; the
/// daemon and the simulator drive it alike.
public struct Replica: Sendable {
    public struct Options: Sendable {
        /// Commits between two snapshots, and entries kept behind one.
        public var snapshotDistance: UInt64 = 7200
        /// A snapshot is also due after this much payload, because a start reads and checks every entry above the
        /// snapshot. With blocks of 1 MB, `snapshotDistance` alone would make that 7 GB.
        public var snapshotBytes = 64 << 20
        public var retentionLimit: LogRetention.Limit = LogRetention.Limit()
        /// What the file says that a new group starts with. `FirstActivation.swift` has the conditions.
        public var startsActive = false
        public var newGroupID: GroupID
        public var producers = ChainProducers.sole
        /// A new group waits for `bootstrap`: a nodeos has to say where its chain is.
        public var awaitsBootstrap = false
        public var region: String = ""
        /// Those of the configuration file. The shared configuration adds and removes regions.
        public var otherRegions: [String] = []
        /// As in `RegionWatch`.
        public var returnGate: Duration?
        /// Turns `ReturnCheck` on. The driver must then report its failed attempts to reach the other members.
        public var checksReturn = false
        /// The driver also tells `ReturnCheck` when it has listened to the chain.
        public var listensToChain = false
        /// The group as which a survivor was last known to continue this one.
        public var supersededBy: GroupID?
        /// The members according to the configuration file.
        public var members: GroupMembers

        public init(newGroupID: GroupID, members: GroupMembers) {
            self.newGroupID = newGroupID
            self.members = members
        }
    }

    public private(set) var raft: RaftCore
    public internal(set) var state: GroupState
    public internal(set) var blocks: BlockIndex
    public let options: Options
    public internal(set) var regions: RegionWatch
    /// The process is about to end: this peer neither leads nor produces any more.
    public private(set) var isShuttingDown = false
    /// The index of the newest snapshot.
    public private(set) var snapshotIndex: LogIndex
    /// The payload of the entries that were applied after it.
    private var bytesSinceSnapshot: Int
    public var retention: LogRetention

    /// The state as it will be when all proposed entries are applied; nil unless this peer leads and has applied an
    /// entry of its own term.
    var proposed: GroupState?
    public internal(set) var flags: FileFlags
    /// What the linked peers report of their nodeos.
    public var nodeosFitness: [PeerID: NodeosFitness] = [:]
    /// What the linked peers report of their results.
    public var leadingRecords: [PeerID: LeadingRecord] = [:]
    /// New members that must not get their vote yet, because they lack links.
    public var poorlyLinkedLearners: Set<PeerID> = []
    public var returnCheck = ReturnCheck()
    /// The guard of this leader has seen another signer of the producer's blocks.
    public var yieldsToOtherSigner: Bool = false
    var greeted = GreetedGroups()
    /// A survivor continues this peer's group under this id, so this peer takes no part in anything.
    public internal(set) var supersededBy: GroupID?
    /// The activation since which this process has seen its region produce.
    private(set) var producesSince: Epoch?
    /// The moment of which this peer last had current knowledge of its region.
    var currentAt: Instant?
    /// The age of `currentAt` when it was set. A follower learns of its group with that delay, so it is no absence.
    private var lagOfKnowledge = Duration.zero
    /// When this peer last sent a message that shows it with a leader: see `Message.showsLeadership`.
    private(set) var showedLeadershipAt: Instant?
    /// Computed once, because each step needs them and multiplying a `Duration` is slow.
    private let shortestFreeze: Duration
    /// After so long without a leader, another peer may have gone on alone.
    let severalElections: Duration
    /// A proof of a peer's presence counts if it is at most this old. That is well within `severalElections`.
    private let presenceLasts: Duration
    /// The time of the first step.
    private var startedAt: Instant?
    var pendingBootstrap: Bootstrap?
    /// It holds for one activation, and only while this peer leads.
    var assumedHead: (block: AssumedHead, activation: Epoch)?
    /// Blocks that fit and are proposed at the end of this call.
    var gathered: [Entry] = []
    var gatheredBytes = 0
    /// The callers that wait for an entry. They get its term once it is applied, or nil if this peer stops leading
    /// before, or if the entry's block is provisional.
    var waiting: [LogIndex: [@Sendable (Term?) -> Void]] = [:]
    var releaseQueue: ReleaseQueue
    /// What the store has of a provisional block, once the writes so far are done.
    private var storedDoubt: ProvisionalBlock?
    var watermarkWriter: WatermarkWriter
    var steppedAt: Instant?
    /// This leader was away with an uncommitted block. Only a new term tells every peer that the block is late.
    var mustResign = false
    var actions: [Action] = []
    /// They are closed after the other actions.
    private var silentLinks: [PeerID] = []
    /// The entry of the last change of members that was passed to the core.
    private var membersInCore: LogIndex

    /// - Parameters:
    ///   - state: the state after the last applied entry, which `raft` was started with.
    ///   - blocks: the blocks that the kept part of the log holds, up to there.
    ///   - lastSnapshot: the index of the snapshot in the store.
    ///   - flag: what the store has of the configuration file.
    ///   - bytesSinceSnapshot: the payload of the applied entries above `lastSnapshot`.
    ///   - sizes: of the same entries as `blocks`.
    public init(
        raft: RaftCore, state: GroupState, blocks: BlockIndex, lastSnapshot: LogIndex, options: Options,
        flag: FlagRecord = FlagRecord(), bytesSinceSnapshot: Int = 0, sizes: LogSizes = LogSizes()
    ) {
        invariant(state.index == raft.commitIndex, "state at \(state.index), core at \(raft.commitIndex)")
        self.raft = raft
        shortestFreeze = raft.settings.heartbeatInterval * 2
        severalElections = raft.settings.electionTimeout.upperBound * 4 + raft.settings.grant
        presenceLasts = severalElections / 3
        self.state = state
        self.blocks = blocks
        self.snapshotIndex = lastSnapshot
        self.bytesSinceSnapshot = bytesSinceSnapshot
        retention = LogRetention(sizes: sizes)
        (releaseQueue, storedDoubt) = (ReleaseQueue(state), state.doubt)
        watermarkWriter = WatermarkWriter(stored: raft.watermarks)
        membersInCore = state.membersAt
        self.options = options
        regions = RegionWatch(
            others: state.otherRegions(options), returnGate: options.returnGate, logEnd: raft.lastIndex)
        flags = FileFlags(flag)
        flags.follow(state)
        setPriority()
        if let group = options.supersededBy { _ = supersede(by: group) }
    }

    // MARK: - What is true now

    /// Why this peer may not produce at this very moment; nil when it may. Ask at each use, never keep the answer.
    public func obstacle(at now: Instant) -> CanProduceReason? {
        if supersededBy != nil { return .groupSuperseded }
        guard raft.role == .leader else {
            return raft.leader == nil ? .noLeader : .notLeader
        }
        if isShuttingDown { return .shuttingDown }
        if isWitness { return .witness }
        if raft.transfer != nil { return .draining }
        switch state.region.activity {
        case .standby, .activating, .unknown: return state.region.epoch == .unset ? .termNotApplied : .regionStandby
        case .active: if state.region.isPaused { return .regionPaused }
        }
        if let obstacle = obstacleOfFiles() { return obstacle }
        if let obstacle = regions.obstacle(state, term: raft.term) { return obstacle }
        switch raft.lease(at: now) {
        case .held: break
        case .notLeader: return .noLeader
        case .waiting: return .leaseWait
        case .released: return .draining
        case .expired:
            let silence = raft.quorumSilence(at: now)
            let isSilent = silence.map { $0 >= raft.settings.electionTimeout.lowerBound } ?? true
            return isSilent ? .noQuorum : .leaseExpired
        }
        guard state.term == raft.term && proposed != nil else { return .termNotApplied }
        if checksReturn(at: now) || mustCheckChain { return .askingMembers }
        return yieldsToOtherSigner ? .otherSigner : nil
    }

    public func canProduce(at now: Instant) -> Bool { obstacle(at: now) == nil }

    /// When `step(.tick)` is next needed, if nothing else happens before.
    public var nextWake: Instant { raft.nextWake }

    /// This peer has applied an entry of the current leader's term, so it knows all that was committed before that
    /// term.
    public var hasCaughtUp: Bool { raft.leader != nil && state.term == raft.term }

    /// Why this peer cannot judge an operator's request by its state.
    public var refusalOfRequests: ChangeRefusal? {
        guard raft.role == .leader else { return .notLeader }
        return hasCaughtUp ? nil : .termNotApplied
    }

    /// The state here is the group's present state, or was a moment ago.
    public func isCurrent(at now: Instant) -> Bool { momentOfState(at: now) != nil }

    /// That moment. On a follower, it is when the leader sent its message, however late that has arrived.
    private func momentOfState(at now: Instant) -> Instant? {
        guard hasCaughtUp, let leader = raft.leader else { return nil }
        if raft.role == .leader { return raft.lease(at: now).isHeld ? now : nil }
        return raft.isInSyncWithLeader(at: now) ? recentPresence(of: leader, at: now) : nil
    }

    /// Rule "fresh presence": a message shows its sender's presence only if its date is at most `presenceLasts` ago,
    /// which is about 1 s. A follower counts its own absence from that date, not from the message's arrival. Say peer 2
    /// thaws and reads a heartbeat that leader 1 sent an hour ago, at block 40. Peer 1 has since survived alone up to
    /// block 60. If peer 2 took it for present, it would not look for those blocks before it signs 41.
    func recentPresence(of peer: PeerID, at now: Instant) -> Instant? {
        guard let provedAt = raft.provedPresence(of: peer) else { return nil }
        return now.passed(since: provedAt) <= presenceLasts ? provedAt : nil
    }

    /// Whether this peer follows a leader, or leads and hears from a quorum.
    package func isInQuorum(at now: Instant) -> Bool {
        guard raft.role == .leader else { return raft.leader != nil }
        return raft.quorumSilence(at: now).map { $0 < raft.settings.electionTimeout.upperBound } ?? false
    }

    /// How many other regions have reported recently.
    package func regionsHeard(at now: Instant) -> Int {
        regions.heard.values.count { $0.currentAt.map { now - $0 <= RegionWatch.reportAge } ?? false }
    }

    /// Every other region has just answered, and its answer would show a forced switch that this region has missed.
    package func knowsAllRegions(at now: Instant) -> Bool {
        regions.haveAllAnswered(since: now + (.zero - RegionWatch.reportAge), state)
    }

    /// A peer in maintenance leads only if no other peer can.
    public func isInMaintenance(_ peer: PeerID) -> Bool { state.maintenance[peer] != nil }

    private func hasLowPriority(_ peer: PeerID) -> Bool { state.hasLowPriority(peer, first: options.members) }

    /// This peer has no nodeos.
    public var isWitness: Bool { groupMembers.isWitness(raft.id) }

    /// This peer leads an active region, and does not know yet whether another one has taken over.
    public var isRegionUnconfirmed: Bool {
        raft.role == .leader && state.region.activity == .active
            && regions.obstacle(state, term: raft.term) == .regionUnconfirmed
    }

    /// The activation that this peer knows to be confirmed at this moment, for its report to the other peers. One that has been
    /// restarted learns from them that its region has not been absent.
    public func confirmedActivation(at now: Instant) -> Epoch? {
        let region = state.region
        guard region.activity == .active, regions.isConfirmed(region, raft.term), !regions.isContested(state),
            isPresent(at: now)
        else { return nil }
        return region.activatedEpoch
    }

    /// Records another peer's `confirmedActivation`. The report may have waited in a socket while the whole region was frozen,
    /// so it counts only if it follows a recent proof of that peer's presence on the link.
    public mutating func hear(confirmedActivation: Epoch?, from peer: PeerID, at now: Instant) {
        guard confirmedActivation == state.region.activatedEpoch, isPresent(at: now),
            let sentAfter = recentPresence(of: peer, at: now),
            !regions.isAbsent(since: sentAfter, shortest: shortestFreeze, at: now)
        else { return }
        regions.adoptConfirmation(of: state.region.activatedEpoch)
    }

    /// This peer knows its group's state, and has noticed any absence before. A lease can begin between two steps.
    private func isPresent(at now: Instant) -> Bool {
        guard let currentAt, !regions.others.isEmpty, isCurrent(at: now) else { return false }
        return !regions.isAbsent(since: currentAt, shortest: shortestFreeze + lagOfKnowledge, at: now)
    }

    /// A region that is known to have taken over from the old region of this switch since it began.
    public func region(thatOvertook record: SwitchRecord) -> String? {
        let known = regions.heard.values.map(\.report) + [state.region.superseded?.by].compactMap(\.self)
        return known.filter { $0.name != record.from && $0.activatedEpoch > record.fromExpects }.map(\.name).min()
    }

    /// What this peer reports of its region to those of others; nil before its group has begun.
    public func regionReport(named name: String, at now: Instant) -> RegionReport? {
        let region = state.region
        guard region.epoch.isSet else { return nil }
        // A region that took over from the head could sign the height of a provisional block again.
        let isEndOpen =
            state.provisional != nil && region.activity != .active && regions.activated(after: state) == nil
        return RegionReport(
            name: name, epoch: region.epoch, activity: region.activity, activatedEpoch: region.activatedEpoch,
            isCurrent: isCurrent(at: now) && !isEndOpen, head: state.head?.block.id, inherited: region.inherited,
            isOfFollower: raft.role != .leader, survivedAt: state.groupID?.survivedAt, chainID: state.chainID)
    }

    // MARK: - What happens

    public mutating func step(_ event: Event, at now: Instant) -> [Action] {
        noticeAbsence(at: now)
        if exchange(&mustResign, with: false) { drive(.resign, at: now) }
        switch event {
        case .received where supersededBy != nil: break
        // Its links may lead to peers of two groups.
        case .reported where state.groupID == nil: break
        case .transfer(let peer) where groupMembers.isWitness(peer):
            actions.append(.notice(.transferEnded(to: peer, .targetIsWitness)))
        case .received(.transferRequest, let peer) where hasLowPriority(peer): break
        case .requestLeadership where hasLowPriority(raft.id): break
        case .linkUp(let peer, _, let group, _):
            greeted.linkUp(peer, group: group, own: state.groupID)
            flags.forget(peer)
            drive(event, at: now)
        case .linkDown(let peer):
            greeted.linkDown(peer)
            // Its next process may be a new one, which has read its file again.
            flags.forget(peer)
            drive(event, at: now)
        default: drive(event, at: now)
        }
        noticePeersReturn(in: event, at: now)
        handOverAsWitness(at: now)
        continueMemberChange(at: now)
        return takeActions()
    }

    /// A linked member has caught up, and has its vote from the next term on. `Event.renewTerm` begins that term.
    public var voterAwaitsNextTerm: Bool {
        raft.role == .leader && raft.progress.values.contains { $0.isLinked && $0.voterSince == raft.term + 1 }
    }

    /// A witness is elected only if it alone has all committed entries. It hands over once a quorum has them.
    private mutating func handOverAsWitness(at now: Instant) {
        guard isWitness, raft.role == .leader else { return }
        let quorumHasAllEntries = raft.commitIndex == raft.lastIndex
        guard quorumHasAllEntries, raft.transfer == nil else { return }
        let hasNodeos = { [groupMembers] (peer: PeerID) in !groupMembers.isWitness(peer) }
        if let successor = bestSuccessor(at: now) {
            drive(.transfer(to: successor), at: now)
        } else if raft.progress.contains(where: {
            hasNodeos($0.key) && $0.value.isLinked && $0.value.voterSince == raft.term + 1
        }) {
            drive(.resign, at: now)
        }
    }

    /// A peer of another region reported that region's state, `age` ago.
    public mutating func hear(
        _ report: RegionReport, from sourcePeer: PeerID, age: Duration = .zero, at now: Instant
    ) -> [Action] {
        noticeAbsence(at: now)
        regions.hear(report, from: sourcePeer, at: now + (.zero - age))
        followOtherRegions(at: now)
        keepSnapshotIfDue(at: now)
        return takeActions()
    }

    /// - Parameter offset: by how much the time of day, in milliseconds since 1970, is ahead of the clock of `Instant`.
    public mutating func setWallClock(aheadBy offset: Int64) { regions.wallClockOffset = offset }

    /// Hands over leadership, and never takes it again.
    public mutating func shutDown(at now: Instant) -> [Action] {
        isShuttingDown = true
        if raft.transfer == nil, let best = bestSuccessor(at: now) {
            drive(.transfer(to: best), at: now)
        }
        drive(.retire, at: now)
        return takeActions()
    }

    // MARK: - Driving the core

    mutating func drive(_ event: Event, at now: Instant) {
        noticeAbsence(at: now)
        var lastChange: LogIndex?
        var isWriting: Bool = false
        let effects: [Effect] = raft.step(event, at: now)
        // An entry can arrive and be applied in one step, so its age must be known first.
        if raft.role != .leader { regions.noticeLog(endingAt: raft.lastIndex, at: now) }
        for effect in effects {
            switch effect {
            case .persist(let persist):
                actions.append(.write(.persist(persist)))
                isWriting = true
            case .send(let message, let peer):
                if message.showsLeadership { showedLeadershipAt = now }
                actions.append(.send(message, to: peer))
            case .load(let from, let through, let peer): actions.append(.load(from: from, through: through, for: peer))
            case .sendSnapshot(let term, let round, let peer):
                let install = InstallSnapshot(term: term, round: round, snapshot: state.snapshot())
                actions.append(.send(.installSnapshot(install), to: peer))
            case .commit(let entries):
                for entry in entries { apply(entry, at: now) }
                lastChange = entries.last { $0.kind != .block && $0.kind != .noop }?.index ?? lastChange
                // A leader that has applied an entry of its own term knows everything that was committed before.
                if raft.role == .leader, proposed == nil, state.term == raft.term { proposed = state.settled }
            case .restore(let snapshot): restore(snapshot)
            case .notice(let notice):
                if case .lostLeadership = notice { stopProposing() }
                if case .becameLeader(let term) = notice { regions.beginLeading(term, at: now) }
                if case .leaderChanged(let leader?, _) = notice, leader != raft.id { actions.append(.ping(leader)) }
                actions.append(.notice(notice))
            }
        }
        // A restart must not take back a change of the region or its members, or a recorded loss. The core stores its commit
        // index only with its next write, and an idle group or a removed peer has none.
        if let lastChange { actions.append(.write(.commit(lastChange))) }
        storeWatermarksIfDue(isWriting: isWriting, at: now)
        if state.membersAt != membersInCore, let members = state.members {
            membersInCore = state.membersAt
            drive(.members(members.raft), at: now)
        }
        detectAbsence(at: now)
        bootstrapIfNew(at: now)
        followOtherRegions(at: now)
        if raft.newcomerAwaitsEntry { propose(Proposal(kind: .noop), at: now) }
        keepSnapshotIfDue(at: now)
    }

    /// A peer was away if it has not known its group's state, or has not run at all.
    ///
    /// Rule "absence": a process that was frozen for longer than both the return gate and two heartbeats has returned,
    /// too, although its term has not changed. A process that starts has returned as well. On a follower, the two
    /// heartbeats count from the arrival of the last message. A leader that was frozen or cut off for so long with an
    /// uncommitted block resigns.
    ///
    /// Say all of east is frozen while the acknowledgements of 51e wait in the leader's socket, and west is forced from
    /// 50. When east thaws, the leader reads them and commits 51e in its old term. No peer would take that block for a
    /// late one.
    private mutating func noticeAbsence(at now: Instant) {
        // The later moment comes first, so that a freeze within a longer absence counts as a new one.
        if let steppedAt { noticeAbsence(since: steppedAt, shortest: shortestFreeze, at: now) }
        if let currentAt { noticeAbsence(since: currentAt, shortest: shortestFreeze + lagOfKnowledge, at: now) }
        if currentAt == nil { regions.noticeStart(at: now) }
        steppedAt = now
    }

    private mutating func noticeAbsence(since: Instant, shortest: Duration, at now: Instant) {
        let wasAway = regions.noticeAbsence(since: since, shortest: shortest, logEnd: raft.lastIndex, at: now)
        guard wasAway, !regions.others.isEmpty, let block = proposed?.lastBlock?.index else { return }
        // A block that is only now being proposed is new.
        if raft.commitIndex < block, block <= raft.lastIndex { mustResign = true }
    }

    private mutating func apply(_ entry: Entry, at now: Instant) {
        // Blocks of earlier terms may be from before the region was away. So may those that a pre-vote shows to be
        // committed, while the term is still the old one.
        let isFromPresentLeader = entry.term == raft.term && raft.leader != nil
        let (applied, isProvisional) = applyToState(entry, isFromPresentLeader: isFromPresentLeader, at: now)
        bytesSinceSnapshot += entry.payload.count
        retention.sizes.append(entry.index, bytes: entry.payload.count)
        if entry.kind == .operation || entry.kind == .members { setPriority() }
        if entry.kind == .operation { followConfiguredRegions(changedAt: entry.index) }
        if entry.kind == .region { flags.follow(state) }
        returnCheck.follow(state)
        if entry.kind == .operation || entry.kind == .region, currentAt != nil { regions.forgetStart() }
        if entry.kind == .block, applied == .accepted, isFromPresentLeader {
            producesSince = state.region.activatedEpoch
            returnCheck.appliedBlock(at: entry.index, asLeader: raft.role == .leader, now: now)
        }
        guard let callers = waiting.removeValue(forKey: entry.index) else { return }
        invariant(applied == .accepted, "entry \(entry.index) was proposed as fitting and then refused")
        for caller in callers { actions.append(.answer { caller(isProvisional ? nil : entry.term) }) }
    }

    private mutating func stopProposing() {
        proposed = nil
        (pendingBootstrap, assumedHead) = (nil, nil)
        for (_, callers) in waiting.sorted(by: { $0.key < $1.key }) {
            for caller in callers { actions.append(.answer { caller(nil) }) }
        }
        waiting = [:]
    }

    private mutating func setPriority() { raft.hasLowPriority = hasLowPriority(raft.id) }

    /// A region that had no leader for longer than several elections take may have been replaced by another one
    /// meanwhile.
    private mutating func detectAbsence(at now: Instant) {
        startedAt = startedAt ?? now
        let isAway = isAway(at: now)
        if isAway { (producesSince, flags.runsSince) = (nil, nil) }
        guard let moment = momentOfState(at: now) else { return }
        // A group that this process has just begun has no survivor.
        if isAway || currentAt == nil && state.groupID != options.newGroupID, options.checksReturn {
            let others = peersThatMaySurvive
            returnCheck.begin(state, logEnd: raft.lastIndex, others: others, at: now)
            // Rule "silent link": at a return, a link is made anew if it is older than `severalElections` and has had
            // no answer in that time. Only a new connection asks a peer whether it has survived alone. Say peers 2 and
            // 3 thaw with links to peer 1 that still look established, although it has continued alone from block 40.
            // They could sign 41 again before they have asked it.
            silentLinks += raft.silentLinks(for: severalElections, at: now).filter(returnCheck.unasked.contains)
        }
        let latest = currentAt.map { now.passed(since: $0) < now.passed(since: moment) ? $0 : moment } ?? moment
        (currentAt, lagOfKnowledge) = (latest, now.passed(since: latest))
        if flags.runsSince != state.region.activatedEpoch, isClearedByFiles {
            flags.runsSince = state.region.activatedEpoch
        }
    }

    /// A lease can begin between two steps, and only the next step notices that the group is back.
    func hasNoticedReturn(at now: Instant) -> Bool { currentAt != nil && !isAway(at: now) }

    /// This peer has had no current knowledge of its group for longer than several elections take.
    func isAway(at now: Instant) -> Bool {
        (currentAt ?? startedAt).map { now.passed(since: $0) > severalElections } ?? false
    }

    /// A leader whose active region was superseded makes it standby. If its region had stopped before, it records what
    /// became of the last blocks.
    private mutating func followOtherRegions(at now: Instant) {
        if now.wallAhead != 0 { regions.wallClockOffset = now.wallAhead / 1_000_000 }
        regions.updateConfirmation(state, term: raft.term, at: now)
        if isPresent(at: now) { regions.noticePresence(in: raft.term) }
        releaseLateBlocksOnProof(at: now)
        guard !regions.others.isEmpty, raft.role == .leader else { return }
        joinChainOfActiveRegion(at: now)
        guard let proposed else { return }
        let region = proposed.region
        let wall = regions.wall(at: now)
        if let successor = regions.orphaningRegion(of: proposed) {
            let record = Record.leftBehind(by: successor, orphanedFrom: region.orphanedFrom(after: successor), at: wall)
            propose(Proposal(kind: .operation, payload: record.encoded()), at: now)
        }
        let fencing = regions.superseder(of: proposed)
        guard let superseder = fencing ?? successorWithoutLateBlock ?? regions.winnerOfTie(with: proposed) else {
            return
        }
        let change = RegionChange(
            expects: region.epoch, epoch: region.epoch.next, activity: .standby, isPaused: region.isPaused,
            act: OperatorAct(
                operation: "fence-\(superseder.name)-\(superseder.activatedEpoch)", who: OperatorAct.prodha,
                from: "region \(superseder.name)",
                reason: "\(superseder.name) became active with epoch \(superseder.activatedEpoch)", at: wall),
            renews: fencing == nil, superseder: superseder, orphanedFrom: region.orphanedFrom(after: superseder))
        propose(Proposal(kind: .region, payload: change.encoded()), at: now)
    }

    // MARK: - Snapshots

    private mutating func restore(_ snapshot: Snapshot) {
        guard let restored = GroupState(snapshot) else {
            impossible("the leader's snapshot at \(snapshot.index) is of a kind this version does not know")
        }
        state = restored
        followConfiguredRegions(changedAt: nil)
        returnCheck.follow(state)
        flags.follow(state)
        setPriority()
        (snapshotIndex, bytesSinceSnapshot) = (snapshot.index, 0)
        (blocks, retention.sizes) = (BlockIndex(), LogSizes())
        (releaseQueue, storedDoubt) = (ReleaseQueue(state), state.doubt)
        actions.append(.restored)
    }

    /// Rule "stored at once": each change of the provisional block is stored as a snapshot, in the same transaction as
    /// the commit index, because the log does not show that a block is provisional. Say peer 1 commits 51e late, and
    /// restarts. With the commit index alone, it would replay 51e as a committed block and publish it.
    private mutating func keepSnapshotIfDue(at now: Instant) {
        let isLarge = bytesSinceSnapshot >= options.snapshotBytes
        let isDue = isLarge || state.index >= snapshotIndex + options.snapshotDistance
        guard state.doubt != storedDoubt || isDue else { return }
        let addedBytes: Int = bytesSinceSnapshot
        (snapshotIndex, bytesSinceSnapshot, storedDoubt) = (state.index, 0, state.doubt)
        let usual: LogIndex = min(firstRecentIndex - 1, raft.persistedIndex)
        let (dropThrough, loss) =
            retainsBlocks
            ? retention.cut(usual: usual, blocks: blocks, addedBytes: addedBytes, limit: options.retentionLimit)
            : (usual, nil)
        let droppedTerm = raft.termOfEntry(at: dropThrough) ?? 0
        actions.append(.write(.keep(state.snapshot(), dropThrough: dropThrough, droppedTerm: droppedTerm)))
        if dropThrough > raft.baseIndex {
            let highest: UInt32? = blocks.lastHeight(through: dropThrough)
            if let (lowest, obstacle) = loss, let highest { actions.append(.droppedBlocks(lowest...highest, obstacle)) }
            blocks.drop(through: dropThrough)
            retention.sizes.drop(through: dropThrough)
            drive(.compacted(through: dropThrough), at: now)
        }
    }

    mutating func takeActions() -> [Action] {
        for peer in exchange(&silentLinks, with: []) { actions.append(.closeLink(peer, .silent)) }
        for peer in greeted.toEnd(own: state.groupID, leader: raft.leader) {
            actions.append(.closeLink(peer, .greetedWithoutGroup))
        }
        return exchange(&actions, with: [])
    }
}
