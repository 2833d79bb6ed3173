// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Configuration
import Keys
import Logging
import NIOCore
import NIOPosix
import Names
import Raft

/// The gate between the local nodeos and other nodes: listeners, links and the release of blocks. Confined to one event
/// loop.
///
/// Depending on the settings (`nodeos.p2p`), the two ends of a link are connected in one of these ways:
/// - Another node connects to `listen` or `groupListen`. After its handshake the gate connects to `node`.
/// - `node` is given: the gate connects to each of `peers`, and each time also to `node`. A nodeos that accepts a
///   connection is silent until it receives a handshake, so the gate sends one to the local nodeos: see
///   `P2PSessionOpening`. This way a lost link is back within tenths of a second, whereas nodeos itself waits for 30 s.
/// - nodeos connects to `localListen` (its `p2p-peer-address`). The gate then connects to the first of `peers` without
///   a link. nodeos accepts each address only once, so for n peers it needs n spellings (127.0.0.1, 127.0.0.2, ...). If
///   `node` is given, this only fills gaps.
public final class P2PGate {
    var settings: NodeosSettings.P2P
    /// Signs the gate's own handshakes with the local nodeos.
    let key: PrivateKey?
    let limits: P2PLimits
    let eventLoop: any EventLoop
    /// Milliseconds since 1970.
    let wallClock: () -> Int64
    /// The clock of `latestVotes`.
    package var now: () -> Instant = { Instant(.now()) }
    private(set) weak var owner: (any P2PGateOwner)?
    let logger: Logger

    private enum State { case idle, starting, running, stopped }
    private var state = State.idle
    /// Whom a listener is for.
    enum Entrance: Hashable {
        case anybody(P2PEndpoint.Traffic)
        case group
        case nodeos
    }

    private(set) var listeners: [(entrance: Entrance, channel: any Channel)] = []
    private var stopped: EventLoopFuture<Void>?
    private var sweeper: Scheduled<Void>?

    /// All open connections, with or without a link.
    private(set) var ends: [ObjectIdentifier: P2PLinkEnd] = [:]
    private(set) var links: [P2PLink] = []
    private var lastNumber: UInt64 = 0
    private var heldIDs: RecentIDs<BlockID>
    var votes = P2PVotes()
    let longFrames = P2PLongFrames()
    /// From the local nodeos's last handshake.
    var localNodeID: [UInt8]?
    var counters = StatusDocument.P2P()
    public private(set) var withheldTransactions: UInt64 = 0
    /// Connections that were closed before they became a link: above a limit, invalid or too slow.
    public private(set) var turnedAway: UInt64 = 0
    private lazy var warnings = WarningLimiter(interval: limits.warningInterval)
    /// By how much nodeos's clock was ahead, and when that was measured.
    private var nodeosClock: (ahead: Int64, at: NIODeadline)?
    /// See P2PGateDialling.swift.
    var peers: [P2PGatePeer]
    var nodeos = P2PNodeosState()
    var names: P2PHostNames

    /// `wallClock` returns milliseconds since 1970. The gate does not retain its owner; without an owner it passes no
    /// blocks.
    public init(
        eventLoop: any EventLoop, settings: NodeosSettings.P2P, key: PrivateKey? = nil, limits: P2PLimits = P2PLimits(),
        owner: any P2PGateOwner, logger: Logger, wallClock: @escaping () -> Int64
    ) {
        precondition((1...ChainLimits.frameSize).contains(limits.maxFrameBytes), "maxFrameBytes")
        precondition(limits.maxQueuedBytes >= limits.maxFrameBytes && limits.pauseBytes > 0, "maxQueuedBytes")
        precondition(limits.redialPause.lowerBound > .zero && limits.probePause.lowerBound > .zero, "pauses")
        self.eventLoop = eventLoop
        self.settings = settings
        self.key = key
        self.limits = limits
        self.owner = owner
        self.logger = logger
        self.wallClock = wallClock
        heldIDs = RecentIDs(limit: limits.maxRememberedBlocks)
        peers = settings.peers.map { P2PGatePeer($0, pause: limits.redialPause.lowerBound) }
        names = P2PHostNames(settings)
    }

    static let stoppedError = PlainError("the p2p gate was stopped")

    var isRunning: Bool { state == .running }

    // MARK: - Starting and stopping

