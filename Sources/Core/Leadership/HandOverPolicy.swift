// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

/// Decides when a leader gives up leadership of its own accord, and to whom, or why it stays. A value without clock or I/O.
///
/// Its facts are true, and all damping is here. `Overload` keeps a slow nodeos whose successor would be slow, too.
/// `LastResort` paces the tries of doubtful successors. And since a hand-over can fail, and the successor can have the same fault
/// and hand back, attempts for one reason are spaced out, also across terms. A more urgent reason need not wait.
public struct HandOverPolicy: Sendable {
    /// In the order of urgency.
    public enum Reason: Hashable, Sendable, CaseIterable {
        /// This peer loses blocks, whatever the cause, and another one is not known to lose as many.
        case results
        /// The local nodeos has a fault, and another one is healthy.
        case nodeos
        /// The local nodeos makes no blocks, and another one answers.
        case lastResort
        /// This peer fails a check, and another one is ready.
        case failedCheck
        /// A switch is about to start this region, and another peer's nodeos has more of the chain.
        case regionStart
        /// This peer's file says `is_active_raft_cluster: false`, but no quorum of files does.
        case file
        case maintenance
        /// A peer of `preferred_site` has been able to lead for long enough.
        case preferredSite

        /// `Facts.nodeos` has the details.
        public var isFailure: Bool { self == .results || self == .nodeos || self == .lastResort }
    }

    /// Why a leader stays although it has a reason to hand over.
    public enum Stay: Hashable, Sendable {
        /// Each other peer has a `SuccessionObstacle`.
        case noSuccessor
        /// The local nodeos still makes blocks, and no other is known to make more.
        case noneIsBetter
        /// See `Overload`.
        case allAreSlow
        /// Only the end of a turn shows whether blocks are still dropped, and a hand-over within it can cost more.
        case awaitsResults
        /// The best successor has a fault, too, so the local nodeos gets `LastResort.patience` to recover.
        case awaitsOwnNodeos(next: PeerID)
        /// Every possible successor has failed, too. One is tried after `LastResort.retryInterval`.
        case othersWereTried(next: PeerID)
        /// nodeos has stopped for lack of finalizer votes, and no other gets any.
        case noPeerGetsVotes
        /// The last hand-over for this reason has not helped, and the pause after it has not ended.
        case backsOff(next: PeerID)
    }

    public enum Decision: Hashable, Sendable {
        case handOver(to: PeerID, Reason)
        case stay(despite: Reason, because: Stay)
    }

    enum Choice: Hashable, Sendable {
        case successor(PeerID)
        case stay(Stay)

        init(_ successor: PeerID?, else stay: Stay) { self = successor.map(Choice.successor) ?? .stay(stay) }
    }

    /// A reason that holds now, and what follows from it.
    typealias Option = (reason: Reason, choice: Choice)

    /// What the leader knows besides its replica.
    public struct Facts: Sendable {
        /// A transfer or a drain is being prepared.
        public var isHandingOver = false
        /// Nil without a nodeos.
        public var nodeos: Diagnosis?
        /// See `Reason.regionStart`.
        public var peersWithBetterNodeos: Set<PeerID> = []
        /// The producer's turn is in progress or about to begin.
        public var isInTurn = false
        /// The terms whose leaders handed over of their own accord.
        public var termsHandedOver: Set<Term> = []
        /// In milliseconds since 1970.
        public var wallClock: Int64

        public init(wallClock: Int64) { self.wallClock = wallClock }

        /// What an operator's transfer asks of its target.
        public var need: SuccessionNeed { nodeos?.makesNoBlocks == true ? .anyChance : usualNeed }
        /// What a leader asks of its successor while it still makes blocks.
        public var usualNeed: SuccessionNeed {
            nodeos?.failedCheck == nil && nodeos?.fault == nil && nodeos?.shortfall == nil ? .readiness : .health
        }
    }

    private struct Attempt {
        var at: Instant
        var pause: RetryPause
    }

    /// In blocks of a turn. One dropped block is common where the next producer is far away.
    public static let worthwhileGain = 2
    /// The pause after an attempt doubles up to this.
    static let longestPause = Duration.seconds(60)
    /// After so long with dropped blocks, a peer is tried that has lost as many before: its cause may have ended unseen. The pause
    /// grows, so that leadership comes to rest if all peers keep losing some blocks.
    static let firstRetryAfterDrops = RetryPause(first: .seconds(600), longest: .seconds(6 * 3600))

    /// Nil if no site is preferred, or if this peer is in that site.
    public private(set) var preferredSite: PreferredSite?
    private var settledInPreferredSite: Set<PeerID> = []
    private var lastAttempts: [Reason: Attempt] = [:]
    private var lastBlock: LogIndex?
    private var overload = Overload()
    private var lastResort = LastResort()
    private var drops = HeldSince()
    private var retryAfterDrops = firstRetryAfterDrops
    /// The peers that have been known to lose some blocks since this leader began to fail a check in this term. Their records end after a few
    /// good turns of this peer, which say nothing about them.
    private var passedOver: (term: Term, peers: Set<PeerID>) = (0, [])

