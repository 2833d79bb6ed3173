// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The body of `member/add`.
public struct MemberAddRequest: Codable, Hashable, Sendable {
    /// Higher than that of any peer the group ever had.
    public var id: Int
    /// Where the others connect: `host:port`.
    public var address: String
    /// Defaults to the host of `address`, with its port + 1000.
    public var api: String?
    public var site: String?
    public var witness: Bool?
    /// The name in its certificate. Defaults to `REGION-ID`.
    public var certificateName: String?

    public init(id: Int, address: String, api: String? = nil, site: String? = nil, witness: Bool? = nil) {
        self.id = id
        self.address = address
        self.api = api
        self.site = site
        self.witness = witness
    }
}

/// The body of `member/remove`.
public struct MemberRemoveRequest: Codable, Hashable, Sendable {
    public var id: Int
    /// Removes the peer even if the remaining reachable peers are not a quorum.
    public var force: Bool?

    public init(id: Int, force: Bool? = nil) {
        self.id = id
        self.force = force
    }
}

/// The body of `member/set`. What is left out stays as it is.
public struct MemberSetRequest: Codable, Hashable, Sendable {
    public var id: Int
    /// Empty for no site.
    public var site: String?
    public var witness: Bool?
    /// Where the others connect from now on: `host:port`.
    public var address: String?
    /// With `address`. Defaults to the new host, with the API's present port.
    public var api: String?

    public init(id: Int, site: String? = nil, witness: Bool? = nil) {
        self.id = id
        self.site = site
        self.witness = witness
    }
}

/// The body of `survive` and `rejoin`, which concern one peer and not its leader.
public struct OwnPeerRequest: Codable, Hashable, Sendable {
    /// The id of the peer that is called. Another one refuses.
    public var id: Int
    /// For `survive`: see the members of `RegionRequest` with these names.
    public var producerStopped: Bool?
    public var keyStolen: Bool?
    public var acceptLoss: Bool?

    public init(id: Int) { self.id = id }
}

/// The members of a group, as this peer knows them.
public struct MembersDocument: Document {
    public struct Member: Codable, Hashable, Sendable {
        public var id: Int
        public var address: String
        public var api: String
        @Nullable public var site: String?
        public var witness: Bool
        /// False while a new member is catching up.
        public var voter: Bool
        /// Why the answering peer has no link to this member, or withholds its vote.
        public var problem: String?

        public init(id: Int, address: String, api: String, site: String? = nil, witness: Bool, voter: Bool) {
            self.id = id
            self.address = address
            self.api = api
            self.site = site
            self.witness = witness
            self.voter = voter
        }
    }

    public var schemaVersion = SchemaVersion.current
    /// The entry of the last membership change, or 0 if the configuration files still define the members.
    public var index: UInt64
    public var quorumSize: Int
    public var leaderID: Int
    public var members: [Member]

    public init(index: UInt64, quorumSize: Int, leaderID: Int, members: [Member]) {
        self.index = index
        self.quorumSize = quorumSize
        self.leaderID = leaderID
        self.members = members
    }
}

extension MembersDocument {
    /// Builds the answer of `GET /v1/prodha/members` from a status.
    public init(_ status: StatusDocument) {
        let itself = Member(
            id: status.peer.id, address: status.peer.address, api: status.peer.api, site: status.peer.site,
            witness: status.peer.isWitness, voter: !status.peer.joining)
        let others = status.peers.map { peer in
            Member(
                id: peer.id, address: peer.address, api: peer.api ?? "", site: peer.site,
                witness: peer.witness, voter: !peer.joining)
        }
        // A peer that was removed has no address in its group.
        self.init(
            index: status.raft.membersIndex, quorumSize: status.raft.quorumSize, leaderID: status.raft.leaderID,
            members: (itself.address.isEmpty ? others : [itself] + others).sorted { $0.id < $1.id })
    }
}
