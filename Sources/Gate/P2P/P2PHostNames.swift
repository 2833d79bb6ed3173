// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Transport
import Vocabulary

/// The IP addresses of the members and peers that are given by name, for which the gate reserves places. The gate may
/// never dial such a host, so it looks the names up by itself. Confined to the gate's event loop.
final class P2PHostNames {
    private struct Results {
        var addresses: [String: [String]] = [:]
        /// Look-ups of the current round that have not ended.
        var pending = 0
    }

    private let names: [String]
    private let results = NIOLockedValueBox(Results())
    /// A thread of its own, because a look-up blocks for as long as the name service takes.
    private var thread: NIOThreadPool?
    private var nextRound = NIODeadline.distantPast

    init(hosts: [String]) { names = hosts.filter { (try? SocketAddress(ipAddress: $0, port: 0)) == nil } }

    /// By name. A name keeps its last addresses while the name service fails.
    var addresses: [String: [String]] { results.withLockedValue { $0.addresses } }

    /// Begins a round of look-ups if one is due and the last one has ended.
    func refresh(at now: NIODeadline, every interval: Duration) {
        guard !names.isEmpty, now >= nextRound, results.withLockedValue({ $0.pending == 0 }) else { return }
        nextRound = now + TimeAmount(interval)
        results.withLockedValue { $0.pending = names.count }
        if thread == nil {
            thread = NIOThreadPool(numberOfThreads: 1)
            thread?.start()
        }
        for name in names {
            thread?.submit { [results] state in
                guard case .active = state else { return }
                let found = try? HostPort(host: name, port: 0).lookUp().map(\.plainHost)
                results.withLockedValue {
                    $0.pending -= 1
                    if let found { $0.addresses[name] = found }
                }
            }
        }
    }

    /// Does not wait for a look-up that is under way.
    func stop() { thread?.shutdownGracefully { _ in } }
}
