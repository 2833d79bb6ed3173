// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import NIOConcurrencyHelpers
import NIOCore
import Operations
import Vocabulary

/// Derives events from successive rounds of status requests.
struct Watcher {
    static let period = Duration.seconds(1)
    /// The timeout for each peer. A later answer would be too old for the prompt.
    static let timeout = Duration.seconds(1)
    /// A finding is announced when it has outlasted an election. The operator is watching, so this is shorter than for the log.
    static let patience = Duration.seconds(3)

    /// The view with which the next round is compared. A peer that has missed one answer is still up in it.
    private(set) var view: ClusterView?
    private var lastRound: Inspection?
    /// By region.
    private var findings: [String?: FindingWatch] = [:]
    /// The open findings as they were last announced, by region.
    private var announced: [String?: [Finding.ID: Finding]] = [:]
    private let start = ContinuousClock.now

    /// Builds the round's one view.
    mutating func observe(_ round: Inspection, at now: ContinuousClock.Instant = .now) -> (
        view: ClusterView, events: [ClusterEvent]
    ) {
        let new = ClusterView(Self.smoothed(lastRound, round))
        var events = view.map { ClusterEvent.between($0, new) } ?? []
        findings = findings.filter { name, _ in new.regions.contains { $0.name == name } }
        announced = announced.filter { findings[$0.key] != nil }
        // Of a region in which no peer answers, nothing is known to have begun or ended.
        for region in new.regions {
            guard let assessment = region.assessment else { continue }
            var changes = findings[region.name, default: FindingWatch(patience: Self.patience)].update(
                assessment, at: now - start)
            // A cause that has become graver may need another command, like a region that is no longer heard at all.
            changes.begun += changes.lasting.filter { finding in
                announced[region.name]?[finding.id].map { $0.impact < finding.impact && $0.remedy != finding.remedy }
                    == true
            }
            for finding in changes.ended { announced[region.name]?[finding.id] = nil }
            for finding in changes.begun { announced[region.name, default: [:]][finding.id] = finding }
            events += ClusterEvent.of(changes, in: region.name)
        }
        view = new
        lastRound = round
        return (new, events)
    }

    /// The peer that replaces a connected one that is down: the leader if it answers. It is always of the same region,
    /// because commands act on the session's region.
    func replacement(for connected: PeerTarget) -> PeerTarget? {
        let peers = view?.region(named: connected.region)?.peers ?? []
        let own = peers.first { $0.report.target.isSame(as: connected) }
        guard let own, own.report.failure != nil else { return nil }
        // The view still has the last answer of a peer that has missed one.
        let answered = lastRound?.reports.filter { $0.answer != nil }.map(\.identifiedTarget) ?? []
        let living = peers.filter { answered.contains(where: $0.report.target.isSame) }
        return (living.first { $0.isLeader } ?? living.first)?.report.target
    }

    /// A peer that misses one answer is not reported as down: its last answer counts until it misses two.
    static func smoothed(_ old: Inspection?, _ new: Inspection) -> Inspection {
        guard let old else { return new }
        var result = new
        for index in result.reports.indices {
            guard case .noAnswer? = result.reports[index].failure,
                let before = old.reports.first(where: { $0.target.isSame(as: result.reports[index].target) }),
                before.answer != nil
            else { continue }
            result.reports[index] = before
        }
        return result
    }
}

extension Session {
    /// Takes a round of answers, and moves the session away from a peer that has died.
    func observe(_ round: Inspection) -> (view: ClusterView, events: [ClusterEvent]) {
        let (view, changes): (ClusterView, [ClusterEvent]) = state.withLockedValue { $0.watcher.observe(round) }
        update(with: view)
        let events: [ClusterEvent] = state.withLockedValue { state in
            let old: PeerTarget = state.connected
            // The operator may have named a peer that is down, in order to wait for it.
            guard state.statuses[old.label] != nil, let new = state.watcher.replacement(for: old) else {
                return changes
            }
            state.connected = new
            let text = printable("connected to \(new.label) now, because \(old.label) does not answer")
            return changes + [ClusterEvent(kind: .connected, region: new.region, peer: new.id, text: text)]
        }
        return (view, events)
    }

    /// Polls all peers in the background until the session ends, for the prompt and for events.
    /// - Parameter report: called on the event loop after each round.
    func poll(report: @escaping @Sendable (ClusterView, [ClusterEvent]) -> Void) {
        guard !isOver else { return }
        let next = NIODeadline.now() + TimeAmount(Watcher.period)
        // Unreadable credentials are ignored here, because the next command reports them.
        let client =
            (try? client(timeout: Watcher.timeout))
            ?? ClusterClient(source: source, timeout: Watcher.timeout, credentials: .none, eventLoop: loop)
        client.inspect(.showing).whenSuccess { round in
            // `follow` makes its own rounds.
            if !self.state.withLockedValue(\.isFollowing) {
                let (view, events) = self.observe(round)
                report(view, events)
            }
            self.loop.scheduleTask(deadline: next) { self.poll(report: report) }
        }
    }
}
