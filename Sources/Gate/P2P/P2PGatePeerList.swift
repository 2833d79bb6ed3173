// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration

// Changes of the nodes that a running gate connects to.

extension NodeosSettings.P2P {
    /// The hosts for which the listeners reserve places.
    var hostsWithPlaces: [String] {
        listeners.isEmpty && groupListen == nil ? [] : memberHosts + peers.map(\.address.host)
    }
}

extension P2PGate {
    func setPeers(_ endpoints: [P2PEndpoint], memberHosts: [String]) {
        guard endpoints != settings.peers || memberHosts != settings.memberHosts else { return }
        (settings.peers, settings.memberHosts) = (endpoints, memberHosts)
        names = P2PHostNames(settings)
        let former = peers
        peers = endpoints.map { endpoint in
            former.first { $0.address == endpoint.address && $0.traffic == endpoint.traffic }
                ?? P2PGatePeer(endpoint, pause: limits.redialPause.lowerBound)
        }
        for peer in former where !peers.contains(where: { $0 === peer }) {
            if case .pausing(let timer) = peer.state { timer.cancel() }
            if let link = peer.link { end(link, reason: "it is no longer among the peers", by: nil) }
        }
        dialPeers()
    }

    func relink() {
        for link in links { end(link, reason: "nodeos is to ask for blocks again", by: nil) }
        for peer in peers {
            guard case .pausing(let timer) = peer.state else { continue }
            timer.cancel()
            (peer.state, peer.pause) = (.idle, limits.redialPause.lowerBound)
        }
        dialPeers()
    }
}
