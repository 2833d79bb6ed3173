// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NodeosAPI

/// Carries out a read at the local nodeos, under a permit. Used on any thread; the work and the result are on the API's loop.
struct NodeosReader: Sendable {
    let client: NodeosClient
    let epoch: NIOLockedValueBox<ReadEpoch>

    private var loop: any EventLoop { client.http.eventLoop }

    func holds(_ permit: ReadPermit) -> Bool { epoch.withLockedValue { $0.revocations } == permit.revocations }

    /// Fails with `ReadElsewhere`.
    func read(_ request: Request, under permit: ReadPermit) -> EventLoopFuture<Response> {
        // A block that nodeos has is true at any time, but not that it lacks one.
        guard permit.isCurrent || ChainReads.asksForBlock(request.path) else {
            return loop.makeFailedFuture(ReadElsewhere.notCurrent)
        }
        return proxyIfOnChain(request).flatMapErrorThrowing { throw ReadElsewhere($0) }.flatMapThrowing { response in
            guard holds(permit) else { throw ReadElsewhere.revoked }
            guard permit.isCurrent || response.status == .ok else { throw ReadElsewhere.notCurrent }
            return response
        }
    }

    private func proxyIfOnChain(_ request: Request) -> EventLoopFuture<Response> {
        guard case .block(let id) = ChainReads.subject(of: request.path, body: request.body.readableBytesView) else {
            return proxy(request)
        }
        return client.send(NodeosCall.blockInfo(at: id.blockNumber).ifBlockIsKnown).flatMap { found in
            found?.id == id ? proxy(request) : loop.makeSucceededFuture(ChainReads.unknownBlock(id))
        }
    }

    private func proxy(_ request: Request) -> EventLoopFuture<Response> {
        // nodeos reads its arguments from the body. A query would be a way for `..` and escapes to reach it.
        client.relay(
            request.path, body: request.body, timeout: ChainReads.timeout,
            maxAnswerBytes: Forwarding.maxAnswerBytes, repetition: .harmless
        ).flatMapThrowing { [path = request.path] in
            if path == TransactionStatusFilter.path, (200..<300).contains($0.status.code) {
                return .json($0.status, try TransactionStatusFilter.apply(to: $0.body.readableBytesView))
            }
            let type: String = $0.headers.first(name: "content-type") ?? "application/json"
            return Response(status: $0.status, headers: ["content-type": type], body: $0.body)
        }
    }
}
