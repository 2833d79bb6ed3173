import Antelope
// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Configuration
import NIOCore

/// Where the gate listens, and which nodes it connects to (`nodeos.p2p`). Each part may be missing.
///
/// A link has two ends, which come about in one of these ways:
/// - Another node connects to `listen`. After its handshake the gate connects to `node`.
/// - `node` is given: the gate connects to each of `peers`, and each time also to `node`. A nodeos that accepts a
///   connection is silent until it receives a handshake, so the gate sends one to the local nodeos: see
///   `P2PSessionOpening`. This way a lost link is back within tenths of a second, whereas nodeos itself waits for 30 s.
/// - nodeos connects to `localListen` (its `p2p-peer-address`). The gate then connects to the first of `peers` without
///   a link. nodeos accepts each address only once, so for n peers it needs n spellings (127.0.0.1, 127.0.0.2, ...). If
///   `node` is given, this only fills gaps.
public struct P2PGateSettings: Sendable {
    /// The local nodeos (`nodeos.p2p.node`).
    public var node: HostPort?
    /// Where other nodes connect to us (`nodeos.p2p.listen`).
    public var listen: HostPort?
    /// Where the local nodeos may connect to us (`nodeos.p2p.local_listen`).
    public var localListen: HostPort?
    /// The nodes that we connect to (`nodeos.p2p.peers`).
    public var peers: [HostPort]
    public var limits: P2PLimits

    public init(
        node: HostPort?, listen: HostPort? = nil, localListen: HostPort? = nil, peers: [HostPort] = [],
        limits: P2PLimits = P2PLimits()
    ) {
        self.node = node
        self.listen = listen
        self.localListen = localListen
        self.peers = peers
        self.limits = limits
    }
}

public struct P2PLimits: Sendable {
    /// The longest message including its kind, in bytes. At most `ChainLimits.frameSize`, which is nodeos's limit.
    public var maxFrameBytes = ChainLimits.frameSize
    /// The longest message of another node before its handshake. A handshake has 400 to 600 bytes plus two texts.
    public var maxHandshakeBytes = 16 << 10
    /// How many messages another node may send before its handshake. Leap 5 and Spring send one, with their time.
    public var maxEarlyFrames: UInt64 = 8
    /// Links that other nodes opened, including those that are being established. Further ones are refused.
    public var maxLinks = 256
    /// The same for one address.
    public var maxLinksPerAddress = 32
    /// Bytes that wait to be sent to one side. Above `pauseBytes` the other side is not read until half of them are
    /// sent. Above `maxQueuedBytes` the link is closed; only released blocks and the last read of a closing connection
    /// can exceed `pauseBytes` by so much.
    public var pauseBytes = 1 << 20
    public var maxQueuedBytes = 32 << 20
    /// Released blocks that wait for a link's handshakes.
    public var maxWaitingBlocks = 16
    /// Remembered block ids: those held by the gate, and for each link those sent over it.
    public var maxRememberedBlocks = 256
    /// Limit for establishing a connection.
    public var connectTimeout: Duration = .seconds(2)
    /// Limit for the handshake of a node that connected to us.
    public var helloTimeout: Duration = .seconds(5)
    /// How long a connection waits for the other end of its link, because nodeos is starting or the peer is not
    /// available.
    public var joinTimeout: Duration = .seconds(10)
    /// Limit for both handshakes, from the time when both ends are connected.
    public var handshakeTimeout: Duration = .seconds(30)
    /// How long a side may pause in the middle of a frame.
    public var frameTimeout: Duration = .seconds(10)
    /// How long a side may accept nothing while bytes wait for it.
    public var stallTimeout: Duration = .seconds(30)
    /// How long a side may be silent. nodeos sends something every 10 s, older versions every 32 s.
    public var silenceTimeout: Duration = .seconds(120)
    /// How long a closing link waits until earlier bytes are sent.
    public var lingerTimeout: Duration = .seconds(1)
    /// The pause before the next connection to a peer: from the first to the last value, doubling.
    public var redialPause: ClosedRange<Duration> = .milliseconds(100)...(.seconds(5))
    /// The same after the peer reported a duplicate link.
    public var duplicatePause: Duration = .seconds(30)
    /// After a link has lasted this long, the first pause applies again.
    public var settledAfter: Duration = .seconds(2)
    /// The pause between attempts to reach the local nodeos: from the first to the last value, doubling.
    public var probePause: ClosedRange<Duration> = .milliseconds(50)...(.milliseconds(500))
    /// How long links wait at most for a nodeos that accepts connections, until its production state is known.
    public var readyTime: Duration = .seconds(5)
    /// How often these limits are checked.
    public var sweepInterval: Duration = .milliseconds(250)
    /// Each kind of warning is logged once in this time.
    public var warningInterval: Duration = .seconds(60)

    public init() {}
}

extension TimeAmount {
    init(_ duration: Duration) {
        let (seconds, attoseconds) = duration.components
        self = .nanoseconds(seconds * 1_000_000_000 + attoseconds / 1_000_000_000)
    }
}
