// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Glibc
import HTTP
import NIOCore
import NIOHTTP1
import Storage
import Transactions

/// The HTTP API of one peer. A request passes `Admission`, then `Forwarding`, and reaches a handler of an `APISection`.
/// Everything runs on the node's event loop.
struct NodeAPI {
    let forwarding: Forwarding
    private let group: any Group
    private let admission: Admission

    init(_ sections: [any APISection], admission: Admission, attachment: NodeosAttachment?, beacon: RegionBeacon?) {
        group = admission.group
        self.admission = admission
        var router = Routes(eventLoop: group.eventLoop, errorDocument: Self.refusalDocument)
        let served = sections.flatMap(\.routes)
        let declared = Set(Endpoints.all.map(\.path) + TransactionCall.allCases.map(\.path))
        let unmatched = declared.symmetricDifference(served.map(\.endpoint.path))
        precondition(unmatched.isEmpty, "routed or listed in Endpoints, but not both: \(unmatched)")
        for endpoint in served { router.add(endpoint, behind: admission) }
        forwarding = Forwarding(
            group: group, admission: admission, router: router, attachment: attachment, beacon: beacon)
    }

    /// Limit for a packed block.
    static let maxBlockBytes = 8 << 20
    /// Each client that waits for a transaction holds a connection. 512 file descriptors are kept for other uses.
    static let maxConnections = max(64, min(4096, Int(getdtablesize()) - 512))
    private static let pathsOfBlocks = Set(Endpoints.all.filter(\.takesBlock).map(\.path))

    /// - Parameter security: nil serves the API without TLS.
    func makeServer(security: ChannelSecurity?) -> HTTPServer {
        var limits = HTTPLimits()
        limits.maxBodyBytes = { _, path in
            let path = ForwardedPath(path)?.path ?? path
            // A block may come as hex within JSON.
            if Self.pathsOfBlocks.contains(path) { return 2 * Self.maxBlockBytes + 4096 }
            return TransactionCall.allCases.contains { $0.path == path } ? TransactionCall.longestBody : 64 << 10
        }
        limits.maxConnections = Self.maxConnections
        return HTTPServer(
            eventLoop: group.eventLoop, limits: limits, logger: group.logger, errorDocument: Self.refusalDocument,
            failureDocument: Self.failureDocument, security: security
        ) { request in
            admission.traffic.requests += 1
            if let refusal = admission.rejectForeign(request) { return forwarding.answer(refusal) }
            return forwarding.handle(request)
        }
    }

    private static func failureDocument(_ error: any Error) -> Response? {
        guard case StoreError.full = error else { return nil }
        return .error(.overloaded, message: "\(error)")
    }

    private static func refusalDocument(_ refusal: HTTPRefusal) -> Response {
        .error(ErrorKind(name: refusal.name, status: Int(refusal.status.code), what: refusal.description))
    }
}

extension Request {
    /// The query parameter `name`, or nil if it is absent.
    func number(_ name: String) throws -> UInt64? {
        guard let text = query[name] else { return nil }
        guard let value = UInt64(text) else { throw Rejection.malformed("\(name) is not a number") }
        return value
    }
}

extension Response {
    static func document(_ document: some Document, status: HTTPResponseStatus = .ok) -> Response {
        .json(status, document.json())
    }

    static func packedBlock(_ bytes: [UInt8]) -> Response {
        Response(status: .ok, headers: ["content-type": "application/octet-stream"], body: bytes)
    }

    static func error(_ kind: ErrorKind, message: String? = nil, details: [String: JSONValue] = [:]) -> Response {
        .document(
            ErrorDocument(kind, message: message, details: details), status: HTTPResponseStatus(statusCode: kind.status)
        )
    }
}
