// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// The peers' rows in `prodha status`. All regions share one `Listing`, so that their columns line up.
struct StatusTable {
    private let listing: Listing
    private let width: Int

    init(_ regions: [RegionView], width: Int) {
        let rows = regions.flatMap { region in region.peers.map { Self.row($0, region) } }
        // The first column marks the leader and the failed peers, and has no title.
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

    /// False on a narrow terminal.
    var showsVersions: Bool { listing.shows("version") }

    func header(_ style: Style) -> String { listing.header(style) }

    /// - Parameter isDetailed: adds the remarks below the row.
    func lines(_ peer: PeerView, _ region: RegionView, _ style: Style, isDetailed: Bool) -> [String] {
        let row = Self.row(peer, region)
        guard let status = peer.status else {
            return listing.lines(of: row, endingIn: peer.failureText).map(style.red)
        }
        let isBehind = (peer.lag ?? 0) > ClusterView.maxLag
        let paint = peer.isLeader ? style.bold : isBehind ? style.yellow : { $0 }
        guard isDetailed else { return listing.lines(of: row).map(paint) }
        let problem =
            status.nodeos?.problem.map { remark("nodeos: \(printable($0, limit: Finding.longest))").map(style.yellow) }
            ?? []
        return listing.lines(of: row).map(paint) + problem + finality(status, style)
    }

    /// With Savanna: the finalizer keys that the peer's nodeos votes with, and how many blocks are not final.
    private func finality(_ status: StatusDocument, _ style: Style) -> [String] {
        guard let nodeos = status.nodeos, !nodeos.finalizers.isEmpty else { return [] }
        var parts = nodeos.finalizers.map { finalizer in
            "votes as \(printable(finalizer.publicKey, limit: 20)), last for block \(finalizer.lastVoteBlockNum), "
                + "\(span(finalizer.lastVoteMS.value)) ago"
        }
        if let head = nodeos.head?.blockNum, let last = nodeos.lastIrreversibleBlockNum, head >= last {
            parts.append("finality is \(counted(Int(head - last), "block")) from the head")
        }
        if let activation = nodeos.finalizerActivation {
            let place = activation.transactionID.map { " by transaction \(printable($0, limit: 64))" } ?? ""
            // A follower's key waits until its peer leads, which is no news.
            if activation.state != .waiting {
                parts.append(
                    "its key is \(activation.state == .active ? "activated" : activation.state.rawValue)\(place)")
            }
            if let problem = activation.problem { parts.append(printable(problem, limit: Finding.longest)) }
        }
        return remark(parts.joined(separator: "; ")).map(style.dim)
    }

    /// Lines below the row of a peer.
    private func remark(_ text: String) -> [String] {
        hanging(spaces(4), wrapped(text, width: max(4, width - 4), indent: 2), within: width)
    }
}
