// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Guard
import Keys
import Logging
import NIOCore
import NIOPosix
import Networking
import Raft
import Vocabulary

/// The gate between the local nodeos and other nodes: listeners, links and the release of blocks. Confined to an event
/// loop of its own; the owner uses `P2PGateHandle`.
///
/// Depending on the settings (`nodeos.p2p`), the two ends of a link are connected in one of these ways:
/// - Another node connects to `listen` or `groupListen`. After its handshake the gate connects to `node`.
/// - `node` is given: the gate connects to each of `peers`, and each time also to `node`. A nodeos that accepts a
///   connection is silent until it receives a handshake, so the gate sends one to the local nodeos: see
///   `P2PSessionOpening`. This way a lost link is back within tenths of a second, whereas nodeos itself waits for 30 s.
/// - nodeos connects to `localListen` (its `p2p-peer-address`). The gate then connects to the first of `peers` without
///   a link. nodeos accepts each address only once, so for n peers it needs n spellings (127.0.0.1, 127.0.0.2, ...). If
///   `node` is given, this only fills gaps.
final class P2PGate {
    var settings: NodeosSettings.P2P
    /// Signs the gate's own handshakes with the local nodeos.
    let key: PrivateKey?
    let limits: P2PLimits
    let eventLoop: any EventLoop
    /// Milliseconds since 1970.
    let wallClock: () -> Int64
    /// The clock of `latestVotes`.
    let now: () -> Instant
    private let owner: NIOLoopBound<P2POwnerCalls>
    /// As of the owner's last answer.
    private(set) var facts = P2POwnerCalls.Facts()
    private(set) var withheld: WithheldTransactions?
    let workload: P2PWorkload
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
    /// The owner has not answered the last report yet.
    private var isReporting = false

    /// All open connections, with or without a link.
    private(set) var ends: [ObjectIdentifier: P2PLinkEnd] = [:]
    private(set) var links: [P2PLink] = []
    private var lastNumber: UInt64 = 0
    var namedBlocks: P2PNamedBlocks
    var transactionIDs = P2PTransactionIDs()
    var votes: P2PVotes
    private var reportedVotes = LatestVotes()
    /// Separate, so that the outside cannot displace what nodeos sends over all links.
    let longFrames = (outside: P2PLongFrames(), local: P2PLongFrames())
    /// Read from unlisted nodes since their memory was checked.
    private var uncheckedBytes = 0
    /// From the local nodeos's last handshake.
    var localNodeID: P2PNodeID?
    var announced = P2PAnnouncements()
    var endedLinks: [NodeLink] = []
    var forkedNodes = P2PForkedNodes()
    var rejectedBlock = P2PRejectedBlock()
    var blockRequest: P2PBlockRequest?
    var counters = StatusDocument.P2P()
    private(set) var turnedAway: UInt64 = 0
    /// Why hosts were refused since the last sweep or the end of a link. A flood then costs only the system's calls.
    private var refusals: [Entrance: [String: String]] = [:]
    private lazy var warnings = WarningLimiter(interval: limits.warningInterval)
    /// By how much nodeos's clock was ahead, and when that was measured.
    private var nodeosClock = P2PNodeosClock()
    /// See P2PGateDialling.swift.
    var peers: [P2PGatePeer]
    var nodeos = P2PNodeosState()
    var nextLookUp: NIODeadline = .distantPast

    init(
        on queue: WorkQueue, settings: NodeosSettings.P2P, key: PrivateKey?, limits: P2PLimits,
        owner: NIOLoopBound<P2POwnerCalls>, logger: Logger, now: @escaping () -> Instant,
        wallClock: @escaping () -> Int64
    ) {
        precondition((1...ChainLimits.frameSize).contains(limits.maxFrameBytes), "maxFrameBytes")
        precondition(limits.maxQueuedBytes >= limits.maxFrameBytes && limits.pauseBytes > 0, "maxQueuedBytes")
        precondition(limits.redialPause.lowerBound > .zero && limits.probePause.lowerBound > .zero, "pauses")
        eventLoop = queue.eventLoop
        self.settings = settings
        self.key = key
        self.limits = limits
        self.owner = owner
        self.logger = logger
        self.wallClock = wallClock
        self.now = now
        votes = P2PVotes(learnsFrom: now() + limits.earlierVotesTime)
        workload = P2PWorkload(on: queue, owner: owner, limits: limits)
        namedBlocks = P2PNamedBlocks(limit: limits.maxRememberedBlocks)
        peers = settings.peers.map { P2PGatePeer($0, pause: RetryPause(limits.redialPause)) }
    }

    static let stoppedError = PlainError("the p2p gate was stopped")

    var isRunning: Bool { state == .running }

    // MARK: - Starting and stopping

