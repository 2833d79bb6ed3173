// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// `prodha history`: one region's history, from its most up-to-date peer.
public struct RegionHistory: TreeValue, Hashable, Sendable {
    public var region: String?
    /// The id of the peer that supplied it.
    public var peerID: Int?
    public var entries: [HistoryEntry]
    /// Why the history is missing or may be incomplete.
    public var note: String?
    /// The peers rejected the token.
    public var isDenied = false

    public var document: Tree { ["name": region, "told_by": peerID, "note": note, "entries": Tree(encoding: entries)] }
}

extension ClusterClient {
    func history(of peer: PeerView) -> HistoryDocument? {
        try? document(Endpoints.history, of: peer.report.target)
    }

    /// - Parameter regionName: nil selects all regions.
    public func histories(region regionName: String?, _ selection: HistorySelection = HistorySelection())
        throws(CommandError) -> [RegionHistory]
    {
        let view = clusterView()
        return try view.regions(named: regionName).map { region in
            guard let (known, peer) = region.history(fetch: history(of:)) else {
                return RegionHistory(
                    region: region.name, peerID: nil, entries: [], note: region.synopsis, isDenied: view.isDenied)
            }
            let doubt =
                peer.isLeader ? [] : ["as \(peer.name) has it, which does not lead: what is newest may be missing"]
            let notes = doubt + selection.notes(about: known)
            return RegionHistory(
                region: region.name, peerID: peer.id, entries: selection.entries(of: known),
                note: notes.isEmpty ? nil : notes.joined(separator: "; "))
        }
    }
}

/// `--since` and `--limit` of `prodha history`.
public struct HistorySelection: Sendable {
    var since: UTCInstant?
    var limit: Int?

    public init(lastSeconds: Int64? = nil, limit: Int? = nil) {
        since = lastSeconds.map { UTCInstant(unixMilliseconds: UTCInstant.now.unixMilliseconds - $0 * 1000) }
        self.limit = limit
    }

    func entries(of history: KnownHistory) -> [HistoryEntry] {
        let recent = history.document.all.filter { entry in
            since.map { since in entry.at.map { $0 >= since } ?? false } ?? true
        }
        return recent.suffix(limit ?? .max)
    }

    /// What is missing of the time that was asked for.
    func notes(about history: KnownHistory) -> [String] {
        history.horizons.filter { horizon in since.map { $0 < horizon.start } ?? false }.map(\.text)
    }
}

extension Report<RegionHistory> {
    public func text(_ histories: [RegionHistory]) -> String {
        format.text(
            table: histories.map(table).joined(separator: "\n"), document: ["schema_version": 1, "regions": histories],
            tsv: tsv(histories))
    }

    private func table(_ history: RegionHistory) -> String {
        var lines = wrapped("\(history.region ?? "the group"):", width: width).map(style.bold)
        if let note = history.note { lines += warningLines(note) }
        if history.entries.isEmpty, history.note == nil { lines.append("nothing has happened") }
        let listing = Listing(
            titles: ["time", "term", "epoch", "what", "result", "took", "who", "reason"],
            numbers: [1, 2, 5], expendable: [5, 2, 1],
            rows: history.entries.map { entry in
                [
                    entry.at?.description ?? "-", String(entry.term), entry.epoch.description, entry.what,
                    entry.resultText, entry.durationMS.map { span($0.value) } ?? "", entry.requester,
                    printable(entry.act?.reason ?? ""),
                ]
            }, width: width)
        if !history.entries.isEmpty { lines += listing.lines(style) }
        return lines.printedLines
    }

    private func tsv(_ histories: [RegionHistory]) -> String {
        let header = [
            "region", "index", "term", "epoch", "at", "event", "peer", "base", "result", "outcome", "duration_ms",
            "operation", "who", "from", "reason",
        ]
        let rows = histories.flatMap { history in
            history.entries.map { entry -> TSVRow in
                [
                    history.region, entry.index, entry.term, entry.epoch, entry.at, entry.event, entry.peer, entry.base,
                    entry.result, entry.outcome, entry.durationMS.map { Int64($0.value) }, entry.act?.operation,
                    entry.act?.who, entry.act?.from, entry.act?.reason,
                ] + GivenUpRegion.tsvFields(entry.givenUp)
            }
        }
        return tsvTable(header + GivenUpRegion.tsvNames, rows)
    }
}

extension HistoryEntry {
    var what: String {
        let peer = peer.map { "peer \($0)" } ?? "?"
        switch event {
        case .leads: return "\(peer) leads"
        case .transfer: return "transfer to \(peer)"
        case .transferFailed: return "transfer failed"
        case .maintenanceOn: return "maintenance of \(peer) begins"
        case .maintenanceOff: return "maintenance of \(peer) ends"
        case .active: return "active" + (base.map { " from block \($0)" } ?? "")
        case .confirm: return "no other region is active"
        case .failover: return "failover" + (about.map { ", \(printable($0))" } ?? "")
        case .missedSlots: return "\(about.map { printable($0, limit: 40) } ?? "time slots") without a block"
        case .leftBehind: return "superseded" + (about.map { ": \(printable($0))" } ?? "")
        case .memberAdded: return "\(peer) joins"
        case .memberVotes: return "\(peer) has a vote"
        case .memberChanged: return "\(peer) has another address, site or witness"
        case .configuration: return printable(about ?? "configuration")
        case .memberRemoved: return "\(peer) is removed"
        case .memberReleased: return "\(peer) may stop"
        default: return printable(event.rawValue, limit: 40)
        }
    }

    public var resultText: String {
        if event == .missedSlots { return printable(outcome ?? "", limit: 512) }
        let detail = outcome.map { ": \(printable($0, limit: 512))" } ?? ""
        switch result {
        case .done:
            return "done" + (givenUp.map { ": " + $0.text } ?? (event == .failover || event == .leads ? detail : ""))
        case .failed: return "failed" + detail
        default: return printable(result.rawValue, limit: 20)
        }
    }

    var requester: String {
        guard let act else { return "" }
        return printable([act.who, act.from].filter { !$0.isEmpty }.joined(separator: " from "), limit: 80)
    }
}

extension GivenUpRegion {
    static let tsvNames = [
        "given_up", "given_up_block_num", "given_up_block_id", "given_up_told_by", "given_up_source", "given_up_age_ms",
    ]

    static func tsvFields(_ region: GivenUpRegion?) -> TSVRow {
        let known = region?.known
        let age = known.map { Int64($0.ageMS.value) }
        return [
            region?.region, known?.block.blockNum, known?.block.blockID, known?.toldBy, known?.source.rawValue, age,
        ]
    }
}
