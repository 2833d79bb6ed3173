// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOCore
import Networking
import Vocabulary

/// The IP addresses of the members and peers that are given by name, for which the gate reserves places. The gate may
/// never dial such a host, so it looks the names up by itself. Confined to the gate's event loop.
final class P2PHostNames {
    /// By name. A name keeps its last addresses while the name service fails.
    private(set) var addresses: [String: [String]] = [:]
    private let settings: NodeosSettings.P2P
    private var nextRound = NIODeadline.distantPast

    init(_ settings: NodeosSettings.P2P) { self.settings = settings }

    /// Looks every name up again if that is due.
    func refresh(at now: NIODeadline, every interval: Duration, on eventLoop: any EventLoop) {
        guard now >= nextRound else { return }
        nextRound = now + TimeAmount(interval)
        for host in settings.hostsWithPlaces {
            let place = HostPort(host: host, port: 0)
            guard place.numeric == nil else { continue }
            NameResolver.shared.addresses(of: place, owner: settings.owner(ofHost: host), on: eventLoop)
                .assumeIsolated().whenSuccess { self.addresses[host] = $0.map(\.plainHost) }
        }
    }
}

extension NodeosSettings.P2P {
    func owner(ofHost host: String) -> NameResolver.Owner {
        host == node?.host || memberHosts.contains(host) ? .producer : .otherNode
    }
}
