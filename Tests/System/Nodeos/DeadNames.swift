// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation

@testable import Harness

/// Gives each peer names of other nodes whose look-ups never end, and lets it reach its nodeos and the other nodes by name.
///
/// glibc opens the file in `HOSTALIASES` before it asks a name server for a name without a dot (hostname(7)). That file is
/// a pipe that nobody writes to. `localhost` comes from /etc/hosts, and does not get so far.
enum DeadNames {
    private static let names = (1...8).map { "dead-\($0)" }

    static func environment(of peer: Peer) -> [String: String] { ["HOSTALIASES": pipe(of: peer)] }

    private static func pipe(of peer: Peer) -> String { peer.directory.appending(path: "aliases").path }

    /// Call this before the peers start, and after other changes of their addresses.
    static func insert(into chain: GuardedChain) throws {
        func named(_ address: JSON?) -> JSON? {
            address?.string.map { .string($0.replacing("127.0.0.1", with: "localhost")) }
        }
        for peer in chain.cluster.peers {
            guard mkfifo(pipe(of: peer), 0o600) == 0 else { throw CannotStart(description: "mkfifo: errno \(errno)") }
            try peer.edit { document in
                let nodes = document["nodeos.p2p.peers"]?.array ?? []
                document["nodeos.p2p.peers"] = .array(names.map { .string("\($0):9876") } + nodes.compactMap(named))
                document["nodeos.http"] = named(document["nodeos.http"])
            }
        }
    }

    /// Fails on a system where these names fail at once, and so test nothing.
    static func haveHung(in chain: GuardedChain) async throws {
        for peer in chain.cluster.peers { try await peer.says("no answer to the look-up") }
    }
}
