// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Vocabulary

/// One region's part of an `Incident`, merged from every peer's timeline and the group's history.
///
/// The clocks of different machines are unreliable. So log entries keep their order, and they and the events that name a term
/// are ordered by term first. All others are placed by their time, corrected by the peer's current clock offset.
struct RegionTimeline: Sendable {
    /// What one peer returned.
    struct PeerTimeline: Sendable {
        var peer: Int
        var clock: Incident.ClockOffset?
        var document: TimelineDocument

        /// Nil if the peer has all its events since the group began.
        func horizon(inGroupThatBegan beginning: UTCInstant?) -> Horizon? {
            let (subject, offset): (String, Double) = ("the events of peer \(peer)", clock?.offset ?? 0)
            if let start = document.completeSince {
                return Horizon(
                    subject, from: corrected(start, offset),
                    because: "it keeps only the latest \(TimelineDocument.kept)")
            }
            // A restart or a restore may be older than the timeline.
            guard let start = document.events.first(where: { $0.type != .repair })?.at,
                beginning.map({ $0 < start }) ?? true
            else { return nil }
            return Horizon(subject, from: corrected(start, offset), because: "its timeline began then")
        }
    }

    private typealias Item = Incident.Item

    /// In milliseconds. Two episodes of one finding are at least 20 s apart, because its end and its beginning must last.
    private static let sameFindingInterval: Int64 = 5000

    let name: String?
    let clocks: [Incident.ClockOffset]
    private(set) var items: [Incident.Item] = []
    /// Describes the gaps in the timeline.
    private(set) var notes: [String]
    /// From when on nothing is missing. Nil if nothing is missing at all, or if a source has not answered.
    private(set) var completeSince: UTCInstant?

    /// - Parameters:
    ///   - notes: about the sources that have not answered.
    ///   - history: nil if no peer has returned it.
    ///   - since: older items are omitted.
    init(
        region: String?, peers: [PeerTimeline], history: KnownHistory?, since: UTCInstant? = nil, notes: [String] = []
    ) {
        name = region
        self.notes = notes
        clocks = peers.compactMap(\.clock)
        let offsets: [Int: Double] = Dictionary(clocks.map { ($0.peer, $0.offset) }) { first, _ in first }
        let events: [Event] = Self.withoutRepetitions(peers.flatMap(Self.events), history: history?.document)
        let entries: [Item] = history.map { Self.items(of: $0.document, offsets) } ?? []
        items = Self.ordered(entries, events).filter { item in since.map { $0 <= item.at ?? .distantPast } ?? true }
        for index in items.indices { items[index].region = region }

        if history == nil {
            self.notes.append("no peer has returned the history, so actions, leaders and missed slots are missing")
        } else if history?.document.missedSlots == nil {
            self.notes.append("no peer that answers counts missed slots")
        }
        let ofPeers: [Horizon] = peers.compactMap { $0.horizon(inGroupThatBegan: history?.beginning) }
        let horizons: [Horizon] = ((history?.horizons ?? []) + ofPeers).filter { horizon in
            since.map { $0 < horizon.start } ?? true
        }
        completeSince = self.notes.isEmpty ? horizons.map(\.start).max() : nil
        self.notes += horizons.map(\.text)
    }

    // MARK: - The history

    /// Identifies an outage. The index alone does not, because that of a standby stands still.
    private struct GapEnd: Hashable {
        var index: UInt64
        var at: UTCInstant?
    }

    private static func items(of history: HistoryDocument, _ offsets: [Int: Double]) -> [Item] {
        func item(_ entry: HistoryEntry, kind: String, _ text: String) -> Item {
            // The leader has stamped the entry.
            let leader: Int? = history.entries.last { $0.index <= entry.index && $0.event == .leads }?.peer
            let offset: Double = leader.flatMap { offsets[$0] } ?? 0
            return Item(
                at: entry.at.map { corrected($0, offset) }, term: entry.term, index: entry.index, peer: nil, kind: kind,
                text: text)
        }
        // An outage can have several causes, and the history lists each.
        let gaps: [Item] = (history.missedSlots ?? []).grouped(by: { GapEnd(index: $0.index, at: $0.at) }).map {
            item($0.elements[0], kind: "gap", $0.elements.map(\.textOfGap).joined(separator: "; "))
        }
        let entries: [Item] = history.entries.flatMap { entry -> [Item] in
            let begun: Item = item(entry, kind: entry.kindInTimeline, entry.textInTimeline)
            guard entry.event == .transfer, entry.result == .failed else { return [begun] }
            // The history has no entry for the failure, only its time.
            var failure: Item = begun
            (failure.kind, failure.index) = (HistoryEvent.transferFailed.rawValue, nil)
            failure.text = "transfer " + entry.resultText
            failure.at = begun.at.map { corrected($0, -(entry.durationMS?.value ?? 0)) }
            return [begun, failure]
        }
        return entries + gaps
    }

    // MARK: - Events

    private struct Event {
        var document: EventDocument
        var item: Item
        /// `item.term` is the event's own, and decides its place.
        var hasTerm: Bool
    }

