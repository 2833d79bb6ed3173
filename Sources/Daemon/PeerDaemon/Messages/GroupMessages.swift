// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import DequeModule
import Raft

/// Decides which peer sends the events `check`, `turn` and `failover`, so that each is sent once for the group.
///
/// The messages matter most when there is no leader and no quorum, so Raft cannot decide this. Instead, the peers exchange
/// a `MessageReport` once a second. The best candidate sends, and the others copy what it has sent. A peer begins to send
/// only when it has been the best for `settlingTime`. By then the former sender has stopped, and its last report is known.
///
/// In doubt, a message is repeated rather than lost: each side of a split group has a sender, and a sender may die before
/// its report leaves.
struct GroupMessages {
    /// Longer than a report takes over two links, and than a restarted peer needs to make its links.
    static let settlingTime = Duration.seconds(5)
    /// A peer that has not reported for so long is no candidate, even if its link is still up.
    static let longestSilence = Duration.seconds(4)
    /// A younger process or link does not count. Otherwise a peer that keeps crashing would let no sender settle.
    private static let steadyTime = Duration.seconds(20)
    /// A peer that has a finding this soon after another has only noticed it later. After that, something new has happened.
    private static let noticingTime = Duration.seconds(60)
    /// Further findings wait until one ends. The last places are for critical ones.
    static let (mostOpen, reservedForCritical) = (32, 8)
    static let mostTurns = 16
    static let mostFailovers: Int = 8
    /// How many finished ids are kept, and how many of the latest are in every report.
    private static let (mostDone, reportedDone) = (1024, 8)

    private let id: PeerID
    private let hasHook: Bool
    private var visiblePeers = LastingStates<PeerID>()
    private var random: SplitMix64
    private var heard: [PeerID: (report: MessageReport, at: Instant)] = [:]
    private var chosen = HeldSince()
    private var lastStep: Instant?

    private(set) var open: [MessageReport.Episode] = []
    private var turns: [TurnMessage] = []
    private var failovers: [FailoverMessage] = []
    private var done = Deque<Int64>()

    /// This peer's latest judgement. The next step uses it up, so that nothing is sent on old facts.
    private var judgement: (causes: [CheckMessage], over: Set<Int64>)?
    private var endings = LastingStates<Int64>()
    private var ages = LastingStates<Int64>()
    private var lastCauseOfLoss: String?

    init(id: PeerID, hasHook: Bool, seed: UInt64) {
        (self.id, self.hasHook) = (id, hasHook)
        random = SplitMix64(seed: seed)
    }

    /// Continues with what the peer knew before its restart, so that a lasting finding does not begin again and still ends.
    mutating func restore(open episodes: [MessageReport.Episode], ended: [Int64]) {
        open = episodes.suffix(Self.mostOpen)
        for id in ended { finish(id) }
    }

    // MARK: - Facts

    mutating func judge(_ lasting: [Finding], in assessment: Assessment, at now: Instant) {
        let complaints = assessment.findings.complaints
        judge(
            causes: lasting.map { CheckMessage($0, among: complaints) }, isOver: { $0.isOver(in: assessment) }, at: now)
    }

    /// - Parameters:
    ///   - causes: the root causes that have lasted, the gravest first.
    ///   - isOver: whether this peer can see that a finding no longer holds.
    mutating func judge(causes: [CheckMessage], isOver: (CheckMessage) -> Bool, at now: Instant) {
        let gone = Set(open.filter { isOver($0.check) }.map(\.id))
        judgement = (causes, endings.lasting(among: gone, patience: FindingWatch.patience, at: now.sinceOrigin))
    }

    /// A sole producer has a turn every 6 s, so only a turn whose outcome differs from the last one's is sent.
    mutating func settled(_ turn: TurnMessage, isSoleProducer: Bool) {
        defer { lastCauseOfLoss = turn.cause }
        if !isSoleProducer || turn.cause != lastCauseOfLoss { add(turn) }
    }

    mutating func hear(_ report: MessageReport, from peer: PeerID, at now: Instant) {
        heard[peer] = (report, now)
        for id in report.done { finish(id) }
        for episode in report.open where isNew(episode.id) { open.append(episode) }
        open = Array(open.prefix(Self.mostOpen))
        for turn in report.turns { add(turn) }
        for failover in report.failovers ?? [] { add(failover) }
    }

    mutating func add(_ failover: FailoverMessage) {
        guard !failovers.contains(where: { $0.id == failover.id }), !done.contains(failover.id) else { return }
        failovers = (failovers + [failover]).sorted { $0.id < $1.id }.suffix(Self.mostFailovers)
    }

    private func isNew(_ id: Int64) -> Bool {
        !open.contains { $0.id == id } && !turns.contains { $0.id == id } && !done.contains(id)
    }

