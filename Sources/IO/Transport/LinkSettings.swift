// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// The links between the peers of one group. Each pair of peers has one TCP connection for Raft messages, status reports
// and calls. Messages may be lost, but are never changed or reordered; Raft repeats what is missing. Everything except
// name look-ups and the `Acceptor` runs on the event loop that also owns the consensus core.
//
// Read in this order: LinkSettings, Greeting, Frame, WireFormat, CallParts, Calls, PeerLinks, Dialing, Accepting,
// Handshake, MovableTLS, Connection, ConnectionEvents, PeerCertificate, PlainLinks.
import Configuration
import NIOCore
import Networking
import Raft
import Vocabulary

/// Region, members and quorum are the same on all peers of a group.
public struct LinkSettings: Sendable {
    public var id: PeerID
    /// The group's name, 1 to 255 bytes.
    public var region: String
    /// All members, including this peer. Of each pair, the peer with the higher id connects.
    public var peers: [PeerID: HostPort]
    public var quorum: Int
    /// The log entry that defines `peers`. 0 means the configuration files, which must then agree.
    public var membersAt: LogIndex = 0
    /// The highest id that a member had up to that entry; nil before the first change of the members.
    public var highestID: PeerID?
    public var limits: LinkLimits
    public var wire = WireFormat.current
    /// Without TLS, links are not encrypted, and `PlainLinks` decides who may have one.
    public var tls: PeerTLS?

    public init(
        id: PeerID, region: String, peers: [PeerID: HostPort], quorum: Int,
        limits: LinkLimits = LinkLimits(), tls: PeerTLS? = nil
    ) {
        precondition(peers[id] != nil, "peer \(id) is not a member of its own group")
        precondition(peers.count <= LinkLimits.maxPeers, "\(peers.count) peers")
        precondition(peers.keys.allSatisfy { $0.value >= 0 }, "a peer's id is negative")
        precondition((1...255).contains(region.utf8.count), "a region's name has 1 to 255 bytes")
        precondition(quorum > peers.count / 2 && quorum <= peers.count, "quorum \(quorum) of \(peers.count) peers")
        self.id = id
        self.region = region
        self.peers = peers
        self.quorum = quorum
        self.limits = limits
        self.tls = tls
    }

    public var members: [PeerID] { peers.keys.sorted() }

    /// Where this peer listens: on all addresses, unless no peer is on another machine.
    var listener: HostPort {
        let own: HostPort = peers[id] ?? HostPort(host: "", port: 0)
        return peers.values.allSatisfy(\.isLoopback) ? own : HostPort(host: "::", port: own.port)
    }

    public func wasRemoved(_ peer: PeerID) -> Bool { peers[peer] == nil && highestID.map { peer <= $0 } ?? false }
}

/// The bounds of everything that the links keep, wait for or send.
public struct LinkLimits: Sendable {
    /// Members of a group. Every greeting then fits into its frame.
    public static let maxPeers = 128
    /// The body of a frame before the greetings are exchanged.
    static let maxGreetingBytes = 4 << 10
    static let maxRefusalBytes = 1 << 10
    public static let maxReportBytes = 64 << 10
    public static let maxCallBytes = 9 << 20
    /// Bytes of calls and answers that wait to be sent on one link; also of the other side's unanswered calls.
    static let maxCallBytesQueued = 32 << 20
    /// Unanswered calls of the other side.
    static let maxCalls = 256

    /// The body of a frame once the link is up: 4 KiB to 1 GiB, and the same on all peers. Larger messages are not
    /// sent.
    public var maxFrameBytes = 24 << 20
    /// Bytes that wait to be sent on one link. Further messages are dropped. At least `maxFrameBytes`.
    public var maxQueuedBytes = 32 << 20
    /// Incoming connections in their TLS handshake, and as many between that and the greeting. One more closes the oldest
    /// of the address that has the most, and those from a member's address last.
    public var maxUnauthenticatedConnections = 64
    /// The time for their handshakes: once for members' addresses, and once for all others. The loop of the links has the
    /// same for taking them over.
    public var unauthenticatedShare = TimeShare(oneIn: 10, burst: .milliseconds(25))
    var unauthenticatedLane: Lane.Limits {
        Lane.Limits(jobs: 2 * maxUnauthenticatedConnections, share: unauthenticatedShare)
    }
    /// For the TLS handshake, and for the greeting.
    public var greetingTimeout: Duration = .seconds(3)
    public var connectTimeout: Duration = .seconds(1)
    public var pingInterval: Duration = .seconds(1)
    /// A link is closed if nothing arrives for this time.
    public var silenceTimeout: Duration = .seconds(5)
    /// The pause before the next attempt to connect. It doubles from the lower to the upper bound; each is shortened by
    /// up to half.
    public var redialPause: ClosedRange<Duration> = .milliseconds(50)...(.milliseconds(250))
    /// After a link was up for this time, the pause starts from the lower bound again.
    public var settledAfter: Duration = .seconds(1)
    /// For the other side to read a refusal and to close the connection.
    public var refusalTimeout: Duration = .seconds(1)
    /// After this time without a link, the log warns about it.
    public var patience: Duration = .seconds(5)
    /// The same warning about the same peer is logged once in this time.
    public var warningInterval: Duration = .seconds(60)

    public init() {}
}
