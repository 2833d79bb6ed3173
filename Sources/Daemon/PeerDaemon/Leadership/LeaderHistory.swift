// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Raft
import ReplicatedState

/// Records this peer's leaderships in the group's history, keeps the reasons why leaders stopped leading, and tells
/// failovers from other changes of leader.
final class LeaderHistory {
    /// The reason for a change of leader comes with the reports, which are sent once a second.
    private static let reasonDelay: Duration = .seconds(3)
    /// In milliseconds. A peer that catches up with the log must not report older changes again.
    private static let oldestReportedChange: Int64 = 60_000

    private let group: any Group
    private(set) var departures: Departures
    /// The last term in which this peer recorded its leadership.
    private var recordedTerm: Term = 0
    /// The first such term. This peer led any earlier one before its last start.
    private var firstTermOfThisRun: Term?
    /// The terms of new leaders, each with the time at which it is judged.
    private var unjudged: [(term: Term, due: Instant)] = []

    init(_ group: any Group) {
        self.group = group
        departures = Departures(restoring: group.events.earlier, of: group.replica.state.groupID)
    }

    /// Adds this peer's leadership to the history, once for each term.
    func recordLeadership(of term: Term) {
        guard group.isLeader, group.replica.raft.term == term, recordedTerm < term else { return }
        (recordedTerm, firstTermOfThisRun) = (term, firstTermOfThisRun ?? term)
        group.change(.record(.leads(group.id, at: Clock.unixMilliseconds())))
    }

    /// This peer begins a hand-over of its own accord.
    func intendHandOver(because reason: String, isFailure: Bool, at now: Instant) {
        departures.intend(reason, isFailure: isFailure, at: now)
    }

    /// This peer or another one has found this reason.
    func add(_ departure: Departures.Departure) {
        guard departures.add(departure) else { return }
        group.events.record(departure.announcement(in: group.replica.state.groupID))
    }

    func noteDeparture(_ reason: LossReason) {
        let now = Clock.now()
        if group.replica.isShuttingDown { departures.intend("it was stopped", isFailure: false, at: now) }
        if let departure = departures.departure(from: recordedTerm, of: group.id, after: reason, at: now) {
            add(departure)
        }
    }

    /// A leader that was lost cannot tell, so its successor does.
    func noteLossOfLastLeader(lastContact: [PeerID: Instant]) {
        guard
            let last = group.replica.state.history.items.last(where: {
                if case .leads = $0.event { true } else { false }
            }),
            case .leads(let peer) = last.event
        else { return }
        let silence = lastContact[peer].map { Clock.now() - $0 }
        let reason: String
        if peer == group.id {
            guard recordedTerm < last.term else { return }
            reason = "peer \(peer) was restarted"
        } else {
            guard
                !group.isLinked(to: peer)
                    || silence.map({ $0 >= group.settings.raft.electionTimeout.lowerBound }) ?? true
            else {
                return
            }
            reason = "peer \(peer) " + (group.isLinked(to: peer) ? "stopped answering" : "was lost")
        }
        add(.init(term: last.term, isHandOver: false, reason: reason, isFailure: true))
    }

    // MARK: - Failovers

    /// The log has recorded the leader of this term.
    /// - Parameter time: in milliseconds since 1970, by the leader's clock.
    func noteLeader(of term: Term, since time: Int64, at now: Instant) {
        let former: History.Item? = group.replica.state.history.items.last {
            if case .leads = $0.event { $0.term < term } else { false }
        }
        let age: Int64 = Clock.unixMilliseconds() &- time
        guard let former, case .leads(let peer) = former.event, term == recordedTerm || age < Self.oldestReportedChange,
            // After `survive`, the former leader is no member.
            group.replica.raft.members.voters.contains(peer)
        else { return }
        // Its successor may not have noticed a quick restart.
        if peer == group.id, firstTermOfThisRun.map({ former.term < $0 }) ?? true {
            add(.init(term: former.term, isHandOver: false, reason: "peer \(peer) was restarted", isFailure: true))
        }
        // No other peer can report a hand-over after a fault, and this machine may not last.
        let isFirstHand: Bool = departures[former.term].map { $0.isHandOver && $0.isFailure } ?? false
        unjudged = (unjudged + [(term, isFirstHand ? now : now + Self.reasonDelay)]).suffix(History.kept)
    }

    /// Call this once a second.
    func takeFailovers(at now: Instant) -> [FailoverMessage] {
        let due: [Term] = unjudged.filter { $0.due <= now }.map(\.term)
        guard !due.isEmpty else { return [] }
        unjudged.removeAll { $0.due <= now }
        let entries: [HistoryEntry] = HistoryEntry.entries(of: group.replica.state.history)
        return due.compactMap { departures.failover(to: $0, in: entries) }
    }
}
