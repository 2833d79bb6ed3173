// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Vocabulary

/// `prodha log --incident`: one timeline of a region, merged from every peer's events and the replicated log.
///
/// The clocks of different machines are unreliable, so items are ordered by term first. Within a term, log entries keep
/// their order, and events are placed by their time, corrected by the peer's current clock offset.
public struct Incident: Hashable, Sendable {
    public struct Item: Hashable, Sendable {
        /// Nil for an entry without a time. `since` excludes such entries.
        public var at: UTCInstant?
        public var term: UInt64
        /// Nil for an event.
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
        var missed: Bool
    }

    /// The length of a time slot, in milliseconds.
    static let slot: Int64 = 500

    public var region: String?
    public var items: [Item]
    public var clocks: [ClockOffset]
    /// Describes the gaps in the timeline.
    public var notes: [String]

    /// - Parameters:
    ///   - log: committed entries, oldest first.
    ///   - gaps: the missed slots in a peer's history; nil if no peer reports them.
    ///   - since: older items are omitted.
    init(
        region: String?, events: [PeerEvents], log: [LogEntryDocument], gaps: [HistoryEntry]? = [],
        since: UTCInstant? = nil, notes: [String] = []
    ) {
        self.region = region
        self.notes = notes
        clocks = events.compactMap(\.clock)
        let offsets = Dictionary(clocks.map { ($0.peer, $0.offset) }) { first, _ in first }
        var items = Self.items(ofGaps: gaps ?? log.gaps, in: log, offsets) + Self.items(of: log, offsets)
        for source in events {
            items += Self.items(of: source, offsets[source.peer] ?? 0)
            if source.missed {
                self.notes.append(
                    "peer \(source.peer) keeps no events from before its latest ones or its last start")
            }
        }
        if let since { items.removeAll { $0.at.map { $0 < since } ?? true } }
        self.items = Self.ordered(items)
    }

    // MARK: - Log entries

    private static func items(of log: [LogEntryDocument], _ offsets: [Int: Double]) -> [Item] {
        log.filter { $0.block == nil && ($0.region != nil || $0.operation != nil) }.map { entry in
            let offset = offsetOfLeader(at: entry.index, in: log, offsets)
            return Item(
                at: (entry.operation?.at ?? entry.region?.act?.at).map { corrected($0, offset) }, term: entry.term,
                index: entry.index, peer: nil, kind: entry.operation?.event.rawValue ?? "region",
                text: entry.text(isDated: false))
        }
    }

    /// One item for each index. A gap can have several causes, and the history lists each.
    private static func items(ofGaps gaps: [HistoryEntry], in log: [LogEntryDocument], _ offsets: [Int: Double])
        -> [Item]
    {
        Dictionary(grouping: gaps.filter { $0.index >= log.first?.index ?? 0 }, by: \.index).map { index, parts in
            let offset = offsetOfLeader(at: index, in: log, offsets)
            return Item(
                at: parts[0].at.map { corrected($0, offset) }, term: parts[0].term, index: index, peer: nil,
                kind: "gap",
                text: parts.map {
                    "\($0.what)\(place(of: $0, in: log))" + ($0.outcome == nil ? "" : ": \($0.resultText)")
                }.joined(separator: "; "))
        }
    }

    private static func place(of gap: HistoryEntry, in log: [LogEntryDocument]) -> String {
        guard let end = log.firstIndex(where: gap.ends), let after = log[end].block,
            let before = log[..<end].last(where: { $0.block != nil })?.block
        else { return "" }
        return ", between block \(before.number) and block \(after.number)"
    }

    private static func offsetOfLeader(at index: UInt64, in log: [LogEntryDocument], _ offsets: [Int: Double]) -> Double
    {
        let leader = log.last { $0.index <= index && $0.operation?.event == .leads }?.operation?.peer
        return leader.flatMap { offsets[$0] } ?? 0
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
            // These events duplicate log entries.
            case .commit where event.details["block_num"] != nil: return nil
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
            let clock = answer.clockOffset.map {
                Incident.ClockOffset(peer: id, offset: $0, uncertainty: answer.roundTrip.value / 2)
            }
            return .init(peer: id, term: answer.term, clock: clock, events: page.events, missed: page.missed)
        }
    }
}

extension Inspector {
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
        progress("reading the log")
        var log: [LogEntryDocument] = []
        do {
            try readLog(
                LogRange(limit: Self.incidentEntries), region: name, peer: nil, follows: false,
                note: { notes.append($0) },
                body: { log += $0 })
        } catch {
            notes.append("the log is not known: \(error)")
        }
        var gaps: [HistoryEntry]?
        for peer in region.respondents where gaps == nil { gaps = history(of: peer)?.missedSlots }
        return Incident(region: region.name, events: events, log: log, gaps: gaps, since: since, notes: notes)
    }

    /// The number of log entries to read: half an hour of blocks.
    private static let incidentEntries: UInt64 = 3600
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
