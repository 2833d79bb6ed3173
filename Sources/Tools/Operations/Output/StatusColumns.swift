// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import CommandKit
import Vocabulary

/// The columns of `prodha status`: those of `StatusDocument`, and those that need more than one peer's own answer.
extension StatusColumn where Row == (peer: PeerView, region: RegionView) {
    static let all: [Self] =
        identity + StatusDocument.columns.flatMap { [$0.within { $0.peer.status }] + derived[$0.name, default: []] }
    static let shown = all.filter { $0.title != nil }

    private static let identity: [Self] = [
        .init("region") { $0.region.name },
        .init("id", title: "id", isNumber: true, cell: { $0.peer.id?.description ?? "?" }, value: { $0.peer.id }),
        .init("api", title: "api", dropOrder: 11, cell: { $0.peer.apiText }, value: { $0.peer.api }),
        .init("answered") { $0.peer.status != nil },
        .init("leader") { $0.peer.isLeader },
        .init("role", title: "role", cell: { $0.peer.roleText }, value: { $0.peer.status?.raft.role }),
    ]

    /// Keyed by the column of `StatusDocument` that they follow.
    private static let derived: [String: [Self]] = [
        "applied_index": [.init("lag", title: "lag", isNumber: true, dropOrder: 10) { $0.peer.lag }],
        "head_block_id": [
            .init(
                "links_up", title: "links", isNumber: true, dropOrder: 3,
                cell: { row in row.peer.linksUp.map { "\($0)/\(row.peer.linksTotal ?? 0)" } },
                value: { $0.peer.linksUp }),
            .init("links_total") { $0.peer.linksTotal },
        ],
        "uptime_ms": [
            .init("round_trip_ms") { $0.peer.report.answer?.roundTrip },
            .init("error") { $0.peer.report.failure?.name },
            .init("error_message") { $0.peer.failureText },
        ],
        "nodeos_head_block_num": [
            .init("known_age_ms") { $0.peer.lastKnown?.age },
            .init("known_from") { $0.peer.lastKnown?.from },
        ],
        "switch": [
            .init("region_ready") { $0.region.readiness?.isReady },
            .init("site") { $0.peer.site },
            .init("witness") { $0.peer.isWitness },
            .init("joining") { $0.peer.isJoining },
            .init(
                "nodeos_head_age_ms", title: "age", isNumber: true, dropOrder: 9,
                cell: { $0.peer.status?.liveChain?.headAgeMS.map { span($0.value) } ?? "" },
                value: { $0.peer.status?.liveChain?.headAgeMS }),
            .init(
                "nodeos_version", title: "release", dropOrder: 8,
                cell: { printable($0.peer.status?.liveChain?.version ?? "", limit: 20) },
                value: { $0.peer.status?.liveChain?.version }),
            .init(
                "ready", title: "state", cell: { $0.peer.status == nil ? nil : $0.region.readinessText(of: $0.peer) },
                value: { $0.region.isReady($0.peer) }),
            .init("failed_check") { $0.region.results(of: $0.peer).obstacle?.check.name },
        ],
    ]

    /// The text in the table. A peer that did not answer has empty cells.
    func cell(_ peer: PeerView, _ region: RegionView) -> String {
        guard let value = cell((peer, region)) else { return peer.status == nil ? "" : "-" }
        return (value as? Milliseconds).map { span($0.value) } ?? value.description
    }
}

extension ClusterView {
    /// One line per peer below a line of names, nothing cut, for scripts. A field without a value is empty.
    public var tsv: String {
        let rows = regions.flatMap { region in
            region.peers.map { peer in StatusColumn.all.map { $0.value((peer, region))?.description ?? "" } }
        }
        return ([StatusColumn.all.map(\.name)] + rows).map(tsvRow).joined()
    }
}

extension PeerView {
    fileprivate var roleText: String? {
        status.map { isJoining ? "joining" : printable($0.raft.role.rawValue, limit: 16) }
    }

    /// Explains why the peer gave no status; empty if it did.
    var failureText: String {
        guard let failure = report.failure else { return "" }
        var text = printable(failure.message, limit: Finding.longest)
        if case .httpError(_, _, let message) = failure, !message.isEmpty {
            text += ": " + printable(message, limit: Finding.longest)
        }
        if text.hasSuffix(".") { text.removeLast() }
        if isJoining { text += "; it is joining, and has no vote yet" }
        if !heardBy.isEmpty {
            text += "; \(peerNames(heardBy)) heard it \(span(lastHeard?.value ?? 0)) ago"
        } else if let lastHeard {
            // A status is a sign of life, too.
            text += "; last heard \(span(min(lastHeard, lastKnown?.age ?? lastHeard).value)) ago"
        }
        if let lastKnown { text += "; \(span(lastKnown.age.value)) ago it said: \(lastKnown.text)" }
        return text
    }
}
