// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOTLS
import Networking
import Raft
import Vocabulary

/// The last handler of an incoming connection while it is with the `Acceptor`. It waits for the end of the TLS handshake.
final class Handshake: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private enum Phase { case running, complete, ended }

    let origin: ClientOrigin
    private let address: String
    private let reads: PacedReads
    private let tls: MovableTLS
    private let acceptor: Acceptor
    private var phase = Phase.running
    private var context: ChannelHandlerContext?
    private var timer: Scheduled<Void>?
    /// What came in one piece with the end of the handshake.
    private var plaintext: [ByteBuffer] = []

    init(from address: SocketAddress?, reads: PacedReads, tls: MovableTLS, acceptor: Acceptor) {
        origin = ClientOrigin(address)
        self.address = address?.hostAndPort ?? "an unknown address"
        self.reads = reads
        self.tls = tls
        self.acceptor = acceptor
    }

    var closeFuture: EventLoopFuture<Void>? { context?.channel.closeFuture }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let limit = acceptor.limits.greetingTimeout
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limit)) {
            self.fail("no TLS handshake within \(Int(limit.inMilliseconds)) ms")
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        fail("the other side closed the connection")
    }

    func read(context: ChannelHandlerContext) { if phase != .complete { context.read() } }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if phase == .complete { plaintext.append(unwrapInboundIn(data)) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted? = event as? TLSUserEvent, phase == .running else { return }
        phase = .complete
        // TLS is in the middle of a call.
        context.eventLoop.assumeIsolated().execute { self.move() }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        let reason = failureReason(error)
        fail(reason ?? "the other side closed the connection", wasSilent: reason == nil)
    }

    private func move() {
        guard phase == .complete, let context, context.channel.isActive else { return }
        // A new socket has room for a whole handshake.
        guard (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) == 0 else {
            return fail("it does not read", wasSilent: false)
        }
        if let session = tls.detach(plaintext: plaintext, ciphertext: reads.takeWaiting()) {
            acceptor.move(context.channel, with: session)
        }
        end()
    }

    func fail(_ reason: String, wasSilent: Bool = true) {
        guard phase != .ended else { return }
        acceptor.failed(from: address, reason: reason, wasSilent: wasSilent)
        end()
    }

    private func end() {
        phase = .ended
        timer.take()?.cancel()
        acceptor.forget(self)
        context?.close(promise: nil)
    }
}
