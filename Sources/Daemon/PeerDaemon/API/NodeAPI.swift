// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Glibc
import HTTP
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Networking
import Raft
import Storage
import Transactions

/// The HTTP API of one peer. A request passes `Admission`, then `Forwarding`, and reaches a handler of an `APISection`.
/// All that runs on the node's event loop. The server has another loop, and `RequestLanes` lie between the two. Only
/// permitted reads of the chain stay on the server's loop, in the `ReadService`.
struct NodeAPI {
    let forwarding: Forwarding
    private let group: any Group
    private let admission: Admission
    /// Of the server's loop.
    private let outerQueue: WorkQueue
    private let reads: ReadService.Handle

    init(_ sections: [any APISection], admission: Admission, attachment: NodeosAttachment?, beacon: RegionBeacon?) {
        group = admission.group
        self.admission = admission
        var router = Routes(eventLoop: group.eventLoop, errorDocument: Self.refusalDocument)
        let served = sections.flatMap(\.routes)
        let declared = Set(Endpoints.all.map(\.path) + TransactionCall.allCases.map(\.path))
        let unmatched = declared.symmetricDifference(served.map(\.endpoint.path))
        precondition(unmatched.isEmpty, "routed or listed in Endpoints, but not both: \(unmatched)")
        for endpoint in served { router.add(endpoint, behind: admission) }
        let lanes: RequestLanes = RequestLanes(group.workers.queue, region: group.settings.region, id: group.id.value)
        let peers: PeerRequests = PeerRequests(group: group, live: admission.live)
        outerQueue = WorkQueue(eventLoop: group.workers.outerLoop, beside: group.workers.queue)
        reads = ReadService.Handle(.init(peers, attachment: attachment, lanes: lanes), queue: outerQueue)
        forwarding = Forwarding(
            group: group, admission: admission, router: router, beacon: beacon, lanes: lanes, peers: peers,
            readChain: { [reads, group] in reads.serve($0, from: group.eventLoop) })
    }

    /// Each client that waits for a transaction holds a connection. 512 file descriptors are kept for other uses.
    static let maxConnections = max(64, min(4096, Int(getdtablesize()) - 512))
    /// For decrypting and parsing what unauthenticated clients send. A connection has one job at most, which may
    /// outlast it.
    private static let readingLimits = Lane.Limits(
        jobs: 2 * maxConnections, share: TimeShare(oneIn: 3, burst: .milliseconds(100)))
    private static let pathsOfBlocks = Set(Endpoints.all.filter(\.takesBlock).map(\.path))

    private static let pathsWithEffect = Set(
        Endpoints.all.filter { $0.permission == .operating }.map(\.path) + TransactionCall.allCases.map(\.path))

    private static var limits: HTTPLimits {
        var limits = HTTPLimits()
        limits.maxBodyBytes = { _, path in
            let path = ForwardedPath(path)?.path ?? path
            // A block may come as hex within JSON.
            if Self.pathsOfBlocks.contains(path) { return 2 * Endpoints.maxBlockBytes + 4096 }
            // The only document that the node's loop decodes for a caller without a token.
            if path == Endpoints.checkBlock.path { return 2 << 10 }
            return TransactionCall.allCases.contains { $0.path == path } ? TransactionCall.longestBody : 64 << 10
        }
        limits.hasEffect = { Self.pathsWithEffect.contains(ForwardedPath($0)?.path ?? $0) }
        limits.maxConnections = Self.maxConnections
        return limits
    }

    /// - Parameter security: called on the server's loop. Nil serves the API without TLS.
    func makeServer(security: @escaping @Sendable () -> ChannelSecurity?) -> ServerHandle {
        let handler = RemoteHandler(on: group.eventLoop, handler: forwarding.handle)
        let (loop, queue, logger) = (group.workers.outerLoop, outerQueue, group.logger)
        let (lanes, access) = (forwarding.lanes, admission.live.sharedAccess)
        let (reads, names, requests) = (reads, admission.live.apiNames, admission.traffic.requests)
        @Sendable func respond(to request: Request) -> EventLoopFuture<Response> {
            requests.withLockedValue { $0 += 1 }
            if let refusal: Response = Admission.rejectForeign(request, names.withLockedValue { $0 }) {
                return loop.makeSucceededFuture(refusal)
            }
            guard let read = ChainReads.endpoint(at: request.path),
                Forwarding.methods.contains(request.method.rawValue),
                case .permitted = access.withLockedValue({ $0.verdict(read.permission, request) })
            else { return lanes.pass(request, to: handler, from: loop) }
            return reads.serve(request, from: loop)
        }
        let chainErrors = admission.live.configuration.chainErrors
        return ServerHandle(on: loop, ownerLoop: group.eventLoop) {
            var warnings = OnceAMinute()
            let server = HTTPServer(
                eventLoop: loop, limits: Self.limits, logger: logger, errorDocument: Self.refusalDocument,
                failureDocument: Self.failureDocument, security: security()
            ) { request in
                let response = respond(to: request)
                response.assumeIsolated().whenFailure { error in
                    guard error as? HTTPRefusal == .tooManyRequests, warnings.isDue(Clock.now()) else { return }
                    logger.warning(
                        "refused requests because too many are waiting, one of them from \(request.originText)")
                }
                return response
            }
            server.readingLane = queue.lane(Self.readingLimits)
            server.isTrusted = { request in access.withLockedValue { $0 }.isTrusted(request) }
            if chainErrors == .nodeos { server.finish = { NodeosErrorForm.apply(to: $1, at: $0) } }
            return server
        }
    }

    private static func failureDocument(_ error: any Error) -> Response? {
        guard case StoreError.full = error else { return nil }
        return .error(.overloaded, message: "\(error)")
    }

    static func refusalDocument(_ refusal: HTTPRefusal) -> Response {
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

    static func bytes(_ bytes: [UInt8]) -> Response {
        Response(status: .ok, headers: ["content-type": "application/octet-stream"], body: bytes)
    }

    static func error(_ kind: ErrorKind, message: String? = nil, details: [String: JSONValue] = [:]) -> Response {
        .document(
            ErrorDocument(kind, message: message, details: details), status: HTTPResponseStatus(statusCode: kind.status)
        )
    }
}
