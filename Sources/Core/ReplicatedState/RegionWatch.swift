// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Vocabulary

/// Keeps the reports of the other regions, and decides from them whether this region may be activated or produce.
public struct RegionWatch: Sendable {
    public struct Heard: Hashable, Sendable {
        public var report: RegionReport
        /// The peer of that region that reported the head.
        public var sourcePeer: PeerID
        /// When the region was heard last, here or by another peer of this group.
        public var at: Instant
        /// When the last report with `isCurrent` arrived.
        public var currentAt: Instant?
        /// When its leader was last asked, and said that the region is not active.
        var stoppedAt: Instant?
        var survivedAt: Int64?
        public internal(set) var chainID: Checksum256?
    }

    /// This peer knows that no other region took over before this one began to run.
    ///
    /// Only a region that was absent can have been replaced unnoticed. So the knowledge lasts through changes of leader, pauses
    /// and other producers' turns, and ends with this peer's next absence. Say west is switched off, and east's leader, peer 1,
    /// dies a minute after the producer's turn. Peer 2 has followed a leader all that time. If it asked west, which cannot
    /// answer, the second region would have made the first one less available.
    private struct Confirmation {
        var activation: Epoch
        /// Set while this leader has not held its lease. Until then nothing measures its absence, so the confirmation ends with
        /// the term.
        var onlyInTerm: Term?
    }

    public private(set) var others: [String]
    /// For how long the region may be without a leader, and still produce without asking the other regions; nil: it never
    /// asks.
    public let returnGate: Duration?
    public private(set) var heard: [String: Heard] = [:]
    /// By how much the time of day, in milliseconds since 1970, is ahead of the clock of `Instant`. nil: not known.
    public var wallClockOffset: Int64?

    /// The term that this peer leads, and since when.
    private var leads: (term: Term, since: Instant)?
    /// This region's activation, and since when the leader of that term has known it.
    private var activation: (epoch: Epoch, term: Term, since: Instant)?
    private var confirmed: Confirmation?
    /// The log's later entries have come while this peer was present, so they are newer than its last absence.
    private var lastEntryOfAbsence: LogIndex
    /// When this peer last found that it had known nothing of its group for longer than the return gate.
    private(set) var absentAt: Instant?
    /// When it first found that. Answers to earlier questions no longer count.
    private var answersCountFrom: Instant?
    /// The last moment at which this new process did not know its group's state yet.
    private var startingAt: Instant?
    /// The last moment at which this peer was starting or absent. Nothing resets it.
    private var unawareAt: Instant?

    public init(others: [String] = [], returnGate: Duration? = nil, logEnd: LogIndex = 0) {
        lastEntryOfAbsence = logEnd
        self.others = others
        self.returnGate = returnGate
    }

    /// Rule "first other region": a region that gets its first other region need not ask that one, if the entry came while
    /// this peer was present. Until then nobody could have taken over, and the new region may not even run yet. An older
    /// entry proves nothing. Say peer 2 is down while west is added, all of east then fails, and west is forced from block
    /// 50. When east returns, peer 2 applies the entry for the first time. If it took that for a confirmation and passed it
    /// to its leader, east would sign 51 again.
    mutating func setOthers(_ names: [String], changedAt index: LogIndex?, in region: RegionState, term: Term) {
        guard names != others else { return }
        if others.isEmpty {
            let isRecent: Bool = index.map { $0 > lastEntryOfAbsence } ?? false
            confirmed = isRecent ? Confirmation(activation: region.activatedEpoch, onlyInTerm: term) : nil
        }
        setOthers(names)
    }

    /// Forgets the reports of the regions that are gone.
    public mutating func setOthers(_ names: [String]) {
        others = names
        heard = heard.filter { names.contains($0.key) }
    }

