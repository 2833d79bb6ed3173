// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Raft
import Transport
import Vocabulary

/// A path with the prefix `/v1/prodha/peer/REGION/ID`, which addresses a request to that peer. Operators therefore need
/// to reach only one peer, and can leave all APIs on loopback.
struct ForwardedPath: Equatable {
    var region: String
    var id: Int
    /// The path without the prefix.
    var path: String

    /// Returns nil if the path names no peer.
    init?(_ path: String) {
        guard path.hasPrefix(Endpoints.forwardingPrefix) else { return nil }
        let parts = path.dropFirst(Endpoints.forwardingPrefix.count).split(
            separator: "/", maxSplits: 2, omittingEmptySubsequences: false)
        guard parts.count == 3, let id = Int(parts[1]) else { return nil }
        (region, self.id, self.path) = (String(parts[0]), id, "/" + parts[2])
    }
}

/// Forwards requests to the peer that they address: over the peer links within the group, and by HTTP to other regions.
struct Forwarding {
    /// Longer than any call of the API takes.
    static let timeout = Duration.seconds(65)
    static let maxAnswerBytes = 32 << 20
    static let methods = ["GET", "HEAD", "POST"]

    let group: any Group
    let admission: Admission
    let router: Routes
    let beacon: RegionBeacon?
    let lanes: RequestLanes
    let peers: PeerRequests
    /// Hands a read to the `ReadService`.
    let readChain: (Request) -> EventLoopFuture<Response>

    func answer(_ response: Response) -> EventLoopFuture<Response> { group.eventLoop.makeSucceededFuture(response) }

    /// Serves the request, or forwards it if its path names another peer.
    func handle(_ request: Request) -> EventLoopFuture<Response> {
        let target = ForwardedPath(request.path)
        let method = request.method.rawValue
        // The router does not see these requests, and no other method may reach a nodeos.
        if target != nil || ChainReads.isRead(request.path), !Self.methods.contains(method) {
            let refusal = HTTPRefusal.methodNotAllowed(method: method, path: request.path, allowed: Self.methods)
            return group.eventLoop.makeFailedFuture(refusal)
        }
        guard let target else { return serve(request) }
        guard ForwardedPath(target.path) == nil else {
            return answer(.error(.malformedRequest, message: "a call goes to one peer, and not on from there"))
        }
        var request = request
        request.path = target.path
        // The router knows no such path, and answers as it does to a direct call.
        guard Routes.isPlain(request.path) else { return router.handle(request) }
        let need = router.needForForwarding(request.path)
        if target.region == group.settings.region {
            if target.id == group.id.value { return serve(request) }
            guard group.others.contains(PeerID(target.id)) else { return unknown(target) }
            return admission.guarded(need) { peers.forward($0, to: PeerID(target.id)) }.handle(request)
        }
        guard let beacon, let region = beacon.regions.first(where: { $0.name == target.region }),
            let peer = region.peers.first(where: { $0.id == target.id })
        else { return unknown(target) }
        // Try the peer itself first, and then reach it through the other peers of its region.
        let prefix = Endpoints.prefix(forwardingTo: peer.id, in: region.name)
        let routes = [(peer.api, "")] + region.peers.filter { $0.id != peer.id }.map { ($0.api, prefix) }
        // The other region sees this peer as the caller, and may trust its account or certificate more than the real one.
        return admission.guarded(need) {
            // Some changes are made by GET.
            beacon.forward(
                $0, over: routes[...], timeout: Self.timeout, repetition: need == .operating ? .harmful : nil)
        }.handle(request)
    }

    private func serve(_ request: Request) -> EventLoopFuture<Response> {
        if let read = ChainReads.endpoint(at: request.path) {
            return admission.guarded(read.permission, readChain).handle(request)
        }
        return needsOtherPeer(request) ? forwardTransaction(request) : router.handle(request)
    }

    private func unknown(_ target: ForwardedPath) -> EventLoopFuture<Response> {
        let regions = [group.settings.region] + (beacon?.regions.map(\.name) ?? [])
        let why =
            "peer \(group.id) of \(group.settings.region) knows no peer \(target.id) of region "
            + "\(printable(target.region)), but regions \(regions.joined(separator: ", "))"
        return answer(Self.unreachable(why))
    }

