// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Raft
import ReplicatedState
import Storage
import Transport
import Vocabulary

/// The settings of Raft, the replica and the peer links, derived from the configuration at the start.
struct NodeSettings: Sendable {
    var raft: Settings
    var replica: Replica.Options
    /// A random number that identifies this run of the process.
    let session = UInt64.random(in: .min ... .max)
    /// When the store had been read.
    var startedAt = Clock.now()
    var links: LinkSettings
    let versions: Versions
    /// The configuration at the start of the process.
    var atStart: Configuration

    var region: String { atStart.regionName }

    /// - Parameter listedRegions: the other regions of the file, if the shared configuration has changed them.
    init(_ configuration: Configuration, listedRegions: [Region]? = nil, versions: Versions) {
        self.versions = versions
        raft = Settings(
            id: PeerID(configuration.selfID), peers: configuration.peers.map { PeerID($0.id) },
            quorum: configuration.quorumSize, leaseLength: configuration.leadershipExpiry,
            shortestLease: configuration.shortestLease,
            maxClockDrift: configuration.maxClockDrift, heartbeatInterval: configuration.heartbeat,
            electionTimeout: configuration.electionLower..<configuration.electionUpper)
        raft.joins = configuration.joins
        // A peer that runs has linked by then, even if one attempt to connect ran into its time limit.
        raft.bootstrapWait = ReturnCheck.longestWait
        let bytes = (0..<16).map { _ in UInt8.random(in: 0...255) }
        guard let groupID = GroupID(bytes: bytes) else { preconditionFailure("a group id has 16 bytes") }
        replica = Replica.Options(newGroupID: groupID, members: GroupMembers(configuration))
        replica.snapshotDistance = UInt64(configuration.snapshotDistance)
        replica.startsActive = configuration.isActive
        // A witness cannot know the chain's head, so another peer has to bootstrap the group.
        replica.awaitsBootstrap = configuration.nodeos.http != nil || replica.members.isWitness(raft.id)
        if case .only = configuration.nodeos.producers { replica.producers = .several }
        replica.checksReturn = true
        replica.listensToChain = configuration.nodeos.p2p != nil
        replica.region = configuration.regionName
        replica.otherRegions = (listedRegions ?? configuration.otherRegions).map(\.name)
        replica.returnGate = configuration.returnGate
        atStart = configuration
        var addresses: [PeerID: HostPort] = [:]
        for peer in configuration.peers {
            // This peer listens on its own port, which may differ from that of its address behind NAT.
            let port = peer.id == configuration.selfID ? peer.listeningPort : peer.address.port
            addresses[PeerID(peer.id)] = HostPort(host: peer.address.host, port: port)
        }
        links = LinkSettings(
            id: raft.id, region: configuration.regionName, peers: addresses, quorum: raft.quorum,
            tls: configuration.tls)
        links.wire = versions.wire
    }
}

public enum Version {
    public static let current = "0.7.0"
}

/// The versions of the program, the peer protocol and the store format. Upgrade tests run with other values.
public struct Versions: Sendable {
    public var software = Version.current
    public var wire = WireFormat.current
    public var store = Store.currentFormat

    public static let current = Versions()
}