    private mutating func add(_ turn: TurnMessage) {
        if isNew(turn.id) { turns = (turns + [turn]).sorted { $0.id < $1.id }.suffix(Self.mostTurns) }
    }

    private mutating func finish(_ id: Int64) {
        open.removeAll { $0.id == id }
        turns.removeAll { $0.id == id }
        failovers.removeAll { $0.id == id }
        if done.lastIndex(of: id) == nil { done.append(id) }
        if done.count > Self.mostDone { done.removeFirst() }
    }

    // MARK: - Decisions

    /// Call this once a second.
    /// - Returns: the events that this peer sends now, and its report for all linked peers.
    mutating func step(linked: [PeerID], at now: Instant) -> (send: [GroupMessage], report: MessageReport) {
        heard = heard.filter { now - $0.value.at <= Self.longestSilence }
        // While this process stood still, another peer may have taken its place.
        if let lastStep, now - lastStep > Self.longestSilence { chosen.reset() }
        lastStep = now
        let steady = visiblePeers.lasting(among: Set(linked + [id]), patience: Self.steadyTime, at: now.sinceOrigin)
        let own = MessageReport.Candidate(id: id.value, hasHook: hasHook, reach: steady.count)
        let isChosen = own.outranks(heard.values.map(\.report.best))
        chosen.observe(isChosen, at: now)
        let isSender = chosen.hasHeld(for: Self.settlingTime, at: now)
        let old = ages.lasting(among: Set(open.map(\.id)), patience: Self.noticingTime, at: now.sinceOrigin)
        let messages = isSender ? takeFailovers() + takeEndings() + takeBeginnings(old: old) + takeTurns() : []
        judgement = nil
        return (messages, report(as: own))
    }

    /// A cause has an episode for each peer, and more after a split or after it has become graver.
    private var episodesByCause: [[MessageReport.Episode]] {
        open.reduce(into: []) { causes, episode in
            let related = causes.filter { $0.contains { $0.check.hasSameCause(as: episode.check) } }
            causes = causes.filter { !related.contains($0) } + [Array(related.joined()) + [episode]]
        }
    }

    /// A cause ends with one message, when it is over on all peers.
    private mutating func takeEndings() -> [GroupMessage] {
        guard let over = judgement?.over, !over.isEmpty else { return [] }
        var messages: [GroupMessage] = []
        for episodes in episodesByCause where episodes.allSatisfy({ over.contains($0.id) }) {
            for episode in episodes { finish(episode.id) }
            let checks = episodes.map(\.check)
            guard var widest = checks.max(by: { ($0.peers.count, $0.gravity) < ($1.peers.count, $1.gravity) }) else {
                continue
            }
            widest.peers = Set(checks.flatMap(\.peers)).sorted()
            widest.severity = checks.map(\.gravity).reduce(widest.gravity, max).rawValue
            messages.append(.ended(widest))
        }
        return messages
    }

    /// A cause begins again if it has become graver, because its consequences get no messages, or if it spreads.
    /// - Parameter old: the episodes that are older than `noticingTime`.
    private mutating func takeBeginnings(old: Set<Int64>) -> [GroupMessage] {
        var messages: [GroupMessage] = []
        for cause in judgement?.causes ?? [] {
            let related = open.filter { $0.check.hasSameCause(as: cause) }
            let isGraver = related.allSatisfy { $0.check.gravity < cause.gravity }
            let isKnown = related.contains { $0.check.continues(cause) }
            let hasRoom = open.count < Self.mostOpen - (cause.isCritical ? 0 : Self.reservedForCritical)
            guard isGraver || !isKnown, hasRoom else { continue }
            open.append(.init(id: .random(in: .min..<0, using: &random), check: cause.abridged))
            let hasSpread = related.allSatisfy { old.contains($0.id) && $0.check.peer != cause.peer }
            if isGraver || hasSpread { messages.append(.began(cause)) }
        }
        return messages
    }

    private mutating func takeTurns() -> [GroupMessage] {
        let waiting = turns
        for turn in waiting { finish(turn.id) }
        return waiting.map(GroupMessage.turn)
    }

    private mutating func takeFailovers() -> [GroupMessage] {
        let waiting: [FailoverMessage] = failovers
        for failover in waiting { finish(failover.id) }
        return waiting.map(GroupMessage.failover)
    }

    private func report(as own: MessageReport.Candidate) -> MessageReport {
        let reports = heard.values.map(\.report)
        let listed = Set(reports.flatMap { $0.open.map(\.id) + $0.turns.map(\.id) + ($0.failovers ?? []).map(\.id) })
        let overlooked = listed.isEmpty ? [] : Array(done.dropLast(Self.reportedDone)).filter(listed.contains)
        return MessageReport(
            own: own, best: reports.map(\.own).reduce(own, max), open: open, turns: turns,
            done: overlooked + done.suffix(Self.reportedDone), failovers: failovers.isEmpty ? nil : failovers)
    }
}
