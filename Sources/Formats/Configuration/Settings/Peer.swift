// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// A member of the group.
public struct Peer: FileObject, Hashable, Sendable {
    public var id = 0
    public var address = HostPort.unknown
    public var listeningPort = 0
    public var api = ServiceURL(scheme: .http, endpoint: .unknown)
    public var site: String?
    /// A witness votes and stores the log, and has no nodeos.
    public var isWitness = false

    public init() {}

    static let keys: [FileKey<Peer>] = [
        FileKey(
            "id", \.id, .peerID, is: .taurus, required: "give it a whole number from 0 that no other peer has",
            "The peer's id, unique in its region."),
        FileKey(
            "address", \.address, .address, is: [.taurus, .reloaded], required: "write \"address\": \"host:port\"",
            """
            Where other peers connect to this one; no two are alike. The peer with the higher id connects to the one \
            with the lower.
            """),
        FileKey(
            "listening_port", \.listeningPort, .port, is: .taurus, defaultText: "the port of its address",
            from: \.address.port,
            """
            Where the peer listens for other peers: on all addresses of its machine, or on loopback if all peers \
            are there. It differs from the port of `address` behind a port translation. 0 selects the default.
            """),
        FileKey(
            "api", \.api, .peerAPI, is: .reloaded,
            defaultText: "the host of its address, and its listening port + 1000",
            """
            Where the peer's HTTP API is reached, without a path; no two are alike. Without a scheme it is http, or \
            https with `api.tls`. If the default port is over 65535 or taken, the key is required; in a Taurus file, \
            the next free port is used.
            """),
        FileKey(
            "site", \.site, .place("site"),
            "The peer's site. Peers that one power or network failure would stop together share a site."),
        FileKey(
            "witness", \.isWitness, .flag,
            """
            A witness votes and stores blocks and has no nodeos, so a small machine is enough. It leads only \
            briefly, to replicate entries that no other peer has.
            """),
    ]
}

/// A group as other regions and tools see it.
public struct Region: FileObject, Hashable, Sendable {
    public struct Member: FileObject, Hashable, Sendable {
        /// Unique in its region.
        public var id = 0
        public var api = ServiceURL(scheme: .http, endpoint: .unknown)

        static let keys: [FileKey<Region.Member>] = [
            FileKey(
                "id", \.id, .peerID, required: "write {\"id\": 1, \"api\": \"https://host:port\"}",
                "The id that the peer has in its own region."),
            FileKey(
                "api", \.api, .url, is: .reloaded, required: "write {\"id\": 1, \"api\": \"https://host:port\"}",
                "Where the peer's HTTP API is reached; no two are alike."),
        ]
    }

    public var name = ""
    public var peers: [Member] = []

    static let keys: [FileKey<Region>] = [
        FileKey(
            "name", \.name, .place("region"), required: "write \"name\": \"west\"",
            "The `region` of that region's own files."),
        FileKey(
            "peers", \.peers, .objects(by: { (peer: Member) in peer.id }),
            required: "write \"peers\": [{\"id\": 1, \"api\": \"https://host:port\"}, ...]", "The peers of that region."
        ),
    ]
}

/// The part of a configuration that tools need to find every peer. It is available even if the file has no `self`.
public struct PeerDirectory: Hashable, Sendable {
    public var file: String
    public var regionName: String
    public var quorumSize: Int
    public var peers: [Peer]
    public var regions: [Region]
    public var apiAuthorityFile: String?
    /// Operators on this machine may have permission to read this file.
    public var apiTokenFile: String?
    public var apiReadTokenFile: String?
    /// See `RootToken`.
    public var rootSecretFile: String?
}

extension Kind<ServiceURL> {
    /// A URL without a scheme is https if this file has `api.tls`.
    static let peerAPI = Kind(name: url.name, show: url.show) { field, _ throws(Malformed) in
        var api = try url.parse(field, nil)
        if case .string(let text) = field.node.value, !text.contains("://"), field.findings.has("api.tls") {
            api.scheme = .https
        }
        return api
    }
}
