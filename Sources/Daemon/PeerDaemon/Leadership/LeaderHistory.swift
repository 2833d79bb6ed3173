// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

/// Records this peer's leaderships in the group's history, and keeps the reasons why leaders stopped leading.
final class LeaderHistory {
    private let group: any Group
    private(set) var departures = Departures()
    /// The last term in which this peer recorded its leadership.
    private var recordedTerm: Term = 0

    init(_ group: any Group) { self.group = group }

    /// Adds this peer's leadership to the history, once for each term.
    func recordLeadership(of term: Term) {
        guard group.isLeader, group.replica.raft.term == term, recordedTerm < term else { return }
        recordedTerm = term
        group.change(.record(.leads(group.id, at: Clock.unixMilliseconds())))
    }

    /// This peer begins a hand-over of its own accord.
    func intendHandOver(because reason: String, at now: Instant) { departures.intend(reason, at: now) }

    /// Another peer has reported this.
    func add(_ departure: Departures.Departure) { departures.add(departure) }

    func noteDeparture(_ reason: LossReason) {
        let now = Clock.now()
        if group.replica.isShuttingDown { departures.intend("it was stopped", at: now) }
        // A later term says nothing about the cause, which the next leader may know.
        var text: String? = reason.text
        if case .higherTerm = reason { text = nil }
        departures.left(recordedTerm, as: group.id, otherwise: text, at: now)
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
        departures.add(.init(term: last.term, isHandOver: false, reason: reason))
    }
}
