// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import HTTP
import NIOCore
import Vocabulary

/// `prodha log --incident`: the timelines of the regions, merged by time.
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
        public var region: String?

        var time: Int64 { at?.unixMilliseconds ?? .min }
    }

    /// How far a peer's clock is ahead of this machine's, in milliseconds.
    public struct ClockOffset: Hashable, Sendable {
        public var region: String?
        public var peer: Int
        public var offset: Double
        public var uncertainty: Double
    }

    /// The length of a time slot, in milliseconds.
    static let slot: Int64 = 500

    /// The default region comes first.
    public var regions: [String?]
    public var items: [Item]
    public var clocks: [ClockOffset]
    /// Describes the gaps in the timeline.
    public var notes: [String]
    /// From when on nothing is missing. Nil if nothing is missing at all, or if a source has not answered.
    public var completeSince: UTCInstant?

    /// Nothing is missing of the time that was asked for.
    public var isComplete: Bool { notes.isEmpty }

    init(_ timelines: [RegionTimeline]) {
        regions = timelines.map(\.name)
        items = timelines.reduce([]) { $0.merged(with: $1.items) }
        clocks = timelines.flatMap(\.clocks)
        notes = timelines.flatMap { timeline in
            timeline.notes.map { timelines.count > 1 ? "\(printable(timeline.name ?? "?", limit: 64)): \($0)" : $0 }
        }
        let lacksSource: Bool = timelines.contains { !$0.notes.isEmpty && $0.completeSince == nil }
        completeSince = lacksSource ? nil : timelines.compactMap(\.completeSince).max()
    }

    /// "peer 2" or "the log", and among several regions "east/2" or "east".
    fileprivate func source(_ peer: Int?, in region: String?) -> String {
        guard regions.count > 1 else { return peer.map { "peer \($0)" } ?? "the log" }
        return printable(region ?? "?", limit: 64) + (peer.map { "/\($0)" } ?? "")
    }
}

extension [Incident.Item] {
    /// Interleaves two lists by time, and keeps the order within each.
    func merged(with others: [Incident.Item]) -> [Incident.Item] {
        var rest: ArraySlice<(item: Incident.Item, time: Int64)> = others.withRisingTimes[...]
        var items: [Incident.Item] = []
        for (item, time) in withRisingTimes {
            while let next = rest.first, next.time < time { items.append(rest.removeFirst().item) }
            items.append(item)
        }
        return items + rest.map(\.item)
    }

    /// A leader that hung for an hour steps down from its term an hour after the next term began. Such an item counts as
    /// no later than those after it, or it would pull that hour's events before them.
    private var withRisingTimes: [(item: Incident.Item, time: Int64)] {
        var limit: Int64 = .max
        return reversed().map { item in
            if item.at != nil { limit = Swift.min(limit, item.time) }
            return (item, Swift.min(limit, item.time))
        }.reversed()
    }
}

extension ClusterClient {
    /// - Parameter name: nil selects all regions.
    public func incident(region name: String?, lastSeconds: Int64?, progress: (String) -> Void) throws(CommandError)
        -> Incident
    {
        let since = lastSeconds.map { UTCInstant(unixMilliseconds: UTCInstant.now.unixMilliseconds - $0 * 1000) }
        let view: ClusterView = name == nil ? clusterView() : clusterView(ofRegion: name)
        let regions: [RegionView] = try view.regions(named: name)
        progress("asking the peers for their timelines")
        let targets: [PeerTarget] = regions.flatMap(\.respondents).map(\.report.target)
        let requests: [PeerTarget: EventLoopFuture<HTTPAnswer>] = Dictionary(
            targets.map { ($0, send(Endpoints.timeline, to: $0)) }
        ) { first, _ in first }
        return Incident(
            regions.map { region in
                region.timeline(history: region.history(fetch: history(of:))?.history, since: since) { target in
                    try TimelineDocument(
                        json: wait(for: requests[target] ?? send(Endpoints.timeline, to: target)).successfulBody())
                }
            })
    }
}

extension Report<Incident> {
    public func text(_ incident: Incident) -> String {
        let rows: [TSVRow] = incident.items.map { [$0.at, $0.term, $0.index, $0.peer, $0.kind, $0.text, $0.region] }
        return format.text(
            table: table(incident), document: document(incident),
            tsv: tsvTable(["at", "term", "index", "peer", "kind", "what", "region"], rows))
    }

    private func document(_ incident: Incident) -> Tree {
        let clocks: [Tree] = incident.clocks.map {
            [
                "region": $0.region, "peer": $0.peer, "offset_ms": Milliseconds($0.offset),
                "uncertainty_ms": Milliseconds($0.uncertainty),
            ]
        }
        let items: [Tree] = incident.items.map {
            [
                "at": $0.at, "term": $0.term, "index": $0.index, "peer": $0.peer, "kind": $0.kind, "what": $0.text,
                "region": $0.region,
            ]
        }
        return [
            "schema_version": 1, "region": incident.regions.first ?? nil,
            "regions": incident.regions.compactMap(\.self), "clocks": clocks, "notes": incident.notes, "items": items,
            "complete": incident.isComplete, "complete_since": incident.completeSince,
        ]
    }

    private func table(_ incident: Incident) -> String {
        var lines: [String] = []
        let clocks = incident.clocks.map { clock in
            "\(incident.source(clock.peer, in: clock.region)) \(clock.offset < 0 ? "-" : "+")\(span(abs(clock.offset)))"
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
                        incident.source(item.peer, in: item.region), item.text,
                    ]
                }, width: width)
            lines += listing.lines(style)
        }
        return lines.printedLines
    }
}
