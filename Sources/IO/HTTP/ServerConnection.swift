// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc
import Logging
import NIOCore
import NIOHTTP1
import Networking
import Vocabulary

/// A client's connection behind the parser: assembles each request, passes it to the server's handler, writes the
/// response and enforces the time limits.
///
/// NIO's pipelining handler precedes it, so requests come one at a time. That handler buffers one read; the rest stays
/// in the socket.
final class ServerConnection: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private enum Phase {
        /// Between requests, or only a part of a head has arrived.
        case idle
        case receiving
        /// The request is complete, and the handler does not have it yet.
        case complete
        case answering
        case streaming(StreamWriter)
        /// The last response is on its way. Further input is ignored.
        case ending
    }

    /// Bodies up to this size are accepted even above `HTTPLimits.maxBodyBytesInAll`, so that operators get through.
    private static let smallBodyBytes = 16 << 10
    /// How much room a trusted client gets for bytes that it has only announced: a full block of a public chain.
    private static let mostReservedBytes = 1 << 20
    /// Responses up to this size are sent even above `HTTPLimits.maxAnswerBytesInAll`.
    private static let smallAnswerBytes = 64 << 10

    private let server: HTTPServer
    private let reads: PacedReads?
    private let rejecter: RejectHandler
    private let limits: HTTPLimits
    private var context: ChannelHandlerContext?
    private var phase = Phase.idle
    /// Set while this connection is above the server's limits.
    private var unlessTrusted: HTTPRefusal?

    // The current request.
    private var head: HTTPRequestHead?
    /// Without its body.
    private var request: Request?
    private var body = ByteBuffer()
    private var bodyLimit = 0
    /// Its first byte has arrived.
    private var hasBegun = false
    /// See `Request.over`.
    private var over: EventLoopPromise<Void>?
    /// This connection's share of `server.heldBodyBytes`.
    private var heldBytes = 0
    /// Bytes of a streaming response that the socket has not accepted yet.
    private var unsentStreamBytes = 0

    private var timeout: MovingTimeout?

    // See the members of `Request` with these names.
    private let number: UInt64
    private var remoteAddress: SocketAddress?
    private let origin: ClientOrigin
    private var clientAccount: LocalAccount?
    /// Until the first request has asked it.
    private var readCertificate: (() -> (any Sendable)?)?
    private lazy var certified: (any Sendable)? = readCertificate.take()?()

    init(
        server: HTTPServer, number: UInt64, origin: ClientOrigin, reads: PacedReads?, rejecter: RejectHandler,
        unlessTrusted: HTTPRefusal?, certified: (() -> (any Sendable)?)?
    ) {
        readCertificate = certified
        self.reads = reads
        self.unlessTrusted = unlessTrusted
        self.server = server
        limits = server.limits
        self.number = number
        self.origin = origin
        self.rejecter = rejecter
    }

    // MARK: - Start and end

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        timeout = MovingTimeout(on: context.eventLoop)
        remoteAddress = context.remoteAddress
        // The rejecter drops this when it is removed. A weak reference would slow down each use of this object.
        rejecter.onBytes = bytesArrived
        setTimeout(unlessTrusted == nil ? limits.openingTime : limits.surplusTime)
        if origin.isLocal { clientAccount = context.channel.remoteAccount }
    }

    func handlerRemoved(context: ChannelHandlerContext) { connectionClosed() }

    func channelInactive(context: ChannelHandlerContext) {
        connectionClosed()
        context.fireChannelInactive()
    }

    private func connectionClosed() {
        guard context != nil else { return }
        context = nil
        timeout?.cancel()
        let abandoned = request
        releaseRequest()
        if case .complete = phase, let abandoned { server.onAbandonedRequest(abandoned) }
        if case .streaming(let writer) = phase { writer.connectionClosed() }
        phase = .ending
    }

    /// The server is stopping and accepts no further request on this connection.
    func stop() {
        switch phase {
        case .idle, .receiving: context?.close(promise: nil)
        case .streaming: endStream()
        case .complete, .answering, .ending: if unlessTrusted != nil { context?.close(promise: nil) }
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? HTTPParserError else {
            server.logger.debug("HTTP connection failed", metadata: ["error": "\(error)"])
            return context.close(promise: nil)
        }
        switch phase {
        // Errors in later requests are held back until this one is answered, so this error is in the response.
        case .answering, .streaming:
            server.logger.error("an HTTP response has a header with a line break or another invalid character")
            phase = .ending
            context.close(promise: nil)
        case .idle, .receiving, .complete, .ending:
            reject(
                error == .headerOverflow
                    ? .headersTooLarge(limitBytes: limits.maxHeaderBytes)
                    : .malformedRequest(what: Self.explanation(error)))
        }
    }

    private static func explanation(_ error: HTTPParserError) -> String {
        switch error {
        case .invalidVersion: "the version is not HTTP/1.0 or HTTP/1.1"
        case .invalidMethod: "the method is unknown"
        case .invalidURL: "the target is not a URL"
        case .invalidHeaderToken: "a header field is broken"
        case .invalidContentLength, .unexpectedContentLength: "the content length is broken"
        case .invalidChunkSize: "a chunk's size is broken"
        case .invalidEOFState, .closedConnection: "it ends too early"
        default: "it cannot be read (\(error))"
        }
    }

    // MARK: - Time limits

    private func bytesArrived() {
        guard case .idle = phase, !hasBegun, unlessTrusted == nil else { return }
        hasBegun = true
        setTimeout(limits.requestTime)
    }

    /// Replaces the connection's one time limit.
    private func setTimeout(_ delay: TimeAmount?) {
        timeout?.lift()
        guard let delay, let eventLoop = context?.eventLoop else { return }
        timeout?.set(eventLoop.now + delay) { self.timedOut() }
    }

    private func timedOut() {
        if let unlessTrusted { return reject(unlessTrusted) }
        switch (phase, hasBegun) {
        case (.receiving, _), (.idle, true):
            reject(.requestTimeout(afterSeconds: Duration(limits.requestTime).components.seconds))
        default: context?.close(promise: nil)
        }
    }

    // MARK: - Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch (unwrapInboundIn(data), phase) {
        case (.head(var head), .idle):
            head.headers = HTTPHeaders(head.headers.map { ($0.name, $0.value.withoutExcessMarks) })
            receive(head)
        case (.body(let bytes), .receiving): receive(bytes)
        case (.end, .receiving):
            phase = .complete
            hasBegun = false
            setTimeout(nil)
            // In another turn of the loop: a client may pipeline thousands of requests in one packet, and other
            // connections have to get their turn.
            context.eventLoop.assumeIsolated().execute(callHandler)
        // The rest of a request that was rejected.
        default: break
        }
    }

    private func receive(_ head: HTTPRequestHead) {
        bytesArrived()
        phase = .receiving
        self.head = head
        guard head.method != .CONNECT else {
            return reject(.malformedRequest(what: "CONNECT is for proxies, and this is none"))
        }
        let separators: Int = head.uri.utf8.reduce(0) { $0 + ($1 == UInt8(ascii: "&") ? 1 : 0) }
        guard separators < limits.maxHeaderFields else {
            return reject(.headersTooLarge(limitBytes: limits.maxHeaderBytes))
        }
        guard let target = RequestTarget(head.uri) else {
            return reject(.malformedRequest(what: "the target is not a path, or has a broken percent escape"))
        }
        var request = Request(
            method: head.method, path: target.path, query: target.query, headers: head.headers,
            remoteAddress: remoteAddress, origin: origin, certified: certified, clientAccount: clientAccount,
            connection: number)
        request.isTrusted = server.isTrusted(request)
        // A proxy sends the requests of many clients over one connection.
        reads?.isExempt = request.isTrusted
        self.request = request
        if let refusal = unlessTrusted {
            guard request.isTrusted, let context, server.reserve(context.channel) else { return reject(refusal) }
            unlessTrusted = nil
            setTimeout(limits.requestTime)
        }
        bodyLimit = limits.maxBodyBytes(head.method, target.path)
        guard head.headers.contentLength <= bodyLimit else { return reject(.bodyTooLarge(limitBytes: bodyLimit)) }
        let expectsContinue = head.headers[canonicalForm: "expect"].contains { $0.lowercased() == "100-continue" }
        if expectsContinue, head.version != .http1_0 {
            let response = HTTPResponseHead(version: .http1_1, status: .continue)
            context?.writeAndFlush(wrapOutboundOut(.head(response)), promise: nil)
        }
    }

    private func receive(_ bytes: ByteBuffer) {
        let count = bytes.readableBytes
        guard body.readableBytes + count <= bodyLimit else { return reject(.bodyTooLarge(limitBytes: bodyLimit)) }
        let isSmall = body.readableBytes + count <= Self.smallBodyBytes
        guard isSmall || server.heldBodyBytes + count <= room(limits.maxBodyBytesInAll) else {
            return reject(.tooManyBodies(limitBytes: limits.maxBodyBytesInAll))
        }
        server.heldBodyBytes += count
        heldBytes += count
        guard body.readableBytes > 0 else {
            body = bytes
            return
        }
        // Growing step by step would copy a large block several times before it is committed.
        if request?.isTrusted == true, body.writableBytes < count, let length = head?.headers.contentLength {
            body.reserveCapacity(minimumWritableBytes: max(0, min(length - body.readableBytes, Self.mostReservedBytes)))
        }
        body.writeImmutableBuffer(bytes)
    }

    private func room(_ limit: Int) -> Int { request?.isTrusted == true ? 2 * limit : limit }

    private func releaseRequest() {
        server.heldBodyBytes -= heldBytes
        heldBytes = 0
        body = ByteBuffer()
        head = nil
        request = nil
        over.take()?.succeed(())
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        callHandler()
        context.fireChannelWritabilityChanged()
    }

    /// Passes a complete request to the handler, but only once the client has taken the responses before it.
    private func callHandler() {
        guard case .complete = phase, let context, var request else { return }
        guard context.channel.isWritable else { return setTimeout(limits.idleTime) }
        phase = .answering
        setTimeout(nil)
        let eventLoop = context.eventLoop
        let over = eventLoop.makePromise(of: Void.self)
        self.over = over
        (request.body, request.over) = (body, over.futureResult)
        let (method, path) = (request.method, request.path)
        body = ByteBuffer()
        server.handler(request).hop(to: eventLoop).assumeIsolated().whenComplete { [self] result in
            switch result {
            case .success(let response): answer(response)
            case .failure(let error):
                if let refusal = error as? HTTPRefusal { return answer(server.response(for: refusal)) }
                if let response = server.failureDocument(error) { return answer(response) }
                server.logger.error(
                    "HTTP request failed",
                    metadata: ["method": "\(method)", "path": "\(path)", "error": "\(error)"])
                answer(server.response(for: .handlerFailed))
            }
        }
    }

    // MARK: - Responses

    private func answer(_ response: Response) {
        // The client may have left in the meantime.
        guard case .answering = phase, let context, let request = head, let path = self.request?.path else { return }
        let room = room(limits.maxAnswerBytesInAll)
        releaseRequest()
        let response = server.finish(path, response)
        switch response.body {
        case .bytes(let bytes):
            // The parser reads nothing more after a request for another protocol.
            let keepAlive =
                request.isKeepAlive && !request.headers.contains(name: "upgrade") && !response.closesConnection
                && !server.isStopping
            let isSmall = bytes.readableBytes <= Self.smallAnswerBytes
            if isSmall || server.heldAnswerBytes + bytes.readableBytes <= room {
                write(response, to: request, keepAlive: keepAlive, context)
            } else if limits.hasEffect(path) {
                phase = .ending
                context.close(promise: nil)
            } else {
                let refusal = server.response(for: .tooManyAnswers(limitBytes: limits.maxAnswerBytesInAll))
                write(server.finish(path, refusal), to: request, keepAlive: keepAlive, context)
            }
        case .stream(let start): beginStream(response, to: request, start.value, context)
        }
    }

    private func write(
        _ response: Response, to request: HTTPRequestHead, keepAlive: Bool, _ context: ChannelHandlerContext
    ) {
        let head = response.head(version: request.version, keepAlive: keepAlive)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        // An invalid head has ended the connection.
        guard case .answering = phase else { return }
        var held = 0
        if case .bytes(let bytes) = response.body, request.method != .HEAD, response.status.mayHaveResponseBody {
            held = bytes.readableBytes > Self.smallAnswerBytes ? bytes.readableBytes : 0
            context.write(wrapOutboundOut(.body(.byteBuffer(bytes))), promise: nil)
        }
        server.heldAnswerBytes += held
        let written = context.eventLoop.makePromise(of: Void.self)
        written.futureResult.assumeIsolated().whenComplete { [self] result in
            server.heldAnswerBytes -= held
            if case .success = result, keepAlive { return }
            self.context?.close(promise: nil)
        }
        // The phase must change first, because writing the end lets the next request in.
        phase = keepAlive ? .idle : .ending
        setTimeout(limits.idleTime)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: written)
    }

    /// Sends the connection's last response without asking the handler.
    private func reject(_ refusal: HTTPRefusal) {
        if case .ending = phase { return }
        server.logger.debug(
            "HTTP request refused",
            metadata: [
                "reason": "\(refusal.name)", "client": "\(context?.channel.remoteAddress.map(\.description) ?? "gone")",
            ])
        let (method, path) = (head?.method, request?.path)
        releaseRequest()
        phase = .ending
        setTimeout(nil)
        rejecter.reject(server.finish(path, server.response(for: refusal)), to: method)
    }

    // MARK: - Streams

    private func beginStream(
        _ response: Response, to request: HTTPRequestHead, _ start: (StreamWriter) -> Void,
        _ context: ChannelHandlerContext
    ) {
        let head = response.head(version: request.version, keepAlive: false)
        let written = context.writeAndFlush(wrapOutboundOut(.head(head)))
        guard case .answering = phase else { return }
        guard request.method != .HEAD else {
            phase = .ending
            return close(after: written)
        }
        let writer = StreamWriter(
            eventLoop: context.eventLoop, write: { [weak self] in self?.writeToStream($0) ?? false },
            end: { [weak self] in self?.endStream() })
        phase = .streaming(writer)
        start(writer)
    }

    private func writeToStream(_ bytes: ByteBuffer) -> Bool {
        guard case .streaming = phase, let context else { return false }
        let count = bytes.readableBytes
        guard unsentStreamBytes + count <= limits.maxStreamBytes else {
            server.logger.debug("HTTP stream's client is too slow", metadata: ["waiting_bytes": "\(unsentStreamBytes)"])
            context.close(promise: nil)
            return false
        }
        unsentStreamBytes += count
        let written = context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(bytes))))
        written.assumeIsolated().whenComplete { _ in self.unsentStreamBytes -= count }
        return true
    }

    private func endStream() {
        guard case .streaming(let writer) = phase, let context else { return }
        phase = .ending
        writer.connectionClosed()
        setTimeout(limits.idleTime)
        close(after: context.writeAndFlush(wrapOutboundOut(.end(nil))))
    }

    private func close(after written: EventLoopFuture<Void>) {
        written.assumeIsolated().whenComplete { [weak self] _ in self?.context?.close(promise: nil) }
    }
}
