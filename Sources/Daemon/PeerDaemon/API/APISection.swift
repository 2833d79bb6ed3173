// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOCore
import NIOHTTP1

/// The routes of one topic. A section holds only the parts of the peer that its handlers use, and runs on the node's
/// event loop. Callers are checked before a handler runs: see `Admission`.
protocol APISection {
    var group: any Group { get }
    var routes: [ServedEndpoint] { get }
}

/// An endpoint with its handler.
struct ServedEndpoint {
    let endpoint: any AnyEndpoint
    let handle: (Request, Access.Caller) throws -> EventLoopFuture<Response>
}

/// A response that the endpoint's declaration allows: its document, or an error. So a handler that answers with another
/// document than the clients and the reference expect does not compile.
struct APIReply<Content>: Sendable {
    let response: Response

    private init(_ response: Response) { self.response = response }

    static func error(_ kind: ErrorKind, message: String? = nil, details: [String: JSONValue] = [:]) -> APIReply {
        APIReply(.error(kind, message: message, details: details))
    }

    static func rejected(_ rejection: Rejection) -> APIReply { APIReply(rejection.response) }

    /// Not JSON of this API: text, a stream, a packed block, or nodeos's own format.
    static func other(_ response: Response) -> APIReply { APIReply(response) }
}

extension APIReply where Content: Document {
    static func document(_ document: Content, status: HTTPResponseStatus = .ok) -> APIReply {
        APIReply(.document(document, status: status))
    }
}

typealias Answer<Content> = EventLoopFuture<APIReply<Content>>

extension APISection {
    func serve<Body, Content>(
        _ endpoint: Endpoint<Body, Content>, by handler: @escaping (Request) throws -> Answer<Content>
    ) -> ServedEndpoint {
        serve(endpoint, withCaller: { request, _ in try handler(request) })
    }

    /// For a handler that records who has called.
    func serve<Body, Content>(
        _ endpoint: Endpoint<Body, Content>,
        withCaller handler: @escaping (Request, Access.Caller) throws -> Answer<Content>
    ) -> ServedEndpoint {
        ServedEndpoint(endpoint: endpoint) { try handler($0, $1).assumeIsolated().map { $0.response }.nonisolated() }
    }

    /// Serves a document that is ready at once.
    func show<Shown: Document>(_ endpoint: ReadEndpoint<Shown>, _ document: @escaping () -> Shown) -> ServedEndpoint {
        serve(endpoint, by: { _ in answer(.document(document())) })
    }

    func answer<Content>(_ reply: APIReply<Content>) -> Answer<Content> { group.eventLoop.makeSucceededFuture(reply) }
}