    /// Records a report that was made at the given instant. Epochs only grow, so a report with a lower one is stale.
    public mutating func hear(_ report: RegionReport, from sourcePeer: PeerID, at now: Instant) {
        guard others.contains(report.name), report.epoch <= Epoch.largest,
            report.activatedEpoch <= report.epoch
        else { return }
        var new = Heard(report: report, sourcePeer: sourcePeer, at: now, currentAt: report.isCurrent ? now : nil)
        if report.isCurrent, !report.isOfFollower, report.activity != .active { new.stoppedAt = now }
        new.report.isOfFollower = false
        new.survivedAt = [new.report.survivedAt.take(), heard[report.name]?.survivedAt].compactMap(\.self).max()
        new.chainID = new.report.chainID.take() ?? heard[report.name]?.chainID
        if let known = heard[report.name] {
            new.at = max(known.at, now)
            if known.report.epoch > report.epoch {
                heard[report.name]?.at = new.at
                return
            }
            if known.report.epoch == report.epoch {
                new.currentAt = new.currentAt ?? known.currentAt
                new.stoppedAt = new.stoppedAt ?? known.stoppedAt
                // A peer that lags behind reports the same epoch with an older head.
                new.report.inherited = report.inherited ?? known.report.inherited
                if let head = known.report.head, head.blockNumber > report.head?.blockNumber ?? 0 {
                    new.report.head = head
                    new.sourcePeer = known.sourcePeer
                }
            }
        }
        heard[report.name] = new
    }

    /// A peer of that region that is up to date has just said so.
    package func saysItIsActive(_ region: String, at now: Instant) -> Bool {
        guard let heard = heard[region], let at = heard.currentAt else { return false }
        return heard.report.activity == .active && now.passed(since: at) <= Self.reportAge
    }

    package func isAnyActive(at now: Instant) -> Bool { others.contains { saysItIsActive($0, at: now) } }

    /// Every other region has just said that it is not active.
    package func areAllStopped(at now: Instant) -> Bool {
        others.allSatisfy { name in
            guard let heard = heard[name], let at = heard.currentAt else { return false }
            return heard.report.activity != .active && now.passed(since: at) <= Self.reportAge
        }
    }

    /// The chain of the regions that have just said that they are active; nil unless they name exactly one.
    func chainOfActiveRegion(at now: Instant) -> Checksum256? {
        let chains = Set(heard.filter { saysItIsActive($0.key, at: now) }.compactMap(\.value.chainID))
        return chains.count == 1 ? chains.first : nil
    }

    /// The region that was activated later than this active one, and therefore replaces it.
    public func superseder(of state: GroupState) -> RegionReport? {
        guard state.region.activity == .active else { return nil }
        return activated(after: state)
    }

    /// The region that became active last, if that was after this one.
    package func activated(after state: GroupState) -> RegionReport? {
        activatedLast { $0.activatedEpoch > state.region.activatedEpoch || Self.hasGoneFurther($0, than: state) }
    }

    /// Rule "tie": two activations of which neither knew the other can have one epoch: two groups start active, or two
    /// regions are forced. Both stop producing when they hear that both are active. Once one has stopped, a region
    /// yields if the other has got further with blocks of its own. At equal heights, the lower block id wins. A region
    /// that is not producing also yields to any higher block at which the other has stopped.
    ///
    /// Say both start from block 50 at epoch 2. East makes 51e to 53e and west 51w before they hear each other. The
    /// epochs cannot decide, and if each trusted its own log, the next activation could continue either branch. Both
    /// compute that east has got further, so west records 51w as orphaned.
    private static func hasGoneFurther(_ report: RegionReport, than state: GroupState) -> Bool {
        let isTie = report.activatedEpoch == state.region.activatedEpoch
        let (isActive, isOtherActive) = (state.region.activity == .active, report.activity == .active)
        guard isTie, !(isActive && isOtherActive), let last = state.lastBlock?.block,
            let head = bindingHead(of: report, state), head != last.id
        else { return false }
        let hasMadeBlocks = head != report.inherited
        // Each of them sees the other's rival, and exactly one must give way.
        let isOwnBlockReported = state.provisional == nil && last.id != state.region.inherited
        if hasMadeBlocks, isOwnBlockReported, head.blockNumber == last.number {
            return head.hex < last.id.hex
        }
        if hasMadeBlocks { return head.blockNumber >= last.number }
        let isIdle = !isActive || state.isStartingByItself
        return isIdle && !isOtherActive && head.blockNumber > last.number
    }

