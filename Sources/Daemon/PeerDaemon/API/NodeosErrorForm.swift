// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import NIOHTTP1

/// Rewrites prodha's errors for clients of nodeos (`api.chain_errors: nodeos`). cleos reads `error.details` as a list. For an
/// object it prints only "Bad Cast", also if the outcome is unknown, and its user then signs the transaction anew.
///
/// It works on bytes, because the error may come from another peer, and may quote a long refusal that is not to be parsed.
enum NodeosErrorForm {
    /// `error.code` is left out, because clients take a number there for a final refusal by nodeos.
    private struct Body: Document {
        struct Failure: DocumentPart {
            var name: String
            var what: String
            var details: [Detail]
        }

        struct Detail: DocumentPart {
            var message: String
            var file = "prodha"
            var lineNumber = 0
            var method = ""
        }

        var code: Int
        var message: String
        var error: Failure
    }

    /// - Parameter path: nil if the request was refused before it was read, and so may have been any.
    static func apply(to response: Response, at path: String?) -> Response {
        guard response.status.code >= 400, case .bytes(let bytes) = response.body,
            path.map({ (ForwardedPath($0)?.path ?? $0).hasPrefix(Endpoints.chainPrefix) }) ?? true,
            let json = rewrite(bytes.readableBytesView, status: response.status.code)
        else { return response }
        var response = response
        response.body = .bytes(ByteBuffer(bytes: json))
        return response
    }

    /// Nil unless it is an `ErrorDocument`, whose members are sorted. Its details become the member `prodha`.
    private static func rewrite(_ json: ByteBufferView, status: UInt) -> [UInt8]? {
        let start = Array(#"{"code":\#(status),"error":{"details":"#.utf8)
        // Only strings follow the details, and a quote within those is escaped.
        guard json.starts(with: start + "{".utf8), let end = json.ranges(of: #","name":""#.utf8).last?.lowerBound,
            let document = try? ErrorDocument(json: start + "{}".utf8 + json[end...])
        else { return nil }
        let (error, facts) = (document.error, json[..<end].dropFirst(start.count))
        let body = Body(
            code: document.code, message: document.message,
            error: .init(name: error.name, what: error.what, details: [.init(message: document.message)]))
        return Array(body.json().dropLast()) + #","prodha":"#.utf8 + facts + "}".utf8
    }
}
