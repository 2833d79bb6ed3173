// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha log --incident`: one timeline of a region, merged from every peer's events and the group's history.
///
/// The clocks of different machines are unreliable, so items are ordered by term first. Within a term, log entries keep
/// their order, and events are placed by their time, corrected by the peer's current clock offset.
public struct Incident: Hashable, Sendable {
    public struct Item: Hashable, Sendable {
        /// Nil for an entry without a time. `since` excludes such entries.
        public var at: UTCInstant?
        public var term: UInt64
        /// Nil for an event, and for the failure of a transfer.
        public var index: UInt64?
        /// Nil for a log entry.
        public var peer: Int?
        public var kind: String
        public var text: String
    }

    /// How far a peer's clock is ahead of this machine's, in milliseconds.
    public struct ClockOffset: Hashable, Sendable {
        public var peer: Int
        public var offset: Double
        public var uncertainty: Double
    }

    /// The events that one peer returned.
    struct PeerEvents: Sendable {
        var peer: Int
        /// The peer's current term, which is used if no event has one.
        var term: UInt64
        var clock: ClockOffset?
        var events: [EventDocument]
        /// When the peer started, by its own clock.
        var start: UTCInstant

        /// Nil if the peer has all its events since the group began.
        func horizon(inGroupThatBegan beginning: UTCInstant?) -> Horizon? {
            let (subject, offset) = ("the events of peer \(peer)", clock?.offset ?? 0)
            let rare = events.filter { !$0.isCommitOfBlock }
            if rare.count >= EventsDocument.kept {
                return Horizon(
                    subject, from: corrected(rare[0].at, offset),
                    because: "it keeps only the latest \(EventsDocument.kept)")
            }
            guard beginning.map({ $0 < start }) ?? true else { return nil }
            return Horizon(subject, from: corrected(start, offset), because: "it started then")
        }
    }

    /// The length of a time slot, in milliseconds.
    static let slot: Int64 = 500

    public var region: String?
    public var items: [Item]
    public var clocks: [ClockOffset]
    /// Describes the gaps in the timeline.
    public var notes: [String]
    /// From when on nothing is missing. Nil if nothing is missing at all, or if a source has not answered.
    public var completeSince: UTCInstant?

    /// Nothing is missing of the time that was asked for.
    public var isComplete: Bool { notes.isEmpty }

    /// - Parameters:
    ///   - notes: about the sources that have not answered.
    ///   - history: nil if no peer has returned it.
    ///   - since: older items are omitted.
    init(
        region: String?, events: [PeerEvents], history: KnownHistory?, since: UTCInstant? = nil, notes: [String] = []
    ) {
        self.region = region
        self.notes = notes
        clocks = events.compactMap(\.clock)
        let offsets = Dictionary(clocks.map { ($0.peer, $0.offset) }) { first, _ in first }
        var items = history.map { Self.items(of: $0.document, offsets) } ?? []
        for source in events { items += Self.items(of: source, offsets[source.peer] ?? 0) }
        if let since { items.removeAll { $0.at.map { $0 < since } ?? true } }
        self.items = Self.ordered(items)

        if history == nil {
            self.notes.append("no peer has returned the history, so actions, leaders and missed slots are missing")
        } else if history?.document.missedSlots == nil {
            self.notes.append("no peer that answers counts missed slots")
        }
        let ofEvents = events.compactMap { $0.horizon(inGroupThatBegan: history?.beginning) }
        let horizons = ((history?.horizons ?? []) + ofEvents).filter { horizon in
            since.map { $0 < horizon.start } ?? true
        }
        completeSince = self.notes.isEmpty ? horizons.map(\.start).max() : nil
        self.notes += horizons.map(\.text)
    }

    // MARK: - The history

