// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Logging
import NIOCore
import NIOPosix
import NIOSSL
import Networking
import Raft
import Vocabulary

/// Called on the event loop, never from within a call to `PeerLinks`, and never after `PeerLinks.stop`.
public protocol PeerLinksOwner: AnyObject {
    /// Called for each connection, because the log and the group's id change.
    func makeGreeting(to peer: PeerID) -> Greeting
    /// There is at most one link to each peer: `linkDown` for the old one comes before `linkUp` for a new one.
    func linkUp(_ peer: PeerID, greeting: Greeting)
    func linkDown(_ peer: PeerID, reason: String)
    /// Called as soon as the message is decoded, so that the owner can take the time of its arrival.
    func received(_ message: Message, from peer: PeerID)
    /// The time of a ping, for `answered`.
    func readClock() -> Instant
    /// The peer has answered a ping, so it sent all that follows later than that. Each link is pinged when it comes up, and
    /// then every `LinkLimits.pingInterval`.
    func answered(_ peer: PeerID, askedAt: Instant)
    /// An opaque status report of at most `LinkLimits.maxReportBytes`.
    func received(report: [UInt8], from peer: PeerID)
    /// Call and answer have at most `LinkLimits.maxCallBytes`. The caller has its own timeout.
    func received(call: [UInt8], from peer: PeerID) -> EventLoopFuture<[UInt8]>
    /// A member says that this peer was removed.
    func removedFromGroup()
    /// A reason of the owner's own not to link with the sender of this greeting.
    func refusal(of greeting: Greeting) -> LinkRefusal?
    /// A member has refused this peer: it answered at its own address, or had a link.
    func refused(by peer: PeerID, with refusal: LinkRefusal)
    /// An attempt to connect has ended without a link.
    func failedToReach(_ peer: PeerID, after length: Duration)
    /// The answer to a `StatusInquiry`; nil declines it.
    func statusForInquiry() -> [UInt8]?
    /// A peer has connected with this in its certificate, which the group's CA has signed. Returns whether it may greet.
    func accepts(_ invitation: PeerInvitation) -> Bool
}

extension PeerLinksOwner {
    public func refusal(of _: Greeting) -> LinkRefusal? { nil }
    public func refused(by _: PeerID, with _: LinkRefusal) {}
    public func failedToReach(_: PeerID, after _: Duration) {}
    public func statusForInquiry() -> [UInt8]? { nil }
    public func accepts(_: PeerInvitation) -> Bool { false }
}

/// The links from one peer to all others of its group. It connects again by itself. Used only on one event loop.
public final class PeerLinks {
    public private(set) var settings: LinkSettings
    let eventLoop: any EventLoop
    /// For incoming connections until they are links.
    private let arrivals: Lane
    private let acceptor: NIOLoopBoundBox<Acceptor?>
    let memberOrigins = MemberOrigins()
    /// The time of day, in milliseconds since 1970.
    let wallClock: () -> Int64

    /// Nil after `stop`.
    private(set) weak var owner: (any PeerLinksOwner)?
    let logger: Logger
    private var warnings: WarningLimiter
    private(set) var remotes: [PeerID: RemotePeer] = [:]
    private var started: EventLoopFuture<Void>?
    private var stopped: EventLoopFuture<Void>?
    /// nil without TLS, and before `start`.
    private(set) var security: TLSIdentity?
    private(set) var listeners: [any Channel] = []
    /// What `listeners` were made for.
    private var listenerPlace: HostPort?
    /// The members' hosts, as linked peers name them. A member that is not in this peer's log yet may lead.
    public var reportedHosts: [PeerID: String] = [:]
    public var memberCertificates: MemberCertificates = MemberCertificates()
    var connections: [ObjectIdentifier: Connection] = [:]
    /// Incoming connections that have not greeted or were refused, the oldest first.
    var unauthenticated: [Connection] = []

    private(set) var isRunning = false

