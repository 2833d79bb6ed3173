// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The status of all peers of a group. Peers exchange statuses over their links, so one reachable API is enough.
public struct GroupDocument: Document {
    public var schemaVersion = SchemaVersion.current
    public var region: String
    /// The peer that answers.
    public var peer: Int
    /// One per peer, in the order of the configuration.
    public var peers: [KnownStatus]

    public init(region: String, peer: Int, peers: [KnownStatus]) {
        self.region = region
        self.peer = peer
        self.peers = peers
    }
}

/// The last status that the answering peer has received from a peer.
public struct KnownStatus: Codable, Hashable, Sendable {
    public var id: Int
    /// Null, like `status`, if none has arrived since the answering peer started.
    @Nullable public var ageMS: Milliseconds?
    @Nullable public var status: StatusDocument?

    public init(id: Int, ageMS: Milliseconds? = nil, status: StatusDocument? = nil) {
        self.id = id
        self.ageMS = ageMS
        self.status = status
    }
}
