// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import API
import Antelope
import Gate
import HTTP
import NIOCore

/// Calls to the HTTP API of one peer.
struct PeerAPI: Sendable {
    private static let logPage = 1000

    let port: Int
    let client: HTTPClient

    private func url(_ target: String) -> ServiceURL {
        ServiceURL(endpoint: HostPort(host: "127.0.0.1", port: port), path: target)
    }

    /// Returns nil if the call fails.
    func get<Answer: Document>(_ endpoint: ReadEndpoint<Answer>, query: String? = nil, timeout: TimeAmount) async
        -> Answer?
    {
        let target = endpoint.path(query: query)
        guard let answer = try? await client.send(HTTPCall(.GET, url(target), timeout: timeout)), answer.status == .ok
        else { return nil }
        return try? Answer(json: answer.body.readableBytesView)
    }

    /// The request must be idempotent, because it may be sent twice.
    func post(
        _ target: String, type: String, body: ByteBuffer, timeout: TimeAmount
    ) async throws(HTTPClientError) -> HTTPAnswer {
        try await client.send(
            HTTPCall(
                .POST, url(target), headers: ["content-type": type], body: body, timeout: timeout,
                repetition: .harmless))
    }

    /// Reads the committed log from index `first` and passes each page to `take`. Returns whether it reached the end.
    func log(from first: UInt64 = 1, timeout: TimeAmount, _ take: ([LogEntryDocument]) -> Void) async -> Bool {
        var next = first
        while true {
            let query = "from=\(next)&limit=\(Self.logPage)"
            guard let page = await get(Endpoints.log, query: query, timeout: timeout) else { return false }
            take(page.entries)
            guard let last = page.entries.last else { return max(next, page.firstIndex) > page.commitIndex }
            if last.index >= page.commitIndex { return true }
            next = last.index + 1
        }
    }
}

/// Calls to the HTTP API of one nodeos.
struct NodeosAPI: Sendable {
    private static let timeout = TimeAmount.seconds(1)

    let port: Int
    let client: HTTPClient

    /// Returns the body of the response, which is empty if the call fails.
    private func ask(_ target: String, _ body: String) async -> [UInt8] {
        let call = HTTPCall(
            .POST, ServiceURL(endpoint: HostPort(host: "127.0.0.1", port: port), path: target),
            headers: ["content-type": "application/json"], body: ByteBuffer(string: body), timeout: Self.timeout,
            repetition: .harmless)
        guard let answer = try? await client.send(call), (200..<300).contains(answer.status.code) else { return [] }
        return Array(answer.body.readableBytesView)
    }

    func info() async -> NodeosInfo? { try? NodeosDocuments.info(await ask("/v1/chain/get_info", "{}")) }

    func blockID(at number: UInt32) async -> BlockID? {
        JSONValue.parse(await ask("/v1/chain/get_block_info", #"{"block_num":\#(number)}"#))?["id"]?.blockID
    }

    /// A block's id, its producer and its slot in milliseconds since 1970.
    func header(at number: UInt32) async -> (id: BlockID, producer: String, slotUnixMS: Int64)? {
        guard let block = JSONValue.parse(await ask("/v1/chain/get_block_info", #"{"block_num":\#(number)}"#)),
            let id = block["id"]?.blockID, let producer = block["producer"]?.text,
            let time = block["timestamp"]?.text.flatMap({ BlockTimestamp($0) })
        else { return nil }
        return (id, producer, time.unixMilliseconds)
    }

    /// The producers of the active schedule; empty if the call fails.
    func schedule() async -> [String] {
        let answer = JSONValue.parse(await ask("/v1/chain/get_producer_schedule", "{}"))
        guard case .array(let producers)? = answer?["active"]?["producers"] else { return [] }
        return producers.compactMap { $0["producer_name"]?.text }
    }

    /// Sends a transaction, whatever becomes of it.
    func send(_ transaction: String) async { _ = await ask("/v1/chain/send_transaction", transaction) }

    /// The ids of a block's transactions; empty if the node's chain does not contain the block.
    func transactions(in id: BlockID) async -> [String] {
        guard let block = JSONValue.parse(await ask("/v1/chain/get_block", #"{"block_num_or_id":\#(id.blockNumber)}"#)),
            block["id"]?.blockID == id, case .array(let receipts)? = block["transactions"]
        else { return [] }
        // A receipt has either the whole transaction or only its id.
        return receipts.compactMap { $0["trx"]?["id"]?.text ?? $0["trx"]?.text }
    }
}

extension JSONValue {
    var blockID: BlockID? { text.flatMap { BlockID(hex: $0) } }
}
