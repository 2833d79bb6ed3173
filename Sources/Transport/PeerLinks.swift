// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Glibc
import Logging
import NIOCore
import NIOPosix
import NIOSSL
import Raft

/// Called on the event loop, never from within a call to `PeerLinks`, and never after `PeerLinks.stop`.
public protocol PeerLinksOwner: AnyObject {
    /// Called for each connection, because the log and the group's id change.
    func makeGreeting(to peer: PeerID) -> Greeting
    /// There is at most one link to each peer: `linkDown` for the old one comes before `linkUp` for a new one.
    func linkUp(_ peer: PeerID, greeting: Greeting)
    func linkDown(_ peer: PeerID, reason: String)
    /// Called as soon as the message is decoded, so that the owner can take the time of its arrival.
    func received(_ message: Message, from peer: PeerID)
    /// An opaque status report of at most `LinkLimits.maxReportBytes`.
    func received(report: [UInt8], from peer: PeerID)
    /// Call and answer have at most `LinkLimits.maxCallBytes`. The caller has its own timeout.
    func received(call: [UInt8], from peer: PeerID) -> EventLoopFuture<[UInt8]>
    /// A member says that this peer was removed.
    func removedFromGroup()
}

/// The links from one peer to all others of its group. It connects again by itself. Used only on one event loop.
public final class PeerLinks {
    public private(set) var settings: LinkSettings
    let eventLoop: any EventLoop
    /// The time of day, in milliseconds since 1970.
    let wallClock: () -> Int64

    private weak var owner: (any PeerLinksOwner)?
    private let logger: Logger
    private var complaints: Complaints
    private var remotes: [PeerID: RemotePeer] = [:]
    private var state = State.idle
    private var started: EventLoopFuture<Void>?
    private var stopped: EventLoopFuture<Void>?
    /// nil without TLS, and before `start`.
    private(set) var contexts: TLSContexts?
    private var server: (any Channel)?
    /// For name look-ups; nil if the configuration has addresses only.
    private var lookupPool: NIOThreadPool?
    private var connections: [ObjectIdentifier: Connection] = [:]
    /// Incoming connections that have not greeted or were refused, the oldest first.
    private var strangers: [Connection] = []
    private var unflushed: [Connection] = []
    private var flushIsScheduled = false

    private enum State { case idle, starting, running, stopped }

    enum Refuser { case thisSide, theOtherSide }

    public init(
        eventLoop: any EventLoop, settings: LinkSettings, owner: any PeerLinksOwner, logger: Logger,
        wallClock: @escaping () -> Int64
    ) {
        let limits = settings.limits
        precondition((LinkLimits.maxGreetingBytes...1 << 30).contains(limits.maxFrameBytes), "maxFrameBytes")
        precondition(limits.maxFrameBytes > LinkLimits.maxReportBytes, "maxFrameBytes below a report's size")
        precondition(limits.maxQueuedBytes >= limits.maxFrameBytes && limits.maxStrangers > 0)
        precondition(limits.pingInterval > .zero && limits.silenceTimeout > limits.pingInterval)
        precondition(limits.redialPause.lowerBound > .zero)
        self.eventLoop = eventLoop
        self.settings = settings
        self.owner = owner
        self.logger = logger
        self.wallClock = wallClock
        complaints = Complaints(interval: limits.complaintInterval)
        for (id, address) in settings.peers where id != settings.id { add(id, address) }
    }

    private func add(_ id: PeerID, _ address: HostPort) {
        remotes[id] = RemotePeer(id: id, address: address, isDialed: id < settings.id, limits: settings.limits)
    }

