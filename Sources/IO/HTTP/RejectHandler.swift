// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import NIOHTTP1

/// Refuses a client: sends a response, closes our side, and discards what the client still sends, within bounds.
/// Without the last step, the kernel would answer further bytes with a reset, and the reset could overtake the
/// response.
///
/// It precedes the HTTP parser in the pipeline, because the parser cannot continue after an error. It also reports when
/// a request begins.
final class RejectHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = HTTPServerResponsePart

    private let limits: HTTPLimits
    private var context: ChannelHandlerContext?
    private var isRejecting = false
    private var discardedBytes = 0
    private var timeout: Scheduled<Void>?
    /// Called for every read that is passed to the parser.
    var onBytes: (() -> Void)?

    init(limits: HTTPLimits) { self.limits = limits }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        timeout?.cancel()
        onBytes = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard isRejecting else {
            onBytes?()
            return context.fireChannelRead(data)
        }
        discardedBytes += unwrapInboundIn(data).readableBytes
        if discardedBytes > limits.maxLingerBytes { context.close(promise: nil) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        // The pipelining handler may be holding back reads.
        if isRejecting { context.read() }
    }

    /// Sends the connection's last response.
    func reject(_ response: Response, to method: HTTPMethod? = nil) {
        guard !isRejecting, let context else { return }
        isRejecting = true
        timeout = context.eventLoop.assumeIsolated().scheduleTask(in: limits.lingerTime) { [weak self] in
            self?.context?.close(promise: nil)
        }
        let written = context.eventLoop.makePromise(of: Void.self)
        written.futureResult.assumeIsolated().whenComplete { [weak self] result in
            switch result {
            case .success: self?.context?.close(mode: .output, promise: nil)
            case .failure: self?.context?.close(promise: nil)
            }
        }
        context.write(wrapOutboundOut(.head(response.head(version: .http1_1, keepAlive: false))), promise: nil)
        if method != .HEAD, case .bytes(let body) = response.body {
            context.write(wrapOutboundOut(.body(.byteBuffer(body))), promise: nil)
        }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: written)
        context.read()
    }
}
