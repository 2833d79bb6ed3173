// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Checks
import Glibc
import HTTP
import NIOCore
import NIOHTTP1
import ProducerHA
import Raft
import Storage
import Transactions

/// What the API has seen since the process started.
final class APITraffic {
    var requests: UInt64 = 0
    var wrongTokens = WrongTokens()
}

/// The HTTP API of one peer. Everything runs on the node's event loop.
struct NodeAPI {
    typealias Handler = (Request) throws -> Answer

    let local: RunningPeer
    var node: Node { local.node }

    init(_ local: RunningPeer) { self.local = local }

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
            eventLoop: node.eventLoop, limits: limits, logger: node.logger, errorDocument: Self.refusalDocument,
            failureDocument: Self.failureDocument, security: security
        ) { request in
            local.apiTraffic.requests += 1
            if let refusal = rejectForeign(request) { return answer(refusal) }
            return local.forwarding.handle(request)
        }
    }

    func makeRouter() -> Routes {
        var router = Routes(eventLoop: node.eventLoop, errorDocument: Self.refusalDocument)
        let declared = [
            peerRoutes, blockRoutes, transactionRoutes, operatorRoutes, memberRoutes, survivorRoutes, regionRoutes,
        ]
        .joined()
        let (served, listed) = (Set(declared.map(\.endpoint.path)), Set(Endpoints.all.map(\.path)))
        precondition(
            served == listed, "routed or listed in Endpoints, but not both: \(served.symmetricDifference(listed))")
        for route in declared { router.add(route) }
        for call in TransactionCall.allCases {
            router.add(serve(Endpoints.sendTransaction(at: call.path), by: { try takeTransaction($0, call) }))
        }
        return router
    }

    private var peerRoutes: [ServedEndpoint] {
        [
            serve(Endpoints.live, by: { _ in health(true) }),
            serve(Endpoints.ready, by: readiness),
            serve(Endpoints.leader, by: { _ in health(local.visibleObstacle(at: Clock.now()) == nil) }),
            serve(Endpoints.status, by: status),
            show(Endpoints.group) {
                GroupDocument(region: node.settings.region, peer: node.id.value, peers: knownStatuses())
            },
            show(Endpoints.configuration) { configurationDocument },
            show(Endpoints.daemonLog) { daemonLogDocument },
            show(Endpoints.canProduce, canProduceDocument),
            serve(Endpoints.metrics, by: metrics),
            serve(Endpoints.log, by: log),
            serve(Endpoints.events, by: events),
            show(Endpoints.getInfo) { node.replica.getInfo(peers: local.membership.peers) },
            serve(Endpoints.takeLeadership, withCaller: takeLeadership),
        ]
    }

    private static func failureDocument(_ error: any Error) -> Response? {
        guard case StoreError.full = error else { return nil }
        return .error(.overloaded, message: "\(error)")
    }

    private static func refusalDocument(_ refusal: HTTPRefusal) -> Response {
        .error(ErrorKind(name: refusal.name, status: Int(refusal.status.code), what: refusal.description))
    }

    func answer(_ response: Response) -> Answer { node.eventLoop.makeSucceededFuture(response) }

    private func health(_ isHealthy: Bool, check: String? = nil) -> Answer {
        let reason = isHealthy ? nil : local.visibleObstacle(at: Clock.now())
        let document = HealthDocument(healthy: isHealthy, reason: reason, check: check)
        return answer(.document(document, status: isHealthy ? .ok : .serviceUnavailable))
    }

    private func readiness(_ request: Request) -> Answer {
        let obstacle = local.snapshot().facts.peerResults.obstacle
        return health(obstacle == nil, check: obstacle?.check.name)
    }

    private func status(_ request: Request) -> Answer {
        var status = local.snapshot().status
        if request.query["group"] == "true" { status.group = knownStatuses() }
        return answer(.document(status))
    }

    /// The last known status of every member.
    private func knownStatuses() -> [KnownStatus] {
        let now = Clock.now()
        return local.membership.peers.map { peer in
            peer.id == node.id.value
                ? KnownStatus(id: peer.id, ageMS: 0, status: local.snapshot().status)
                : local.reports.statuses.status(of: PeerID(peer.id), in: node.settings.region, at: now)
        }
    }

    private func canProduceDocument() -> CanProduceDocument {
        let now = Clock.now()
        return CanProduceDocument(node.replica, obstacle: local.visibleObstacle(at: now), at: now)
    }

    private func metrics(_ request: Request) -> Answer {
        let type = "text/plain; version=0.0.4; charset=utf-8"
        let text = Scrape(local.snapshot()).text
        return answer(Response(status: .ok, headers: ["content-type": type], body: Array(text.utf8)))
    }

    private var configurationDocument: ConfigurationDocument {
        let configuration = local.live.configuration
        return ConfigurationDocument(
            region: node.settings.region, peer: node.id.value, file: configuration.file,
            configuration: configuration.shown)
    }

    private var daemonLogDocument: DaemonLogDocument {
        let recent = LineLogHandler.recent.withLockedValue { $0 }
        return DaemonLogDocument(
            region: node.settings.region, peer: node.id.value, dropped: recent.dropped, lines: Array(recent.lines))
    }

    private static let logPage: UInt64 = 100
    private static let largestLogPage: UInt64 = 1000

    private func log(_ request: Request) throws -> Answer {
        let raft = node.replica.raft
        let limit = min(try request.number("limit") ?? Self.logPage, Self.largestLogPage)
        let to = min(try request.number("to") ?? .max, raft.commitIndex)
        // Without `from`, the page has the newest entries.
        let newest = to >= limit ? to - limit + 1 : 1
        let first = max(try request.number("from") ?? newest, raft.baseIndex + 1)
        let last = limit == 0 ? 0 : min(to, first &+ (limit - 1))
        var document = LogDocument(
            firstIndex: raft.baseIndex + 1, lastIndex: raft.lastIndex, commitIndex: raft.commitIndex, entries: [])
        guard first <= last else { return answer(.document(document)) }
        let outlines = node.outlines(from: first, through: last, prefix: LogEntryDocument.prefixBytes)
        return outlines.assumeIsolated().flatMap { outlines in
            document.entries = outlines.map { LogEntryDocument($0.entry, size: $0.size) }
            return fill(document, with: outlines.filter(LogEntryDocument.needsWhole))
        }.nonisolated()
    }

    /// Completes the few entries of a page that need their whole payload.
    private func fill(_ page: LogDocument, with outlines: [EntryOutline]) -> EventLoopFuture<Response> {
        guard let outline = outlines.first, let at = page.entries.firstIndex(where: { $0.index == outline.entry.index })
        else { return node.eventLoop.makeSucceededFuture(.document(page)) }
        return node.readEntry(outline.entry.index).assumeIsolated().flatMap { entry in
            var page = page
            if let entry { page.entries[at] = LogEntryDocument(entry, size: entry.payload.count) }
            return self.fill(page, with: Array(outlines.dropFirst()))
        }.nonisolated()
    }

    private func takeLeadership(_ request: Request, _ caller: Access.Caller) -> Answer {
        local.transfers.takeLeadership(act(request, caller)).assumeIsolated().map { outcome in
            let info =
                switch (outcome, node.replica.raft.leader) {
                case (.leads, _): "peer \(node.id) leads"
                case (.refused(let leader, let why), _): "peer \(leader) leads and does not hand over: \(why)"
                case (.stillFollows, let peer?): "peer \(peer) still leads; peer \(node.id) did not take over in time"
                case (.stillFollows, nil): "no peer leads: the group has no quorum, or is just electing"
                }
            return .document(TakeLeadershipDocument(success: outcome == .leads, info: info), status: .created)
        }.nonisolated()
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

    static func error(_ kind: ErrorKind, message: String? = nil, details: [String: JSONValue] = [:]) -> Response {
        .document(
            ErrorDocument(kind, message: message, details: details), status: HTTPResponseStatus(statusCode: kind.status)
        )
    }
}