    func start(_ facts: P2POwnerCalls.Facts, withheld: WithheldTransactions?) -> EventLoopFuture<Void> {
        precondition(state == .idle, "the p2p gate is started twice")
        state = .starting
        self.facts = facts
        self.withheld = withheld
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
            .assumeIsolated().flatMap { servers in
                guard self.state == .starting else {
                    return .andAllComplete(servers.map { $0.close() }, on: self.eventLoop)
                }
                self.listeners += servers.map { (entrance, $0) }
                self.logger.info(
                    "listens for \(entrance == .nodeos ? "the local nodeos" : "other nodes") on \(address) (p2p)")
                return self.eventLoop.makeSucceededVoidFuture()
            }.nonisolated()
    }

    var waterMark: ChannelOptions.Types.WriteBufferWaterMark {
        .init(low: max(1, limits.pauseBytes / 2), high: limits.pauseBytes)
    }

    func stop() -> EventLoopFuture<Void> {
        if let stopped { return stopped }
        state = .stopped
        sweeper?.cancel()
        var closing = listeners.map { $0.channel.closeFuture } + [workload.stop()]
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
        guard entrance != .nodeos else {
            let end = P2PLinkEnd(side: .local, gate: self)
            try channel.pipeline.syncOperations.addHandler(end)
            return eventLoop.assumeIsolated().execute { self.acceptNodeos(end) }
        }
        let host = channel.remoteAddress?.plainHost ?? ""
        if let reason = refusals[entrance]?[host] { return try turnAway(reason, host) }
        let linked = links.filter { $0.direction == .dialedIn }.compactMap { $0.outside?.host }
        let admission = P2PAdmission(settings, addresses: settings.addressesOfHostsWithPlaces)
        let decision = admission.decision(on: host, linked: linked, admitsUnlisted: entrance != .group)
        if case .refused(let reason) = decision {
            refusals[entrance, default: [:]][host] = reason
            return try turnAway(reason, host)
        }
        guard settings.node != nil else { return try turnAway("nodeos.p2p.node is not given", host) }
        let end = P2PLinkEnd(side: .outside, gate: self)
        try channel.pipeline.syncOperations.addHandler(end)
        let traffic: P2PEndpoint.Traffic = if case .anybody(let traffic) = entrance { traffic } else { .all }
        add(.dialedIn, nil, end, traffic: traffic, isUnlisted: decision == .unlisted)
    }

    private func turnAway(_ reason: String, _ host: String) throws {
        turnedAway += 1
        warn(kind: reason, "p2p: refused a connection from \(host): \(reason)")
        throw PlainError("turned away: \(reason)")
    }

    @discardableResult
    func add(
        _ direction: P2PLink.Direction, _ peer: P2PGatePeer?, _ end: P2PLinkEnd, traffic: P2PEndpoint.Traffic,
        isUnlisted: Bool = false
    ) -> P2PLink {
        lastNumber += 1
        let link = P2PLink(
            number: lastNumber, direction: direction, peer: peer?.address, traffic: traffic, isUnlisted: isUnlisted,
            first: end, gate: self)
        links.append(link)
        peer?.state = .linked(link)
        return link
    }

    func established(_ link: P2PLink) {
        logger.info("p2p link \(link.number) (\(link.direction.rawValue)) to \(link.outsideAddress) is established")
        sendBlockRequest(over: link)
        guard let peer = peer(of: link) else { return }
        peer.lastFailure = nil
        // An activation may be waiting for the node's head.
        sendReport()
    }

    /// `cause` is the side that ended the link; nil if the gate did.
    func end(_ link: P2PLink, reason: String, by cause: P2PLinkEnd.Side?) {
        let wasUp = link.isUp
        let address = link.outsideAddress
        let reason = link.isForked ? "it is on another fork than the local nodeos" : reason
        if link.isForked {
            forkedNodes.insert(link.nodeName, isListed: link.peer != nil, at: now())
            link.announcedHead?.isOnOtherFork = true
            if let head = link.announcedHead { announced.note(head, at: now()) }
        }
        if link.phase != .ended { keepForNextReport(ended: link) }
        guard link.shut(by: cause) else { return }
        links.removeAll { $0 === link }
        refusals = [:]
        if wasUp {
            logger.info("p2p link \(link.number) (\(link.direction.rawValue)) to \(address) ended: \(reason)")
            if cause == .local {
                noteIfBlockWasRejected(on: link)
                lostNodeosOnALink()
            }
        } else if link.direction == .dialedIn, !isDuplicate(link) {
            turnedAway += 1
            warn(kind: "before", "p2p: no link with \(address): \(reason)")
        }
        peerLost(link, reason: reason)
    }

    private func noteIfBlockWasRejected(on link: P2PLink) {
        guard let child = link.lastChildOfHead, let node = link.peer, !link.isForked, !isDuplicate(link),
            .now() - child.at < TimeAmount(P2PRejectedBlock.longestReaction)
        else { return }
        rejectedBlock.noteClosedLink(to: node.description, afterChildOf: child.parent)
    }