    public init(preferredSite: PreferredSite? = nil) { self.preferredSite = preferredSite }

    /// Call this after anything that may have changed the replica or the facts, and carry out the decision.
    /// - Returns: nil if there is no reason to hand over, or a hand-over is in progress.
    public mutating func decide(_ replica: Replica, _ facts: Facts, at now: Instant) -> Decision? {
        guard replica.raft.role == .leader, !replica.isShuttingDown else { return nil }
        if let nodeos = facts.nodeos { observe(nodeos, replica, wallClock: facts.wallClock, at: now) }
        guard !facts.isHandingOver, replica.raft.transfer == nil else { return nil }
        if replica.state.head?.index != lastBlock { sawBlock() }
        lastBlock = replica.state.head?.index
        let options = Reason.allCases.compactMap { reason in
            choice(for: reason, replica, facts, at: now).map { (reason: reason, choice: $0) }
        }
        let decision = choose(among: options, at: now)
        if case .handOver(_, .results) = decision, isRetryAfterDropsDue(at: now) { retryAfterDrops.extend() }
        return decision
    }

    private mutating func observe(_ nodeos: Diagnosis, _ replica: Replica, wallClock: Int64, at now: Instant) {
        let (term, region) = (replica.raft.term, replica.state.region)
        overload.observe(nodeos, replica, wallClock: wallClock, at: now)
        let owesBlocks = region.activity == .active && !region.isPaused
        lastResort.observe(isFailing: owesBlocks && nodeos.makesNoBlocks, in: term, at: now)
        // Drops of an earlier leadership may have had a cause that has ended.
        var losesBlocks = false
        if case .droppedBlocks = nodeos.shortfall {
            losesBlocks = nodeos.failedInTerm == term && !nodeos.haveDropsCeased
        }
        drops.observe(losesBlocks, in: term, at: now)
        if nodeos.haveDropsCeased { retryAfterDrops.reset() }
        let losing = replica.raft.progress.keys.filter {
            replica.expectedLoss(of: $0) > 0 && !replica.makesNoBlocks($0)
        }
        let earlier = passedOver.term == term ? passedOver.peers : []
        passedOver = (term, nodeos.failedCheck == nil ? [] : earlier.union(losing))
    }

    // MARK: - The reasons

    /// Nil unless the reason holds.
    private func choice(for reason: Reason, _ replica: Replica, _ facts: Facts, at now: Instant) -> Choice? {
        var ready: Set<PeerID> { replica.possibleSuccessors(hasNodeos: facts.nodeos != nil, need: facts.usualNeed) }
        func best(of peers: Set<PeerID>) -> Choice {
            Choice(replica.bestSuccessor(among: peers, at: now), else: .noSuccessor)
        }
        switch reason {
        case .results: return facts.nodeos.flatMap { choice(forResultsOf: $0, replica, facts, at: now) }
        case .nodeos: return facts.nodeos.flatMap { choice(forFaultOf: $0, replica, at: now) }
        case .lastResort:
            guard let nodeos = facts.nodeos else { return nil }
            return lastResort.choice(
                nodeos, replica, handedOver: facts.termsHandedOver, isOverloaded: overload.excuses(nodeos, at: now),
                at: now)
        case .failedCheck: return facts.nodeos.flatMap { choice(forFailedCheckOf: $0, replica, facts, at: now) }
        case .regionStart: return facts.peersWithBetterNodeos.isEmpty ? nil : best(of: facts.peersWithBetterNodeos)
        case .file: return replica.successorByFiles(at: now).map(Choice.successor)
        case .maintenance:
            return replica.isInMaintenance(replica.raft.id)
                ? best(of: ready.filter { !replica.makesNoBlocks($0) }) : nil
        case .preferredSite:
            let isGoodMoment = replica.state.region.activity == .active && !facts.isInTurn
            guard let preferredSite, !settledInPreferredSite.isEmpty, isGoodMoment,
                preferredSite.mayReturn(after: replica.state.history, at: facts.wallClock)
            else { return nil }
            return best(of: settledInPreferredSite.intersection(ready))
        }
    }

    private func choice(forResultsOf nodeos: Diagnosis, _ replica: Replica, _ facts: Facts, at now: Instant) -> Choice?
    {
        guard let shortfall = nodeos.shortfall, replica.state.region.activity == .active else { return nil }
        switch shortfall {
        case .droppedBlocks: if facts.isInTurn || !drops.isHeld { return .stay(.awaitsResults) }
        case .emptySlots: if overload.excuses(nodeos, at: now) { return .stay(.allAreSlow) }
        case .failedTest, .clock: break
        }
        let ready = replica.possibleSuccessors(hasNodeos: true, need: facts.usualNeed)
        guard !ready.isEmpty else { return .stay(.noSuccessor) }
        // If all lose alike, the fault is the chain's, and leadership stays.
        let worthATry = ready.filter { peer in
            replica.expectedLoss(of: peer) + Self.worthwhileGain <= shortfall.loss
                || isRetryAfterDropsDue(at: now) && !replica.makesNoBlocks(peer)
        }
        return Choice(replica.bestSuccessor(among: worthATry, at: now), else: .noneIsBetter)
    }