    /// The last block of another region, unless a forced switch to this one has given it up.
    private static func bindingHead(of report: RegionReport, _ state: GroupState) -> BlockID? {
        guard report.activatedEpoch.isSet else { return nil }
        let wasForced = state.history.items.contains { $0.givenUp != nil && $0.epoch > report.activatedEpoch }
        // A region that was rebuilt has a low epoch, but has begun at this one's last block, or later.
        let hasFollowed = report.inherited?.blockNumber ?? 0 >= state.lastBlock?.block.number ?? .max
        return wasForced && !hasFollowed ? nil : report.head
    }

    /// The highest block of another region that a start at this height would sign again, whatever that region's epoch.
    public func head(above height: UInt32, _ state: GroupState) -> BlockID? {
        others.compactMap { heard[$0].flatMap { Self.bindingHead(of: $0.report, state) } }
            .filter { $0.blockNumber > height }.max { $0.blockNumber < $1.blockNumber }
    }

    /// The most recently activated region that took over without some of our blocks. nil while this region is active,
    /// and once its log records the loss.
    func orphaningRegion(of state: GroupState) -> RegionReport? {
        activatedLast(where: state.isOrphaned)
    }

    /// The same for a region with an equal epoch. The log accepts no `leftBehind` for it, so a fence records the loss.
    /// That raises the epoch, which an open switch expects to stay.
    func winnerOfTie(with state: GroupState) -> RegionReport? {
        guard state.region.superseded == nil, state.region.openSwitch == nil else { return nil }
        return activatedLast { Self.hasGoneFurther($0, than: state) && state.hasBlocksBeyondFork(of: $0) }
    }

    private func activatedLast(where isIncluded: (RegionReport) -> Bool) -> RegionReport? {
        heard.values.map(\.report).filter(isIncluded)
            .max {
                ($0.activatedEpoch, $0.head?.blockNumber ?? 0, $1.name) < (
                    $1.activatedEpoch, $1.head?.blockNumber ?? 0, $0.name
                )
            }
    }

    /// What is known of the named region, or else of the most recently activated one.
    public func givenUp(_ name: String?, at now: Instant) -> GivenUpRegion {
        let name = name ?? activatedLast { $0.activatedEpoch.isSet }?.name ?? ""
        guard let heard = heard[name] else { return GivenUpRegion(region: name) }
        let epoch = heard.report.epoch
        guard let head = heard.report.head else { return GivenUpRegion(region: name, epoch: epoch) }
        let age = (now - heard.at).inNanoseconds / 1_000_000
        return GivenUpRegion(
            region: name, epoch: epoch,
            known: .init(
                block: BlockReference(head), toldBy: heard.sourcePeer.value, source: .beacon,
                ageMS: Milliseconds(Double(max(0, age)))))
    }

    /// The default epoch of an activation. It is above every known epoch, or the region would be superseded at once.
    public func epochOfActivation(_ region: RegionState) -> Epoch {
        heard.values.map(\.report.epoch).reduce(region.epoch, max).next
    }

    /// The maximum age of a report on which an activation may rely.
    public static let reportAge = Duration.seconds(3)

    /// Why a region must not be activated, except by a switch or by force.
    public enum Objection: Hashable, Sendable {
        /// An activation between the steps of the switch could make two regions active.
        case switchIsOpen
        /// This region has handed over, and the other one may just become active.
        case hasHandedOver
        /// Whether that region is active is not known.
        case isSilent(region: String)
        case isActive(region: String, epoch: Epoch)
        /// A base would make the late block a committed one, and nothing has shown that the chain has it.
        case hasLateBlock
    }

    public func objection(toActivating state: GroupState, at now: Instant) -> Objection? {
        let region = state.region
        if region.openSwitch != nil { return .switchIsOpen }
        if region.activity == .activating { return .hasHandedOver }
        for name in others {
            guard let heard = heard[name], let at = heard.currentAt,
                now.passed(since: at) <= Self.reportAge
            else {
                return .isSilent(region: name)
            }
            if heard.report.activity == .active { return .isActive(region: name, epoch: heard.report.epoch) }
        }
        // Rule "activation waits": an activation by hand or by the files waits until a late block is released or known
        // to be orphaned, because any base would end the doubt about it. Say east has committed 51e late, while west
        // was forced from 50 and has stopped at 90. If east were activated from 90 before it had compared the two, 51e
        // would become a committed block of its log.
        return state.hasLateBlock ? .hasLateBlock : nil
    }

