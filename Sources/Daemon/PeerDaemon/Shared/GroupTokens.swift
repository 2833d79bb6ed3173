// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOCore
import Networking
import Vocabulary

/// The tokens of the shared configuration, by their hashes.
struct GroupTokens: Sendable {
    private var callers: [String: Access.Caller] = [:]
    private var revoked: Set<String> = []
    private var roots: [String: Access.Caller] = [:]
    /// The machines of all regions.
    private var machines: [HostPort] = []

    init() {}

    init(_ shared: SharedConfiguration, in configuration: Configuration) {
        machines =
            configuration.presentPeers.map(\.address) + configuration.otherRegions.flatMap(\.peers).map(\.api.endpoint)
        for item in shared.items {
            switch item {
            case .token(let hash, let name, .operating): callers[hash] = .operator(name: name)
            case .token(let hash, let name, .reading): callers[hash] = .reader(name: name)
            case .token(let hash, _, .revoked): revoked.insert(hash)
            case .rootToken(let peer, let hash):
                let isRemoved: Bool =
                    shared.peers(of: peer.region).contains { $0.id == peer.id && $0.place == nil }
                    || peer.region != configuration.regionName
                        && !configuration.regions.contains { $0.name == peer.region }
                if !isRemoved { roots[hash] = .operator(name: "root at \(peer)") }
            case .setting, .region, .peer: break
            }
        }
    }

    /// A look-up by the hash reveals nothing of a token through its timing.
    /// - Parameter ofFiles: who has the token according to this peer's files.
    func caller(with token: some Sequence<UInt8>, ofFiles: Access.Caller?) -> Access.Caller? {
        guard !callers.isEmpty || !revoked.isEmpty else { return ofFiles }
        let hash: String = tokenHash(token)
        return revoked.contains(hash) ? nil : ofFiles ?? callers[hash]
    }

    func root(withHash hash: String) -> Access.Caller? { roots[hash] }

    func isOfPeer(_ source: SocketAddress) -> Bool {
        machines.contains { NameResolver.shared.lastAddresses(of: $0).contains(where: source.isSameHost) }
    }
}