    private func isRetryAfterDropsDue(at now: Instant) -> Bool { drops.hasHeld(for: retryAfterDrops.length, at: now) }

    /// A standby's leader makes the first block after a switch. But while no region is active, a switch may be under way, and the
    /// peer that `Reason.regionStart` has chosen must not hand back.
    private static func needsReadyLeader(_ replica: Replica, at now: Instant) -> Bool {
        switch replica.state.region.activity {
        case .active: true
        case .standby: replica.regions.isAnyActive(at: now)
        case .activating, .unknown: false
        }
    }

    private func choice(forFaultOf nodeos: Diagnosis, _ replica: Replica, at now: Instant) -> Choice? {
        // A new group needs a healthy nodeos to begin.
        let needsNodeos = Self.needsReadyLeader(replica, at: now) || replica.state.region.epoch == .unset
        guard nodeos.fault != nil, needsNodeos else { return nil }
        guard !overload.excuses(nodeos, at: now) else { return .stay(.allAreSlow) }
        let healthy = replica.peersWithHealthyNodeos
        let useful = healthy.filter { !nodeos.onlyLacksBlocks || !replica.makesNoBlocks($0) }
        return Choice(replica.bestSuccessor(among: useful, at: now), else: .noneIsBetter)
    }

    /// Say peer 1's keosd is restarted after a turn, so that its wallet is locked, and peer 2 is ready. If peer 1 waited for a
    /// failed signature, the next turn would lose three blocks. But if the chain drops half of peer 2's blocks, that loss is
    /// certain, and many a failed check costs none.
    ///
    /// A leader that stays needs no explanation, because the check's own finding has the remedy.
    private func choice(forFailedCheckOf nodeos: Diagnosis, _ replica: Replica, _ facts: Facts, at now: Instant)
        -> Choice?
    {
        // A fault of nodeos is a reason of its own, which an overload may excuse.
        guard nodeos.failedCheck != nil, nodeos.fault == nil, Self.needsReadyLeader(replica, at: now) else {
            return nil
        }
        // While its blocks come, a hand-over could only cost one. Between two turns it costs none.
        let isMakingTurn = facts.isInTurn && nodeos.isOwnSlot && replica.state.head?.term == replica.raft.term
        guard !isMakingTurn else { return nil }
        return replica.bestSuccessor(among: replica.flawlessSuccessors.subtracting(passedOver.peers), at: now)
            .map(Choice.successor)
    }

    // MARK: - Spacing

    /// - Parameter options: the most urgent first.
    mutating func choose(among options: [Option], at now: Instant) -> Decision? {
        var stay: Decision?
        for (reason, choice) in options {
            switch choice {
            // Each kind of failure is graver than the one before, so it explains more.
            case .stay(let why): if stay == nil || reason.isFailure { stay = .stay(despite: reason, because: why) }
            case .successor(let successor):
                if attempt(reason, at: now) { return .handOver(to: successor, reason) }
                stay = .stay(despite: reason, because: .backsOff(next: successor))
                // Bad results can last for long, and nodeos may die meanwhile.
                guard reason == .results else { return stay }
            }
        }
        return stay
    }

    /// Records an attempt, unless it is too early for one.
    private mutating func attempt(_ reason: Reason, at now: Instant) -> Bool {
        let reason = reason == .lastResort ? .nodeos : reason
        // A successor's nodeos needs some slots to show that it works.
        var pause = RetryPause(first: reason == .nodeos ? .seconds(3) : .seconds(1), longest: Self.longestPause)
        if let last = lastAttempts[reason] {
            guard now - last.at >= last.pause.length else { return false }
            // Outside the schedule, no block shows that an earlier fault is over.
            let isSameIncident = now - last.at < Self.longestPause * 2
            if isSameIncident { pause = last.pause.extended }
        }
        lastAttempts = lastAttempts.filter { $0.key == .results || reason == .results }
        lastAttempts[reason] = Attempt(at: now, pause: pause)
        return true
    }

    /// The group has committed a block, so some nodeos works.
    mutating func sawBlock() {
        lastAttempts[.nodeos] = nil
    }

    /// An operator has changed this peer's file or maintenance, and expects an effect at once.
    public mutating func sawOperatorChange() { lastAttempts = [:] }

    /// Call this once a second. A look after every event would take each short delay of a peer for an outage.
    /// - Parameter peers: the members in the preferred site.
    public mutating func watchPreferredSite(peers: Set<PeerID>, _ replica: Replica, hasNodeos: Bool, at now: Instant) {
        // Only a leader knows the state of the other peers, so the delay restarts with each leadership.
        let leads = replica.raft.role == .leader && replica.state.region.activity == .active
        let able = peers.filter {
            leads && replica.hasCleanRecord($0) && replica.obstacleToLeading($0, hasNodeos: hasNodeos) == nil
        }
        settledInPreferredSite = preferredSite?.settled(among: able, at: now) ?? []
    }
}
