// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Vocabulary

/// Decides which nodes the p2p gate dials: the gates of the other peers, and the outside nodes. `nodeos.p2p.peers` of the
/// file has both, as they were when it was written.
struct MemberGates {
    struct Machine: Hashable {
        var peer: SharedConfiguration.PeerKey
        var host: String
    }

    /// Every place at which a peer is or was, as far as this process knows. Bounded by the changes of the group.
    private var known: Set<Machine> = []
    private var ports: [SharedConfiguration.PeerKey: Int] = [:]

    mutating func note(_ machines: [Machine]) { known.formUnion(machines) }

    mutating func note(gatePort: Int?, of peer: SharedConfiguration.PeerKey) { ports[peer] = gatePort }

    /// - Parameters:
    ///   - listed: the file's list. Its gates of former peers are left out.
    ///   - outside: the group's list, which replaces the file's outside nodes except for those on this machine.
    ///   - present: the peers of all regions.
    ///   - dialled: those of them whose gates are dialled even if the file lacks them.
    func peers(listed: [P2PEndpoint], outside: [P2PEndpoint]?, present: [Machine], dialled: [Machine]) -> [P2PEndpoint]
    {
        let kept: [P2PEndpoint] = listed.filter { entry in
            if present.contains(where: { isGate(entry.address, of: $0) }) { return true }
            return !known.contains { isGate(entry.address, of: $0) } && (outside == nil || entry.address.isLoopback)
        }
        let unlisted: [P2PEndpoint] = dialled.compactMap { machine in
            guard let port = ports[machine.peer], !kept.contains(where: { isGate($0.address, of: machine) }) else {
                return nil
            }
            return P2PEndpoint(HostPort(host: machine.host, port: port))
        }
        return P2PEndpoint.merged(kept + unlisted + (outside ?? []))
    }

    /// Without a reported port, the host decides, unless it is loopback, which all peers may share.
    private func isGate(_ address: HostPort, of machine: Machine) -> Bool {
        guard HostPort(host: machine.host, port: address.port).inUsualSpelling == address.inUsualSpelling else {
            return false
        }
        return ports[machine.peer].map { $0 == address.port } ?? !address.isLoopback
    }
}

extension Configuration {
    /// The machines of these peers of this region, and those of the other regions.
    func machines(with own: [Peer]) -> [MemberGates.Machine] {
        own.map { .init(peer: .init(region: regionName, id: $0.id), host: $0.address.host) }
            + otherRegions.flatMap { region in
                region.peers.map { .init(peer: .init(region: region.name, id: $0.id), host: $0.api.host) }
            }
    }
}
