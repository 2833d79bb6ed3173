// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Checks
import Configuration
import HTTP
import NIOCore
import NIOHTTP1
import Vocabulary

/// Sends a request to a peer, either directly or through a relay: another peer that forwards it over its links.
/// Most APIs listen on loopback only, so often just one can be called directly. Confined to the event loop.
final class PeerRouter {
    struct Request {
        var method = HTTPMethod.GET
        /// Percent-encoded, with the query.
        var path: String
        var body: [UInt8] = []
        var timeoutMS: Int64
        var maxBytes = ClusterClient.maxAnswerBytes
        /// One of many with large answers. The route of the first status may be a relay's link, a single connection that
        /// the group's own messages need.
        var isBulk = false
    }

    private let client: HTTPClient
    private let token: String?
    private let rootToken: RootToken?
    private let eventLoop: any EventLoop
    /// The peers that answered their last direct status request.
    private(set) var relays: [PeerTarget] = []
    /// The peers whose last status came through a relay.
    private var relayed: [PeerTarget] = []
    /// The number of direct status requests in flight. Each may find a relay.
    private var probes = 0
    private var waiting: [(region: String?, promise: EventLoopPromise<Void>)] = []

    init(credentials: Credentials, eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
        (token, rootToken) = (credentials.token, credentials.rootToken)
        client = HTTPClient(
            eventLoop: eventLoop, maxIdleConnectionsPerHost: ClusterClient.partsInFlight, security: credentials.security
        )
    }

    // MARK: - Routes

    func prefersRelay(_ target: PeerTarget) -> Bool { relayed.contains(where: target.isSamePeer) }

    func setRoute(to target: PeerTarget, isRelayed: Bool) {
        relayed.removeAll(where: target.isSamePeer)
        if isRelayed { relayed.append(target) }
    }

    /// Updates `relays` with the result of a direct status request.
    func track(_ probe: EventLoopFuture<StatusReply>) {
        probes += 1
        probe.assumeIsolated().whenSuccess { [self] report in
            probes -= 1
            if report.answer != nil {
                relays.removeAll(where: report.identifiedTarget.isSamePeer)
                relays.append(report.identifiedTarget)
            } else {
                relays.removeAll { $0.api == report.target.api }
            }
            let served: [EventLoopPromise<Void>] = waiting.filter { isSearchOver(in: $0.region) }.map(\.promise)
            waiting.removeAll { isSearchOver(in: $0.region) }
            for promise in served { promise.succeed() }
        }
    }

    /// Completes when there is a relay, or when all probes have ended.
    /// - Parameter region: nil if a relay of any region will do.
    func waitForRelay(in region: String?) -> EventLoopFuture<Void> {
        guard !isSearchOver(in: region) else { return eventLoop.makeSucceededVoidFuture() }
        let promise = eventLoop.makePromise(of: Void.self)
        waiting.append((region, promise))
        return promise.futureResult
    }

    private func isSearchOver(in region: String?) -> Bool {
        probes == 0 || relays.contains { region == nil || $0.region == region }
    }

    // MARK: - Sending

    /// Tries the route that worked last, then the other one.
    func send(_ request: Request, to target: PeerTarget) -> EventLoopFuture<HTTPAnswer> {
        let avoidsRelay = request.isBulk && target.isNamed && relays.contains(where: target.isSamePeer)
        let isRelayed = prefersRelay(target) && !avoidsRelay || needsRelayForToken(request, target)
        let first = isRelayed ? sendRelayed(request, to: target) : sendDirectly(request, to: target)
        return ifUnsent(first) { [self] error in
            let second = isRelayed ? sendDirectly(request, to: target) : sendRelayed(request, to: target)
            return ifUnsent(second) { _ in self.eventLoop.makeFailedFuture(error) }
        }
    }

    /// Falls back only if nothing was sent. A request that may have arrived must not be repeated.
    private func ifUnsent(
        _ attempt: EventLoopFuture<HTTPAnswer>, fallback: @escaping (any Error) -> EventLoopFuture<HTTPAnswer>
    ) -> EventLoopFuture<HTTPAnswer> {
        attempt.assumeIsolated().flatMapError { error in
            (error as? HTTPClientError)?.conclusion == .nothingWasSent ? fallback(error) : attempt
        }.nonisolated()
    }

    /// A member that the file does not list yet must not receive the token. A listed peer authenticates the caller
    /// and forwards the request instead.
    private func needsRelayForToken(_ request: Request, _ target: PeerTarget) -> Bool {
        token != nil && request.method == .POST && !target.isNamed
            && relays.contains { $0.isNamed && $0.region == target.region }
    }

    func sendDirectly(_ request: Request, to target: PeerTarget) -> EventLoopFuture<HTTPAnswer> {
        guard let api = target.api else {
            return eventLoop.makeFailedFuture(HTTPClientError.badURL("the API address of \(target.name) is unknown"))
        }
        var headers: HTTPHeaders = ["accept": "application/json"]
        // The token never goes to an address that a peer reported, and never in plaintext to another machine.
        if let token, target.isNamed, api.keepsSecrets {
            headers.add(name: "authorization", value: "Bearer \(token)")
            if let rootToken { headers.add(name: RootToken.header, value: rootToken.text) }
        }
        if !request.body.isEmpty { headers.add(name: "content-type", value: "application/json") }
        var call = HTTPCall(
            request.method, api.appending(request.path), headers: headers, body: ByteBuffer(bytes: request.body),
            timeout: .milliseconds(request.timeoutMS), maxAnswerBytes: request.maxBytes)
        // A peer speaks plain HTTP on loopback only. Unless a proxy serves this address, a firewall drops the packets.
        if !api.keepsSecrets, target.origin != .given, !relays.contains(where: { $0.api == api }) {
            call.connectTimeout = ClusterClient.probeTimeout(of: request.timeoutMS)
        }
        return client.send(call)
    }

    /// Tries the relays in turn until one delivers the request, starting with those in the target's region.
    func sendRelayed(_ request: Request, to target: PeerTarget) -> EventLoopFuture<HTTPAnswer> {
        let noRelay: EventLoopFuture<HTTPAnswer> = eventLoop.makeFailedFuture(
            HTTPClientError.notPassedOn("no peer is available to relay the request"))
        guard let region = target.region, let id = target.id else { return noRelay }
        var forwarded = request
        forwarded.path = Endpoints.prefix(forwardingTo: id, in: region) + request.path
        let local = relays.filter { $0.region == region }
        let candidates = local.filter(\.isNamed) + local.filter { !$0.isNamed } + relays.filter { $0.region != region }
        return candidates.reduce(noRelay) { attempt, relay in
            ifUnsent(attempt) { _ in
                self.sendDirectly(forwarded, to: relay).flatMapThrowing { answer in
                    if let error = Self.failure(answer, of: relay, timeoutMS: request.timeoutMS) { throw error }
                    return answer
                }
            }
        }
    }

    /// Recognises the errors that come from the relay, not from the target.
    private static func failure(_ answer: HTTPAnswer, of relay: PeerTarget, timeoutMS: Int64) -> HTTPClientError? {
        guard answer.status != .ok, let error = try? ErrorDocument(json: answer.body.readableBytesView) else {
            return nil
        }
        return switch error.error.name {
        case ErrorKind.peerUnreachable.name: .notPassedOn(printable(error.message, limit: 400))
        case ErrorKind.peerSilent.name: .noAnswer(after: .milliseconds(timeoutMS))
        default: nil
        }
    }
}
