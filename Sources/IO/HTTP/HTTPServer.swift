// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// A small HTTP/1.1 server, and a client for short calls. NIO parses, frames and pipelines.
// This module adds limits, routing and messages. It knows nothing of the product: no paths, no documents, no
// configuration.
//
// A server and its connections run on one loop. `RemoteHandler` passes requests to another.

import Glibc
import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
import Networking
import Vocabulary

/// TLS for `HTTPServer`: adds it to a new connection, on the loop. The result is called at the first request, and gives
/// `Request.certified`.
public typealias ChannelSecurity = (any Channel) throws -> () -> (any Sendable)?

/// An HTTP/1.1 server. Use it only on its event loop.
public final class HTTPServer {
    /// Called instead of the handler if a client has sent a whole request and then closed the connection.
    public var onAbandonedRequest: (Request) -> Void = { _ in }
    /// Whether the head of a request authenticates its sender. See `Request.isTrusted`.
    public var isTrusted: (Request) -> Bool = { _ in false }
    /// A lane of this server's loop, in which clients' bytes are decrypted and parsed until a request is trusted. Nil
    /// does that at once.
    public var readingLane: Lane?
    /// A request of up to so many bytes reaches `onAbandonedRequest` even if it was still waiting in that lane.
    public var longestAbandonedRequest = 0
    /// Has the last word on each response, also on the server's own refusals. The path is nil if it could not be read.
    public var finish: (_ path: String?, Response) -> Response = { $1 }
    /// Receives a complete request. If the future fails, `failureDocument` makes the response. If it never completes,
    /// the connection stays open, so a handler must limit its own waiting time.
    public typealias Handler = (Request) -> EventLoopFuture<Response>

    public let eventLoop: any EventLoop
    let limits: HTTPLimits
    let logger: Logger
    private let errorDocument: RefusalDocument
    let handler: Handler
    let failureDocument: (any Error) -> Response?
    let security: ChannelSecurity?

    private var listeners: [any Channel] = []
    private var connections: [ObjectIdentifier: (channel: any Channel, connection: ServerConnection)] = [:]
    private var clients = ClientCounts()
    /// Connections above the limits, the oldest first. They are served only if their first request is trusted.
    private var surplus: [(id: ObjectIdentifier, origin: ClientOrigin)] = []
    /// Those that are served for that reason.
    private var reserved: Set<ObjectIdentifier> = []
    private var handshakes = HandshakeRate()
    private var served: UInt64 = 0
    private var stopped: EventLoopFuture<Void>?
    /// Bytes of request bodies on all connections.
    public internal(set) var heldBodyBytes = 0
    /// Bytes of large responses that clients have not accepted yet, on all connections.
    var heldAnswerBytes = 0

    /// - Parameters:
    ///   - failureDocument: the response when the handler fails. If it returns nil, the response is 500 and the error
    ///     is logged.
    ///   - security: TLS for TCP connections.
    public init(
        eventLoop: any EventLoop, limits: HTTPLimits = HTTPLimits(), logger: Logger,
        errorDocument: @escaping RefusalDocument = Response.plainError,
        failureDocument: @escaping (any Error) -> Response? = { _ in nil },
        security: ChannelSecurity? = nil,
        handler: @escaping Handler
    ) {
        self.eventLoop = eventLoop
        self.limits = limits
        self.logger = logger
        self.errorDocument = errorDocument
        self.failureDocument = failureDocument
        self.security = security
        self.handler = handler
    }

    /// The port, once the server has started.
    public var port: Int? { listeners.lazy.compactMap { $0.localAddress?.port }.first }

    public var connectionCount: Int { clients.all }
    var isStopping: Bool { stopped != nil }

    func response(for refusal: HTTPRefusal) -> Response { refusal.response(errorDocument) }

    /// Starts to listen. Fails with `PlainError`. With port 0 the system chooses a port, see `port`. A server may
    /// listen on several addresses.
    /// - Parameter isReserved: another process of this user may have bound the port, to keep other users from it.
    public func start(host: String, port: Int, isReserved: Bool = false) -> EventLoopFuture<Void> {
        let place: HostPort = HostPort(host: host, port: port)
        return listen(on: place.description) { bootstrap in
            let bootstrap: ServerBootstrap = bootstrap.serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .serverChannelOption(.socketOption(.init(rawValue: SO_REUSEPORT)), value: isReserved ? 1 : 0)
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .childChannelOption(.socketOption(.so_keepalive), value: 1)
            return NameResolver.shared.addresses(of: place, on: eventLoop).assumeIsolated().flatMap { [eventLoop] _ in
                // The system would let a second server of this user share the port.
                isReserved && LocalAccount.listening(at: place) != nil
                    ? eventLoop.makeFailedFuture(IOError(errnoCode: EADDRINUSE, reason: "bind"))
                    : bootstrap.bind(to: place, on: eventLoop)
            }.nonisolated()
        }
    }

