// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Raft
import Vocabulary

/// Corrects `nodeos.p2p.peers` for the changes of members that the file does not show yet.
struct MemberGates {
    /// Everybody who is or was a member, as far as this process knows. Bounded by the changes during its life.
    private var hosts: [PeerID: String] = [:]
    private var ports: [PeerID: Int] = [:]

    mutating func note(_ peers: [Peer]) { for peer in peers { hosts[PeerID(peer.id)] = peer.address.host } }

    mutating func note(gatePort: Int?, of peer: PeerID) { ports[peer] = gatePort }

    /// - Parameter members: all of them, with this peer.
    func peers(listed: [P2PEndpoint], members: Set<PeerID>, own: PeerID) -> [P2PEndpoint] {
        let former = hosts.keys.filter { !members.contains($0) }
        let kept = listed.filter { entry in
            !former.contains { isGate(entry.address, of: $0) } || members.contains { isGate(entry.address, of: $0) }
        }
        let unlisted = members.sorted().filter { peer in peer != own && !kept.contains { isGate($0.address, of: peer) }
        }
        return kept
            + unlisted.compactMap { peer in
                hosts[peer].flatMap { host in ports[peer].map { P2PEndpoint(HostPort(host: host, port: $0)) } }
            }
    }

    /// Without a reported port, the host decides, unless it is loopback, which all peers may share.
    private func isGate(_ address: HostPort, of peer: PeerID) -> Bool {
        guard let host = hosts[peer],
            HostPort(host: host, port: address.port).inUsualSpelling == address.inUsualSpelling
        else { return false }
        return ports[peer].map { $0 == address.port } ?? !address.isLoopback
    }
}
