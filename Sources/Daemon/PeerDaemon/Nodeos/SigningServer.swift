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

/// Who may ask the signature gate. A request that is turned away here changes nothing in the gate.
struct SigningAccess {
    enum Refusal: String {
        /// A web page could use up the permit.
        case notNodeos = "not_nodeos"
        case wrongSecret = "wrong_secret"
    }

    let names: HostNames
    /// Without it, every local process is admitted.
    let secret: SigningSecret?

    func refusal(of request: Request) -> Refusal? {
        guard !request.isFromAPage, names.foreignName(in: request) == nil else { return .notNodeos }
        return secret?.admits(path: request.path) == false ? .wrongSecret : nil
    }
}

final class SigningServer {
    let port: SigningPort
    private(set) var signingTime = Histogram(bounds: [
        0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.25,
    ])
    private let settings: SignerSettings
    private let group: any Group
    private var server: ServerHandle?

    init(_ settings: SignerSettings, port: SigningPort, group: any Group) {
        (self.settings, self.port, self.group) = (settings, port, group)
    }

    /// Fails if the port is not available.
    /// - Parameter onAbandonedRequest: nodeos has stopped waiting for a request.
    func start(onAbandonedRequest: @escaping () -> Void) -> EventLoopFuture<Void> {
        let access = SigningAccess(names: HostNames([settings.listen.host]), secret: settings.secret)
        let server = makeServer(access: access, onAbandonedRequest: onAbandonedRequest)
        self.server = server
        return server.start(host: settings.listen.host, port: settings.listen.port)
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
            server.onAbandonedRequest = { if $0.isTrusted { ofNodeos.reportAbandonedRequest() } }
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
            if refusal == .wrongSecret, let suppressed = warnings.pass(refusal.rawValue, at: .now) {
                group.logger.warning(
                    """
                    refused a signing request without the right secret: if it came from nodeos, compare the end of the URL in \
                    its signature-provider with nodeos.signer.secret_file\(suppressed > 0 ? " (and \(suppressed) more like it)" : "")
                    """)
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
