// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import HTTP
import Keys
import NIOCore
import Vocabulary

/// Calls the local nodeos over HTTP, and sends it blocks over p2p. Each call completes by its deadline. Calls whose
/// order matters must be made one after the other; they then share one connection. Confined to one event loop.
public final class NodeosClient {
    /// `unknown_block_exception`. `block_validate_exception` belongs to the same family but is not meant here.
    private static let unknownBlock: UInt64 = 3_100_002
    /// In bytes of JSON. A header has a few hundred, and more if it brings a new schedule or finalizer policy.
    private static let longestHeader = 2 << 20

    private let client: HTTPClient
    private let url: ServiceURL
    private let producerURL: ServiceURL
    private let feed: BlockFeedSession
    /// As nodeos last reported it. The first message of a p2p session contains it.
    private var chainID: Checksum256?

    /// - Parameters:
    ///   - url: nodeos's HTTP address. A path in it comes before the paths of the calls.
    ///   - producerURL: the address of the producer API, if it differs.
    public init(url: ServiceURL, producerURL: ServiceURL? = nil, client: HTTPClient, feed: BlockFeedSession) {
        self.url = url
        self.producerURL = producerURL ?? url
        self.client = client
        self.feed = feed
    }

    /// Fails only with `NodeosFailure`.
    public func call(_ request: NodeosRequest) -> EventLoopFuture<NodeosAnswer> {
        client.eventLoop.preconditionInEventLoop()
        let response: EventLoopFuture<HTTPAnswer>
        switch request {
        case .push(let block):
            guard let chainID else {
                return client.eventLoop.makeFailedFuture(NodeosFailure.unreachable("its chain id is not known yet"))
            }
            return feed.send(block, chainID: chainID).map { .done }
        case .info: response = post(url, "/v1/chain/get_info")
        case .isPaused: response = post(producerURL, "/v1/producer/paused")
        case .pause: response = post(producerURL, "/v1/producer/pause")
        case .resume: response = post(producerURL, "/v1/producer/resume")
        case .blockID(let number): response = post(url, "/v1/chain/get_block_info", #"{"block_num":\#(number)}"#)
        case .header(let id): response = blockHeader(id.hex)
        case .headerAt(let number): response = blockHeader("\(number)")
        case .rawBlock(let id):
            response = post(
                url, "/v1/chain/get_raw_block", #"{"block_num_or_id":"\#(id.hex)"}"#, timeout: .seconds(2),
                maxBytes: SignedBlock.longestJSON)
        }
        return response.assumeIsolated().flatMapThrowing { try self.read($0, to: request) }.nonisolated()
            .flatMapErrorThrowing { throw $0 as? NodeosFailure ?? .garbage(onOneLine("\($0)")) }
    }

    /// Reads the active producer schedule.
    public func schedule() -> EventLoopFuture<ActiveSchedule> {
        post(url, "/v1/chain/get_producer_schedule").flatMapThrowing {
            try NodeosDocuments.activeSchedule(Array($0.body.readableBytesView))
        }
    }

    /// Reads a producer's active finalizer key from the system contract. Nil if the producer has none. Fails if the
    /// contract has no such table.
    public func activeFinalizerKey(of producer: Name, contract: Name) -> EventLoopFuture<FinalizerKey?> {
        let query = """
            {"json":true,"code":"\(contract)","scope":"\(contract)","table":"finalizers","key_type":"name",\
            "lower_bound":"\(producer)","upper_bound":"\(producer)","limit":1}
            """
        return post(url, "/v1/chain/get_table_rows", query).flatMapThrowing { answer in
            let body = Array(answer.body.readableBytesView)
            guard answer.status == .ok else {
                throw NodeosFailure.refused(status: Int(answer.status.code), message: NodeosFailure.text(of: body))
            }
            return try NodeosDocuments.activeFinalizerKey(body, of: producer)
        }
    }

    private func blockHeader(_ numberOrID: String) -> EventLoopFuture<HTTPAnswer> {
        post(url, "/v1/chain/get_block_header", #"{"block_num_or_id":"\#(numberOrID)"}"#, maxBytes: Self.longestHeader)
    }

    /// The timeout is generous, because nodeos answers no calls while it waits for a signature.
    private func post(
        _ base: ServiceURL, _ path: String, _ body: String = "{}", timeout: TimeAmount = .seconds(1),
        maxBytes: Int = 256 << 10
    ) -> EventLoopFuture<HTTPAnswer> {
        let call = HTTPCall(
            .POST, base.appending(path), headers: ["content-type": "application/json"], body: ByteBuffer(string: body),
            timeout: timeout, maxAnswerBytes: maxBytes, repetition: .harmless)
        return client.send(call).flatMapErrorThrowing { throw Self.failure($0) }
    }

    private func read(_ answer: HTTPAnswer, to request: NodeosRequest) throws -> NodeosAnswer {
        let body = Array(answer.body.readableBytesView)
        guard (200..<300).contains(answer.status.code) else {
            return try readError(body, status: Int(answer.status.code), to: request)
        }
        switch request {
        case .info:
            let info = try NodeosDocuments.info(body)
            chainID = info.chainID
            return .info(info)
        case .isPaused: return .isPaused(try NodeosDocuments.bool(body))
        case .pause, .resume, .push: return .done
        case .blockID(let number):
            let id = try NodeosDocuments.id(ofBlock: body)
            guard id.blockNumber == number else { throw NodeosFailure.garbage("it is about another block") }
            return .blockID(id)
        case .header(let id):
            let header = try NodeosDocuments.header(body)
            guard header.id == id else { throw NodeosFailure.garbage("it is about another block") }
            return .header(header)
        case .headerAt(let number):
            let header = try NodeosDocuments.header(body)
            guard header.id.blockNumber == number else { throw NodeosFailure.garbage("it is about another block") }
            return .header(header)
        case .rawBlock(let id):
            let block = try FeedBlock(SignedBlock(json: body).bytes)
            guard block.id == id else { throw NodeosFailure.garbage("it is another block") }
            return .rawBlock(block)
        }
    }

    /// Throws the error in a response, unless it only says that nodeos lacks a block whose id was asked for.
    private func readError(_ body: [UInt8], status: Int, to request: NodeosRequest) throws -> NodeosAnswer {
        if request.isForProducerAPI, status == 404 {
            let remedy = "load eosio::producer_api_plugin, or give its address as nodeos.producer_http"
            throw NodeosFailure.refused(status: 404, message: "its producer API is not at \(producerURL): \(remedy)")
        }
        guard let error = NodeosDocuments.error(body) else {
            let start = onOneLine(String(decoding: body.prefix(80), as: UTF8.self))
            throw NodeosFailure.garbage("HTTP status \(status), \"\(start)\"")
        }
        switch (request, error.code) {
        case (.blockID, Self.unknownBlock): return .blockID(nil)
        case (.header, Self.unknownBlock), (.headerAt, Self.unknownBlock): return .header(nil)
        default: throw NodeosFailure.refused(status: status, message: error.message)
        }
    }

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
