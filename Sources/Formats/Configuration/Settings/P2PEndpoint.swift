// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// A p2p address and what its links carry: `host:port`, `host:port:blk` or `host:port:trx`.
public struct P2PEndpoint: Hashable, Sendable, CustomStringConvertible {
    /// The raw value is nodeos's suffix for such an address.
    public enum Traffic: String, Sendable, CaseIterable {
        case all = ""
        case blocks = ":blk"
        case transactions = ":trx"
    }

    public var address: HostPort
    public var traffic: Traffic

    public init(_ address: HostPort, traffic: Traffic = .all) {
        self.address = address
        self.traffic = traffic
    }

    public init(parsing text: String) throws(Malformed) {
        guard !text.hasSuffix("B/s") else {
            throw Malformed(
                "\(text.quoted): the gate has no rate cap", "put the cap on nodeos's p2p-listen-endpoint, for all links"
            )
        }
        traffic = [.blocks, .transactions].first { text.hasSuffix($0.rawValue) } ?? .all
        address = try HostPort(parsing: String(text.dropLast(traffic.rawValue.count)))
    }

    public var description: String { "\(address)\(traffic.rawValue)" }

    /// Merges the entries for one address, in the order of their first appearance. nodeos keeps one link to a node, so
    /// that link must carry whatever any of the entries asks for.
    public static func merged(_ endpoints: [P2PEndpoint]) -> [P2PEndpoint] {
        var result: [P2PEndpoint] = []
        var indices: [HostPort: Int] = [:]
        for endpoint in endpoints {
            guard let index = indices.add(result.count, for: endpoint.address.inUsualSpelling) else {
                result.append(endpoint)
                continue
            }
            if result[index].traffic != endpoint.traffic { result[index].traffic = .all }
        }
        return result
    }
}

extension HostPort {
    /// The same for all spellings of one name or address. Different loopback addresses stay different.
    package var inUsualSpelling: HostPort {
        HostPort(
            host: isLoopback && Host.isIPv4(host) ? host : isLoopback ? "127.0.0.1" : Host.canonical(host), port: port)
    }
}
