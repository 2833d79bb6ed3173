// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Raft
import Transport
import Vocabulary

/// Passes a request of the API to another peer of the group, over their link. Runs on the node's event loop.
final class PeerRequests {
    let group: any Group
    private let live: LiveSettings
    let calls: RecentHeads<ForwardedCall> = RecentHeads { $0.from = printable($0.from, limit: 200) }
    let answers: RecentHeads<ForwardedAnswer> = RecentHeads()

    init(group: any Group, live: LiveSettings) { (self.group, self.live) = (group, live) }

    func forward(_ request: Request, to peer: PeerID, timeout: Duration = Forwarding.timeout) -> EventLoopFuture<
        Response
    > {
        guard let links = group.links else { return group.eventLoop.makeSucceededFuture(.error(.peerUnreachable)) }
        let (permission, caller) = live.access.permission(of: request)
        var call = ForwardedCall(
            method: request.method.rawValue, path: request.path,
            query: request.query.items,
            accept: request.headers.first(name: "accept"), permission: permission,
            from:
                "\(request.originText)\(caller.proof.map { " (\($0))" } ?? "") by way of peer \(group.id)")
        if !caller.hasCredentials { call.anonymous = true }
        call.relayedBlockNum = group.workers.readEpoch.withLockedValue(\.relayedHeight)
        let bytes = PeerCall.request(calls.pack(call, with: Array(buffer: request.body))).encoded()
        return links.call(bytes, to: peer, timeout: timeout).assumeIsolated().map { self.response($0, from: peer) }
            .recover { error in
                if case CallError.notDelivered(let why) = error {
                    return Forwarding.unreachable("peer \(peer): \(why)")
                }
                return .error(.peerSilent, message: "peer \(peer): \(error); whether it did anything is unknown")
            }.nonisolated()
    }

    private func response(_ bytes: [UInt8], from peer: PeerID) -> Response {
        guard let (answer, body) = PeerCall.answer(to: bytes).flatMap({ try? answers.unpack($0) }) else {
            return .error(
                .peerSilent, message: "the answer of peer \(peer) cannot be read; the call may have been carried out")
        }
        let headers: HTTPHeaders = answer.contentType.map { ["content-type": $0] } ?? [:]
        let status = HTTPResponseStatus(statusCode: answer.status)
        return Response(status: status, headers: headers, body: ByteBuffer(bytes: body))
    }
}