    static func unreachable(_ why: String) -> Response {
        .error(.peerUnreachable, message: withoutEffect(why))
    }

    // MARK: - In this region

    /// Serves a request that another peer of the group has forwarded.
    func received(_ bytes: [UInt8]) -> EventLoopFuture<[UInt8]> {
        do {
            let (call, body) = try peers.calls.unpack(bytes[...])
            group.workers.readEpoch.withLockedValue { $0.noteRelayed(call.relayedBlockNum ?? 0) }
            var request = Request(
                method: HTTPMethod(rawValue: call.method), path: call.path,
                query: Query(call.query),
                headers: call.accept.map { ["accept": $0] } ?? [:], body: ByteBuffer(bytes: body))
            request.voucher = Access.Voucher(
                permission: call.permission, from: call.from,
                isAnonymous: call.anonymous ?? false)
            request.isTrusted = admission.live.access.isTrusted(request)
            // The other peer limits its reads. In a lane with this peer's own, the two could wait for each other.
            let response: EventLoopFuture<Response> =
                ChainReads.isRead(request.path)
                ? serve(request)
                : lanes.pass(
                    request, to: RemoteHandler(on: group.eventLoop, handler: serve),
                    from: group.eventLoop)
            return response.flatMapErrorThrowing { error in
                guard let refusal = error as? HTTPRefusal else { throw error }
                return NodeAPI.refusalDocument(refusal)
            }.assumeIsolated().map(packed).nonisolated()
        } catch {
            return group.eventLoop.makeSucceededFuture(packed(.error(.malformedRequest, message: "\(error)")))
        }
    }

    private func packed(_ response: Response) -> [UInt8] {
        guard case .bytes(let body) = response.body else {
            return packed(.error(.forbidden, message: "streams are not forwarded: ask that peer, or use ?once=true"))
        }
        let head = ForwardedAnswer(
            status: Int(response.status.code), contentType: response.headers.first(name: "content-type"))
        return PeerCall.encodedAnswer(peers.answers.pack(head, with: Array(buffer: body)))
    }
}

// MARK: - In other regions

extension RegionBeacon {
    /// Tries the routes in order, as long as it is certain that the request has not been sent.
    /// - Parameter routes: each an API, and the prefix of the path there.
    func forward(
        _ request: Request, over routes: ArraySlice<(ServiceURL, String)>, timeout: Duration,
        repetition: HTTPCall.Repetition?, errors: [String] = []
    ) -> EventLoopFuture<Response> {
        guard let (url, prefix) = routes.first else {
            return group.eventLoop.makeSucceededFuture(Forwarding.unreachable(errors.joined(separator: "; ")))
        }
        var headers: HTTPHeaders = [:]
        for name in ["accept", "content-type"] {
            if let value = request.headers.first(name: name) { headers.add(name: name, value: value) }
        }
        if url.keepsSecrets {
            for name in ["authorization", RootToken.header] {
                for value in request.headers[name] { headers.add(name: name, value: value) }
            }
        }
        let call = HTTPCall(
            request.method, url.appending(prefix + request.path + request.query.suffix), headers: headers,
            body: request.body, timeout: TimeAmount(timeout), maxAnswerBytes: Forwarding.maxAnswerBytes,
            repetition: repetition)
        return send(call).map { answer in
            let headers: HTTPHeaders = answer.headers.first(name: "content-type").map { ["content-type": $0] } ?? [:]
            return Response(status: answer.status, headers: headers, body: answer.body)
        }.assumeIsolated().flatMapError { [self] error -> EventLoopFuture<Response> in
            guard (error as? HTTPClientError)?.conclusion == .nothingWasSent else {
                return group.eventLoop.makeSucceededFuture(
                    .error(.peerSilent, message: "\(url.place): \(error)"))
            }
            return forward(
                request, over: routes.dropFirst(), timeout: timeout, repetition: repetition,
                errors: errors + ["\(error)"])
        }.nonisolated()
    }
}