    /// The members have changed: there will be links to the new ones, and those to former ones end.
    /// - Parameters:
    ///   - highestID: peers above it keep their links. They join later in the log, and one of them may be sending it.
    ///   - index: as `LinkSettings.membersAt`.
    public func take(_ peers: [PeerID: HostPort], quorum: Int, highestID: PeerID, at index: LogIndex) {
        eventLoop.preconditionInEventLoop()
        settings.peers = settings.peers.filter { $0.key > highestID }.merging(peers) { $1 }
        (settings.quorum, settings.highestID, settings.membersAt) = (quorum, highestID, index)
        for (id, remote) in remotes where settings.wasRemoved(id) {
            remote.redial?.cancel()
            // The owner is told of the link's end, and not from within its own call.
            eventLoop.assumeIsolated().execute {
                remote.connection?.refuse(LinkSettings.removalNotice(for: id))
                self.remotes[id] = nil
            }
        }
        for (id, address) in peers where id != settings.id && remotes[id]?.address != address {
            // A link that stands goes on.
            let known = remotes[id]
            add(id, address)
            if let known, let remote = remotes[id] { remote.goOn(from: known) }
            if isRunning, let remote = remotes[id], remote.isDialed { dial(remote) }
        }
    }

    /// Connects once to each peer that should have connected to this one. Nobody calls a peer that was removed while it was away, so
    /// it can learn of that only from their refusals.
    public func askWhetherRemoved() {
        eventLoop.preconditionInEventLoop()
        for remote in remotes.values where !remote.isDialed && remote.connection == nil {
            if remote.status.lastRefusal == nil, settings.peers[remote.id] != nil { dial(remote) }
        }
    }

    // MARK: - Starting and stopping

