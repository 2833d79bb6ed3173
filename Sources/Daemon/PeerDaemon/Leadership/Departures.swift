// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import NIOCore
import Raft
import ReplicatedState
import Vocabulary

/// Why the last leaders stopped leading. Only a leader knows its reason, and it may have no time to commit it. So the
/// reasons are not in the log: the peers pass them on in their reports, and they last as long as any peer runs.
struct Departures {
    struct Departure: Hashable, Sendable {
        /// The term that ended.
        var term: Term
        var isHandOver: Bool
        var reason: String
    }

    /// The most that a report carries.
    static let reported = 8
    private static let longestReason = 200
    /// A hand-over that has not happened within this time has failed.
    private static let longestHandOver = Duration.seconds(5)

    private var all: [Departure] = []
    /// The terms that ended with a hand-over.
    private(set) var handedOver: Set<Term> = []
    private var intention: (reason: String, at: Instant)?

    var latest: [Departure] { all.suffix(Self.reported) }

    subscript(term: Term) -> Departure? { all.last { $0.term == term } }

    /// This peer begins a hand-over of its own accord.
    mutating func intend(_ reason: String, at now: Instant) { intention = (reason, now) }

    /// This peer has stopped leading.
    /// - Parameter otherwise: the reason, unless it was handing over.
    mutating func left(_ term: Term, as peer: PeerID, otherwise: String?, at now: Instant) {
        if let intention = intention.take(), now - intention.at < Self.longestHandOver {
            add(Departure(term: term, isHandOver: true, reason: "peer \(peer) handed over: \(intention.reason)"))
        } else if let otherwise {
            add(Departure(term: term, isHandOver: false, reason: "peer \(peer) stepped down: \(otherwise)"))
        }
    }

    /// The first reason for a term stays, unless the leader turns out to have handed over.
    mutating func add(_ departure: Departure) {
        if let known = self[departure.term], known.isHandOver || !departure.isHandOver { return }
        all = (all.filter { $0.term != departure.term } + [departure]).sorted { $0.term < $1.term }.suffix(History.kept)
        handedOver = Set(all.filter(\.isHandOver).map(\.term))
    }

    // MARK: - In a report

    static func write(_ departures: [Departure], to out: inout ByteBuffer) {
        out.writeInteger(UInt8(departures.count))
        for departure in departures {
            let text = departure.reason.utf8.prefix(longestReason)
            out.writeMultipleIntegers(
                departure.term, UInt8(departure.isHandOver ? 1 : 0), UInt8(text.count), endianness: .little)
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
            return Departure(term: term, isHandOver: kind == 1, reason: text)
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