    /// The block from which a region continues if its activation names none.
    public enum Continuation: Hashable, Sendable {
        case ownHead
        /// From the last block of the region that was active after this one.
        case block(BlockID)
        /// A region that was active later ended at or below this one's head, so our last blocks are not in the chain.
        case overtaken(by: String, at: BlockID)
    }

    public func continuation(of state: GroupState) -> Continuation {
        guard let later = activated(after: state) ?? state.region.superseded?.by, let head = later.head,
            head != state.head?.block.id
        else {
            return .ownHead
        }
        return head.blockNumber > state.head?.block.number ?? 0 ? .block(head) : .overtaken(by: later.name, at: head)
    }

    /// The region is active, but another one was activated later or with the same epoch.
    public func isContested(_ state: GroupState) -> Bool {
        state.region.activity == .active && (superseder(of: state) != nil || isInConflict(state.region))
    }

    /// Another region is active with the same epoch, so neither supersedes the other.
    func isInConflict(_ region: RegionState) -> Bool {
        heard.values.contains {
            $0.report.activity == .active && $0.report.activatedEpoch == region.activatedEpoch
        }
    }

    /// The time of day, in milliseconds since 1970.
    func wall(at now: Instant) -> Int64 { now.nanoseconds / 1_000_000 + (wallClockOffset ?? 0) }

    mutating func beginLeading(_ term: Term, at now: Instant) { leads = (term, now) }

    /// - Parameters:
    ///   - presentAt: when the peer was last known to be present.
    ///   - shortest: a time that can pass between two such moments of a healthy peer.
    func isAbsent(since presentAt: Instant, shortest: Duration, at now: Instant) -> Bool {
        returnGate.map { now.passed(since: presentAt) > max($0, shortest) } ?? false
    }

    /// A frozen process keeps its term, and wakes up with old messages waiting. So it must notice its absence before it
    /// handles one, and a leader must then ask the other regions again.
    /// - Parameter logEnd: the last entry of this peer's log.
    /// - Returns: whether it was away.
    mutating func noticeAbsence(since presentAt: Instant, shortest: Duration, logEnd: LogIndex, at now: Instant) -> Bool
    {
        guard isAbsent(since: presentAt, shortest: shortest, at: now) else { return false }
        let isNew = absentAt.map { $0 <= presentAt } ?? true
        if isNew { (answersCountFrom, lastEntryOfAbsence) = (now, logEnd) }
        if isNew || confirmed?.onlyInTerm == nil { confirmed = nil }
        (absentAt, unawareAt) = (now, now)
        return true
    }

    /// A new process cannot know whether its leader was frozen meanwhile. Call this until it knows its group's state.
    mutating func noticeStart(at now: Instant) { (startingAt, unawareAt) = (now, now) }

    /// Call this in each step of a peer that does not lead, before it applies entries. What it gets while it starts or returns
    /// can be of any age.
    mutating func noticeLog(endingAt logEnd: LogIndex, at now: Instant) {
        if unawareAt == now { lastEntryOfAbsence = logEnd }
    }

    /// This peer knows its group's present state, so its next absence will be noticed.
    mutating func noticePresence(in term: Term) {
        if confirmed?.onlyInTerm == term { confirmed?.onlyInTerm = nil }
    }

    /// Another peer of the group has just said that this activation is confirmed, and this one is present.
    mutating func adoptConfirmation(of activation: Epoch) { confirmed = Confirmation(activation: activation) }

    /// An operator's entry has come since, so the blocks behind it are newer than the start.
    mutating func forgetStart() { startingAt = nil }

    /// Whether a block of the present term can be from before an absence of this peer.
    func mayPredateAbsence(_ region: RegionState, _ term: Term, at now: Instant) -> Bool {
        !isConfirmed(region, term)
            && [absentAt, startingAt].contains { $0.map { now - $0 < ReturnCheck.staleLinkTime } ?? false }
    }