    private static func items(of history: HistoryDocument, _ offsets: [Int: Double]) -> [Item] {
        func item(_ entry: HistoryEntry, kind: String, _ text: String) -> Item {
            // The leader has stamped the entry.
            let leader = history.entries.last { $0.index <= entry.index && $0.event == .leads }?.peer
            let offset = leader.flatMap { offsets[$0] } ?? 0
            return Item(
                at: entry.at.map { corrected($0, offset) }, term: entry.term, index: entry.index, peer: nil, kind: kind,
                text: text)
        }
        // A gap can have several causes, and the history lists each.
        let gaps = Dictionary(grouping: history.missedSlots ?? [], by: \.index).values.map { parts in
            item(parts[0], kind: "gap", parts.map(\.textOfGap).joined(separator: "; "))
        }
        return gaps
            + history.entries.flatMap { entry -> [Item] in
                let begun = item(entry, kind: entry.kindInTimeline, entry.textInTimeline)
                guard entry.event == .transfer, entry.result == .failed else { return [begun] }
                // The history has no entry for the failure, only its time.
                var failure = begun
                (failure.kind, failure.index) = (HistoryEvent.transferFailed.rawValue, nil)
                failure.text = "transfer " + entry.resultText
                failure.at = begun.at.map { corrected($0, -(entry.durationMS?.value ?? 0)) }
                return [begun, failure]
            }
    }

    // MARK: - Events

    private static func items(of source: PeerEvents, _ offset: Double) -> [Item] {
        func term(_ event: EventDocument) -> UInt64? {
            if case .integer(let number)? = event.details["term"], number > 0 { return UInt64(number) }
            return nil
        }
        // An event without a term belongs to the last term that the peer had seen.
        var currentTerm = source.events.lazy.compactMap(term).first ?? source.term
        return source.events.compactMap { event in
            currentTerm = max(currentTerm, term(event) ?? 0)
            switch event.type {
            case _ where event.isCommitOfBlock: return nil
            // These events duplicate entries of the history.
            case .region, .maintenance: return nil
            case .transfer where event.details["operation"] != nil: return nil
            default: break
            }
            return Item(
                at: corrected(event.at, offset), term: currentTerm, index: nil, peer: source.peer,
                kind: printable(event.type.rawValue, limit: 20), text: printable(event.message, limit: 400))
        }
    }

    private static func corrected(_ time: UTCInstant, _ offset: Double) -> UTCInstant {
        // Clamp the offset, so that the conversion and the subtraction cannot overflow.
        let span = Double(UTCInstant.range.upperBound - UTCInstant.range.lowerBound)
        let offset = Int64(min(max(offset.rounded(), -span), span))
        return UTCInstant(unixMilliseconds: time.unixMilliseconds - offset)
    }

    // MARK: - Order

    private static func ordered(_ items: [Item]) -> [Item] {
        // The log overrides the clocks: an entry is never earlier than its predecessor in the same term.
        var latest = Int64.min
        var term: UInt64 = 0
        let entries = items.filter { $0.index != nil }.sorted { ($0.index ?? 0) < ($1.index ?? 0) }
            .map { item -> (item: Item, time: Int64) in
                if item.term != term { (term, latest) = (item.term, .min) }
                latest = max(latest, item.at?.unixMilliseconds ?? latest)
                return (item, latest)
            }
        let others = items.filter { $0.index == nil }.map { (item: $0, time: $0.at?.unixMilliseconds ?? .min) }
        return (entries + others).sorted { ($0.item.term, $0.time) < ($1.item.term, $1.time) }.map(\.item)
    }
}

extension EventDocument {
    fileprivate var isCommitOfBlock: Bool { type == .commit && details["block_num"] != nil }
}

extension HistoryEntry {
    private var changesRegion: Bool { [.pause, .resume, .active, .standby, .activating].contains(event) }

    fileprivate var kindInTimeline: String { changesRegion ? "region" : printable(event.rawValue, limit: 40) }

    fileprivate var textInTimeline: String {
        let request =
            what + (changesRegion ? " (epoch \(epoch))" : "") + (act.map { " " + $0.attribution(isDated: false) } ?? "")
        if let givenUp { return "\(request); \(givenUp.text)" }
        if event == .failover { return "\(request): \(resultText)" }
        return request + (event == .leads ? outcome.map { " (\(printable($0, limit: 400)))" } ?? "" : "")
    }

