// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import HTTP
import NIOCore
import NodeosAPI
import Transactions

/// Reads the transactions of a block from the local nodeos.
struct BlockFetcher {
    private let client: NodeosClient
    private let parser: Parser
    private let eventLoop: any EventLoop

    init(_ attachment: NodeosAttachment, http: HTTPClient) {
        client = attachment.client.api.using(http)
        (parser, eventLoop) = (attachment.group.workers.parser, attachment.group.eventLoop)
    }

    /// Never fails.
    func fetch(_ id: BlockID) -> EventLoopFuture<BlockReading> {
        let call = NodeosCall.rawBlock(id).within(TimeAmount(ChainReader<Never>.fetchTimeout)).ifBlockIsKnown
        return client.response(to: call).hop(to: eventLoop).flatMap { [parser] response in
            parser.inOrder { Self.read(response) }
        }.recover { error in
            if case NodeosFailure.garbage(let why) = error { .unavailable(why) } else { .later }
        }
    }

    private static func read(_ response: NodeosResponse<FeedBlock?>) -> BlockReading {
        guard !response.isBusy else { return .later }
        do {
            guard let packed = try response.answer() else { return .unavailable("nodeos does not have it") }
            return CommittedBlock(packed: packed.bytes).map(BlockReading.block) ?? .unavailable("it is malformed")
        } catch {
            return response.isSuccess ? .unavailable("\(error)") : .failed("\(error)")
        }
    }
}
