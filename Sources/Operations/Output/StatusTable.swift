// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API

/// Rows laid out below each other, the same columns for all regions.
struct StatusTable {
    private let listing: Listing
    private let width: Int

    init(_ regions: [RegionView], width: Int) {
        let rows = regions.flatMap { region in region.peers.map { Self.row($0, region) } }
        // The mark of the row comes first, and has no title.
        let columns = Array(StatusColumn.shown.enumerated())
        let numbers = columns.filter { $0.element.isNumber }.map { $0.offset + 1 }
        let expendable = columns.compactMap { place, column in column.dropOrder.map { (order: $0, place: place + 1) } }
        listing = Listing(
            titles: [""] + columns.map { $0.element.title ?? "" }, numbers: Set(numbers),
            expendable: expendable.sorted { $0.order < $1.order }.map(\.place), rows: rows, width: width, gaps: 1...2)
        self.width = width
    }

    private static func row(_ peer: PeerView, _ region: RegionView) -> [String] {
        [peer.status == nil ? "x" : peer.isLeader ? "*" : ""] + StatusColumn.shown.map { $0.cell(peer, region) }
    }

    func header(_ style: Style) -> String { listing.header(style) }

    /// The lines of one peer.
    func lines(_ peer: PeerView, _ region: RegionView, _ style: Style) -> [String] {
        let row = Self.row(peer, region)
        guard let status = peer.status else {
            return listing.lines(of: row, endingIn: peer.failureText).map { style.red(String($0.prefix(width))) }
        }
        let isBehind = (peer.lag ?? 0) > ClusterView.maxLag
        let paint = peer.isLeader ? style.bold : isBehind ? style.yellow : { $0 }
        return listing.lines(of: row).map { paint(String($0.prefix(width))) } + trouble(status, style)
            + finality(status, style)
    }

    /// What is wrong with its nodeos and what to do, below the row of a peer.
    private func trouble(_ status: StatusDocument, _ style: Style) -> [String] {
        guard let problem = status.nodeos?.problem else { return [] }
        return remark("nodeos: \(printable(problem))").map(style.yellow)
    }

    /// With which finalizer keys its nodeos votes, and how far the chain is from final there. Only with Savanna.
    private func finality(_ status: StatusDocument, _ style: Style) -> [String] {
        guard let nodeos = status.nodeos, let finalizers = nodeos.finalizers, !finalizers.isEmpty else { return [] }
        var parts = finalizers.map { finalizer in
            "votes as \(printable(finalizer.publicKey, limit: 20)), last for block \(finalizer.lastVoteBlockNum), "
                + "\(span(finalizer.lastVoteMS.value)) ago"
        }
        if let head = nodeos.head?.blockNum, let last = nodeos.lastIrreversibleBlockNum, head >= last {
            parts.append("\(head - last) blocks are not final")
        }
        if let activation = nodeos.finalizerActivation {
            let place = activation.transactionID.map { " by transaction \(printable($0, limit: 64))" } ?? ""
            parts.append("its key is \(activation.state == .active ? "activated" : activation.state.rawValue)\(place)")
            if let problem = activation.problem { parts.append(printable(problem)) }
        }
        return remark(parts.joined(separator: "; ")).map(style.dim)
    }

    /// Lines below the row of a peer.
    private func remark(_ text: String) -> [String] {
        let margin = String(repeating: " ", count: 4)
        return wrapped(text, width: max(10, width - margin.count), indent: 2).map {
            String((margin + $0).prefix(width))
        }
    }
}

/// Breaks text between words into lines of at most `width` characters; a longer word is broken too.
func wrapped(_ text: String, width: Int, indent: Int = 0) -> [String] {
    let margin = String(repeating: " ", count: indent)
    var lines: [String] = []
    var line = ""
    for part in text.split(separator: " ") {
        var word = String(part)
        if !line.isEmpty, line.count + 1 + word.count > width {
            lines.append(line)
            line = ""
        }
        let start = line.isEmpty ? (lines.isEmpty ? "" : margin) : line + " "
        while start.count + word.count > width, word.count > 1, line.isEmpty, width > indent + 1 {
            lines.append(margin + word.prefix(width - indent))
            word = String(word.dropFirst(width - indent))
        }
        line = (line.isEmpty ? (lines.isEmpty ? "" : margin) : line + " ") + word
    }
    return line.isEmpty && !lines.isEmpty ? lines : lines + [line]
}
