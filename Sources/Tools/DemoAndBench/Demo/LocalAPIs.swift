// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import HTTP
import NIOCore
import NIOHTTP1
import NodeosAPI
import Vocabulary

/// Calls to the HTTP API of one peer.
struct PeerAPI: Sendable {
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
        var pager = LogPager(LogRange(from: first))
        while let query = pager.query {
            guard let page = await get(Endpoints.log, query: query, timeout: timeout),
                let entries = try? pager.take(page)
            else { return false }
            take(entries)
        }
        return true
    }
}

extension NodeosClient {
    /// A nodeos of this machine.
    init(port: Int, client: HTTPClient) {
        self.init(url: ServiceURL(endpoint: HostPort(host: "127.0.0.1", port: port)), http: client)
    }

    /// Returns nil if the call fails.
    @discardableResult
    func ask<Answer>(_ call: NodeosCall<Answer>) async -> Answer? { try? await send(call).get() }
}

extension JSONValue {
    var blockID: BlockID? { text.flatMap { BlockID(hex: $0) } }
}
