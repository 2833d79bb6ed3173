// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOCore
import Networking
import Vocabulary

// Changes of the nodes that a running gate connects to.

extension NodeosSettings.P2P {
    /// The hosts for which the listeners reserve places.
    var hostsWithPlaces: [String] {
        listeners.isEmpty && groupListen == nil ? [] : memberHosts + peers.map(\.address.host)
    }

    /// By host, without those whose names have never resolved.
    var addressesOfHostsWithPlaces: [String: [String]] {
        hostsWithPlaces.reduce(into: [:]) { known, host in
            let addresses: [SocketAddress] = NameResolver.shared.lastAddresses(of: HostPort(host: host, port: 0))
            if !addresses.isEmpty { known[host] = addresses.map(\.plainHost) }
        }
    }

    func owner(ofHost host: String) -> NameResolver.Owner {
        host == node?.host || memberHosts.contains(host) ? .producer : .otherNode
    }
}

extension P2PGate {
    /// The gate may never dial a host for which it reserves places, so it has the resolver renew their addresses.
    func lookUpHostsWithPlaces(at now: NIODeadline) {
        guard now >= nextLookUp else { return }
        nextLookUp = now + TimeAmount(limits.lookUpInterval)
        for host in settings.hostsWithPlaces {
            _ = NameResolver.shared.addresses(
                of: HostPort(host: host, port: 0), owner: settings.owner(ofHost: host), on: eventLoop)
        }
    }

    func setPeers(_ endpoints: [P2PEndpoint], memberHosts: [String]) {
        guard endpoints != settings.peers || memberHosts != settings.memberHosts else { return }
        (settings.peers, settings.memberHosts) = (endpoints, memberHosts)
        nextLookUp = .distantPast
        let former = peers
        peers = endpoints.map { endpoint in
            former.first { $0.address == endpoint.address && $0.traffic == endpoint.traffic }
                ?? P2PGatePeer(endpoint, pause: RetryPause(limits.redialPause))
        }
        for peer in former where !peers.contains(where: { $0 === peer }) {
            if case .pausing(let timer) = peer.state { timer.cancel() }
            if let link = peer.link { end(link, reason: "it is no longer among the peers", by: nil) }
        }
        dialPeers()
    }

    func relink() {
        for link in links { end(link, reason: "nodeos is to ask for blocks again", by: nil) }
        dialAtOnce()
    }

    /// A listed node that has dialled in is dialled, too, so its link must end first. Unlisted nodes keep theirs: no
    /// head of theirs counts, and they might not connect again for 30 s.
    func askForHeads() {
        for link in links where !link.isUnlisted && link.outside?.isSilent(for: limits.currentFor) == true {
            // An orderly end would wait behind what TCP has not delivered, and the node would call the new link a duplicate.
            link.outside?.reset()
            end(link, reason: "it is silent, and the node's head is needed", by: nil)
        }
        dialAtOnce()
        sendReport()
    }

    /// An attempt that began while the network was down may not try again for a second.
    func dialAtOnce() {
        for peer in peers {
            switch peer.state {
            case .pausing(let timer): timer.cancel()
            case .dialling: break
            case .idle, .waitingForNodeos, .linked: continue
            }
            (peer.state, peer.pause) = (.idle, RetryPause(limits.redialPause))
        }
        dialPeers()
    }
}
