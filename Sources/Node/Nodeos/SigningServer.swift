// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import HTTP
import Keys
import NIOCore
import NIOPosix
import Pacing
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

extension NodeosAttachment {
    /// Fails if the port is not available.
    func startSigningServer(_ signer: SignerSettings, signatures: SignatureGate) -> EventLoopFuture<Void> {
        let access = SigningAccess(names: HostNames([signer.listen.host]), secret: signer.secret)
        let server = makeSigningServer(signatures, access: access)
        signatures.onUnusedSignature = { [logger = group.logger] digest in
            logger.warning(
                """
                a signature appeared in no block of the local nodeos: either nodeos stopped waiting for it (see its log and \
                keosd-provider-timeout), or another program on this machine asked for it
                """, metadata: ["digest": "\(digest)"])
        }
        signingServer = server
        return server.start(host: signer.listen.host, port: signer.listen.port)
    }

    private func makeSigningServer(_ signatures: SignatureGate, access: SigningAccess) -> RemoteServer {
        let handler = signingHandler(signatures, access: access)
        let ofNodeos = RemoteHandler(
            on: group.eventLoop, onAbandonedRequest: { [weak self] in self?.observer?.queue?.signatureRefused() },
            handler: handler)
        let ofStrangers = RemoteHandler(on: group.eventLoop, handler: handler)
        // Strangers' requests reach the node's loop only to be counted.
        let lane = group.workers.queue.lane(Lane.Limits(jobs: 16, share: TimeShare(oneIn: 50, burst: .milliseconds(5))))
        // With the priority of the node's loop, because every block waits for it.
        let loop = MultiThreadedEventLoopGroup._makePerpetualGroup(threadNamePrefix: "signer-", numberOfThreads: 1)
            .next()
        return RemoteServer(on: loop, ownerLoop: group.eventLoop) { [logger = group.logger] in
            var limits = HTTPLimits()
            limits.maxBodyBytes = { _, _ in 4096 }
            limits.maxConnections = 32
            limits.idleTime = .hours(24)
            limits.maxLingerBytes = 64 << 10
            let server = HTTPServer(eventLoop: loop, limits: limits, logger: logger) { request in
                request.isTrusted
                    ? ofNodeos.handle(request, through: nil, from: loop)
                    : ofStrangers.handle(request, through: lane, from: loop)
            }
            // Without a share, because nodeos is a stranger on each new connection until its secret has been read.
            server.readingLane = WorkQueue(eventLoop: loop).lane(Lane.Limits(jobs: 1024))
            server.isTrusted = { access.refusal(of: $0) == nil }
            server.onAbandonedRequest = { if $0.isTrusted { ofNodeos.reportAbandonedRequest() } }
            return server
        }
    }

    private func signingHandler(_ signatures: SignatureGate, access: SigningAccess) -> HTTPServer.Handler {
        let errorDocument: (HTTPRefusal) -> Response = { Response.plainError($0) }
        var router = Router(eventLoop: group.eventLoop, errorDocument: errorDocument)
        router.on([.POST], SigningSecret.route) { [unowned self] in sign($0, with: signatures) }
        var warnings = WarningLimiter(interval: .seconds(60))
        return { [unowned self] request in
            guard let refusal = access.refusal(of: request) else {
                // A gate without a secret ignores one, so that nodeos can be given its secret first.
                var request = request
                if request.path.hasPrefix("\(SigningSecret.route)/") { request.path = SigningSecret.route }
                return router.handle(request)
            }
            signatures.countRefusal(refusal.rawValue)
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

    private func sign(_ request: Request, with signatures: SignatureGate) -> EventLoopFuture<Response> {
        if request.connection != lastSigningConnection {
            lastSigningConnection = request.connection
            if !signatures.permit.expectsNewConnection { driver.handle(.signing(.newConnection)) }
        }
        let started = Clock.now()
        let answer = signatures.answer(request)
        answer.assumeIsolated().whenComplete { [unowned self] _ in
            signingTime.note((Clock.now() - started).inSeconds)
        }
        return answer
    }
}