    fileprivate var textOfGap: String {
        what + (base.map { ", at block \($0)" } ?? "") + (outcome == nil ? "" : ": \(resultText)")
    }
}

extension RegionView {
    /// Gets each peer's events with `fetch`, and adds a note for each peer that returns none.
    func collectEvents(notes: inout [String], fetch: (PeerTarget) throws -> EventsDocument) -> [Incident.PeerEvents] {
        peers.compactMap { peer in
            guard let id = peer.id else { return nil }
            guard let answer = peer.report.answer else {
                notes.append("peer \(id) does not answer: \(peer.failureText)")
                return nil
            }
            guard let page = try? fetch(peer.report.target) else {
                notes.append("peer \(id) returned no events")
                return nil
            }
            let clock = Incident.ClockOffset(
                peer: id, offset: answer.clockOffset, uncertainty: answer.roundTrip.value / 2)
            return .init(peer: id, term: answer.term, clock: clock, events: page.events, start: answer.start)
        }
    }
}

extension ClusterClient {
    public func incident(region name: String?, lastSeconds: Int64?, progress: (String) -> Void) throws(CommandError)
        -> Incident
    {
        let since = lastSeconds.map { UTCInstant(unixMilliseconds: UTCInstant.now.unixMilliseconds - $0 * 1000) }
        let view = clusterView()
        guard let region = view.region(named: name) else { throw view.unknown(name ?? "") }
        var notes: [String] = []
        let events = region.collectEvents(notes: &notes) { target in
            progress("asking \(target.name) for its events")
            return try document(Endpoints.events, query: "once=true", of: target)
        }
        progress("reading the history")
        let known = region.history(fetch: history(of:))
        return Incident(region: region.name, events: events, history: known?.history, since: since, notes: notes)
    }
}

extension Report<Incident> {
    public func text(_ incident: Incident) -> String {
        let rows: [TSVRow] = incident.items.map { [$0.at, $0.term, $0.index, $0.peer, $0.kind, $0.text] }
        return format.text(
            table: table(incident), document: document(incident),
            tsv: tsvTable(["at", "term", "index", "peer", "kind", "what"], rows))
    }

    private func document(_ incident: Incident) -> Tree {
        let clocks: [Tree] = incident.clocks.map {
            ["peer": $0.peer, "offset_ms": Milliseconds($0.offset), "uncertainty_ms": Milliseconds($0.uncertainty)]
        }
        let items: [Tree] = incident.items.map {
            ["at": $0.at, "term": $0.term, "index": $0.index, "peer": $0.peer, "kind": $0.kind, "what": $0.text]
        }
        return [
            "schema_version": 1, "region": incident.region, "clocks": clocks, "notes": incident.notes, "items": items,
            "complete": incident.isComplete, "complete_since": incident.completeSince,
        ]
    }

    private func table(_ incident: Incident) -> String {
        var lines: [String] = []
        let clocks = incident.clocks.map { clock in
            "peer \(clock.peer) \(clock.offset < 0 ? "-" : "+")\(span(abs(clock.offset)))"
                + " (give or take \(span(clock.uncertainty.rounded(.up))))"
        }
        if !clocks.isEmpty {
            lines += wrapped(
                "clocks, against this machine's: " + clocks.joined(separator: ", "), width: width, indent: 2)
        }
        lines += incident.notes.flatMap(warningLines)
        if incident.items.isEmpty {
            lines.append("nothing is known to have happened")
        } else {
            let listing = Listing(
                titles: ["time", "term", "index", "source", "what"], numbers: [1, 2], expendable: [2, 1],
                rows: incident.items.map { item in
                    [
                        item.at?.description ?? "-", String(item.term), item.index.map { String($0) } ?? "",
                        item.peer.map { "peer \($0)" } ?? "the log", item.text,
                    ]
                }, width: width)
            lines += listing.lines(style)
        }
        return lines.printedLines
    }
}
