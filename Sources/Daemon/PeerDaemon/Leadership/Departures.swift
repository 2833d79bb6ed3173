// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import NIOCore
import Raft
import ReplicatedState
import Vocabulary

/// Why the last leaders stopped leading. Only a leader knows its reason, and it may have no time to commit it. So the
/// reasons are not in the log: the peers pass them on in their reports, and each keeps them in its timeline.
struct Departures {
    struct Departure: Hashable, Sendable {
        /// The term that ended.
        var term: Term
        var isHandOver: Bool
        var reason: String
        /// A fault has ended the term. Of a hand-over, only the leader itself knows that.
        var isFailure: Bool
    }

    /// A departure's kind in a report. Version 0.6.0 knows only `handOver`, and takes all others for `failure`.
    private enum Kind: UInt8 {
        case failure, handOver, routine
    }

    /// The most that a report carries.
    static let reported = 8
    private static let longestReason = 200
    /// A hand-over that has not happened within this time has failed.
    private static let longestHandOver = Duration.seconds(5)

    private var all: [Departure] = []
    /// The terms that ended with a hand-over.
    private(set) var handedOver: Set<Term> = []
    private var intention: (reason: String, isFailure: Bool, at: Instant)?

    var latest: [Departure] { all.suffix(Self.reported) }

    subscript(term: Term) -> Departure? { all.last { $0.term == term } }

    /// This peer begins a hand-over of its own accord.
    mutating func intend(_ reason: String, isFailure: Bool, at now: Instant) { intention = (reason, isFailure, now) }

    /// This peer has stopped leading.
    /// - Returns: nil if only the next leader may know the reason.
    mutating func departure(from term: Term, of peer: PeerID, after loss: LossReason, at now: Instant) -> Departure? {
        if let intention = intention.take(), now - intention.at < Self.longestHandOver {
            let reason: String = "peer \(peer) handed over: \(intention.reason)"
            return Departure(term: term, isHandOver: true, reason: reason, isFailure: intention.isFailure)
        }
        let isFailure: Bool
        switch loss {
        case .higherTerm: return nil
        case .quorumLost, .stalled, .handOverFailed, .storageBlocked, .writesLost: isFailure = true
        case .resigned, .renewed, .retired, .notAMember: isFailure = false
        }
        let reason: String = "peer \(peer) stepped down: \(loss.text)"
        return Departure(term: term, isHandOver: false, reason: reason, isFailure: isFailure)
    }

    /// The first reason for a term stays, unless the leader turns out to have handed over.
    /// - Returns: whether the departure was new.
    @discardableResult
    mutating func add(_ departure: Departure) -> Bool {
        if let known = self[departure.term], known.isHandOver || !departure.isHandOver { return false }
        all = (all.filter { $0.term != departure.term } + [departure]).sorted { $0.term < $1.term }.suffix(History.kept)
        handedOver = Set(all.filter(\.isHandOver).map(\.term))
        return self[departure.term] != nil
    }

    // MARK: - In a report

    static func write(_ departures: [Departure], to out: inout ByteBuffer) {
        out.writeInteger(UInt8(departures.count))
        for departure in departures {
            let text = departure.reason.utf8.prefix(longestReason)
            let kind: Kind = departure.isHandOver ? .handOver : departure.isFailure ? .failure : .routine
            out.writeMultipleIntegers(
                departure.term, kind.rawValue, UInt8(text.count), endianness: .little)
            out.writeBytes(text)
        }
    }

    static func read(from input: inout ByteBuffer) -> [Departure] {
        (0..<min(Int(input.readInteger(as: UInt8.self) ?? 0), reported)).compactMap { _ in
            guard
                let (term, kind, count) = input.readMultipleIntegers(
                    endianness: .little, as: (Term, UInt8, UInt8).self),
                let text = input.readString(length: Int(count))
            else { return nil }
            return Departure(
                term: term, isHandOver: kind == Kind.handOver.rawValue, reason: text,
                isFailure: kind == Kind.failure.rawValue)
        }
    }
}

extension Departures {
    /// Says for each new leader why the one before it stopped.
    func explainLeaders(in entries: inout [HistoryEntry]) {
        var previous: Term?
        var transfer: HistoryEntry?
        for index in entries.indices {
            if entries[index].event == .transfer { transfer = entries[index] }
            guard entries[index].event == .leads else { continue }
            if let transfer, transfer.result == .done, transfer.peer == entries[index].peer {
                let reason = transfer.act?.reason ?? ""
                entries[index].outcome = reason.isEmpty ? "a transfer was requested" : "transfer: \(reason)"
            } else {
                entries[index].outcome = previous.flatMap { self[$0]?.reason }
            }
            (previous, transfer) = (entries[index].term, nil)
        }
    }
}

extension Departures {
    /// Nil if the leader of this term came to lead by an operator's wish or as a matter of routine. A change that nobody can
    /// explain counts as a failover.
    func failover(to term: Term, in entries: [HistoryEntry]) -> FailoverMessage? {
        let leaders: [HistoryEntry] = entries.filter { $0.event == .leads }
        guard let position = leaders.lastIndex(where: { $0.term == term }), position > 0 else { return nil }
        let (former, new): (HistoryEntry, HistoryEntry) = (leaders[position - 1], leaders[position])
        let isRequested: Bool = entries.contains {
            $0.event == .transfer && $0.result == .done && $0.peer == new.peer && $0.term >= former.term
                && $0.term < term
        }
        guard !isRequested, self[former.term]?.isFailure ?? true, let from = former.peer else { return nil }
        // A witness that wins the election resigns at once.
        let lasting: HistoryEntry? = leaders[position...].dropLast().first {
            self[$0.term].map { $0.isHandOver || $0.isFailure } ?? true
        }
        guard let leader = (lasting ?? leaders.last)?.peer else { return nil }
        let reason: String = self[former.term]?.reason ?? "peer \(from) lost its leadership"
        return FailoverMessage(term: term, from: from, leader: leader, reason: reason.cut(toBytes: Self.longestReason))
    }
}

// MARK: - In the timeline

extension Departures {
    /// Terms begin anew with a new group, so the departures of any other are left out.
    init(restoring events: [EventDocument], of group: GroupID?) {
        self.init()
        guard let group else { return }
        for event in events where event.type == .departure {
            guard case .integer(let term)? = event.details["term"], case .string(let hex)? = event.details["group"],
                let former = (try? Hex.decode(hex)).flatMap(GroupID.init), group == former || group.supersedes(former)
            else { continue }
            add(
                Departure(
                    term: Term(clamping: term), isHandOver: event.details["hand_over"] == true, reason: event.message,
                    isFailure: event.details["failure"] == true))
        }
    }
}

extension Departures.Departure {
    func announcement(in group: GroupID?) -> Announcement {
        Announcement(
            .departure, reason,
            [
                "term": JSONValue(term), "hand_over": .bool(isHandOver), "failure": .bool(isFailure),
                "group": group.map { .string($0.description) } ?? .null,
            ])
    }
}
