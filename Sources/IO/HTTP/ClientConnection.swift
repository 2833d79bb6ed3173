// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import NIOHTTP1
import NIOTLS
import Vocabulary

/// One call with its deadline. It may need several connections.
final class Exchange {
    let call: HTTPCall
    let deadline: NIODeadline
    let promise: EventLoopPromise<HTTPAnswer>
    /// At least a part of the request may have been sent.
    var isSent = false
    /// Opens another connection for this call. Nil once the call has ended.
    var connectAgain: (() -> Void)?
    private(set) var isOver = false
    /// The connection that carries the call.
    weak var connection: ClientConnection?
    /// It waits for the answer to an earlier call.
    var isHeld = false
    private let pool: ConnectionPool
    private let timeout: MovingTimeout
    /// Nil once it need not hear of this call any more.
    private(set) var lateCalls: LateCalls?

    init(_ call: HTTPCall, pool: ConnectionPool, eventLoop: any EventLoop) {
        self.call = call
        self.pool = pool
        lateCalls = call.waitsForStalledServer ? pool.lateCalls : nil
        deadline = .now() + call.timeout
        promise = eventLoop.makePromise()
        timeout = pool.spareTimeouts.popLast() ?? MovingTimeout(on: eventLoop)
        timeout.set(deadline) { [self] in timeOut() }
    }

    private func timeOut() {
        if isSent, connection != nil, let lateCalls {
            lateCalls.becameLate(self)
            return end(.failure(HTTPClientError.noAnswer(after: call.timeout)))
        }
        lateCalls = nil
        guard !isSent, !isHeld else { return fail(.noAnswer(after: call.timeout)) }
        let within = "\(call.timeout.nanoseconds / 1_000_000) ms"
        fail(.cannotConnect(.init(call.url.place, "no connection within \(within)", kind: .timedOut)))
    }

    func succeed(_ answer: HTTPAnswer) {
        lateCalls.take()?.settled(self)
        end(.success(answer))
    }

    func fail(_ error: HTTPClientError) {
        guard !isOver || lateCalls != nil else { return }
        lateCalls.take()?.settled(self)
        end(.failure(error), closing: connection)
    }

    /// Closes the connection of a late call.
    func abandon() {
        lateCalls = nil
        connection?.close()
    }

    private func end(_ result: Result<HTTPAnswer, any Error>, closing connection: ClientConnection? = nil) {
        guard !isOver else { return }
        isOver = true
        timeout.lift()
        pool.spareTimeouts.append(timeout)
        connectAgain = nil
        connection?.close()
        promise.completeWith(result)
    }
}

