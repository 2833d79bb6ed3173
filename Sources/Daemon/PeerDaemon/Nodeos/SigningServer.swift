// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import HTTP
import Keys
import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
import Networking
import Raft
import Vocabulary

// The HTTP server through which nodeos reaches the signature gate. It has a thread of its own, so that a local program
// that floods the port does not hold up the node's loop, and a flood of the API does not hold up a signature.

final class SigningServer {
    let port: SigningPort
    let nodeos: NodeosAccount
    private(set) var signingTime = Histogram(bounds: [
        0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.25,
    ])
    private let settings: SignerSettings
    private let group: any Group
    private var server: ServerHandle?

    /// - Parameter listener: nodeos's p2p address, which unlike that of its HTTP API is never a unix socket.
    init(_ settings: SignerSettings, port: SigningPort, ofNodeos listener: HostPort, group: any Group) {
        nodeos = NodeosAccount { LocalAccount.listening(at: listener) }
        (self.settings, self.port, self.group) = (settings, port, group)
    }

    /// Fails if the port is not available.
    /// - Parameter onAbandonedRequest: nodeos has stopped waiting for a request.
    func start(onAbandonedRequest: @escaping () -> Void) -> EventLoopFuture<Void> {
        let place: HostPort = settings.listen
        let access = SigningAccess(names: HostNames([place.host]), secret: settings.secret, nodeos: nodeos)
        let server = makeServer(access: access, onAbandonedRequest: onAbandonedRequest)
        self.server = server
        return server.start(host: place.host, port: place.port, isReserved: true)
    }

    func stop() -> EventLoopFuture<Void> {
        port.stop()
        return server?.stop() ?? group.eventLoop.makeSucceededVoidFuture()
    }

    private func makeServer(access: SigningAccess, onAbandonedRequest: @escaping () -> Void) -> ServerHandle {
        let handler = makeHandler(access: access)
        let ofNodeos = RemoteHandler(on: group.eventLoop, onAbandonedRequest: onAbandonedRequest, handler: handler)
        let ofUnauthenticated = RemoteHandler(on: group.eventLoop, handler: handler)
        // Unauthenticated requests reach the node's loop only to be counted.
        let lane = group.workers.queue.lane(Lane.Limits(jobs: 16, share: TimeShare(oneIn: 50, burst: .milliseconds(5))))
        // With the priority of the node's loop, because every block waits for it.
        let loop = MultiThreadedEventLoopGroup._makePerpetualGroup(threadNamePrefix: "signer-", numberOfThreads: 1)
            .next()
        return ServerHandle(on: loop, ownerLoop: group.eventLoop) { [logger = group.logger] in
            var limits = HTTPLimits()
            limits.maxBodyBytes = { _, _ in 4096 }
            limits.maxConnections = 32
            limits.idleTime = .hours(24)
            limits.maxLingerBytes = 64 << 10
            let server = HTTPServer(eventLoop: loop, limits: limits, logger: logger) { request in
                request.isTrusted
                    ? ofNodeos.handle(request, through: nil, from: loop)
                    : ofUnauthenticated.handle(request, through: lane, from: loop)
            }
            // Without a share, because nodeos is unauthenticated on each new connection until its secret has been read.
            server.readingLane = WorkQueue(eventLoop: loop, beside: lane.queue).lane(Lane.Limits(jobs: 1024))
            server.isTrusted = { access.refusal(of: $0) == nil }
            // After a stall, a request and its end arrive together. The queue's order depends on hearing of it.
            server.longestAbandonedRequest = 4096
            server.onAbandonedRequest = { request in
                // A socket that was closed before it was accepted has no account, and may have been nodeos's.
                let mayBeOfNodeos: Bool = access.secret == nil && request.clientAccount == nil
                if request.isTrusted || mayBeOfNodeos { ofNodeos.reportAbandonedRequest() }
            }
            return server
        }
    }

    private func makeHandler(access: SigningAccess) -> HTTPServer.Handler {
        let errorDocument: (HTTPRefusal) -> Response = { Response.plainError($0) }
        var router = Router(eventLoop: group.eventLoop, errorDocument: errorDocument)
        router.on([.POST], SigningSecret.route) { [unowned self] in sign($0) }
        var warnings = WarningLimiter(interval: .seconds(60))
        return { [unowned self] request in
            guard let refusal = access.refusal(of: request) else {
                // A gate without a secret ignores one, so that nodeos can be given its secret first.
                var request = request
                if request.path.hasPrefix("\(SigningSecret.route)/") { request.path = SigningSecret.route }
                return router.handle(request)
            }
            port.countRefusal(refusal.rawValue)
            if let text = access.explanation(of: refusal, request),
                let suppressed = warnings.pass(refusal.rawValue, at: .now)
            {
                group.logger.warning("\(text)\(suppressed > 0 ? " (and \(suppressed) more like it)" : "")")
            }
            var answer = Response.text(.forbidden, "this gate signs for its nodeos only")
            answer.closesConnection = true
            return group.eventLoop.makeSucceededFuture(answer)
        }
    }

    private func sign(_ request: Request) -> EventLoopFuture<Response> {
        let started = Clock.now()
        let answer = port.answer(request)
        answer.assumeIsolated().whenComplete { [unowned self] _ in
            signingTime.note((Clock.now() - started).inSeconds)
        }
        return answer
    }
}