    /// Why the other regions keep this active region's leader from producing.
    func obstacle(_ state: GroupState, term: Term) -> CanProduceReason? {
        guard !others.isEmpty else { return nil }
        if isContested(state) { return .regionsInConflict }
        return returnGate == nil || isConfirmed(state.region, term) ? nil : .regionUnconfirmed
    }

    /// Checks whether this peer can be sure that no other region took over while this one was silent. From then on the regions
    /// hear each other, or an operator forces the switch.
    mutating func updateConfirmation(_ state: GroupState, term: Term, at now: Instant) {
        let region = state.region
        guard !others.isEmpty, returnGate != nil, region.activity == .active else { return }
        // Only an entry of its own term shows a leader the region's present state.
        let leadsSince = leads.flatMap { $0.term == term && state.term == term ? $0.since : nil }
        if let leadsSince, activation?.epoch != region.activatedEpoch || activation?.term != term {
            // If the region has produced before this term, all answers since the election count.
            let isOld = activation?.term != term && !state.isStartingByItself
            activation = (region.activatedEpoch, term, isOld ? leadsSince : now)
        }
        guard !isConfirmed(region, term), !isContested(state) else { return }
        // An operator vouches for the moment of the entry, and not for an absence after it.
        let isConfirmedByOperator = region.confirmedAt > lastEntryOfAbsence && region.confirmedAt >= region.activatedAt
        guard isConfirmedByOperator || leadsSince != nil && hasLeadersProof(state, at: now) else { return }
        confirmed = Confirmation(activation: region.activatedEpoch, onlyInTerm: term)
    }

    /// The other regions have answered, or a recent block shows that this one was absent for less than the return gate.
    private func hasLeadersProof(_ state: GroupState, at now: Instant) -> Bool {
        guard let returnGate, let since = activation?.since else { return false }
        let region = state.region
        // Only a block that the region made since its activation proves that it was producing; a base does not.
        let isAlive =
            state.head.map { $0.index > region.activatedAt && $0.block.id != region.base } ?? false
            && isFresh(state.head, returnGate, at: now)
        let isAnswered =
            haveAllAnswered(since: since, state) && (!state.isStartingByItself || haveAllStopped(since: since))
        return isAlive || isAnswered
    }

    func haveAllAnswered(since: Instant, _ state: GroupState) -> Bool {
        let since = max(since, answersCountFrom ?? since)
        return others.allSatisfy { heard[$0]?.currentAt.map { $0 >= since } ?? false }
            && !hasSurvivorSinceAbsence(state)
    }

    /// A survivor's log may lack a forced switch that was made while this region was away. So its answer proves nothing.
    private func hasSurvivorSinceAbsence(_ state: GroupState) -> Bool {
        guard !state.isStartingByItself, let last = state.lastBlock?.block.slot.unixMilliseconds,
            let unawareAt, wall(at: unawareAt) > last
        else { return false }
        return heard.values.contains { $0.survivedAt ?? .min > last }
    }

    /// Rule "ask first": after an activation without a switch, the first block waits until the leader of every other
    /// region has said that it is not active. Only the answer to a question from after the activation's commit counts.
    /// If a region with the same epoch has stopped above the base, this one becomes standby (`hasGoneFurther`).
    ///
    /// Say two operators activate east and west at block 50 in the same second. Each region has just heard that the
    /// other is standby, so both would sign block 51. But each asks again after it has committed its activation, so at
    /// least one of them hears of the other. A follower's answer does not count, because it may not know yet that its
    /// own region has become active.
    private func haveAllStopped(since: Instant) -> Bool {
        others.allSatisfy { heard[$0]?.stoppedAt.map { $0 >= since } ?? false }
    }

    func isConfirmed(_ region: RegionState, _ term: Term) -> Bool {
        confirmed.map { $0.activation == region.activatedEpoch && $0.onlyInTerm ?? term == term } ?? false
    }

    func isFresh(_ head: Head?, _ limit: Duration, at now: Instant) -> Bool {
        guard let head, wallClockOffset != nil else { return false }
        return .milliseconds(wall(at: now) - head.block.slot.unixMilliseconds) <= limit
    }
}