    /// Listens, then connects to the peers. Fails with a `PlainError`, and then nothing is running. Call it once.
    public func start() -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        precondition(state == .idle, "the p2p gate is started twice")
        state = .starting
        var listening = eventLoop.makeSucceededVoidFuture()
        var entrances: [(Entrance, HostPort?)] = settings.listeners.map { (.anybody($0.traffic), $0.address) }
        entrances += [(.group, settings.groupListen), (.nodeos, settings.localListen)]
        for (entrance, address) in entrances {
            guard let address else { continue }
            listening = listening.assumeIsolated().flatMap { self.listen(address, entrance) }.nonisolated()
        }
        return listening.assumeIsolated().flatMapThrowing {
            guard self.state == .starting else { throw P2PGate.stoppedError }
            self.state = .running
            self.waitForNodeosAtStart()
            self.sweep()
        }.flatMapErrorThrowing { error in
            if self.state == .starting { _ = self.stop() }
            throw error
        }.nonisolated()
    }

    private func listen(_ address: HostPort, _ entrance: Entrance) -> EventLoopFuture<Void> {
        let gate = NIOLoopBound(self, eventLoop: eventLoop)
        return ServerBootstrap(group: eventLoop)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.autoRead, value: false)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelOption(.writeBufferWaterMark, value: waterMark)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try gate.value.accept(channel, entrance) }
            }
            .bind(to: address, on: eventLoop)
            .flatMapErrorThrowing {
                let remedy = "give nodeos.p2p another port, or end what holds it"
                throw PlainError("the p2p gate cannot listen on \(address): \($0); \(remedy)")
            }
            .assumeIsolated().flatMap { server in
                guard self.state == .starting else { return server.close() }
                self.listeners.append((entrance, server))
                self.logger.info(
                    "listens for \(entrance == .nodeos ? "the local nodeos" : "other nodes") on \(address) (p2p)")
                return self.eventLoop.makeSucceededVoidFuture()
            }.nonisolated()
    }

    var waterMark: ChannelOptions.Types.WriteBufferWaterMark {
        .init(low: max(1, limits.pauseBytes / 2), high: limits.pauseBytes)
    }

    /// Closes everything. The owner is not called any more. Completes when all connections are closed.
    public func stop() -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        if let stopped { return stopped }
        state = .stopped
        owner = nil
        sweeper?.cancel()
        var closing = listeners.map { $0.channel.closeFuture }
        for listener in listeners { listener.channel.close(promise: nil) }
        listeners = []
        stopDialling()
        for link in links { _ = link.shut(by: nil) }
        links = []
        for end in ends.values {
            if let closed = end.closeFuture { closing.append(closed) }
            end.finish()
        }
        let done = EventLoopFuture.andAllComplete(closing, on: eventLoop)
        stopped = done
        return done
    }

    // MARK: - Connections and links

    func opened(_ end: P2PLinkEnd) { ends[ObjectIdentifier(end)] = end }
    func closed(_ end: P2PLinkEnd) { ends[ObjectIdentifier(end)] = nil }

    private func accept(_ channel: any Channel, _ entrance: Entrance) throws {
        guard isRunning else { throw P2PGate.stoppedError }
        let end = P2PLinkEnd(side: entrance == .nodeos ? .local : .outside, gate: self)
        guard entrance != .nodeos else {
            try channel.pipeline.syncOperations.addHandler(end)
            return eventLoop.assumeIsolated().execute { self.acceptNodeos(end) }
        }
        let host = channel.remoteAddress?.plainHost ?? ""
        let linked = links.filter { $0.direction == .dialedIn }.compactMap { $0.outside?.host }
        let admission = P2PAdmission(settings, addresses: names.addresses)
        if let reason = admission.refusal(of: host, linked: linked, admitsStrangers: entrance != .group) {
            return try turnAway(reason, host)
        }
        guard settings.node != nil else { return try turnAway("nodeos.p2p.node is not given", host) }
        try channel.pipeline.syncOperations.addHandler(end)
        let traffic: P2PEndpoint.Traffic = if case .anybody(let traffic) = entrance { traffic } else { .all }
        add(.dialedIn, nil, end, traffic: traffic)
    }

    private func turnAway(_ reason: String, _ host: String) throws {
        turnedAway += 1
        warn(kind: reason, "p2p: refused a connection from \(host): \(reason)")
        throw PlainError("turned away: \(reason)")
    }

    @discardableResult
    func add(_ direction: P2PLink.Direction, _ peer: P2PGatePeer?, _ end: P2PLinkEnd, traffic: P2PEndpoint.Traffic)
        -> P2PLink
    {
        lastNumber += 1
        let link = P2PLink(
            number: lastNumber, direction: direction, peer: peer?.address, traffic: traffic, first: end, gate: self)
        links.append(link)
        peer?.state = .linked(link)
        return link
    }

    func established(_ link: P2PLink) {
        logger.info("p2p link \(link.number) (\(link.direction.rawValue)) to \(link.outsideAddress) is established")
        peer(of: link)?.lastFailure = nil
    }

    /// `cause` is the side that ended the link; nil if the gate did.
    func end(_ link: P2PLink, reason: String, by cause: P2PLinkEnd.Side?) {
        let wasUp = link.isUp
        let address = link.outsideAddress
        guard link.shut(by: cause) else { return }
        links.removeAll { $0 === link }
        if wasUp {
            logger.info("p2p link \(link.number) (\(link.direction.rawValue)) to \(address) ended: \(reason)")
            if cause == .local, !links.contains(where: \.isUp) { owner?.nodeosLeft() }
        } else if link.direction == .dialedIn, !isDuplicate(link) {
            turnedAway += 1
            warn(kind: "before", "p2p: no link with \(address): \(reason)")
        }
        peerLost(link, reason: reason)
    }

    /// Whether the two nodes have another link, which is usual when each side lists the other. nodeos says so before it
    /// closes this one, but that message can be lost with the connection.
    func isDuplicate(_ link: P2PLink) -> Bool {
        link.isDuplicate
            || link.outsideNodeID != nil && links.contains { $0.isUp && $0.outsideNodeID == link.outsideNodeID }
    }

    private func sweep() {
        let now = NIODeadline.now()
        for link in links { link.sweep(at: now) }
        dialPeers()
        guard isRunning else { return }
        names.refresh(at: now, every: limits.lookUpInterval, on: eventLoop)
        sweeper = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limits.sweepInterval)) {
            self.sweep()
        }
    }

    // MARK: - Blocks

    /// In bytes: about 80 transfers, which a node checks within a millisecond or two.
    static let longestRepeatedBlock = 16 << 10

    /// Sends a committed block over every link that needs it. Must be called in the chain's order. `block` is a packed
    /// signed_block.
    /// - Parameter isFirstSender: false if another peer's gate has just sent the block. A node that gets several copies at
    ///   once checks each of them, so a long block is then left to the local nodeos, which relays it as any node does.
    public func release(_ block: [UInt8], isFirstSender: Bool = true) throws(MalformedBlock) {
        eventLoop.preconditionInEventLoop()
        let header = try BlockHeader(parsingPrefixOf: block)
        counters.released += 1
        defer { for link in links { link.settleVotes(header.id) } }
        guard !links.isEmpty else { return }
        guard block.count <= ChainLimits.blockSize else {
            throw MalformedBlock(reading: "block", offset: 0, problem: .tooLong(block.count))
        }
        let frame = P2PSessionOpening.frame(.signedBlock, ByteBuffer(bytes: block))
        let sendsEverywhere = isFirstSender || block.count <= Self.longestRepeatedBlock
        for link in links where sendsEverywhere || link.hasHeld(header.id) {
            link.release(header.id, parent: header.previous, frame: frame)
        }
    }

    func isFirstHeld(_ id: BlockID) -> Bool {
        guard heldIDs.insert(id) else { return false }
        counters.held += 1
        return true
    }

    /// Considers the last `P2PLimits.maxRememberedBlocks` blocks.
    func wasHeld(_ id: BlockID) -> Bool { heldIDs.contains(id) }

    func sentVote(_ vote: FinalizerVote, signatureEnd: UInt64, link: UInt64) {
        guard let key = votes.sent(vote, signatureEnd: signatureEnd, link: link, at: now()) else { return }
        logger.error(
            """
            another nodeos votes with a finalizer key of this one: two nodes with one key can vote against each other. Give \
            each nodeos a key of its own
            """, metadata: ["finalizer_key": "\(key)"])
    }

    func sawNodeosTime(unixMilliseconds time: Int64) { nodeosClock = (time - wallClock(), .now()) }

    /// Whether a transaction from the local nodeos must not leave this machine. One that cannot be read did not come
    /// from the message queue.
    func withholds(_ frame: P2PFrame) -> Bool {
        guard let owner, owner.mayWithholdTransactions else { return false }
        // A message of the queue begins with its type: 0 is packed_transaction_v0.
        guard let transaction = try? TransactionMessage(parsing: [0] + frame.content.readableBytesView),
            owner.withholds(packed: transaction.packedDigest)
        else { return false }
        withheldTransactions += 1
        return true
    }

    // MARK: - Status

    public var status: StatusDocument.P2P {
        eventLoop.preconditionInEventLoop()
        var status = counters
        status.links = links.map(\.status)
        status.peers = peers.map(\.status)
        return status
    }

    /// By how many milliseconds the local nodeos's clock is ahead of this machine's. nodeos sends its time every 10 s;
    /// nil after a minute without it. For display only, because a delayed message makes the clock appear late.
    public var nodeosClockOffset: Int64? { nodeosClock.flatMap { .now() - $0.at < .minutes(1) ? $0.ahead : nil } }

    /// The finalizer keys with which the local nodeos has voted since the gate started.
    public var finalizers: [StatusDocument.Finalizer] { votes.own.map { $0.status(at: now()) } }
    public var ownFinalizerKeys: [FinalizerKey] { votes.own.map(\.key) }
    public var latestVotes: LatestVotes { votes.latest }

    /// Votes with these keys are the group's, although they come from other nodes.
    public func setPeerFinalizerKeys(_ keys: Set<FinalizerKey.Fingerprint>) { votes.peerKeys = keys }

    /// Logs a warning, but each kind only once in `P2PLimits.warningInterval`.
    func warn(kind: String, _ message: String) {
        guard let suppressed = warnings.pass(kind, at: .now) else { return }
        logger.warning("\(message)\(suppressed > 0 ? " (and \(suppressed) more like it)" : "")")
    }
}
