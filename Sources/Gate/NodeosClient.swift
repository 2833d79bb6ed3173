// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import HTTP
import Keys
import NIOCore
import NIOHTTP1
import Raft

/// A block of the group that nodeos is to receive.
public struct FeedBlock: Hashable, Sendable {
    public let id: BlockID
    public let previous: BlockID
    public let bytes: [UInt8]
    private let headerSize: Int
    public var number: UInt32 { id.blockNumber }

    public init(_ bytes: [UInt8]) throws(MalformedBlock) {
        let header = try BlockHeader(parsingPrefixOf: bytes)
        id = header.id
        previous = header.previous
        headerSize = header.packedSize
        self.bytes = bytes
    }

    /// The producer's signature; nil when the bytes end before it does.
    public var signature: Signature? { Signature(parsingPrefixOf: bytes.dropFirst(headerSize)) }

    /// For tests, whose blocks have no bytes.
    init(id: BlockID, previous: BlockID) {
        self.id = id
        self.previous = previous
        headerSize = 0
        bytes = []
    }
}

public enum NodeosRequest: Hashable, Sendable {
    case info
    /// Whether production is paused. True immediately after a pause, even while nodeos still finishes a block.
    case isPaused
    case pause
    case resume
    /// Sends a block over p2p. The response does not say whether nodeos accepted it.
    case push(FeedBlock)
    case blockID(UInt32)
    /// The id of the block before this one, if nodeos has this one in its chain.
    case previous(BlockID)
    case rawBlock(BlockID)

    public var name: String {
        switch self {
        case .info: "get_info"
        case .isPaused: "paused"
        case .pause: "pause"
        case .resume: "resume"
        case .push(let block): "block \(block.number) over p2p"
        case .blockID(let number): "block \(number)"
        case .previous(let id): "block \(id.blockNumber)"
        case .rawBlock(let id): "get_raw_block \(id.blockNumber)"
        }
    }

    /// While nodeos waits for a signature, it answers no calls.
    public var timeout: Duration {
        switch self {
        case .info, .isPaused, .pause, .resume, .blockID, .previous: .milliseconds(1000)
        case .rawBlock: .milliseconds(2000)
        case .push: .milliseconds(5000)
        }
    }
}

public enum NodeosAnswer: Hashable, Sendable {
    case info(NodeosInfo)
    case isPaused(Bool)
    /// pause, resume and push: see `NodeosRequest.push`.
    case done
    /// Nil: nodeos has no block there.
    case blockID(BlockID?)
    /// Nil: nodeos does not have that block, or has another one in its chain.
    case previous(BlockID?)
    case rawBlock(FeedBlock)
}

/// Calls the local nodeos over HTTP, and sends it blocks over p2p. Each call completes by its deadline. Calls whose
/// order matters must be made one after the other; they then share one connection. Confined to one event loop.
public final class NodeosClient {
    static let smallAnswer = 256 << 10

    private let client: HTTPClient
    private let url: HTTPURL
    private let producerURL: HTTPURL?
    private let feed: BlockFeedSession
    /// As nodeos last reported it. The first message of a p2p session contains it.
    private var chainID: Checksum256?
    /// `get_block_info` is cheaper than `get_block`, but EOSIO 2.0 lacks it.
    private var hasBlockInfo = true

    /// - Parameters:
    ///   - url: nodeos's HTTP address. A path in it comes before the paths of the calls.
    ///   - producerURL: the address of the producer API, if it differs.
    ///   - feed: delivers blocks.
    public init(url: HTTPURL, producerURL: HTTPURL? = nil, client: HTTPClient, feed: BlockFeedSession) {
        self.url = url
        self.producerURL = producerURL
        self.client = client
        self.feed = feed
    }