    /// - Parameters:
    ///   - queue: that of `eventLoop`, if it has one already.
    ///   - listenerLoop: accepts connections and makes their TLS handshakes; by default `eventLoop`.
    public init(
        eventLoop: any EventLoop, queue: WorkQueue? = nil, listenerLoop: (any EventLoop)? = nil,
        settings: LinkSettings, owner: any PeerLinksOwner, logger: Logger,
        wallClock: @escaping () -> Int64
    ) {
        let limits = settings.limits
        precondition((LinkLimits.maxGreetingBytes...1 << 30).contains(limits.maxFrameBytes), "maxFrameBytes")
        precondition(limits.maxFrameBytes > LinkLimits.maxReportBytes, "maxFrameBytes below a report's size")
        precondition(limits.maxQueuedBytes >= limits.maxFrameBytes && limits.maxUnauthenticatedConnections > 0)
        precondition(limits.pingInterval > .zero && limits.silenceTimeout > limits.pingInterval)
        precondition(limits.redialPause.lowerBound > .zero)
        self.eventLoop = eventLoop
        arrivals = (queue ?? WorkQueue(eventLoop: eventLoop, beside: nil)).lane(limits.unauthenticatedLane)
        acceptor = .makeEmptyBox(valueType: Acceptor.self, eventLoop: listenerLoop ?? eventLoop)
        self.settings = settings
        self.owner = owner
        self.logger = logger
        self.wallClock = wallClock
        warnings = WarningLimiter(interval: limits.warningInterval)
        for (id, address) in settings.peers where id != settings.id { add(id, address) }
    }

    func add(_ id: PeerID, _ address: HostPort) {
        remotes[id] = RemotePeer(id: id, address: address, isDialed: id < settings.id, limits: settings.limits)
        noteMembersAddresses()
    }

    func noteMembersAddresses() {
        memberOrigins.set(Set(remotes.values.flatMap(\.origins)))
    }

    /// Applies a change of members: connects to the new ones, and ends the links to removed ones.
    /// - Parameters:
    ///   - highestID: peers above it keep their links. They join later in the log, and one of them may be sending it.
    ///   - index: as `LinkSettings.membersAt`.
    public func take(_ peers: [PeerID: HostPort], quorum: Int, highestID: PeerID, at index: LogIndex) {
        eventLoop.preconditionInEventLoop()
        settings.peers = settings.peers.filter { $0.key > highestID }.merging(peers) { $1 }
        (settings.quorum, settings.highestID, settings.membersAt) = (quorum, highestID, index)
        for (id, remote) in remotes where settings.wasRemoved(id) {
            remote.redial?.cancel()
            // Deferred, so that `linkDown` is not called from within the owner's own call.
            eventLoop.assumeIsolated().execute {
                remote.connection?.refuse(.removed(id))
                self.remotes[id] = nil
            }
        }
        setAddresses(peers)
    }

    /// Connects to the members at these addresses from now on.
    public func setAddresses(_ peers: [PeerID: HostPort]) {
        eventLoop.preconditionInEventLoop()
        for (id, address) in peers
        where id != settings.id && settings.peers[id] != nil && remotes[id]?.address != address {
            settings.peers[id] = address
            // An established link survives a change of the address.
            let known = remotes[id]
            add(id, address)
            if let known, let remote = remotes[id] { remote.inherit(from: known) }
            if isRunning, let remote = remotes[id] { begin(with: remote) }
        }
        if isRunning, listenerPlace != settings.listener { listenAgain() }
    }

    /// Connects once to each peer that should have connected to this one. Nobody calls a peer that was removed while it
    /// was away, so it can learn of that only from their refusals.
    public func askWhetherRemoved() {
        eventLoop.preconditionInEventLoop()
        for remote in remotes.values where !remote.isDialed && remote.connection == nil {
            if remote.status.lastRefusal == nil, settings.peers[remote.id] != nil { dial(remote) }
        }
    }

    /// Connects once to a peer without a link, even if that is for the other side to do. Its refusal tells why it stays
    /// away.
    public func ask(_ peer: PeerID) {
        eventLoop.preconditionInEventLoop()
        guard let remote = remotes[peer], remote.connection == nil, settings.peers[peer] != nil else { return }
        dial(remote)
    }

    /// Sends a ping besides the regular ones.
    public func ping(_ peer: PeerID) {
        eventLoop.preconditionInEventLoop()
        remotes[peer]?.connection?.ping()
    }

    /// Ends the link to a peer. Calls the owner's `linkDown` before it returns.
    public func close(_ peer: PeerID, because reason: String) {
        eventLoop.preconditionInEventLoop()
        remotes[peer]?.connection?.end(reason)
    }

    /// Ends all connections, so that every peer greets again. Calls the owner's `linkDown` before it returns.
    public func closeAll(because reason: String) {
        eventLoop.preconditionInEventLoop()
        for connection in Array(connections.values) { connection.end(reason) }
    }

