// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import NIOCore
import Vocabulary

/// nodeos's response to a call. Parsing a full block takes tens of milliseconds, so the caller chooses the thread.
public struct NodeosResponse<Answer: Sendable>: Sendable {
    let call: NodeosCall<Answer>
    let server: ServiceURL
    let status: Int
    let body: ByteBuffer

    public var isSuccess: Bool { (200..<300).contains(status) }
    public var isServerError: Bool { status >= 500 }
    /// nodeos had no time for the call, and may answer it later.
    public var isBusy: Bool { status == 429 || status == 503 }

    public func answer() throws(NodeosFailure) -> Answer {
        let json = Array(buffer: body)
        guard isSuccess else { return try answer(inError: json) }
        do {
            return try call.read(json)
        } catch {
            throw error as? NodeosFailure ?? .garbage(onOneLine("\(error)"))
        }
    }

    private func answer(inError json: [UInt8]) throws(NodeosFailure) -> Answer {
        if call.api == .producer, status == 404 {
            let remedy = "load eosio::producer_api_plugin, or give its address as nodeos.producer_http"
            throw .refused(status: status, message: "its producer API is not at \(server): \(remedy)")
        }
        guard let error = NodeosDocuments.error(json) else {
            let start = onOneLine(String(decoding: json.prefix(80), as: UTF8.self))
            throw .garbage("HTTP status \(status), \"\(start)\"")
        }
        if let code = error.code, let answer = call.answersInErrors[code] { return answer }
        throw .refused(status: status, message: error.message)
    }
}