/// A connection to a server. It carries one call at a time.
final class ClientConnection: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    /// The limits of a response's head.
    static let maxHeaderBytes = 64 << 10
    static let maxHeaderFields = 256

    let url: ServiceURL
    private let pool: ConnectionPool
    private let security: ClientSecurity?
    private var isInHandshake: Bool
    private var context: ChannelHandlerContext?
    private var exchange: Exchange?
    private var isReused = false
    private var head: HTTPResponseHead?
    private var body = ByteBuffer()
    private var idleTimeout: MovingTimeout?
    private let server: ConnectionPool.Server
    private let host: String

    init(url: ServiceURL, pool: ConnectionPool, security: ClientSecurity?) {
        self.url = url
        (server, host) = (ConnectionPool.Server(url), url.endpoint.description)
        self.pool = pool
        self.security = security
        isInHandshake = security != nil
    }

    func addCodec(to pipeline: ChannelPipeline.SynchronousOperations) throws {
        let limits = NIOHTTPDecoderLimitConfiguration(bytes: Self.maxHeaderBytes, fields: Self.maxHeaderFields)
        let decoder = ByteToMessageHandler(HTTPResponseDecoder(limitConfiguration: limits))
        try pipeline.addHandlers(HTTPRequestEncoder(), decoder, NIOHTTPRequestHeadersValidator(), self)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        idleTimeout = MovingTimeout(on: context.eventLoop)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        idleTimeout?.cancel()
        pool.remove(self, of: server)
    }

    func close() { context?.close(promise: nil) }

    /// Sends the call, unless it has ended.
    func start(_ exchange: Exchange, isReused: Bool) {
        idleTimeout?.lift()
        guard !exchange.isOver else { return close() }
        guard let context else {
            return exchange.fail(.cannotConnect(.init(url.place, "the connection closed at once")))
        }
        self.exchange = exchange
        self.isReused = isReused
        head = nil
        body = ByteBuffer()
        exchange.connection = self
        // Nothing is sent before the server has proved its identity.
        if !isInHandshake { send(exchange, context) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .handshakeCompleted? = event as? TLSUserEvent, isInHandshake {
            isInHandshake = false
            if let exchange { send(exchange, context) }
        }
        context.fireUserInboundEventTriggered(event)
    }

    private func send(_ exchange: Exchange, _ context: ChannelHandlerContext) {
        exchange.isSent = true
        let call = exchange.call
        var request = HTTPRequestHead(version: .http1_1, method: call.method, uri: call.url.path)
        request.headers = call.headers
        for name in ["transfer-encoding", "connection", "content-length"] { request.headers.remove(name: name) }
        request.headers.replaceOrAdd(name: "host", value: host)
        if call.body.readableBytes > 0 || (call.method != .GET && call.method != .HEAD) {
            request.headers.add(name: "content-length", value: String(call.body.readableBytes))
        }
        if call.repetition == .harmful { request.headers.add(name: "connection", value: "close") }
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenFailure { [weak self] error in
            // If the connection broke, `channelInactive` reports that, after any response that came before has been
            // read.
            if error is HTTPParserError { self?.fail(.badURL("\(call.url): a header field is not allowed: \(error)")) }
        }
        context.write(wrapOutboundOut(.head(request)), promise: sent)
        if call.body.readableBytes > 0 { context.write(wrapOutboundOut(.body(.byteBuffer(call.body))), promise: nil) }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let exchange else { return close() }
        switch unwrapInboundIn(data) {
        case .head(let head):
            guard head.status != .switchingProtocols else {
                return fail(.badAnswer(what: "it switches to another protocol"))
            }
            self.head = head
            if exchange.call.method != .HEAD, head.headers.contentLength > exchange.call.maxAnswerBytes {
                fail(.answerTooLarge(limitBytes: exchange.call.maxAnswerBytes))
            }
        case .body(let bytes):
            guard body.readableBytes + bytes.readableBytes <= exchange.call.maxAnswerBytes else {
                return fail(.answerTooLarge(limitBytes: exchange.call.maxAnswerBytes))
            }
            if body.readableBytes == 0 { body = bytes } else { body.writeImmutableBuffer(bytes) }
        case .end:
            guard let head else { return fail(.badAnswer(what: "it has no head")) }
            self.exchange = nil
            exchange.connection = nil
            let answer = HTTPAnswer(status: head.status, headers: head.headers, body: body)
            body = ByteBuffer()
            if head.isKeepAlive, exchange.call.repetition != .harmful, context.channel.isActive,
                pool.keep(self, of: server)
            {
                idleTimeout?.set(.now() + HTTPClient.idleTime) { self.close() }
            } else {
                close()
            }
            exchange.succeed(answer)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch security?.failure(error) {
        case .certificateRefused(let reason): return fail(.cannotConnect(.init(url.place, reason)))
        case .handshake(let reason) where isInHandshake: return fail(.cannotConnect(.init(url.place, reason)))
        case .handshake, nil: break
        }
        switch error {
        case HTTPParserError.invalidEOFState, HTTPParserError.closedConnection: closedBeforeAnswer()
        case HTTPParserError.headerOverflow:
            fail(.badAnswer(what: "its head is over \(Self.maxHeaderBytes) bytes or has too many fields"))
        case let error as HTTPParserError: fail(.badAnswer(what: "\(error)"))
        case is NIOHTTPDecoderError: fail(.badAnswer(what: "more came than was asked for"))
        default: closedBeforeAnswer()
        }
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        pool.remove(self, of: server)
        closedBeforeAnswer()
        context.fireChannelInactive()
    }

    private func closedBeforeAnswer() {
        guard let exchange else { return }
        guard !isInHandshake else {
            return fail(.cannotConnect(.init(url.place, "it hung up while TLS was being set up")))
        }
        if isReused, head == nil, exchange.call.repetition == .harmless, let again = exchange.connectAgain {
            // The server closed the connection while it was idle. The next connection is a new one, so this happens
            // only once.
            self.exchange = nil
            return again()
        }
        fail(.closedEarly)
    }

    private func fail(_ error: HTTPClientError) {
        guard let exchange = exchange.take() else { return }
        exchange.fail(error)
        close()
    }
}
