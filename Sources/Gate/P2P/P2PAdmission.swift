// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOCore

/// Decides whether the gate accepts a connection from outside. The group's other gates and the configured peers have
/// places of their own, so strangers cannot keep them out, however many links they hold.
struct P2PAdmission {
    let maxLinks: Int
    let maxLinksPerAddress: Int
    /// By IP address.
    private let reserved: [String: Int]

    /// - Parameter knownHosts: one for each member and each configured peer. Those that are names get no places.
    init(_ settings: NodeosSettings.P2P, knownHosts: [String]) {
        maxLinks = settings.maxLinks
        maxLinksPerAddress = settings.maxLinksPerAddress
        let addresses = knownHosts.compactMap { try? SocketAddress(ipAddress: $0, port: 0).plainHost }
        // Whoever listens on any IPv4 loopback address connects from 127.0.0.1.
        reserved = Dictionary(
            addresses.map { ($0.hasPrefix("127.") ? "127.0.0.1" : $0, NodeosSettings.P2P.reservedPlaces) },
            uniquingKeysWith: +)
    }

    /// Why a connection from `host` is refused; nil if it is accepted.
    /// - Parameters:
    ///   - linked: the host of each link that was accepted before and still exists.
    ///   - admitsStrangers: false for `group_listen`.
    func refusal(of host: String, linked: [String], admitsStrangers: Bool) -> String? {
        // The links of each host beyond its own places. Negative if some of those are free.
        var excess = reserved.mapValues { -$0 }
        for host in linked { excess[host, default: 0] += 1 }
        let own = excess[host, default: 0]
        if own < 0 { return nil }
        guard admitsStrangers else { return "nodeos.p2p.group_listen is for the group and nodeos.p2p.peers only" }
        guard excess.values.reduce(0, { $0 + max($1, 0) }) < maxLinks else { return "all \(maxLinks) links are taken" }
        return own < maxLinksPerAddress ? nil : "it has \(maxLinksPerAddress) links already"
    }
}
