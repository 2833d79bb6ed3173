// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import Raft
import Vocabulary

/// The nodes whose links have ended because their irreversible blocks differ from the local nodeos's.
struct P2PForkedNodes {
    /// A nodeos that dials in does not try again after such an end, so only this memory shows it.
    static let memory = Duration.seconds(600)
    /// Of the nodes that dial in, which may be anybody.
    private static let mostUnlisted = 8
    /// The gate dials a listed node at least every 5 s. After a much longer pause, that node has stopped or was restored.
    private static let longestPause = Duration.seconds(30)

    /// An entry of `nodeos.p2p.peers`, or the host of a node that has dialled in.
    private var nodes: [(name: String, isListed: Bool, since: Instant, at: Instant)] = []

    mutating func insert(_ name: String, isListed: Bool, at now: Instant) {
        let since = nodes.first { $0.name == name && now - $0.at < Self.longestPause }?.since ?? now
        nodes.removeAll { $0.name == name || now - $0.at >= Self.memory }
        if isListed || nodes.count(where: { !$0.isListed }) < Self.mostUnlisted {
            nodes.append((name, isListed, since, now))
        }
    }

    /// - Parameter linked: the nodes that have a lasting link again, because they were restored.
    func names(at now: Instant, besides linked: Set<String>) -> [String] {
        // A restored node may keep the link that it has dialled itself, so the gate's own need never last.
        nodes.filter { now - $0.at < ($0.isListed ? Self.longestPause : Self.memory) && !linked.contains($0.name) }
            .map(\.name).sorted()
    }

    /// For each listed node whose links still end so: from the first of them to the latest.
    func periods(at now: Instant) -> [String: ClosedRange<Instant>] {
        nodes.filter { $0.isListed && now - $0.at < Self.longestPause }.reduce(into: [:]) {
            $0[$1.name] = min($1.since, $1.at)...$1.at
        }
    }
}

extension P2PLink {
    /// nodeos finds a fork in the first handshakes.
    var isLasting: Bool { upSince.map { .now() - $0 > .seconds(3) } ?? false }

    /// How `P2PForkedNodes` calls the other node. The port of one that dials in differs each time.
    var nodeName: String {
        peer?.description ?? String(outsideAddress[..<(outsideAddress.lastIndex(of: ":") ?? outsideAddress.endIndex)])
    }
}
