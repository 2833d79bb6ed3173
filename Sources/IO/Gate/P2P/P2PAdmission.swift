// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOCore
import Networking
import Vocabulary

/// Decides whether the gate accepts a connection from outside. The group's other gates and the configured peers have
/// places of their own, so unlisted nodes cannot keep them out, however many links they hold.
struct P2PAdmission {
    let maxLinks: Int
    let maxLinksPerAddress: Int
    /// For each address of a known host, the one that stands for that host.
    private var owners: [String: String] = [:]
    /// By the address that stands for the host.
    private var reserved: [String: Int] = [:]
    private var members: Set<String> = []

    /// - Parameter addresses: those of the members and peers that are given by name.
    init(_ settings: NodeosSettings.P2P, addresses: [String: [String]]) {
        maxLinks = settings.maxLinks
        maxLinksPerAddress = settings.maxLinksPerAddress
        for (index, host) in (settings.memberHosts + settings.peers.map(\.address.host)).enumerated() {
            let known = addresses[host] ?? (try? [SocketAddress(ipAddress: host, port: 0).plainHost]) ?? []
            // Whoever listens on any IPv4 loopback address connects from 127.0.0.1.
            let sources = known.map { $0.hasPrefix("127.") ? "127.0.0.1" : $0 }
            guard let owner = sources.compactMap({ owners[$0] }).first ?? sources.first else { continue }
            for source in sources where owners[source] == nil { owners[source] = owner }
            reserved[owner, default: 0] += NodeosSettings.P2P.reservedPlaces
            if index < settings.memberHosts.count { members.formUnion(sources) }
        }
    }

    enum Decision: Hashable {
        /// In a place of the group or of a configured peer.
        case reserved
        case unlisted
        case refused(String)
    }

    /// Decides about a connection from `host`.
    /// - Parameters:
    ///   - linked: the host of each link that was accepted before and still exists.
    ///   - admitsUnlisted: false for `group_listen`.
    func decision(on host: String, linked: [String], admitsUnlisted: Bool) -> Decision {
        guard admitsUnlisted || members.contains(host) else {
            return .refused("nodeos.p2p.group_listen is for the group only")
        }
        // The links of each host beyond its own places. Negative if some of those are free.
        var excess = reserved.mapValues { -$0 }
        for host in linked { excess[owners[host] ?? host, default: 0] += 1 }
        let own = excess[owners[host] ?? host, default: 0]
        if own < 0 { return .reserved }
        guard admitsUnlisted else { return .refused("its places at nodeos.p2p.group_listen are taken") }
        guard excess.values.reduce(0, { $0 + max($1, 0) }) < maxLinks else {
            return .refused("all \(maxLinks) links are taken")
        }
        return own < maxLinksPerAddress ? .unlisted : .refused("it has \(maxLinksPerAddress) links already")
    }
}