    /// Fails only with `NodeosFailure`.
    public func call(_ request: NodeosRequest) -> EventLoopFuture<NodeosAnswer> {
        let loop = client.eventLoop
        loop.preconditionInEventLoop()
        let target: String
        var body = Array("{}".utf8)
        var limit = Self.smallAnswer
        switch request {
        case .info: target = "/v1/chain/get_info"
        case .isPaused: target = "/v1/producer/paused"
        case .pause: target = "/v1/producer/pause"
        case .resume: target = "/v1/producer/resume"
        case .push(let block):
            guard let chainID else {
                return loop.makeFailedFuture(NodeosFailure.unreachable("it has not told its chain yet"))
            }
            return feed.send(block, chainID: chainID).map { .done }
        case .blockID(let number): (target, body, limit) = blockInfo(number)
        case .previous(let id): (target, body, limit) = blockInfo(id.blockNumber)
        case .rawBlock(let id):
            target = "/v1/chain/get_raw_block"
            body = Array(#"{"block_num_or_id":"\#(id.hex)"}"#.utf8)
            limit = SignedBlock.longestJSON
        }
        let call = HTTPCall(
            .POST, (request.isForProducer ? producerURL ?? url : url).appending(target),
            headers: ["content-type": "application/json"], body: ByteBuffer(bytes: body),
            timeout: .nanoseconds(request.timeout.inNanoseconds), maxAnswerBytes: limit, repetition: .harmless)
        let promise = loop.makePromise(of: NodeosAnswer.self)
        client.send(call).assumeIsolated().whenComplete { [self] result in
            switch result {
            case .success(let answer) where request.isBlockInfo && hasBlockInfo && Self.isUnknownCall(answer):
                hasBlockInfo = false
                promise.completeWith(self.call(request))
            case .success(let answer) where request.isForProducer && Self.isUnknownCall(answer):
                promise.fail(
                    NodeosFailure.refused(
                        status: 404,
                        message:
                            "its producer API is not at \(producerURL ?? url): load eosio::producer_api_plugin, or give its "
                            + "address as nodeos.producer_http"))
            case .success(let answer):
                do throws(NodeosFailure) {
                    let answer = try read(answer, to: request)
                    if case .info(let info) = answer { chainID = info.chainID }
                    promise.succeed(answer)
                } catch {
                    promise.fail(error)
                }
            case .failure(let error): promise.fail(Self.failure(error))
            }
        }
        return promise.futureResult
    }

    /// Whose turn it is when. Fails for any answer that is none.
    public func schedule() -> EventLoopFuture<ProducerSchedule> {
        let call = HTTPCall(
            .POST, url.appending("/v1/chain/get_producer_schedule"), headers: ["content-type": "application/json"],
            body: ByteBuffer(string: "{}"), timeout: .seconds(1), maxAnswerBytes: Self.smallAnswer,
            repetition: .harmless)
        return client.send(call).flatMapThrowing {
            try NodeosDocuments.schedule(Array($0.body.readableBytesView))
        }
    }

    private func blockInfo(_ number: UInt32) -> (target: String, body: [UInt8], limit: Int) {
        hasBlockInfo
            ? ("/v1/chain/get_block_info", Array(#"{"block_num":\#(number)}"#.utf8), Self.smallAnswer)
            : ("/v1/chain/get_block", Array(#"{"block_num_or_id":\#(number)}"#.utf8), 64 << 20)
    }

    private func read(_ answer: HTTPAnswer, to request: NodeosRequest) throws(NodeosFailure) -> NodeosAnswer {
        let body = Array(answer.body.readableBytesView)
        guard (200..<300).contains(answer.status.code) else {
            guard let error = NodeosDocuments.error(body) else {
                let start = onOneLine(String(decoding: body.prefix(80), as: UTF8.self))
                throw .garbage("HTTP status \(answer.status.code), \"\(start)\"")
            }
            if Self.unknownBlock.contains(error.code) {
                switch request {
                case .blockID: return .blockID(nil)
                case .previous: return .previous(nil)
                default: break
                }
            }
            throw .refused(status: Int(answer.status.code), message: error.message)
        }
        do {
            switch request {
            case .info: return .info(try NodeosDocuments.info(body))
            case .isPaused: return .isPaused(try NodeosDocuments.bool(body))
            case .pause, .resume, .push: return .done
            case .blockID(let number):
                let id = try NodeosDocuments.ids(ofBlock: body).own
                guard id.blockNumber == number else { throw NodeosFailure.garbage("it is about another block") }
                return .blockID(id)
            case .previous(let id):
                let ids = try NodeosDocuments.ids(ofBlock: body)
                return .previous(ids.own == id ? ids.previous : nil)
            case .rawBlock(let id):
                let block = try FeedBlock(SignedBlock(json: body).bytes)
                guard block.id == id else { throw NodeosFailure.garbage("it is another block") }
                return .rawBlock(block)
            }
        } catch let error as NodeosFailure {
            throw error
        } catch {
            throw .garbage(onOneLine(String(describing: error)))
        }
    }

    /// `unknown_block_exception`. `block_validate_exception` belongs to the same family but is not meant here.
    private static let unknownBlock: Set<UInt64> = [3_100_002]

    private static func isUnknownCall(_ answer: HTTPAnswer) -> Bool { answer.status == .notFound }

    private static func failure(_ error: any Error) -> NodeosFailure {
        guard let error = error as? HTTPClientError else { return .noAnswer("\(error)") }
        let text = onOneLine(error.description)
        return switch error {
        case .badURL, .cannotConnect, .notPassedOn: .unreachable(text)
        case .noAnswer: .late(text)
        case .closedEarly, .cancelled: .noAnswer(text)
        case .badAnswer, .answerTooLarge: .garbage(text)
        }
    }
}

extension NodeosRequest {
    fileprivate var isForProducer: Bool { [.isPaused, .pause, .resume].contains(self) }

    /// Since Spring 1.1, other threads of nodeos answer the remaining calls.
    var isForMainThread: Bool {
        switch self {
        case .isPaused, .pause, .resume: true
        case .info, .push, .blockID, .previous, .rawBlock: false
        }
    }

    var isBlockInfo: Bool {
        switch self {
        case .blockID, .previous: true
        case .info, .isPaused, .pause, .resume, .push, .rawBlock: false
        }
    }
}
