// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// Formats the output of `prodha log`, one page at a time. Columns have fixed widths, because later pages are unknown.
public struct LogReport: Sendable {
    private let report: Report<LogReport>
    private var needsHeader = true

    public init(_ report: Report<LogReport>) { self.report = report }

    public mutating func text(_ entries: [LogEntryDocument]) -> String {
        var text = ""
        if needsHeader, report.format == .table { text = report.style.dim("    index  term  what") + "\n" }
        if needsHeader, report.format == .tsv { text = tsvRow(Self.tsvNames + GivenUpRegion.tsvNames) }
        needsHeader = false
        for entry in entries {
            text += report.format.streamed(
                table: line(entry), document: Tree(encoding: entry), tsv: tsvRow(entry.tsvFields))
        }
        return text
    }

    private func line(_ entry: LogEntryDocument) -> String {
        func padded(_ number: UInt64, _ width: Int) -> String { spaces(width - String(number).count) + String(number) }
        let head = padded(entry.index, 9) + " " + padded(entry.term, 5) + "  "
        let room = report.width - head.count
        let wraps = room > 10 && report.width != Terminal.unlimited
        guard wraps else { return [head + entry.text()].printedLines }
        let forms = [entry.text()] + entry.shortTexts
        return hanging(head, wrapped(forms.first { $0.count <= room } ?? forms[0], width: room), within: report.width)
            .printedLines
    }

    private static let tsvNames = [
        "index", "term", "kind", "size", "block_num", "block_id", "producer", "timestamp", "epoch", "state", "paused",
        "event", "peer", "at", "operation", "who", "from", "reason", "outcome",
    ]
}

extension LogEntryDocument {
    /// For a narrow terminal: a block without the first half of its id, which repeats the height, and then also without its size.
    fileprivate var shortTexts: [String] {
        guard let block else { return [] }
        let text = "\(Self.name(of: block, digits: 8)) \(block.timestamp)"
        return ["\(text) \(size) B", text]
    }

    private static func name(of block: Block, digits: Int = 16) -> String {
        "block \(block.number) \(printable(String(block.id.prefix(16).suffix(digits)), limit: 16)) \(printable(block.producer, limit: 13))"
    }

    /// Describes the entry in one line.
    func text() -> String {
        if let block { return "\(Self.name(of: block)) \(block.timestamp) \(size) B" }
        if let region {
            let base = region.base.map { ", from block \($0)" } ?? ""
            let state = printable(region.state.rawValue, limit: 20) + (region.paused ? ", paused" : "")
            let act = region.act.map { " " + $0.attribution() } ?? ""
            let givenUp = region.givenUp.map { "; " + $0.text } ?? ""
            return "region \(state) (epoch \(region.epoch))\(base)\(act)\(givenUp)"
        }
        if let operation {
            let act =
                operation.act.map { " " + $0.attribution() } ?? " at \(operation.at)"
            let outcome = operation.outcome.map { ": " + printable($0) } ?? ""
            let entry = HistoryEntry(
                index: index, term: term, epoch: 0, at: nil, event: operation.event, peer: operation.peer)
            return entry.what + outcome + act
        }
        if let settings {
            let noun = settings.producers == "several" ? "producers" : "producer"
            return
                "settings: group \(printable(settings.group, limit: 32)), \(printable(settings.producers, limit: 10)) \(noun)"
                + (settings.chain.map { ", chain \(printable($0, limit: 64))" } ?? "")
        }
        return "\(printable(kind.rawValue, limit: 20)), \(size) B"
    }

    fileprivate var tsvFields: TSVRow {
        let act = region?.act ?? operation?.act
        let time = operation?.at ?? region?.act?.at
        let operationID = act?.operation ?? operation?.ends
        return [
            index, term, kind, size, block?.number, block?.id, block?.producer, block?.timestamp, region?.epoch,
            region?.state.rawValue, region?.paused, operation?.event, operation?.peer, time, operationID, act?.who,
            act?.from,
            act?.reason, operation?.outcome,
        ] + GivenUpRegion.tsvFields(region?.givenUp)
    }
}
