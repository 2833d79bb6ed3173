// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import NIOHTTP1
import NIOPosix
import Networking
import Vocabulary

/// TLS for `HTTPClient`. The caller supplies it, so that this module does not depend on a TLS library.
public struct ClientSecurity: Sendable {
    /// Adds TLS to a new connection, on the loop.
    public var prepare: @Sendable (any Channel, ServiceURL) throws -> Void
    /// Explains an error of the connection; nil if TLS did not cause it.
    public var failure: @Sendable (any Error) -> Failure?

    /// The texts are for operators. The server has done nothing in either case.
    public enum Failure: Sendable {
        /// The handshake failed.
        case handshake(String)
        /// The server rejects our certificate. With TLS 1.3, this may arrive after the request was sent.
        case certificateRefused(String)
    }

    public init(
        prepare: @escaping @Sendable (any Channel, ServiceURL) throws -> Void,
        failure: @escaping @Sendable (any Error) -> Failure?
    ) {
        self.prepare = prepare
        self.failure = failure
    }
}

/// Makes short calls on one event loop. May be used from any thread.
public final class HTTPClient: Sendable {
    /// How long an unused connection stays open. Shorter than most servers' limit, so that this side closes it.
    public static let idleTime = TimeAmount.seconds(20)
    /// Connecting ends so much before its call. If one address refuses and another is silent, the call reports the refusal.
    private static let connectMargin = TimeAmount.milliseconds(5)

    public let eventLoop: any EventLoop
    private let security: ClientSecurity?
    private let pool: NIOLoopBoundBox<ConnectionPool>

    /// - Parameters:
    ///   - maxIdleConnectionsPerHost: how many connections stay open for calls that may be repeated.
    ///   - security: for https URLs, which are refused without it.
    public init(eventLoop: any EventLoop, maxIdleConnectionsPerHost: Int = 2, security: ClientSecurity? = nil) {
        self.eventLoop = eventLoop
        self.security = security
        pool = .makeBoxSendingValue(ConnectionPool(maxIdle: maxIdleConnectionsPerHost), eventLoop: eventLoop)
    }

    /// Completes on the client's loop before the deadline. Fails only with `HTTPClientError`.
    public func send(_ call: HTTPCall) -> EventLoopFuture<HTTPAnswer> {
        send(call, cancellation: nil)
    }

    /// Cancelling the task ends the call with `.cancelled`.
    public func send(_ call: HTTPCall) async throws(HTTPClientError) -> HTTPAnswer {
        let cancellation = eventLoop.makePromise(of: Void.self)
        defer { cancellation.succeed(()) }
        let answer = send(call, cancellation: cancellation.futureResult)
        do {
            return try await withTaskCancellationHandler {
                try await answer.get()
            } onCancel: {
                cancellation.succeed(())
            }
        } catch {
            throw error as? HTTPClientError ?? .cannotConnect(.init(call.url.place, "\(error)"))
        }
    }

    public func close() -> EventLoopFuture<Void> {
        eventLoop.submit { [pool] in pool.value.closeAll() }
    }

    private func send(_ call: HTTPCall, cancellation: EventLoopFuture<Void>?) -> EventLoopFuture<HTTPAnswer> {
        guard eventLoop.inEventLoop else { return eventLoop.flatSubmit { self.send(call, cancellation: cancellation) } }
        if call.url.scheme == .https, security == nil {
            return eventLoop.makeFailedFuture(HTTPClientError.badURL("\(call.url): https is not available here"))
        }
        guard call.url.path.hasPrefix("/"), call.url.path.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
            return eventLoop.makeFailedFuture(HTTPClientError.badURL("\(call.url): its target is not percent-encoded"))
        }
        // NIO sends no length with some methods, and the server would read the body as another request.
        guard call.body.readableBytes == 0 || call.method == .POST || call.method == .GET else {
            return eventLoop.makeFailedFuture(HTTPClientError.badURL("\(call.url): only POST and GET may have a body"))
        }
        let exchange = Exchange(call, pool: pool.value, eventLoop: eventLoop)
        exchange.connectAgain = { self.connect(for: exchange) }
        cancellation?.assumeIsolated().whenComplete { _ in exchange.fail(.cancelled) }
        if let lateCalls: LateCalls = exchange.lateCalls {
            lateCalls.admit(exchange) { self.start(exchange) }
        } else {
            start(exchange)
        }
        return exchange.promise.futureResult
    }

    private func start(_ exchange: Exchange) {
        if exchange.call.repetition != .harmful, let connection = pool.value.take(exchange.call.url) {
            connection.start(exchange, isReused: true)
        } else {
            connect(for: exchange)
        }
    }

    private func connect(for exchange: Exchange) {
        let url = exchange.call.url
        let pool = pool.value
        let security = url.scheme == .https ? security : nil
        let connection = NIOLoopBound(
            ClientConnection(url: url, pool: pool, security: security), eventLoop: eventLoop)
        let limit = max(exchange.deadline - .now() - Self.connectMargin, .milliseconds(1))
        let bootstrap = ClientBootstrap(group: eventLoop)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try security?.prepare(channel, url)
                    try connection.value.addCodec(to: channel.pipeline.syncOperations)
                }
            }
        let byTCP = bootstrap.channelOption(.tcpOption(.tcp_nodelay), value: 1)
        let channel =
            if let path = url.unixSocket {
                bootstrap.connectTimeout(limit).connect(unixDomainSocketPath: path)
            } else if let shorter = exchange.call.connectTimeout {
                byTCP.connect(to: url.endpoint, within: shorter, afterLookUpOf: limit, on: eventLoop)
            } else {
                byTCP.connect(to: url.endpoint, within: limit, on: eventLoop)
            }
        channel.assumeIsolated().whenComplete { result in
            switch result {
            case .success: connection.value.start(exchange, isReused: false)
            // The first attempt, on a connection that was already open, may have reached the server.
            case .failure where exchange.isSent: exchange.fail(.closedEarly)
            case .failure(let error): exchange.fail(.cannotConnect(.init(url.place, error: error)))
            }
        }
    }
}

/// A client's connections that no caller waits on.
final class ConnectionPool {
    struct Server: Hashable {
        let scheme: ServiceURL.Scheme
        let endpoint: HostPort
        let unixSocket: String?

        init(_ url: ServiceURL) { (scheme, endpoint, unixSocket) = (url.scheme, url.endpoint, url.unixSocket) }
    }

    let lateCalls = LateCalls()
    /// Those of ended calls, for the next ones.
    var spareTimeouts: [MovingTimeout] = []
    private let maxIdle: Int
    private var idle: [Server: [ClientConnection]] = [:]

    init(maxIdle: Int) { self.maxIdle = maxIdle }

    func take(_ url: ServiceURL) -> ClientConnection? { idle[Server(url)]?.popLast() }

    /// Returns false if enough connections to its server are idle already.
    func keep(_ connection: ClientConnection, of server: Server) -> Bool {
        guard idle[server]?.count ?? 0 < maxIdle else { return false }
        idle[server, default: []].append(connection)
        return true
    }

    func remove(_ connection: ClientConnection, of server: Server) {
        idle[server]?.removeAll { $0 === connection }
        if idle[server]?.isEmpty == true { idle[server] = nil }
    }

    func closeAll() {
        lateCalls.closeAll()
        for connection in exchange(&idle, with: [:]).values.joined() { connection.close() }
        for timeout in exchange(&spareTimeouts, with: []) { timeout.cancel() }
    }
}
