// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Configuration
import Guard
import HTTP
import NIOCore
import NIOHTTP1
import NodeosAPI
import Transactions
import Vocabulary

/// The API of a peer of any region. Results arrive on `loop`.
struct ChainPeer: Sendable {
    /// An outline takes 67 bytes for a transaction, and a block at least 10.
    private static let maxAnswerBytes = 8 << 20
    static let reportTimeout = TimeAmount.seconds(3)
    private static let blockTimeout = TimeAmount.seconds(30)

    let api: ServiceURL
    let http: HTTPClient
    let loop: any EventLoop

    /// The peer passes these calls to a nodeos that shows only committed and public blocks.
    private var nodeos: NodeosClient { NodeosClient(url: api, http: http) }

    func get<Answer: Document>(_ endpoint: ReadEndpoint<Answer>, query: String? = nil, within timeout: TimeAmount)
        -> EventLoopFuture<Answer>
    {
        let call = HTTPCall(
            .GET, api.appending(endpoint.path(query: query)), timeout: timeout, maxAnswerBytes: Self.maxAnswerBytes)
        return http.send(call).flatMap { answer in
            Workers.forLosses(on: loop) {
                guard answer.status == .ok else { throw PlainError("HTTP \(answer.status.code)") }
                return try Answer(json: answer.body.readableBytesView)
            }
        }.hop(to: loop)
    }

    private static func answer<Answer>(in response: NodeosResponse<Answer>) throws -> Answer {
        guard !response.isBusy else { throw PlainError("no follower's nodeos answers there; see prodha status") }
        return try response.answer()
    }

    func irreversibleHeight() -> EventLoopFuture<UInt32> {
        nodeos.response(to: .info).flatMapThrowing { try Self.answer(in: $0).irreversible.blockNumber }.hop(to: loop)
    }

    /// Only a sole producer's log is the chain. It needs no nodeos, but ends after two hours.
    func block(at height: UInt32, triesLog: Bool) -> EventLoopFuture<ContinuedChain.Block> {
        let timeout = Self.blockTimeout
        @Sendable func checked(_ block: ContinuedChain.Block?) throws -> ContinuedChain.Block {
            guard let block, block.id.blockNumber == height else { throw PlainError("its answer cannot be read") }
            return block
        }
        @Sendable func fromNodeos() -> EventLoopFuture<ContinuedChain.Block> {
            nodeos.response(to: NodeosCall.rawBlock(at: height).within(timeout)).flatMap { response in
                Workers.forLosses(on: loop) {
                    try checked(ContinuedChain.Block(packed: Self.answer(in: response).bytes))
                }
            }.flatMapErrorThrowing { throw PlainError("block \(height): \($0)") }.hop(to: loop)
        }
        guard triesLog else { return fromNodeos() }
        return get(Endpoints.regionOutline, query: "num=\(height)", within: timeout).flatMap { outline in
            Workers.forLosses(on: loop) { try checked(ContinuedChain.Block(outline)) }
        }.flatMapError { _ in fromNodeos() }
    }
}

extension RegionBeacon {
    /// Nil if no peer of that region answers. Another try may reach another one.
    func blockID(for question: BranchComparison.Question) -> EventLoopFuture<BlockID>? {
        guard let api = answeringAPIs(of: question.region).randomElement() else { return nil }
        let peer = ChainPeer(api: api, http: forwardingClient, loop: group.eventLoop)
        return peer.get(Endpoints.region, within: ChainPeer.reportTimeout).flatMapThrowing { report in
            guard report.region == question.region, report.current, report.activatedEpoch == question.activatedEpoch
            else { throw PlainError("it is not up to date") }
        }.flatMap { peer.block(at: question.height, triesLog: true) }.map(\.id)
    }
}
