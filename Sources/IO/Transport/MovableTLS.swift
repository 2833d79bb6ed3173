// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOSSL
import NIOTLS

/// A TLS connection after its handshake, on its way from one channel to another.
///
/// It is `Sendable` because it has one user at a time: `MovableTLS.detach` gives up all access, and the lock of a `Lane`
/// lies between that and the next use.
final class TLSSession: @unchecked Sendable {
    let handler: NIOSSLHandler
    fileprivate let firstContext: ChannelHandlerContext
    /// Received bytes: those that TLS has decrypted, and those that it has not seen.
    fileprivate let plaintext: [ByteBuffer]
    fileprivate let ciphertext: [ByteBuffer]

    fileprivate init(
        _ handler: NIOSSLHandler, firstContext: ChannelHandlerContext, plaintext: [ByteBuffer], ciphertext: [ByteBuffer]
    ) {
        self.handler = handler
        self.firstContext = firstContext
        self.plaintext = plaintext
        self.ciphertext = ciphertext
    }

    /// Frees a session that gets no new channel.
    func discard() { handler.handlerRemoved(context: firstContext) }
}

/// Stands in a pipeline for a `NIOSSLHandler`, which would destroy its session when it is removed from one.
///
/// This rests on one property of that handler: after the handshake it uses only the context that each call gives it. The
/// context that it stores serves the handshake's callbacks and `stopTLS`, which a link never calls (swift-nio-ssl,
/// `NIOSSLHandler.swift`, `storedContext`). NIO's checks of the thread make `TLSTests` fail if that changes.
final class MovableTLS: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer

    /// Nil once it is detached.
    private var handler: NIOSSLHandler?
    /// From another channel, until this one is active.
    private var resumed: TLSSession?
    private var context: ChannelHandlerContext?

    init(_ handler: NIOSSLHandler) { self.handler = handler }

    /// The handlers behind this one see the end of the handshake, and all plaintext, as if nothing had moved.
    init(resuming session: TLSSession) { (handler, resumed) = (session.handler, session) }

    /// Takes the session out of this channel, whose end then sends nothing. Must not be called from within TLS.
    func detach(plaintext: [ByteBuffer], ciphertext: [ByteBuffer]) -> TLSSession? {
        guard let context, let handler = handler.take() else { return nil }
        return TLSSession(handler, firstContext: context, plaintext: plaintext, ciphertext: ciphertext)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if resumed == nil { handler?.handlerAdded(context: context) }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        handler.take()?.handlerRemoved(context: context)
    }

    func channelActive(context: ChannelHandlerContext) {
        guard let session = resumed.take() else { return handler?.channelActive(context: context) ?? () }
        context.fireChannelActive()
        context.fireUserInboundEventTriggered(TLSUserEvent.handshakeCompleted(negotiatedProtocol: nil))
        for bytes in session.plaintext { context.fireChannelRead(wrapInboundOut(bytes)) }
        for bytes in session.ciphertext where context.channel.isActive {
            channelRead(context: context, data: wrapInboundOut(bytes))
        }
        channelReadComplete(context: context)
    }

    func channelInactive(context: ChannelHandlerContext) { handler?.channelInactive(context: context) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        handler?.channelRead(context: context, data: data)
    }

    func channelReadComplete(context: ChannelHandlerContext) { handler?.channelReadComplete(context: context) }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        handler?.userInboundEventTriggered(context: context, event: event)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard let handler else { return promise?.fail(ChannelError.ioOnClosedChannel) ?? () }
        handler.write(context: context, data: data, promise: promise)
    }

    func flush(context: ChannelHandlerContext) { handler?.flush(context: context) }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard let handler else { return context.close(mode: mode, promise: promise) }
        handler.close(context: context, mode: mode, promise: promise)
    }
}
