// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import HTTP
import NIOCore
import Vocabulary

/// One of the two connections of a link. It reads only on demand, and tracks the bytes that wait to be sent. Confined
/// to the event loop.
final class P2PLinkEnd: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Side { case outside, local }

    let side: Side
    private let limits: P2PLimits
    private weak var gate: P2PGate?
    /// Receives the events of this connection.
    weak var link: P2PLink?
    private var context: ChannelHandlerContext?
    private var isReading = false
    private var isEnding = false
    private var failure: String?

    var reader: P2PFrameReader
    /// `1.2.3.4:5`, if known.
    private(set) var address = "an unknown address"
    private(set) var host = ""
    /// When something was read last, or reading was resumed.
    private var lastRead = NIODeadline.now()
    /// Bytes given to the channel, how many of them had been sent at the last check, and since when that has not
    /// changed.
    private(set) var written: UInt64 = 0
    private var sent: UInt64 = 0
    private var sentSince = NIODeadline.now()

    init(side: Side, gate: P2PGate) {
        self.side = side
        limits = gate.limits
        self.gate = gate
        reader = P2PFrameReader(maxFrameBytes: limits.maxFrameBytes, longFrames: gate.longFrames)
    }

    var isOpen: Bool { context != nil && !isEnding }
    var isWritable: Bool { context?.channel.isWritable ?? true }
    var closeFuture: EventLoopFuture<Void>? { context?.channel.closeFuture }

    var queuedBytes: Int {
        (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    }

    // MARK: - The channel's events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        gate?.opened(self)
        // An accepted channel knows the other address before it is active.
        connected(context)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        gate?.closed(self)
        link?.lost(self, reason: failure)
        link = nil
    }

    func channelActive(context: ChannelHandlerContext) {
        connected(context)
        // Earlier requests to read were forgotten.
        if isReading { context.read() }
        context.fireChannelActive()
    }

    private func connected(_ context: ChannelHandlerContext) {
        guard let remote = context.remoteAddress else { return }
        host = remote.plainHost
        address = remote.port.map { HostPort(host: host, port: $0).description } ?? remote.description
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isEnding else { return }
        lastRead = .now()
        link?.read(unwrapInboundIn(data), from: self)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        link?.flush()
        if isReading, !isEnding { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        link?.writabilityChanged(self)
        context.fireChannelWritabilityChanged()
    }

    func channelInactive(context: ChannelHandlerContext) {
        // A failed write closes the channel within the owner's own call, so the rest waits for the next turn of the
        // loop.
        let reason = failure
        context.eventLoop.assumeIsolated().execute { self.link?.lost(self, reason: reason) }
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        failure = failure ?? plainReason(error)
        context.close(promise: nil)
    }

    // MARK: - Reading and writing

    func resume() {
        guard !isReading, !isEnding else { return }
        isReading = true
        lastRead = .now()
        context?.read()
    }

    func pause() { isReading = false }

    /// Sent with the next `flush`.
    func write(_ bytes: ByteBuffer) {
        guard let context, !isEnding else { return }
        written += UInt64(bytes.readableBytes)
        context.write(wrapOutboundOut(bytes), promise: nil)
    }

    func flush() { context?.flush() }

    // MARK: - Bounds

    /// The other side seems to be gone: it has been silent for too long, or TCP has sent the same data three more times,
    /// which takes at least 1.4 s.
    var isUnresponsive: Bool {
        let silence = NIODeadline.now() - lastRead
        if isReading, silence > TimeAmount(limits.doubtAfter) { return true }
        guard silence > .seconds(1), let socket = context?.channel as? any SocketOptionProvider else { return false }
        var retransmissions = 0
        // On the event loop, the answer comes at once.
        socket.getTCPInfo().assumeIsolated().whenSuccess { retransmissions = Int($0.tcpi_retransmits) }
        return retransmissions >= 3
    }

    /// Describes the time limit that this side has exceeded, if any.
    func overdue(at now: NIODeadline) -> String? {
        let queued = queuedBytes
        let nowSent = written - min(written, UInt64(queued))
        if queued == 0 || nowSent != sent {
            sent = nowSent
            sentSince = now
        } else if now - sentSince > TimeAmount(limits.stallTimeout) {
            return "accepted nothing for \(limits.stallTimeout) while \(queued) bytes waited"
        }
        guard isReading else { return nil }
        if reader.bufferedBytes > 0, now - lastRead > TimeAmount(limits.frameTimeout) {
            return "stopped in the middle of a message for \(limits.frameTimeout)"
        }
        if now - lastRead > TimeAmount(limits.silenceTimeout) { return "was silent for \(limits.silenceTimeout)" }
        return nil
    }

    // MARK: - Ending

    /// Closes the connection at once. Bytes that wait to be sent are lost.
    func close() {
        isEnding = true
        link = nil
        context?.close(promise: nil)
    }

    /// Closes the connection when everything is sent, or after `P2PLimits.lingerTimeout`.
    func finish() {
        guard !isEnding else { return }
        isEnding = true
        link = nil
        guard let context else { return }
        guard context.channel.isActive, queuedBytes > 0 else { return context.close(promise: nil) }
        let sent = context.eventLoop.makePromise(of: Void.self)
        context.writeAndFlush(wrapOutboundOut(ByteBuffer()), promise: sent)
        let timer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limits.lingerTimeout)) {
            self.context?.close(promise: nil)
        }
        sent.futureResult.assumeIsolated().whenComplete { _ in
            timer.cancel()
            self.context?.close(promise: nil)
        }
    }
}

extension SocketAddress {
    /// The IP address, without the prefix of an IPv4-mapped IPv6 address.
    var plainHost: String {
        let host = ipAddress ?? ""
        return host.contains(".") ? String(host.trimmingPrefix("::ffff:")) : host
    }
}
