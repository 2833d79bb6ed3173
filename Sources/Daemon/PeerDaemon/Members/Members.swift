// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Raft
import ReplicatedState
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
    /// - Parameter file: the member's entry in the configuration, whose addresses take precedence. The log's members keep
    ///   the addresses with which they were added.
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

extension Configuration {
    /// - Parameter members: those of the log; nil until they change.
    func peers(among members: GroupMembers?) -> [Peer] { members?.members.map(peer) ?? peers }

    func peer(_ member: GroupMembers.Member) -> Peer {
        Peer(member, file: (peers + addedPeers).first { $0.id == member.id.value })
    }
}
