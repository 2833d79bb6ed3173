// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import HTTP
import NIOCore
import Raft
import Vocabulary

// The HTTP server through which nodeos reaches the signature gate.

extension NodeosAttachment {
    /// Fails if the port is not available.
    func startSigningServer(
        _ signer: (listen: HostPort, keys: [SigningKey]), signatures: SignatureGate
    ) -> EventLoopFuture<Void> {
        let server = makeSigningServer(signatures, names: HostNames([signer.listen.host]))
        server.onAbandonedRequest = { [weak self] in self?.node.transactions.queue?.signatureRefused() }
        signingServer = server
        return server.start(host: signer.listen.host, port: signer.listen.port)
    }

    private func makeSigningServer(_ signatures: SignatureGate, names: HostNames) -> HTTPServer {
        let refusal: (HTTPRefusal) -> Response = { Response.plainError($0) }
        var router = Router(eventLoop: node.eventLoop, errorDocument: refusal)
        router.on([.POST], "/v1/wallet/sign_digest") { [unowned self] request in
            // A request from a web page could use up the permit.
            guard !request.isFromAPage, names.foreignName(in: request) == nil else {
                return node.eventLoop.makeSucceededFuture(.text(.forbidden, "this gate signs for a nodeos only"))
            }
            if request.connection != lastSigningConnection {
                lastSigningConnection = request.connection
                if !signatures.permit.expectsNewConnection { driver.handle(.signing(.newConnection)) }
            }
            let started = Clock.now()
            let answer = signatures.answer(request)
            answer.assumeIsolated().whenComplete { [unowned self] _ in
                node.counters.signingTime.note((Clock.now() - started).inSeconds)
            }
            return answer
        }
        var limits = HTTPLimits()
        limits.maxBodyBytes = { _, _ in 4096 }
        limits.maxConnections = 32
        limits.idleTime = .hours(24)
        return HTTPServer(
            eventLoop: node.eventLoop, limits: limits, logger: node.logger, errorDocument: refusal
        ) { router.handle($0) }
    }
}
