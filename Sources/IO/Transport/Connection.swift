// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Glibc
import NIOCore
import NIOSSL
import NIOTLS
import Networking
import POSIX
import Raft
import Vocabulary

/// One TCP connection between two peers: TLS handshake, greetings, then frames until it ends. It reports its progress
/// to `PeerLinks`. Used only on the event loop.
final class Connection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum Phase: Equatable {
        /// TCP or TLS is being set up.
        case opening
        case greeting
        /// The greeting has come without TLS, and the name of its sender is being looked up.
        case admitting
        case up(PeerID)
        /// One side has refused the other, or an inquiry was answered. After its own last frame, this side waits until
        /// the other closes the connection.
        case refusing
        case ended
    }

    /// NIO's default.
    private static let highWater = 64 << 10

    let role: Role
    /// Of an incoming connection.
    let origin: ClientOrigin
    private let links: PeerLinks
    private let tls: NIOSSLHandler?
    /// Of an incoming connection without TLS.
    private let reads: PacedReads?
    private var phase = Phase.opening
    private var reader = FrameReader(maxBodyBytes: LinkLimits.maxGreetingBytes)
    private var context: ChannelHandlerContext?
    private var timer: Scheduled<Void>?
    private var failure: String?
    /// TCP is set up. From then on, this object reports the end, and not the future that connects.
    private var isConnected = false
    private var heardAnything = false
    private var discardedBytes = 0

    /// The peer to which this side connected, or which the other side claims to be.
    private(set) var peer: PeerID?
    private var source: SocketAddress?
    var remoteAddress: String { source?.hostAndPort ?? "an unknown address" }
    private(set) var upSince: NIODeadline?
    /// The highest version that both sides know; set by the greeting.
    private(set) var wireVersion: UInt16 = 0
    /// The group in this side's greeting.
    private var greetedGroup: GroupID?

    private(set) var lastHeard = NIODeadline.now()
    /// The latest pings without an answer, oldest first.
    private var pings: [(ping: Ping, askedAt: Instant)] = []
    /// With a ping each second, older ones would prove nothing of use.
    private static let mostPings = 8
    private(set) var roundTrip: Duration?
    private(set) var clockOffset: Duration?

    private var writtenSinceFlush = 0

    private let calls: Calls

    init(role: Role, origin: ClientOrigin, tls: NIOSSLHandler?, reads: PacedReads?, links: PeerLinks) {
        self.tls = tls
        self.reads = reads
        self.origin = origin
        self.role = role
        self.links = links
        calls = Calls(eventLoop: links.eventLoop)
        if case .dialed(let peer) = role { self.peer = peer }
    }

    var isUp: Bool { if case .up = phase { true } else { false } }
    private var limits: LinkLimits { links.settings.limits }

    // MARK: - The channel's events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        links.connections[ObjectIdentifier(self)] = self
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        end(failure ?? "the connection was closed")
        self.context = nil
        links.forget(self)
    }

    func channelActive(context: ChannelHandlerContext) {
        source = context.remoteAddress
        isConnected = true
        lastHeard = .now()
        schedule(after: limits.greetingTimeout) {
            $0.end("no greeting within \(Int($0.limits.greetingTimeout.inMilliseconds)) ms")
        }
        links.connected(self)
        if phase == .opening, links.settings.tls == nil { greet() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .handshakeCompleted? = event as? TLSUserEvent, phase == .opening, authenticate() { greet() }
        context.fireUserInboundEventTriggered(event)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard isOpen else { return discard(unwrapInboundIn(data)) }
        lastHeard = .now()
        heardAnything = true
        reader.append(unwrapInboundIn(data))
        do throws(FrameError) {
            while isOpen, let frame = try reader.next() { try handle(frame) }
        } catch {
            malformed(error)
        }
        reader.trim()
    }

    func channelInactive(context: ChannelHandlerContext) {
        // A failed write closes the channel in the middle of the owner's call, and the owner must not be called from
        // within. So this waits for the next turn of the loop.
        links.eventLoop.assumeIsolated().execute { self.end(self.failure ?? "the other side closed the connection") }
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        failure = failure ?? failureReason(error)
        context.close(promise: nil)
    }

    /// A side that has had no link has no reason to send more than its greeting.
    private func discard(_ bytes: ByteBuffer) {
        discardedBytes += bytes.readableBytes
        if upSince == nil, discardedBytes > 2 * LinkLimits.maxGreetingBytes { end("it continues sending") }
    }

    private var isOpen: Bool { phase != .refusing && phase != .ended }

    // MARK: - Greeting

    /// The list of allowed subjects has changed. Refuses the other side if it is no longer on the list.
    func authenticateAgain() {
        if phase == .greeting || isUp { _ = authenticate() }
    }

    /// Returns whether the other side's certificate has an allowed subject, and ends the connection if not.
    private func authenticate() -> Bool {
        guard let security = links.security, context != nil else { return false }
        guard let certificate = tls?.peerCertificate else {
            end("the other side showed no certificate")
            return false
        }
        let names = CertificateNames(certificate)
        let isInvited: Bool = !isUp && names.invitation.map { links.owner?.accepts($0) == true } == true
        guard isInvited || links.memberCertificates.mayGreet(names, listed: security.allowedSubjectNames) else {
            refuse("the certificate of \(names) is not among the allowed subjects of peer \(links.settings.id)")
            return false
        }
        return true
    }

    /// Nil unless the other side has the certificate of a removed peer.
    private var refusalOfRemovedCertificate: String? {
        guard let names = tls?.peerCertificate.map(CertificateNames.init),
            links.memberCertificates.isOfRemovedPeer(names)
        else { return nil }
        return "the certificate of \(names) is that of a peer which was removed"
    }

    /// Returns whether the other side's account may have a link without TLS, and refuses it if not. Ask when it has sent
    /// something, because a socket that nobody has accepted yet has no owner.
    private func authenticateAccount() -> Bool {
        guard let source, let channel = context?.channel else {
            end("the other side closed the connection")
            return false
        }
        let obstacle: String? = PlainLinks.obstacle(
            ofAccount: channel.remoteAccount, at: source, own: SocketAddress.ofInterfaces)
        if let obstacle { refuse(obstacle) }
        return obstacle == nil
    }

    /// The side that connects greets first, so that the other one knows which peer it is.
    private func greet() {
        phase = .greeting
        guard case .dialed(let peer) = role else { return }
        guard let greeting = links.owner?.makeGreeting(to: peer) else { return end("this peer stops") }
        greetedGroup = greeting.group
        write(.frame(greeting))
    }

    private func receive(greetingIn body: ByteBuffer) throws(FrameError) {
        var reader = BodyReader(body)
        let head = try GreetingHead(reading: &reader)
        if role == .accepted { peer = head.sender }
        if let outdated: OutdatedVersion = OutdatedVersion(head.softwareVersion) {
            return refuse(.outdated(head.sender, outdated))
        }
        guard let version = head.commonWireVersion(with: links.settings.wire.versions) else {
            return refuse(links.settings.noCommonVersion(with: head))
        }
        wireVersion = version
        let theirs = try Greeting(head: head, reading: &reader)
        if theirs.receiver == links.settings.id, let refusal = links.owner?.refusal(of: theirs) {
            return refuse(refusal)
        }
        // A peer of another group must not be stopped, so the groups are compared first.
        if role == .accepted, links.settings.wasRemoved(theirs.sender), let group = theirs.group,
            group == links.owner?.makeGreeting(to: theirs.sender).group
        {
            return refuse(.removed(theirs.sender))
        }
        if let reason = refusalOfRemovedCertificate { return refuse(reason) }
        if role == .accepted {
            // A peer that does not belong here gets no greeting. The groups are compared below.
            if let mismatch = links.settings.mismatch(with: theirs, role: role, group: nil) {
                links.turnedAway(self, greeting: theirs)
                return refuse(mismatch)
            }
            admit(theirs)
        } else if let mismatch = links.settings.mismatch(with: theirs, role: role, group: greetedGroup) {
            refuse(mismatch)
        } else if links.owner?.makeGreeting(to: theirs.sender).group != greetedGroup {
            end("this peer has joined a group since its greeting")
        } else {
            becomeLink(theirs)
        }
    }

    /// Answers an incoming greeting, if it comes from where its sender is.
    private func admit(_ theirs: Greeting) {
        guard links.settings.tls == nil, let source else { return answer(theirs) }
        phase = .admitting
        links.obstacle(toPeer: theirs.sender, from: source).assumeIsolated().whenSuccess { [self] obstacle in
            guard phase == .admitting else { return }
            guard let obstacle else { return answer(theirs) }
            links.turnedAway(self, greeting: theirs)
            refuse(obstacle)
        }
    }

    private func answer(_ theirs: Greeting) {
        guard let greeting = links.owner?.makeGreeting(to: theirs.sender) else { return end("this peer stops") }
        // The members or the group may have changed during a look-up.
        if let refusal = links.owner?.refusal(of: theirs)
            ?? links.settings.mismatch(with: theirs, role: role, group: greeting.group)
        {
            return refuse(refusal)
        }
        write(.frame(greeting))
        becomeLink(theirs)
    }

    private func becomeLink(_ theirs: Greeting) {
        self.reader.maxBodyBytes = limits.maxFrameBytes
        phase = .up(theirs.sender)
        upSince = .now()
        reads?.isExempt = true
        // A buffer that adapts to the heartbeats would take a large block in many small reads.
        try? context?.channel.syncOptions?.setOption(
            .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 64 << 10))
        timer?.cancel()
        keepAlive()
        links.linked(self, to: theirs.sender, greeting: theirs)
    }

    // MARK: - Frames

    private func handle(_ frame: FrameReader.Frame) throws(FrameError) {
        if phase == .greeting, links.settings.tls == nil, !authenticateAccount() { return }
        if frame.type == .refusal { return receive(refusal: frame.body) }
        guard case .up(let peer) = phase else {
            if frame.type == .call, phase == .greeting, role == .accepted, frame.body == StatusInquiry.question {
                return answerInquiry()
            }
            guard frame.type == .greeting, phase == .greeting else { throw .unexpected(frame.type) }
            return try receive(greetingIn: frame.body)
        }
        switch frame.type {
        case .greeting, .refusal: throw .unexpected(frame.type)
        case .ping: write(.frame(.pong, Ping(stamp: try Ping(body: frame.body).stamp, wallClock: links.wallClock())))
        case .pong: receive(pong: try Ping(body: frame.body), from: peer)
        case .report:
            guard frame.body.readableBytes <= LinkLimits.maxReportBytes else {
                throw .tooLong(bytes: frame.body.readableBytes, limit: LinkLimits.maxReportBytes)
            }
            links.owner?.received(report: Array(buffer: frame.body), from: peer)
        case .call, .callAnswer:
            guard let owner = links.owner else { return }
            try calls.receive(
                try CallPart(type: frame.type, body: frame.body),
                carryOut: { owner.received(call: $0, from: peer) }, send: { [weak self] in self?.sendCalls() })
        case .preVoteRequest, .preVoteResponse, .voteRequest, .voteResponse, .append, .appendResponse, .installSnapshot,
            .timeoutNow, .transferRequest:
            links.owner?.received(try links.settings.wire.read(frame.type, frame.body, wireVersion), from: peer)
        }
    }

    private func answerInquiry() {
        guard links.settings.tls != nil || source.map(links.isOfMember) == true else {
            return refuse("without enable_ssl, only the machines of the peers may ask")
        }
        if let reason = refusalOfRemovedCertificate { return refuse(reason) }
        guard let status = links.owner?.statusForInquiry() else { return refuse("it is asked too often") }
        write(.frame(.callAnswer) { $0.writeBytes(status) })
        flush()
        phase = .refusing
        schedule(after: limits.refusalTimeout) { $0.end("the inquiry is answered") }
    }

    private func receive(refusal body: ByteBuffer) {
        links.refused(self, by: .theOtherSide, with: LinkRefusal(encoded: body.reason))
        if !isUp { phase = .refusing }
        end("the other side refuses: \(body.reason)")
    }

    private func malformed(_ error: FrameError) {
        // A TLS record begins with its type, alert or handshake, and major version 3.
        let isTLS = [[0x15, 0x03], [0x16, 0x03]].contains(reader.firstBytes.prefix(2))
        let error = phase == .greeting && isTLS ? .otherSideSpeaksTLS : error
        // Only a peer gets an answer, so that both logs have the reason.
        if isUp { refuse("peer \(peer.map(\.description) ?? "?") sent \(error)") } else { end("received \(error)") }
    }

    // MARK: - Keeping alive

    /// Both sides send pings all the time. While a large message is on its way, only the answers show that the other
    /// side is alive.
    private func keepAlive() {
        let now = NIODeadline.now()
        let silence = TimeAmount(limits.silenceTimeout)
        if now - lastHeard >= silence {
            return end("nothing was heard for \(Int(Duration(now - lastHeard).inMilliseconds)) ms")
        }
        ping()
        schedule(after: min(limits.pingInterval, Duration(lastHeard + silence - now))) { $0.keepAlive() }
    }

    func ping() {
        guard let askedAt = links.owner?.readClock() else { return }
        let ping = Ping(stamp: NIODeadline.now().uptimeNanoseconds, wallClock: links.wallClock())
        guard write(.frame(.ping, ping)) else { return }
        pings = pings.suffix(Self.mostPings - 1) + [(ping, askedAt)]
    }

    private func receive(pong: Ping, from peer: PeerID) {
        guard let place = pings.firstIndex(where: { $0.ping.stamp == pong.stamp }) else { return }
        let (sent, askedAt) = pings[place]
        pings.removeFirst(place + 1)
        // An answer that was overtaken by the next ping would measure a backlog.
        if pings.isEmpty {
            let roundTrip = Duration(NIODeadline.now() - .uptimeNanoseconds(sent.stamp))
            self.roundTrip = roundTrip
            // The subtraction wraps, because the other side may send any value.
            clockOffset = .milliseconds(pong.wallClock &- sent.wallClock) - roundTrip / 2
        }
        links.owner?.answered(peer, askedAt: askedAt)
    }

    private func schedule(after delay: Duration, _ body: @escaping (Connection) -> Void) {
        timer?.cancel()
        timer = links.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(delay)) { body(self) }
    }

    // MARK: - Sending

    var queuedBytes: Int {
        guard let channel = context?.channel else { return 0 }
        let buffered = (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
        // The channel does not count bytes that TLS keeps until the next flush.
        return buffered + (links.settings.tls == nil ? 0 : writtenSinceFlush)
    }

    /// The frame of a message, in the version that the other side knows.
    func frame(_ message: Message) -> ByteBuffer {
        .frame(message.frameType) { links.settings.wire.write(message, wireVersion, &$0) }
    }

    /// Queues one frame until the end of this turn of the loop, or until `flush`. Returns false if the frame was
    /// dropped because the queue is full.
    @discardableResult
    func write(_ frame: ByteBuffer) -> Bool {
        guard let context else { return false }
        let bytes = frame.readableBytes
        // Asking the channel is slow, and one that is writable holds at most its high-water mark.
        let isFarFromLimit =
            context.channel.isWritable && Self.highWater + writtenSinceFlush + bytes <= limits.maxQueuedBytes
        let queued = isFarFromLimit ? 0 : queuedBytes
        // An empty queue accepts any frame, or one that is larger than the limit would never be sent.
        guard queued == 0 || queued + bytes <= limits.maxQueuedBytes else { return false }
        if writtenSinceFlush == 0 { links.eventLoop.assumeIsolated().execute { self.flush() } }
        writtenSinceFlush += bytes
        context.write(wrapOutboundOut(frame), promise: nil)
        return true
    }

    func flush() {
        guard writtenSinceFlush > 0 else { return }
        writtenSinceFlush = 0
        context?.flush()
        sendCalls()
    }

    // MARK: - Calls

    /// Calls the other side's owner. Fails with a `CallError`.
    func call(_ bytes: [UInt8], timeout: Duration) -> EventLoopFuture<[UInt8]> {
        defer { sendCalls() }
        return calls.call(bytes, timeout: timeout)
    }

    /// Sends as many parts of calls and answers as the socket accepts now.
    private func sendCalls() {
        while isUp, let channel = context?.channel, takesCalls(channel), let part = calls.nextPart() {
            guard write(.frame(part)) else {
                return end("a part of a call cannot be sent: \(queuedBytes) bytes wait already")
            }
        }
    }

    /// The channel does not count bytes that TLS keeps until the next flush.
    private func takesCalls(_ channel: any Channel) -> Bool {
        channel.isWritable && writtenSinceFlush < 2 * CallPart.maxBytes
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        sendCalls()
        context.fireChannelWritabilityChanged()
    }

    // MARK: - Ending

    private func refuse(_ reason: String) { refuse(.other(reason)) }

    /// Sends the refusal, and gives the other side time to read it.
    func refuse(_ refusal: LinkRefusal) {
        guard isOpen else { return }
        let reason = refusal.encoded
        let wasUp = isUp
        links.refused(self, by: .thisSide, with: refusal)
        write(.frame(refusal: reason))
        flush()
        phase = .refusing
        failure = "refused: \(reason)"
        schedule(after: limits.refusalTimeout) { $0.end($0.failure ?? "refused") }
        if wasUp, let peer {
            calls.end(reason)
            links.addUnauthenticated(self)
            links.lost(self, to: peer, reason: "refused: \(reason)")
        }
    }

    func end(_ reason: String) {
        guard phase != .ended else { return }
        let phase = self.phase
        shut(reason)
        switch phase {
        case .up(let peer): links.lost(self, to: peer, reason: reason)
        case .opening, .greeting, .admitting:
            if isConnected { links.failed(self, reason: reason, wasSilent: !heardAnything && failure == nil) }
        case .refusing, .ended: break
        }
        if isConnected { links.disconnected(self) }
    }

    /// Closes the connection without a report.
    @discardableResult
    func shut(_ reason: String = "this peer stops") -> EventLoopFuture<Void>? {
        phase = .ended
        timer?.cancel()
        timer = nil
        pings = []
        calls.end(reason)
        guard let channel = context?.channel else { return nil }
        channel.close(mode: .all, promise: nil)
        return channel.closeFuture
    }
}

/// What an error of a connection means; nil if the other side has merely closed it.
func failureReason(_ error: any Error) -> String? {
    switch error {
    case NIOSSLError.uncleanShutdown: nil
    case is NIOSSLError, is BoringSSLError: printable("TLS failed: \(tlsReason(error))", limit: .max)
    case let error as IOError: errorText(error.errnoCode)
    default: printable("\(error)", limit: .max)
    }
}

extension SocketAddress {
    /// `1.2.3.4:5` or `[::1]:5`. IPv4 addresses on an IPv6 socket are shown as IPv4.
    var hostAndPort: String { port.map { HostPort(host: plainHost, port: $0).description } ?? description }
}
