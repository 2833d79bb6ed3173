// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import DequeModule
import Glibc
import HTTP
import NIOCore
import Networking
import Vocabulary

/// One of the two connections of a link. It reads only a little ahead of its link, and tracks the bytes that wait to
/// be sent. Confined to the gate's event loop.
final class P2PLinkEnd: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Side { case outside, local }
    enum Work { case reading, examination, question }

    let side: Side
    private let limits: P2PLimits
    private weak var gate: P2PGate?
    /// Receives the events of this connection.
    private(set) weak var link: P2PLink?
    private var context: ChannelHandlerContext?
    /// What the socket has delivered and the link has not taken yet, one piece for each read.
    private var unread: Deque<ByteBuffer> = []
    private var unreadBytes = 0
    private var isReading = false
    private var isEnding = false
    private var failure: String?
    /// How the connection was lost, as the rest of a sentence about this side; nil while it exists.
    private(set) var loss: String?

    var reader: P2PFrameReader
    var backlog = P2PBacklog()
    private(set) var sender = Sender()
    /// The kinds of work for which this connection waits in a lane.
    private var awaited: Set<Work> = []
    /// `1.2.3.4:5`, if known.
    private(set) var address = "an unknown address"
    private(set) var host = ""
    /// When something was last read or taken.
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
        let longFrames = side == .outside ? gate.longFrames.outside : gate.longFrames.local
        reader = P2PFrameReader(maxFrameBytes: limits.maxFrameBytes, longFrames: longFrames)
    }

    var isFromUnlistedNode: Bool { side == .outside && link?.isUnlisted == true }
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
        noteLoss()
    }

    func channelActive(context: ChannelHandlerContext) {
        connected(context)
        // Earlier requests to read were forgotten.
        readAhead()
        context.fireChannelActive()
    }

    private func connected(_ context: ChannelHandlerContext) {
        guard let remote = context.remoteAddress else { return }
        host = remote.plainHost
        address = remote.port.map { HostPort(host: host, port: $0).description } ?? remote.description
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard isReading else { return }
        // Once the other side has closed, NIO reads all that the kernel holds, which can be megabytes.
        if isFromUnlistedNode, unreadBytes > limits.maxUnlistedTailBytes {
            isReading = false
            return context.close(promise: nil)
        }
        let piece = unwrapInboundIn(data)
        unread.append(piece)
        unreadBytes += piece.readableBytes
        lastRead = .now()
        link?.proceed(self)
    }

    func channelReadComplete(context: ChannelHandlerContext) { readAhead() }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        link?.writabilityChanged(self)
        context.fireChannelWritabilityChanged()
    }

    func channelInactive(context: ChannelHandlerContext) {
        // A failed write closes the channel within the link's own call, so the rest waits for the next turn of the loop.
        context.eventLoop.assumeIsolated().execute { self.noteLoss() }
        context.fireChannelInactive()
    }

    private func noteLoss() {
        let isNews = loss == nil
        loss = loss ?? failure.map { "was lost: \($0)" } ?? "closed the link"
        link?.proceed(self)
        // The link goes on until its verdicts have come.
        if isNews, side == .local, link?.isUp == true { gate?.lostNodeosOnALink() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        failure = failure ?? plainReason(error)
        context.close(promise: nil)
    }

    // MARK: - Reading and writing

    func begin(in link: P2PLink) {
        self.link = link
        sender = Sender(topic: side == .outside ? "outside" : "local", connection: link.number)
        if link.isUnlisted { try? context?.channel.syncOptions?.setOption(.maxMessagesPerRead, value: 1) }
        isReading = !isEnding
        lastRead = .now()
        readAhead()
    }

    /// Queues a job, unless one of its kind waits already. The job gets nil if the link has ended meanwhile.
    func wait(for work: Work, in lane: Lane, _ job: @escaping (P2PLinkEnd?) -> Void) {
        guard awaited.insert(work).inserted else { return }
        let run = { [weak self] in
            self?.awaited.remove(work)
            job(self?.link == nil ? nil : self)
        }
        lane.add(from: sender, run: { [run = NIOLoopBound(run, eventLoop: lane.eventLoop)] in run.value() })
    }

    var hasUnread: Bool { !unread.isEmpty }

    func takePiece() -> ByteBuffer? {
        guard var rest = unread.popFirst() else { return nil }
        let length =
            isFromUnlistedNode ? reader.length(of: rest, withUpkeep: limits.maxUpkeepInTurn) : rest.readableBytes
        guard let piece = rest.readSlice(length: length) else { return nil }
        if rest.readableBytes > 0 { unread.prepend(rest) }
        unreadBytes -= piece.readableBytes
        lastRead = .now()
        readAhead()
        return piece
    }

    /// Discards what has not been taken, and all that follows.
    func stopReading() { (isReading, unread, unreadBytes) = (false, [], 0) }

    private func readAhead() {
        guard isReading, unreadBytes < limits.readAhead.bytes, unread.count < limits.readAhead.pieces else { return }
        context?.read()
    }

    /// The link has taken everything, so any silence is that of the other side.
    private var isListening: Bool { isReading && unread.isEmpty }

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
        if isListening, silence > TimeAmount(limits.doubtAfter) { return true }
        guard silence > .seconds(1), let socket = context?.channel as? any SocketOptionProvider else { return false }
        var retransmissions = 0
        // On the event loop, the answer comes at once.
        socket.getTCPInfo().assumeIsolated().whenSuccess { retransmissions = Int($0.tcpi_retransmits) }
        return retransmissions >= 3
    }

    func isSilent(for time: Duration) -> Bool { silence > time }

    var silence: Duration { Duration(NIODeadline.now() - lastRead) }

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
        guard isListening else { return nil }
        if reader.bufferedBytes > 0, now - lastRead > TimeAmount(limits.frameTimeout) {
            return "stopped in the middle of a message for \(limits.frameTimeout)"
        }
        if now - lastRead > TimeAmount(limits.silenceTimeout) { return "was silent for \(limits.silenceTimeout)" }
        return nil
    }

    // MARK: - Ending

    private func leaveLink() {
        isEnding = true
        link = nil
        stopReading()
        backlog = P2PBacklog()
    }

    /// Closes the connection at once. Bytes that wait to be sent are lost.
    func close() {
        leaveLink()
        context?.close(promise: nil)
    }

    /// Like `close`, but the kernel drops its bytes, too, and tells the other side at once.
    func reset() {
        _ = (context?.channel as? any SocketOptionProvider)?.setSoLinger(linger(l_onoff: 1, l_linger: 0))
        close()
    }

    /// Closes the connection when everything is sent, or after `P2PLimits.lingerTimeout`.
    func finish() {
        guard !isEnding else { return }
        leaveLink()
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