    /// Listens, then connects. Fails with a `TransportError`. To be called once.
    /// - Parameter contexts: from the files in the settings, if they have been read already.
    public func start(_ contexts: TLSContexts? = nil) -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        guard state == .idle else { preconditionFailure("the links are started twice") }
        do {
            self.contexts = try contexts ?? settings.tls.map { try TLSContexts($0) }
        } catch {
            return eventLoop.makeFailedFuture(error)
        }
        warnOfEmptyList()
        state = .starting
        let started = listen().assumeIsolated().flatMap { server -> EventLoopFuture<Void> in
            guard self.state == .starting else { return server.close(mode: .all) }
            self.server = server
            self.state = .running
            self.logger.info("listening for peers on \(server.localAddress?.hostAndPort ?? "an unknown address")")
            self.dialAll()
            return self.eventLoop.makeSucceededVoidFuture()
        }.nonisolated()
        self.started = started
        return started
    }

    private func warnOfEmptyList() {
        guard contexts?.allowedSubjectNames.isEmpty == true else { return }
        logger.warning("the list of allowed TLS subjects is empty: no peer will be let in")
    }

    /// Uses new certificates for new links. Existing links continue, except for peers that are no longer on the list of allowed subjects.
    public func renew(_ contexts: TLSContexts) {
        eventLoop.preconditionInEventLoop()
        precondition(settings.tls != nil, "links without TLS do not come to have it")
        self.contexts = contexts
        warnOfEmptyList()
        eventLoop.assumeIsolated().execute {
            for connection in self.connections.values { connection.authenticateAgain() }
        }
    }

    /// nil unless running.
    public var listeningPort: Int? {
        eventLoop.preconditionInEventLoop()
        return server?.localAddress?.port
    }

    /// The owner is not called any more. Completes when all channels are closed.
    public func stop() -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        if let stopped { return stopped }
        var ends: [EventLoopFuture<Void>] = []
        if let started { ends.append(started) }
        for connection in connections.values {
            if let end = connection.shut() { ends.append(end) }
        }
        for remote in remotes.values {
            remote.redial?.cancel()
            remote.connection = nil
            if let dial = remote.dial { ends.append(dial) }
        }
        if let server {
            ends.append(server.closeFuture)
            server.close(mode: .all, promise: nil)
        }
        server = nil
        lookupPool?.shutdownGracefully { _ in }
        lookupPool = nil
        strangers = []
        unflushed = []
        let done = EventLoopFuture.andAllComplete(ends, on: eventLoop)
        state = .stopped
        stopped = done
        return done
    }

    private var isRunning: Bool { state == .running }

    private func listen() -> EventLoopFuture<any Channel> {
        let port = settings.peers[settings.id]?.port ?? 0
        let address = HostPort(host: settings.listenHost ?? "*", port: port).description
        let server: EventLoopFuture<any Channel>
        if let host = settings.listenHost {
            server = listen(host: host, port: port)
        } else {
            // This accepts IPv4, too, but fails if the kernel has no IPv6.
            server = listen(host: "::", port: port).assumeIsolated().flatMapError { _ in
                self.listen(host: "0.0.0.0", port: port)
            }.nonisolated()
        }
        return server.flatMapErrorThrowing { error in
            throw TransportError.cannotListen(address: address, reason: "\(error)")
        }
    }

    private func listen(host: String, port: Int) -> EventLoopFuture<any Channel> {
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        return ServerBootstrap(group: eventLoop)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.prepare(channel, role: .accepted) }
            }
            .bind(host: host, port: port)
    }

    private func prepare(_ channel: any Channel, role: Role) throws {
        guard isRunning else { throw ChannelError.ioOnClosedChannel }
        let pipeline = channel.pipeline.syncOperations
        if let contexts {
            switch role {
            case .dialed:
                try pipeline.addHandler(NIOSSLClientHandler(context: contexts.client, serverHostname: nil))
            case .accepted: try pipeline.addHandler(NIOSSLServerHandler(context: contexts.server))
            }
        }
        try pipeline.addHandler(Connection(role: role, links: self))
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

    /// Calls the other peer's owner, with at most `LinkLimits.maxCallBytes`. Fails with a `CallError`. Messages are sent before calls.
    public func call(_ bytes: [UInt8], to peer: PeerID, timeout: Duration) -> EventLoopFuture<[UInt8]> {
        eventLoop.preconditionInEventLoop()
        let remote = remotes[peer]
        guard let connection = remote?.connection else {
            let why = remote?.status.lastFailure.map { ": \($0)" } ?? ""
            return eventLoop.makeFailedFuture(CallError.notDelivered("there is no link to peer \(peer)\(why)"))
        }
        return connection.ask(bytes, timeout: timeout)
    }

    private func send(to peer: PeerID, limit: Int, _ makeFrame: (Connection) -> ByteBuffer) {
        eventLoop.preconditionInEventLoop()
        guard let remote = remotes[peer], let connection = remote.connection else { return }
        let frame = makeFrame(connection)
        guard frame.bodyBytes <= limit else {
            remote.status.dropped += 1
            complain(
                .error, kind: "\(peer) large",
                "a message of \(frame.bodyBytes) bytes for peer \(peer) is not sent: \(limit) are permitted")
            return
        }
        if !connection.write(frame) {
            remote.status.dropped += 1
            complain(
                .warning, kind: "\(peer) queue",
                "messages for peer \(peer) are dropped: \(connection.queuedBytes) bytes wait to be sent already")
        }
    }

    /// Passes queued frames to the sockets. This also happens at the end of each turn of the loop.
    public func flush() {
        eventLoop.preconditionInEventLoop()
        let connections = unflushed
        unflushed.removeAll(keepingCapacity: true)
        for connection in connections { connection.flush() }
    }

    func flushLater(_ connection: Connection) {
        unflushed.append(connection)
        guard !flushIsScheduled else { return }
        flushIsScheduled = true
        eventLoop.assumeIsolated().execute {
            self.flushIsScheduled = false
            self.flush()
        }
    }

    // MARK: - Status

    public var links: [PeerID: LinkStatus] {
        eventLoop.preconditionInEventLoop()
        return remotes.mapValues { remote in
            var status = remote.status
            if let connection = remote.connection {
                status.remoteAddress = connection.remoteAddress
                status.roundTrip = connection.roundTrip
                status.clockOffset = connection.clockOffset
                status.queuedBytes = connection.queuedBytes
            } else {
                status.connectedSince = nil
            }
            return status
        }
    }

    // MARK: - Dialling

    private func dialAll() {
        let dialed = remotes.values.filter(\.isDialed).sorted { $0.id < $1.id }
        for remote in dialed { dial(remote) }
    }

    private func dial(_ remote: RemotePeer) {
        guard isRunning, !remote.isBusy, remotes[remote.id] === remote else { return }
        // Each attempt also looks the name up again, but uses a known address without waiting, in case the name service is down.
        lookUp(remote)
        guard let address = remote.next else { return }
        remote.isBusy = true
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        let id = remote.id
        let dial = ClientBootstrap(group: eventLoop)
            .connectTimeout(TimeAmount(settings.limits.connectTimeout))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.prepare(channel, role: .dialed(id)) }
            }
            .connect(to: address)
        remote.dial = dial.map { _ in }
        dial.assumeIsolated().whenComplete { result in
            remote.dial = nil
            // A connection reports its own end.
            if case .failure(let error) = result {
                let words = (error as? IOError).map { String(cString: strerror($0.errnoCode)) }
                self.dialFailed(remote, reason: words ?? "\(error)")
            }
        }
    }

    private func lookUp(_ remote: RemotePeer) {
        guard remote.isNamed, !remote.isLookingUp else { return }
        remote.isLookingUp = true
        let lookupPool = lookupPool ?? NIOThreadPool(numberOfThreads: 4)
        if self.lookupPool == nil { lookupPool.start() }
        self.lookupPool = lookupPool
        let address = remote.address
        let lookup = lookupPool.runIfActive(eventLoop: eventLoop) {
            try address.lookUp()
        }
        lookup.assumeIsolated().whenComplete { result in
            remote.isLookingUp = false
            guard self.isRunning else { return }
            let isFirst = remote.next == nil
            switch result {
            case .success(let addresses):
                remote.take(addresses)
                if isFirst { self.dial(remote) }
            case .failure(let error): if isFirst { self.dialFailed(remote, reason: "\(error)") }
            }
        }
    }

    private func dialFailed(_ remote: RemotePeer, reason: String) {
        guard isRunning else { return }
        let reason = reason.printable
        remote.status.lastFailure = reason
        let since = remote.unreachedSince ?? .now()
        remote.unreachedSince = since
        let isLasting = NIODeadline.now() - since >= TimeAmount(settings.limits.patience)
        complain(
            isLasting ? .warning : .info, kind: "\(remote.id) dial\(isLasting ? "" : " \(reason)")",
            "peer \(remote.id) at \(remote.address) is not reached: \(reason)")
        remote.passOn()
        dialLater(remote)
    }

    private func dialLater(_ remote: RemotePeer) {
        remote.isBusy = false
        guard isRunning, remote.isDialed, remote.redial == nil else { return }
        let pauses = settings.limits.redialPause
        let pause = remote.pause * Double.random(in: 0.5...1)
        remote.pause = min(remote.pause * 2, pauses.upperBound)
        remote.redial = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(pause)) {
            remote.redial = nil
            self.dial(remote)
        }
    }

    // MARK: - What connections report

    func opened(_ connection: Connection) { connections[ObjectIdentifier(connection)] = connection }

    func gone(_ connection: Connection) {
        connections[ObjectIdentifier(connection)] = nil
        strangers.removeAll { $0 === connection }
    }

    func connected(_ connection: Connection) {
        guard isRunning else {
            connection.shut()
            return
        }
        admit(connection)
    }

    /// Counts an incoming connection that is not a link, or no longer.
    func admit(_ connection: Connection) {
        guard connection.role == .accepted else { return }
        strangers.append(connection)
        if strangers.count > settings.limits.maxStrangers {
            strangers.removeFirst().end("more than \(settings.limits.maxStrangers) connections wait to greet")
        }
    }

    func makeGreeting(to peer: PeerID) -> Greeting? { isRunning ? owner?.makeGreeting(to: peer) : nil }

    func linked(_ connection: Connection, to peer: PeerID, greeting: Greeting) {
        strangers.removeAll { $0 === connection }
        // A leader that joined with an entry that this peer is yet to get.
        if remotes[peer] == nil { add(peer, HostPort(host: connection.remoteAddress, port: 0)) }
        guard let remote = remotes[peer] else { return }
        if let older = remote.connection {
            complain(
                .warning, kind: "\(peer) again",
                "peer \(peer) connects again, from \(connection.remoteAddress): its link from \(older.remoteAddress) ends"
            )
            older.end("a newer connection of peer \(peer) takes its place")
        }
        // The owner may have stopped the links in `linkDown`.
        guard isRunning, connection.isUp else { return }
        remote.connection = connection
        remote.unreachedSince = nil
        remote.status.connectedSince = wallClock()
        remote.status.remoteVersion = greeting.softwareVersion
        remote.status.wireVersion = connection.wireVersion
        remote.status.lastRefusal = nil
        remote.status.linksMade += 1
        logger.info(
            "linked to peer \(peer) at \(connection.remoteAddress)",
            metadata: ["version": "\(greeting.softwareVersion)", "wire_version": "\(connection.wireVersion)"])
        owner?.linkUp(peer, greeting: greeting)
    }

    func lost(_ connection: Connection, to peer: PeerID, reason: String) {
        guard isRunning, let remote = remotes[peer], remote.connection === connection else { return }
        remote.connection = nil
        remote.status.connectedSince = nil
        remote.status.lastFailure = reason
        let stood = connection.upSince.map { Duration(NIODeadline.now() - $0) } ?? .zero
        if stood >= settings.limits.settledAfter { remote.pause = settings.limits.redialPause.lowerBound }
        complain(.warning, kind: "\(peer) lost \(reason)", "the link to peer \(peer) is down: \(reason)")
        owner?.linkDown(peer, reason: reason)
    }

    /// The connection ended before it was a link. `wasSilent`: it sent nothing, like a port check.
    func failed(_ connection: Connection, reason: String, wasSilent: Bool) {
        guard isRunning else { return }
        let from = connection.remoteAddress
        if let peer = connection.peer, let remote = remotes[peer] {
            remote.status.lastFailure = reason
            complain(.warning, kind: "\(peer) failed \(reason)", "no link to peer \(peer) at \(from): \(reason)")
        } else if wasSilent {
            logger.debug("a silent connection from \(from) ended: \(reason)")
        } else {
            complain(.warning, kind: "stranger", "a connection from \(from) is closed: \(reason)")
        }
    }

    func refused(_ connection: Connection, by refuser: Refuser, reason: String) {
        guard isRunning else { return }
        let remote = connection.peer.flatMap { remotes[$0] }
        remote?.status.lastRefusal = reason
        remote?.status.lastFailure = reason
        let from = connection.remoteAddress
        let who = connection.peer.map { "peer \($0)" } ?? "a stranger"
        switch refuser {
        case .thisSide:
            complain(.warning, kind: "\(who) refused \(reason)", "\(who) at \(from) is refused: \(reason)")
        case .theOtherSide:
            complain(.warning, kind: "\(who) refuses \(reason)", "\(who) at \(from) refuses this peer: \(reason)")
            // A connection that merely came in could be anybody's.
            let isMember = connection.isUp || connection.role != .accepted
            if isMember, reason == LinkSettings.removalNotice(for: settings.id) { owner?.removedFromGroup() }
        }
    }

    func disconnected(_ connection: Connection) {
        guard case .dialed(let peer) = connection.role, let remote = remotes[peer] else { return }
        // Another program may listen at this address.
        if connection.upSince == nil { remote.passOn() }
        dialLater(remote)
    }

    func received(_ message: Message, from peer: PeerID) {
        guard isRunning else { return }
        owner?.received(message, from: peer)
    }

    func received(report: [UInt8], from peer: PeerID) {
        guard isRunning else { return }
        owner?.received(report: report, from: peer)
    }

    func received(call: [UInt8], from peer: PeerID) -> EventLoopFuture<[UInt8]> {
        guard isRunning, let owner else {
            return eventLoop.makeFailedFuture(CallError.notDelivered("this peer stops"))
        }
        return owner.received(call: call, from: peer)
    }

    private func complain(_ level: Logger.Level, kind: String, _ text: @autoclosure () -> String) {
        guard let heldBack = complaints.pass(kind, at: .now()) else { return }
        let suffix = heldBack == 0 ? "" : " (and \(heldBack) times more since this was last logged)"
        logger.log(level: level, "\(text())\(suffix)")
    }
}