    private static func events(of source: PeerTimeline) -> [Event] {
        var laterTerm: UInt64 = .max
        return source.document.events.reversed().compactMap { event -> Event? in
            guard !event.repeatsHistory else { return nil }
            // A term that is higher than a later one belongs to a former group.
            let term: UInt64? =
                event.type == .departure ? nil : event.number("term").flatMap { $0 <= laterTerm ? $0 : nil }
            laterTerm = term ?? laterTerm
            let item: Item = Item(
                at: corrected(event.at, source.clock?.offset ?? 0), term: term ?? 0, index: nil, peer: source.peer,
                kind: printable(event.type.rawValue, limit: 20), text: printable(event.message, limit: 400))
            return Event(document: event, item: item, hasTerm: term != nil)
        }.reversed()
    }

    /// All peers record findings and departures, and a peer that was down does so late. The first record counts.
    private static func withoutRepetitions(_ events: [Event], history: HistoryDocument?) -> [Event] {
        let leaders: [HistoryEntry] = history?.entries.filter { $0.event == .leads } ?? []
        let explainedTerms: Set<UInt64> = Set(
            zip(leaders, leaders.dropFirst()).filter { $1.outcome != nil }.map(\.0.term))
        let listedGaps: Set<GapEnd> = Set((history?.missedSlots ?? []).map { GapEnd(index: $0.index, at: $0.at) })
        var seen: Set<[JSONValue?]> = []
        var lastShown: [String: Int64] = [:]
        return events.sorted { $0.item.time < $1.item.time }.filter { event in
            let details: [String: JSONValue] = event.document.details
            switch event.document.type {
            case .finding:
                guard seen.insert([details["episode"], details["state"]]).inserted else { return false }
                // A cause that several peers share has an episode for each, with one text.
                if let last = lastShown[event.item.text], event.item.time - last < sameFindingInterval { return false }
                lastShown[event.item.text] = event.item.time
                return true
            case .departure:
                return !explainedTerms.contains(event.document.number("term") ?? 0)
                    && seen.insert([details["group"], details["term"], details["hand_over"]]).inserted
            case .gap:
                return !listedGaps.contains(GapEnd(index: event.document.number("index") ?? 0, at: event.document.at))
            default: return true
            }
        }
    }

    // MARK: - Order

    private static func ordered(_ ofHistory: [Item], _ events: [Event]) -> [Item] {
        // The log overrides the clocks: an entry is never earlier than its predecessor in the same term.
        var (term, latest): (UInt64, Int64) = (0, .min)
        let entries: [(item: Item, time: Int64)] = ofHistory.filter { $0.index != nil }
            .sorted { ($0.index ?? 0, $0.time) < ($1.index ?? 0, $1.time) }
            .map { item in
                if item.term != term { (term, latest) = (item.term, .min) }
                latest = max(latest, item.time)
                return (item, latest)
            }
        let others: [Item] = ofHistory.filter { $0.index == nil } + events.filter(\.hasTerm).map(\.item)
        let byTerm: [Item] = (entries + others.map { ($0, $0.time) })
            .sorted { ($0.item.term, $0.time) < ($1.item.term, $1.time) }.map(\.item)
        var items: [Item] = byTerm.merged(with: events.filter { !$0.hasTerm }.map(\.item))
        // An event without a term gets the one that the region had reached.
        for index in items.indices.dropFirst() { items[index].term = max(items[index].term, items[index - 1].term) }
        return items
    }
}

private func corrected(_ time: UTCInstant, _ offset: Double) -> UTCInstant {
    // Clamp the offset, so that the conversion and the subtraction cannot overflow.
    let span: Double = Double(UTCInstant.range.upperBound - UTCInstant.range.lowerBound)
    let offset: Int64 = Int64(min(max(offset.rounded(), -span), span))
    return UTCInstant(unixMilliseconds: time.unixMilliseconds - offset)
}

extension UTCInstant {
    fileprivate static let distantPast: UTCInstant = UTCInstant(unixMilliseconds: range.lowerBound)
}

extension EventDocument {
    fileprivate func number(_ key: String) -> UInt64? {
        if case .integer(let number)? = details[key], number > 0 { UInt64(number) } else { nil }
    }

    fileprivate var repeatsHistory: Bool {
        switch type {
        case .region: details["conflict"] == nil
        case .maintenance: true
        case .transfer: details["operation"] != nil
        default: false
        }
    }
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
    /// Gets each peer's timeline with `fetch`, and adds a note for each peer that returns none.
    func timeline(history: KnownHistory?, since: UTCInstant? = nil, fetch: (PeerTarget) throws -> TimelineDocument)
        -> RegionTimeline
    {
        var notes: [String] = []
        let timelines: [RegionTimeline.PeerTimeline] = peers.compactMap { peer in
            guard let id = peer.id else { return nil }
            guard let answer = peer.report.answer else {
                notes.append("peer \(id) does not answer: \(peer.failureText)")
                return nil
            }
            do {
                let document: TimelineDocument = try fetch(peer.report.target)
                if let problem = document.problem {
                    notes.append(
                        "peer \(id) will lose its latest events when it stops: \(printable(problem, limit: 400))")
                }
                let clock: Incident.ClockOffset = Incident.ClockOffset(
                    region: name, peer: id, offset: answer.clockOffset, uncertainty: answer.roundTrip.value / 2)
                return RegionTimeline.PeerTimeline(peer: id, clock: clock, document: document)
            } catch PeerFailure.httpError(status: 404, _, _) {
                notes.append("peer \(id) keeps no timeline: upgrade its prodha")
            } catch {
                notes.append("peer \(id) returned no timeline")
            }
            return nil
        }
        return RegionTimeline(region: name, peers: timelines, history: history, since: since, notes: notes)
    }
}
