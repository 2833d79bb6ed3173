// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import HTTP
import Keys
import NIOCore
import NodeosAPI
import Vocabulary

/// Carries out the guard's requests: it calls the local nodeos over HTTP, and sends it blocks over p2p. Confined to one
/// event loop.
public final class LocalNodeos {
    public let api: NodeosClient
    private let feed: BlockFeedSession
    private let blockLoop: () -> any EventLoop
    /// As nodeos last reported it. The first message of a p2p session contains it.
    private var chainID: Checksum256?

    /// - Parameter blockLoop: parses blocks, whose cost the senders of their transactions choose.
    public init(
        url: ServiceURL, producerURL: ServiceURL? = nil, client: HTTPClient, feed: BlockFeedSession,
        blockLoop: @escaping () -> any EventLoop
    ) {
        api = NodeosClient(url: url, producerURL: producerURL, http: client)
        self.feed = feed
        self.blockLoop = blockLoop
    }

    /// Fails only with `NodeosFailure`.
    public func call(_ request: NodeosRequest) -> EventLoopFuture<NodeosAnswer> {
        api.http.eventLoop.preconditionInEventLoop()
        switch request {
        case .push(let block):
            guard let chainID else {
                return api.http.eventLoop.makeFailedFuture(NodeosFailure.unreachable("its chain id is not known yet"))
            }
            return feed.send(block, chainID: chainID).map { .done }
        case .info:
            return api.send(.info).assumeIsolated().map { info -> NodeosAnswer in
                self.chainID = info.chainID
                return .info(info)
            }.nonisolated()
        case .isPaused: return api.send(.isPaused).map { .isPaused($0) }
        case .pause: return api.send(.pause).map { .done }
        case .resume: return api.send(.resume).map { .done }
        case .blockID(let number):
            return api.send(NodeosCall.blockInfo(at: number).ifBlockIsKnown).map { .blockID($0?.id) }
        case .header(let id): return api.send(NodeosCall.header(of: id).ifBlockIsKnown).map { .header($0) }
        case .headerAt(let number): return api.send(NodeosCall.header(at: number).ifBlockIsKnown).map { .header($0) }
        case .rawBlock(let id):
            return api.response(to: .rawBlock(id)).hop(to: blockLoop()).flatMapThrowing { .rawBlock(try $0.answer()) }
                .hop(to: api.http.eventLoop)
        }
    }

    public func schedule() -> EventLoopFuture<ActiveSchedule> { api.send(.schedule) }

    public func activeFinalizerKey(of producer: Name, contract: Name) -> EventLoopFuture<FinalizerKey?> {
        api.send(.activeFinalizerKey(of: producer, contract: contract))
    }
}
