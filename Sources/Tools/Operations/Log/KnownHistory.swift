// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// The time from which one source of a timeline is complete.
struct Horizon: Hashable, Sendable {
    /// Such as "actions".
    let subject: String
    let start: UTCInstant
    let reason: String

    var text: String { "\(subject) are complete from \(start) on, because \(reason)" }

    /// Nil unless the list is full.
    init?(of subject: String, in entries: [HistoryEntry]) {
        guard entries.count >= HistoryDocument.kept, let oldest = entries.compactMap(\.at).first else { return nil }
        self.init(subject, from: oldest, because: "the history keeps only the latest \(HistoryDocument.kept)")
    }

    init(_ subject: String, from start: UTCInstant, because reason: String) {
        (self.subject, self.start, self.reason) = (subject, start, reason)
    }
}

/// A region's history, as `history`, `log --incident` and `bundle` get it from the peers.
struct KnownHistory: Sendable {
    var document: HistoryDocument
    /// Who has counted the oldest missed slots, and when it started, by its own clock.
    private var counter: (peer: Int, start: UTCInstant)?
    /// Nil unless that peer's list is full.
    private var horizonOfGaps: Horizon?

    init(document: HistoryDocument) { self.document = document }

    /// Takes a peer's missed slots for the time before all that were taken so far. A peer that was cut off lacks real gaps and
    /// lists false ones, so it is not believed for a time that a more up-to-date one knows.
    mutating func add(_ gaps: [HistoryEntry], countedBy peer: Int, since start: UTCInstant) {
        let horizon = Horizon(of: "missed slots", in: gaps)
        if let known = counter.map({ max($0.start, horizonOfGaps?.start ?? $0.start) }) {
            guard max(start, horizon?.start ?? start) < known else { return }
            let later = document.missedSlots ?? []
            let indices = Set(later.map(\.index))
            document.missedSlots = gaps.filter { ($0.at ?? known) < known && !indices.contains($0.index) } + later
            document.missedSlots?.sort { $0.index < $1.index }
        } else {
            document.missedSlots = gaps
        }
        (counter, horizonOfGaps) = ((peer, start), horizon)
    }

    /// The time of the group's first entry. Nil if that is no longer known.
    var beginning: UTCInstant? { horizonsOfEntries.isEmpty ? document.entries.compactMap(\.at).first : nil }

    private var horizonsOfEntries: [Horizon] {
        [
            Horizon(of: "actions", in: document.entries.filter { $0.event != .leads }),
            Horizon(of: "leaders", in: document.entries.filter { $0.event == .leads }),
        ].compactMap(\.self)
    }

    /// Empty if nothing is missing since the group began.
    var horizons: [Horizon] {
        var ofGaps = horizonOfGaps
        if let (peer, start) = counter, start > ofGaps?.start ?? beginning ?? UTCInstant(unixMilliseconds: 0) {
            ofGaps = Horizon(
                "missed slots", from: start,
                because: "peer \(peer) started then, and knows earlier ones only as far as its log reached")
        }
        return horizonsOfEntries + [ofGaps].compactMap(\.self)
    }
}

extension RegionView {
    /// The entries of the most up-to-date peer that returns any. Peers that have run longer add earlier missed slots.
    func history(fetch: (PeerView) -> HistoryDocument?) -> (history: KnownHistory, source: PeerView)? {
        for source in respondents {
            guard let document = fetch(source) else { continue }
            var known = KnownHistory(document: document)
            // A witness among other producers lists no missed slots.
            let counters = respondents.filter { $0.id == source.id || $0.status?.nodeos != nil || !hasNodeos }
            var longest = -1.0
            for counter in counters where counter.uptime > longest {
                guard let id = counter.id, let start = counter.report.answer?.start,
                    let gaps = (id == source.id ? document : fetch(counter))?.missedSlots
                else { continue }
                known.add(gaps, countedBy: id, since: start)
                longest = counter.uptime
            }
            return (known, source)
        }
        return nil
    }
}

extension PeerView {
    /// In minutes, so that only the first is asked of peers that were started together.
    fileprivate var uptime: Double { ((status?.peer.uptimeMS.value ?? 0) / 60_000).rounded(.down) }
}

extension PeerAnswer {
    /// When the peer started, by its own clock.
    var start: UTCInstant {
        let span = Double(UTCInstant.range.upperBound)
        let start = Double(at.unixMilliseconds) + clockOffset - status.peer.uptimeMS.value
        return UTCInstant(unixMilliseconds: Int64(min(max(start, 0), span)))
    }
}