    /// Starts to listen on a unix socket, whose file must not exist. Fails with `PlainError`.
    public func start(unixSocket path: String) -> EventLoopFuture<Void> {
        listen(on: path) { $0.bind(unixDomainSocketPath: path).map { [$0] } }
    }

    private func listen(
        on address: String, _ bind: (ServerBootstrap) -> EventLoopFuture<[any Channel]>
    ) -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        precondition(!isStopping, "an HTTP server that stops does not listen")
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        let bootstrap = ServerBootstrap(group: eventLoop)
            .serverChannelOption(.backlog, value: 1024)
            // NIO's 4 would let a busy loop fall behind, and a full backlog costs a client a second.
            .serverChannelOption(.maxMessagesPerRead, value: 32)
            // At most 64 KiB of a connection are read before other work on the loop gets its turn.
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.accept(channel) }
            }
        return bind(bootstrap)
            .map { bound.value.listeners += $0 }
            .flatMapErrorThrowing { error in
                let why =
                    (error as? IOError)?.errnoCode == EADDRINUSE
                    ? "another process has this port; stop it or choose another port"
                    : "\(plainReason(error)); check the address, and that this user may listen on it"
                throw PlainError("cannot listen on \(address): \(why)")
            }
    }

    /// Sets up a new connection. Throws if it is to be closed without a response. Not private, for tests without a
    /// socket.
    func accept(_ channel: any Channel) throws {
        let origin = ClientOrigin(channel.remoteAddress)
        let usesTLS = security != nil && origin != .unixSocket
        if isStopping { throw ChannelError.ioOnClosedChannel }
        if usesTLS, !origin.isLocal, !handshakes.admits(origin, limits, at: .now()) {
            throw ChannelError.ioOnClosedChannel
        }
        let pipeline = channel.pipeline.syncOperations
        served += 1
        // A local address stands for many clients.
        let sender = Sender(origin, connection: origin.isLocal ? served : nil)
        let reads = readingLane.map { PacedReads($0, sender: sender) }
        reads?.bytesReadAtEnd = longestAbandonedRequest
        if let reads { try pipeline.addHandler(reads) }
        let certified: (() -> (any Sendable)?)? = usesTLS ? try security?(channel) : nil
        let refusal = clients.refusal(of: origin, limits)
        let decoding = NIOHTTPDecoderLimitConfiguration(bytes: limits.maxHeaderBytes, fields: limits.maxHeaderFields)
        let parser = HTTPRequestDecoder(leftOverBytesStrategy: .dropBytes, limitConfiguration: decoding)
        let rejecter = RejectHandler(limits: limits)
        let handler = ServerConnection(
            server: self, number: served, origin: origin, reads: reads, rejecter: rejecter, unlessTrusted: refusal,
            certified: certified)
        try pipeline.addHandler(HTTPResponseEncoder())
        try pipeline.addHandler(rejecter)
        try pipeline.addHandler(ByteToMessageHandler(parser))
        try pipeline.addHandler(HTTPServerPipelineHandler())
        try pipeline.addHandler(NIOHTTPResponseHeadersValidator())
        try pipeline.addHandler(handler)
        let id = ObjectIdentifier(channel)
        connections[id] = (channel, handler)
        if refusal == nil { clients.enter(origin) } else { addSurplus(id, from: origin) }
        channel.closeFuture.assumeIsolated().whenComplete { [self] _ in
            connections[id] = nil
            if refusal == nil { return clients.leave(origin) }
            surplus.removeAll { $0.id == id }
            reserved.remove(id)
        }
    }

    private func addSurplus(_ id: ObjectIdentifier, from origin: ClientOrigin) {
        if surplus.count >= limits.maxTurnedAway, let index = surplus.map(\.origin).indexToDisplace {
            connections[surplus.remove(at: index).id]?.channel.close(promise: nil)
        }
        surplus.append((id, origin))
    }

    /// Gives a connection above the limits one of the places for trusted clients. Returns false if none is free.
    func reserve(_ channel: any Channel) -> Bool {
        guard reserved.count < limits.reservedForTrusted else { return false }
        let id = ObjectIdentifier(channel)
        surplus.removeAll { $0.id == id }
        reserved.insert(id)
        return true
    }

    /// Accepts no further connections or requests, and gives requests that are being answered `stopTime` to finish.
    /// Completes when every connection is closed. May be called again.
    public func stop() -> EventLoopFuture<Void> {
        eventLoop.preconditionInEventLoop()
        if let stopped { return stopped }
        let ends = listeners.map { $0.close() } + connections.values.map(\.channel.closeFuture)
        let stopped = EventLoopFuture.andAllComplete(ends, on: eventLoop)
        self.stopped = stopped
        for (_, connection) in connections.values { connection.stop() }
        let force = eventLoop.assumeIsolated().scheduleTask(in: limits.stopTime) { [self] in
            for (channel, _) in connections.values { channel.close(promise: nil) }
        }
        return stopped.always { _ in force.cancel() }
    }
}

@available(*, unavailable)
extension HTTPServer: Sendable {}