    /// Tells the owner if that was the last link. One that nodeos has closed may still wait for verdicts.
    func lostNodeosOnALink() {
        guard !links.contains(where: { $0.isUp && $0.local?.loss == nil }) else { return }
        callOwner { calls, _ in calls.owner?.nodeosLeft() }
    }

    /// Whether the two nodes have another link, which is usual when each side lists the other. nodeos says so before it
    /// closes this one, but that message can be lost with the connection. An unlisted node's link never has a known node's
    /// id: see `P2PNodeID.marking`.
    func isDuplicate(_ link: P2PLink) -> Bool {
        link.isDuplicate
            || link.outsideNodeID != nil && links.contains { $0.isUp && $0.outsideNodeID == link.outsideNodeID }
    }

    func readFromUnlistedNode(bytes: Int) {
        uncheckedBytes += bytes
        guard uncheckedBytes >= limits.maxUnlistedFrameBytes / 16 else { return }
        uncheckedBytes = 0
        let frames = links.filter(\.isUnlisted).compactMap { link in link.longFrame.map { (link: link, frame: $0) } }
        for link in P2PWorkload.excess(frames, limit: limits.maxUnlistedFrameBytes) {
            link.fail(.outside, "had the oldest of too many long messages")
        }
    }

    private func sweep() {
        let now = NIODeadline.now()
        for link in links { link.sweep(at: now) }
        refusals = [:]
        guard isRunning else { return }
        sendReport()
        lookUpHostsWithPlaces(at: now)
        sweeper = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limits.sweepInterval)) {
            self.sweep()
        }
    }

    // MARK: - The owner

    /// Runs `body` on the owner's loop.
    func callOwner(_ body: @escaping @Sendable (P2POwnerCalls, NIOLoopBound<P2PGate>) -> Void) {
        let gate = NIOLoopBound(self, eventLoop: eventLoop)
        owner.eventLoop.execute { [owner] in body(owner.value, gate) }
    }

    /// Reads `facts` anew, and then calls `next` unless the gate has stopped.
    func refreshFacts(then next: @escaping () -> Void) {
        let next = NIOLoopBound(next, eventLoop: eventLoop)
        callOwner { calls, gate in
            calls.tellGate { [facts = calls.facts] in
                gate.value.facts = facts
                if gate.value.isRunning { next.value() }
            }
        }
    }

    func sendReport() {
        guard !isReporting else { return }
        isReporting = true
        callOwner { [report, latest = votes.latest] calls, _ in calls.take(report, latestVotes: latest) }
        endedLinks = []
        refreshFacts {
            self.isReporting = false
            if let head = self.facts.nodeosHead { self.votes.nodeosReported(head: head.blockNumber, at: self.now()) }
            self.dialPeers()
        }
    }

    // MARK: - Blocks and votes

    /// In bytes: about 80 transfers, which a node checks within a millisecond or two.
    static let longestRepeatedBlock = 16 << 10

    func release(_ bytes: [UInt8], _ header: BlockHeader, isFirstSender: Bool) {
        guard !links.isEmpty else { return }
        let block = P2PReleasedBlock(
            id: header.id, parent: header.previous,
            frame: P2PSessionOpening.frame(.signedBlock, ByteBuffer(bytes: bytes)),
            isForEveryLink: isFirstSender || bytes.count <= Self.longestRepeatedBlock)
        for link in links where !link.isUnlisted { link.release(block) }
        for link in links where link.isUnlisted { link.release(block) }
    }

    func sentVote(_ vote: FinalizerVote, signatureEnd: UInt64, link: UInt64) {
        defer { reportVotes() }
        guard let key = votes.sent(vote, signatureEnd: signatureEnd, link: link, at: now()) else { return }
        logger.error(
            """
            another nodeos votes with a finalizer key of this one: two nodes with one key can vote against each other. Give \
            each nodeos a key of its own
            """, metadata: ["finalizer_key": "\(key)"])
    }

    private func reportVotes() {
        func isNews(_ time: KeyPath<LatestVotes, Instant?>) -> Bool {
            guard let new = votes.latest[keyPath: time] else { return false }
            return reportedVotes[keyPath: time].map { new - $0 >= limits.voteResolution } ?? true
        }
        guard isNews(\.ofGroup) || isNews(\.ofOthers) else { return }
        reportedVotes = votes.latest
        callOwner { [reportedVotes] calls, _ in calls.latestVotes = reportedVotes }
    }

    // MARK: - Status

    func sawNodeosTime(unixMilliseconds time: Int64) { nodeosClock.saw(ahead: time - wallClock(), at: now()) }

    var nodeosClockOffset: Int64? { nodeosClock.ahead(at: now()) }

    /// Logs a warning, but each kind only once in `P2PLimits.warningInterval`.
    func warn(kind: String, _ message: String) {
        guard let suppressed = warnings.pass(kind, at: .now) else { return }
        logger.warning("\(message)\(suppressed > 0 ? " (and \(suppressed) more like it)" : "")")
    }
}