    // MARK: - Starting and stopping

    /// Listens, then connects. Fails with a `TransportError`. To be called once.
    /// - Parameter security: from the files in the settings, if they have been read already.
    public func start(_ security: TLSIdentity? = nil) -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        precondition(started == nil && stopped == nil, "the links are started twice")
        do {
            self.security = try security ?? settings.tls.map { try TLSIdentity($0) }
        } catch {
            return eventLoop.makeFailedFuture(error)
        }
        warnOfEmptyList()
        startAcceptor()
        let started = listen().assumeIsolated().map {
            guard self.stopped == nil else { return }
            self.isRunning = true
            for remote in self.remotes.values.sorted(by: { $0.id < $1.id }) { self.begin(with: remote) }
        }.nonisolated()
        self.started = started
        return started
    }

    private func startAcceptor() {
        let (links, limits) = (NIOLoopBound(self, eventLoop: eventLoop), settings.limits)
        acceptor.eventLoop.execute { [acceptor, arrivals, memberOrigins, logger, context = security?.context] in
            acceptor.value = Acceptor(
                on: WorkQueue(eventLoop: acceptor.eventLoop, beside: arrivals.queue), arrivals: arrivals,
                context: context,
                members: memberOrigins, limits: limits, logger: logger
            ) { try links.value.prepare($0, role: .accepted, session: $1) }
        }
    }

    private func warnOfEmptyList() {
        guard security?.allowedSubjectNames.isEmpty == true else { return }
        logger.warning("the list of allowed TLS subjects is empty: no peer will be let in")
    }

    /// Uses new certificates for new links. Existing links continue, except for peers that are no longer on the list of
    /// allowed subjects.
    public func renew(_ security: TLSIdentity) {
        eventLoop.preconditionInEventLoop()
        precondition(settings.tls != nil, "TLS cannot be switched on without a restart")
        self.security = security
        acceptor.eventLoop.execute { [acceptor] in acceptor.value?.context = security.context }
        warnOfEmptyList()
        eventLoop.assumeIsolated().execute {
            for connection in self.connections.values { connection.authenticateAgain() }
        }
    }

    /// The owner is not called any more. Completes when all channels are closed.
    public func stop() -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        if let stopped { return stopped }
        owner = nil
        var ends = connections.values.compactMap { $0.shut() }
        if let started { ends.append(started) }
        for remote in remotes.values {
            remote.redial?.cancel()
            remote.connection = nil
            if let dial = remote.dial { ends.append(dial) }
        }
        isRunning = false
        ends.append(closeListeners())
        unauthenticated = []
        ends.append(
            acceptor.eventLoop.flatSubmit { [acceptor] in
                .andAllComplete(acceptor.value.take()?.stop() ?? [], on: acceptor.eventLoop)
            })
        let done = EventLoopFuture.andAllComplete(ends, on: eventLoop)
        stopped = done
        return done
    }

    private func closeListeners() -> EventLoopFuture<Void> {
        .andAllComplete(exchange(&listeners, with: []).map { $0.close() }, on: eventLoop)
    }

    /// A peer has moved from loopback to another machine, or back. Existing links continue.
    private func listenAgain() {
        listenerPlace = settings.listener
        started = started?.assumeIsolated().flatMap(closeListeners).flatMap(listen)
            .recover { self.logger.error("\($0); restart this peer") }.nonisolated()
    }

    private func listen() -> EventLoopFuture<Void> {
        let place: HostPort = settings.listener
        listenerPlace = place
        return ServerBootstrap(group: acceptor.eventLoop)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { [acceptor] channel in
                channel.eventLoop.makeCompletedFuture {
                    guard let acceptor = acceptor.value else { throw ChannelError.ioOnClosedChannel }
                    try acceptor.accept(channel)
                }
            }
            .bind(to: place, on: eventLoop)
            .flatMapErrorThrowing { throw TransportError.cannotListen(address: "\(place)", reason: "\($0)") }
            .assumeIsolated().flatMap { listeners in
                self.listeners = listeners
                self.logger.info("listening for peers on \(place)")
                return self.stopped == nil ? self.eventLoop.makeSucceededVoidFuture() : self.closeListeners()
            }.nonisolated()
    }

    /// Sets up the pipeline of a new incoming or outgoing connection.
    /// - Parameter session: of an incoming connection with TLS.
    func prepare(_ channel: any Channel, role: Role, session: TLSSession? = nil) throws {
        guard isRunning else { throw ChannelError.ioOnClosedChannel }
        let pipeline = channel.pipeline.syncOperations
        let origin = ClientOrigin(channel.remoteAddress)
        var tls = session?.handler
        var reads: PacedReads?
        if let session {
            try pipeline.addHandler(MovableTLS(resuming: session))
        } else if role == .accepted {
            let paced = PacedReads(arrivals, sender: Sender(origin, topic: "greeting"))
            try pipeline.addHandler(paced)
            reads = paced
        } else if let security {
            let client = try NIOSSLClientHandler(context: security.context, serverHostname: nil)
            try pipeline.addHandler(client)
            tls = client
        }
        try pipeline.addHandler(Connection(role: role, origin: origin, tls: tls, reads: reads, links: self))
    }

    // MARK: - Sending

    /// Queues a message. It is lost if there is no link, or if it exceeds the limits.
    public func send(_ message: Message, to peer: PeerID) {
        send(to: peer, limit: settings.limits.maxFrameBytes) { $0.frame(message) }
    }

    /// A report has at most `LinkLimits.maxReportBytes`.
    public func send(report: [UInt8], to peer: PeerID) {
        send(to: peer, limit: LinkLimits.maxReportBytes) { _ in .frame(report: report) }
    }

    /// Calls the other peer's owner, with at most `LinkLimits.maxCallBytes`. Fails with a `CallError`. Messages are
    /// sent before calls.
    public func call(_ bytes: [UInt8], to peer: PeerID, timeout: Duration) -> EventLoopFuture<[UInt8]> {
        eventLoop.preconditionInEventLoop()
        let remote = remotes[peer]
        guard let connection = remote?.connection else {
            let why = remote?.status.lastFailure.map { ": \($0)" } ?? ""
            return eventLoop.makeFailedFuture(CallError.notDelivered("there is no link to peer \(peer)\(why)"))
        }
        return connection.call(bytes, timeout: timeout)
    }

    private func send(to peer: PeerID, limit: Int, _ makeFrame: (Connection) -> ByteBuffer) {
        eventLoop.preconditionInEventLoop()
        guard let remote = remotes[peer], let connection = remote.connection else { return }
        let frame = makeFrame(connection)
        guard frame.bodyBytes <= limit else {
            remote.status.dropped += 1
            logThrottled(
                .error, kind: "\(peer) large",
                "a message of \(frame.bodyBytes) bytes for peer \(peer) is not sent: \(limit) are permitted")
            return
        }
        if !connection.write(frame) {
            remote.status.dropped += 1
            logThrottled(
                .warning, kind: "\(peer) queue",
                "messages for peer \(peer) are dropped: \(connection.queuedBytes) bytes wait to be sent already")
        }
    }

    /// Passes queued frames to the sockets. This also happens at the end of each turn of the loop.
    public func flush() {
        eventLoop.preconditionInEventLoop()
        for remote in remotes.values { remote.connection?.flush() }
    }

    // MARK: - Status

    public func isLinked(to peer: PeerID) -> Bool { remotes[peer]?.connection != nil }

    /// What the pings on each link have measured. Much cheaper than `links`.
    public var timings: [(peer: PeerID, roundTrip: Duration?, clockOffset: Duration?)] {
        remotes.compactMap { peer, remote in remote.connection.map { (peer, $0.roundTrip, $0.clockOffset) } }
    }

    public var links: [PeerID: LinkStatus] {
        eventLoop.preconditionInEventLoop()
        return remotes.mapValues { remote in
            var status = remote.status
            status.address = remote.connection?.remoteAddress
            status.copies = remote.copyWatch.copies(lastHeard: remote.connection?.lastHeard, at: .now())
            if let connection = remote.connection {
                status.roundTrip = connection.roundTrip
                status.clockOffset = connection.clockOffset
                status.queuedBytes = connection.queuedBytes
            } else {
                status.connectedSince = nil
                status.isOfAnotherGroup =
                    remote.metOtherGroupAt.map { .now() < $0 + RemotePeer.otherGroupMemory } ?? false
            }
            return status
        }
    }

    /// Logs a message, unless one of the same kind was logged recently.
    func logThrottled(_ level: Logger.Level, kind: String, _ text: @autoclosure () -> String) {
        logger.log(level, kind: kind, text(), within: &warnings)
    }
}
