// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Glibc
import ProducerHA
import Raft
import Vocabulary

// The members of the group: those of the configuration file until they change, then those of the log.

extension GroupMembers {
    init(_ configuration: Configuration) {
        self.init(configuration.peers.map(Member.init), quorum: configuration.quorumSize)
    }
}

extension GroupMembers.Member {
    init(_ peer: Peer) {
        self.init(
            id: PeerID(peer.id), address: peer.address.description, api: peer.api.description, site: peer.site,
            isWitness: peer.isWitness)
    }
}

extension Peer {
    /// - Parameter file: the member's entry in the configuration file. Its addresses take precedence, so that operators
    ///   can move a peer by editing all files.
    init(_ member: GroupMembers.Member, file: Peer?) {
        self = file ?? Peer()
        id = member.id.value
        site = member.site
        isWitness = member.isWitness
        guard file == nil else { return }
        if let address = try? HostPort(parsing: member.address) { self.address = address }
        if let api = try? ServiceURL(parsing: member.api) { self.api = api }
        listeningPort = address.port
    }
}

extension Configuration {
    var adviceAfterRemoval: String {
        """
        peer \(selfID) was removed from the group (prodha history says by whom): disable this service. To let the machine join \
        again, empty \(dataDirectory) and add it with a new id: prodha member add
        """
    }
}

extension Node {
    var peers: [Peer] { replica.state.members?.members.map(peer) ?? configuration.peers }

    private func peer(_ member: GroupMembers.Member) -> Peer {
        Peer(member, file: configuration.peers.first { $0.id == member.id.value })
    }

    /// Updates the peer links to match the current members.
    /// - Parameter change: the change that has just been applied.
    func followMembers(_ change: MemberChange? = nil) {
        guard let members = replica.state.members else { return }
        if members.wasRemoved(id) { return removedFromGroup() }
        membership.holdBackLearners()
        if change?.step == .release {
            // The removed peer keeps its link until it has had time to store the change.
            eventLoop.assumeIsolated().scheduleTask(in: .seconds(2)) { self.followMembers() }
            return
        }
        var addresses: [PeerID: HostPort] = [id: settings.links.peers[id] ?? HostPort(host: "", port: 0)]
        for peer in members.linked.map(peer) where peer.id != id.value {
            addresses[PeerID(peer.id)] = peer.address
        }
        links?.take(addresses, quorum: quorum, highestID: members.highestID, at: replica.state.membersAt)
    }

    func removedFromGroup() {
        guard !wasRemoved else { return }
        wasRemoved = true
        logger.error("\(configuration.adviceAfterRemoval)")
        kill(getpid(), SIGTERM)
    }

    var others: [PeerID] { replica.raft.members.others(than: id) }
    var quorum: Int { replica.raft.members.quorum }
}
