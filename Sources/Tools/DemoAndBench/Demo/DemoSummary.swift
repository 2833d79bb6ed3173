// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// The lines that remain on the screen when the demonstration is over.
struct DemoSummary: Sendable {
    let state: DemoState
    /// Nil if the logs were not compared.
    let verdict: ChainAudit.Verdict?
    let took: Duration
    /// The working directory, if it is kept.
    var keptIn: String?

    var isGood: Bool { verdict?.isGood == true && state.forks.isEmpty }

    var lines: [ScreenLine] {
        let title =
            "prodha demo: \(took.tenths), \(state.size)\(state.hasNodeos ? " with a nodeos each" : "")"
        var lines = [ScreenLine(title, .strong)]
        func row(_ label: String, _ text: String, _ style: TextStyle = .plain) {
            var line = ScreenLine("  " + label.left(23), .faint)
            line.add(text, style)
            lines.append(line)
        }
        /// Adds a row with the number of faulty heights, and the first five.
        func row(_ label: String, _ heights: [UInt32], _ more: String = "", isShownEmpty: Bool = false) {
            guard isShownEmpty || !heights.isEmpty else { return }
            let some = heights.prefix(5).map { "\($0)" }.joined(separator: ", ") + (heights.count > 5 ? ", ..." : "")
            row(label, "\(heights.count)\(more)\(heights.isEmpty ? "" : ": " + some)", heights.isEmpty ? .good : .bad)
        }

        let range = state.firstBlock.flatMap { first in state.head.map { " (heights \(first.number) to \($0))" } }
        row("blocks committed", "\(state.blocks)\(state.turns == nil ? range ?? "" : "")")
        if state.hasNodeos {
            row("made by", state.ids.map { "peer \($0): \(state.made[$0] ?? 0)" }.joined(separator: ", "))
        }
        if let turns = state.turns {
            row("by other producers", "\(state.blocksOfOthers)")
            row(
                "turns of \(DemoTurns.own)",
                "\(turns.finished), with \(turns.finishedBlocks) of \(turns.finished * DemoTurns.length) blocks")
        } else if state.hasNodeos {
            let checked = verdict?.transactions
            row(
                "transactions promised",
                "\(state.transactions)" + (checked.map { ", \($0.found) of \($0.checked) found in the chain" } ?? ""),
                checked.map { $0.found == $0.checked ? .good : .bad } ?? .plain)
        }
        row("leaders killed", "\(state.leadersKilled)")
        if let median = state.gaps.median, let longest = state.gaps.max() {
            row("no block for", "median \(median.hundredths), longest \(longest.hundredths) around a leader's death")
        }
        for done in state.switches {
            row("\(done.kind.rawValue) switch", done.text, done.kind == .planned && done.orphaned > 0 ? .bad : .plain)
        }
        row(
            "longest gap at all",
            "\(state.longestGap.hundredths); a block is due every \(state.grid.interval.hundredths)")
        let slots = state.firstBlock.flatMap { first in state.lastSlot.map { $0 - first.slot + 1 } } ?? 0
        row("slots missed", "\(state.missedSlots(at: took)) of \(slots)")
        if state.hasNodeos { row("forks seen outside", state.forks.sorted(), isShownEmpty: true) }
        if let verdict {
            row(
                "heights with two ids", verdict.heightsWithTwoIDs,
                " of \(verdict.heights), in the logs of \(peerNames(verdict.peersRead))", isShownEmpty: true)
            if let nodeos = verdict.nodeos {
                row(
                    "", nodeos.heightsWithTwoIDs,
                    " of \(nodeos.heights), in the chains of all \(nodeos.chains) nodeos", isShownEmpty: true)
                row("not in every nodeos", nodeos.missing)
                row("dropped by the chain", nodeos.dropped)
            }
            row("acknowledged, lost", verdict.missing, isShownEmpty: true)
            if verdict.reportedOrphaned > 0 { row("reported as lost", counted(verdict.reportedOrphaned, "block")) }
            row("not in the chain", verdict.unchained, " acknowledged")
            row("reported lost, but not", verdict.falselyReported)
            if verdict.unchecked > 0 {
                row("not checked", "\(counted(verdict.unchecked, "block")), older than every log")
            }
            for server in verdict.unread { row("could not be read", "the blocks of \(server.name)", .bad) }
        } else {
            row("heights with two ids", "not checked: stopped before the logs were compared", .bad)
        }
        if let keptIn { row("data and logs", keptIn) }
        return lines
    }
}
