// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule
import NIOCore

/// The first handler of an unauthenticated connection. It passes the received bytes on in small pieces, each a job of a
/// lane, and only when the handlers behind it ask to read. So whatever they do with the bytes is within the lane's
/// share, and one read of 64 KiB cannot keep the loop busy with a thousand requests. The socket is not read while more
/// than one small piece waits.
public final class PacedReads: ChannelDuplexHandler {
    public typealias InboundIn = ByteBuffer
    public typealias InboundOut = ByteBuffer
    public typealias OutboundIn = ByteBuffer

    /// The size of a piece. It doubles while the handlers ask for more at once, as they do within a long message.
    static let pieceBytes = (1 << 10)...(16 << 10)

    /// The client has proved who it is, so its bytes need not wait any more.
    public var isExempt = false
    /// So many of the waiting bytes are passed on at once when the connection ends. The rest is dropped.
    public var bytesReadAtEnd = 0

    private let lane: Lane
    private let sender: Sender
    private var context: ChannelHandlerContext?
    private var waiting: Deque<ByteBuffer> = []
    private var pieceBytes = PacedReads.pieceBytes.lowerBound
    private var isWanted = true
    /// A job waits or runs.
    private var isBusy = false

    /// The connection is closed if the lane refuses a job.
    public init(_ lane: Lane, sender: Sender) {
        self.lane = lane
        self.sender = sender
    }

    /// Removes the bytes that have not been passed on.
    public func takeWaiting() -> [ByteBuffer] {
        defer { waiting = [] }
        return Array(waiting)
    }

    public func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    public func handlerRemoved(context: ChannelHandlerContext) { (self.context, waiting) = (nil, []) }

    public func read(context: ChannelHandlerContext) {
        isWanted = true
        proceed()
    }

    public func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if isExempt, waiting.isEmpty { return context.fireChannelRead(data) }
        let bytes: ByteBuffer = unwrapInboundIn(data)
        // A client that waits for its response sends nothing meanwhile. Taking its socket out of the loop's poll, and putting it back,
        // would cost two system calls for each request.
        if waiting.isEmpty, bytes.readableBytes <= Self.pieceBytes.lowerBound { context.read() }
        waiting.append(bytes)
        proceed()
    }

    public func channelInactive(context: ChannelHandlerContext) {
        // Otherwise the jobs of closed connections would fill a resting lane, and it would refuse those of open ones.
        if isBusy { lane.withdraw(jobOf: ObjectIdentifier(self), from: sender) }
        var room = bytesReadAtEnd
        while room > 0, var first = waiting.popFirst() {
            let piece = first.readSlice(length: room) ?? first
            room -= piece.readableBytes
            context.fireChannelRead(wrapInboundOut(piece))
        }
        context.fireChannelInactive()
    }

    private func proceed(isInJob: Bool = false) {
        while isWanted, !isBusy, let context, context.channel.isActive || waiting.isEmpty {
            guard !waiting.isEmpty else { return context.read() }
            isBusy = true
            guard !isInJob, lane.runNow(from: sender, passOn) else {
                let (handler, channel) = (NIOLoopBound(self, eventLoop: context.eventLoop), context.channel)
                let run: @Sendable () -> Void = {
                    handler.value.passOn()
                    handler.value.proceed(isInJob: true)
                }
                let job = WorkQueue.Job(owner: ObjectIdentifier(self), run: run) { channel.close(promise: nil) }
                return lane.add(job, from: sender)
            }
        }
    }

    private func passOn() {
        defer { isBusy = false }
        guard let context, context.channel.isActive, var first = waiting.popFirst() else { return }
        let piece = first.readSlice(length: pieceBytes)
        if piece != nil, first.readableBytes > 0 { waiting.prepend(first) }
        isWanted = false
        context.fireChannelRead(wrapInboundOut(piece ?? first))
        context.fireChannelReadComplete()
        // This comes back as `read`, now or later, as after a read of the socket.
        context.channel.read()
        pieceBytes = isWanted ? min(2 * pieceBytes, Self.pieceBytes.upperBound) : Self.pieceBytes.lowerBound
    }
}

@available(*, unavailable)
extension PacedReads: Sendable {}
