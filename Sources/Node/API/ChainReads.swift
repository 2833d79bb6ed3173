// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import HTTP
import NIOCore
import ProducerHA
import Raft

/// Proxies nodeos's read-only API, so that a wallet or client library needs one address for reads and transactions.
///
/// A follower's nodeos answers, because it has only committed blocks and is not busy producing.
enum ChainReads {
    static let prefix = "/v1/chain/"
    /// The read-only calls whose names do not begin with `get_`.
    private static let others: Set = [
        "abi_json_to_bin", "abi_bin_to_json", "compute_transaction", "send_read_only_transaction",
    ]
    /// Limit for concurrent requests to nodeos. Further ones are rejected.
    static let most = 32
    static let timeout = TimeAmount.seconds(10)

    /// The followers whose nodeos is known to be healthy, or else all that have one.
    static func servers(among followers: [PeerID], _ members: GroupMembers, healthy: Set<PeerID>) -> [PeerID] {
        let best = followers.filter(healthy.contains)
        return best.isEmpty ? followers.filter { !members.isWitness($0) } : best
    }

    static func isRead(_ path: String) -> Bool {
        guard path.hasPrefix(prefix) else { return false }
        let call = path.dropFirst(prefix.count)
        return call.hasPrefix("get_") || others.contains(String(call))
    }
}

extension Forwarding {
    /// A follower asks its own nodeos. The leader and a witness forward the request to such a follower.
    func readChain(_ request: Request) -> EventLoopFuture<Response> {
        if let attachment = node.attachment, !node.isLeader { return readChain(request, at: attachment) }
        let members = node.replica.groupMembers
        guard node.attachment != nil || members.isWitness(node.id) else { return noNodeos("this peer has none") }
        // A request is forwarded only once.
        guard request.voucher == nil else { return noNodeos("this peer leads, or is a witness") }
        let followers = node.others.filter { node.isLinked(to: $0) && $0 != node.replica.raft.leader }
        let servers = ChainReads.servers(among: followers, members, healthy: node.replica.peersWithHealthyNodeos)
        guard let follower = servers.randomElement() else {
            return noNodeos("no follower with a nodeos is linked, and the nodeos that produces is not asked")
        }
        return forward(request, to: follower)
    }

    private func noNodeos(_ why: String) -> EventLoopFuture<Response> {
        let message = "no nodeos answers reading calls here: \(why); ask another peer, or again later"
        return api.answer(.error(.overloaded, message: message))
    }

    private func readChain(_ request: Request, at attachment: NodeosAttachment) -> EventLoopFuture<Response> {
        guard attachment.pendingChainReads < ChainReads.most else {
            return api.answer(.error(.overloaded, message: "\(ChainReads.most) reading calls are at nodeos already"))
        }
        attachment.pendingChainReads += 1
        let call = HTTPCall(
            request.method, attachment.settings.http.appending(request.path + request.query.suffix),
            headers: ["content-type": "application/json"], body: request.body, timeout: ChainReads.timeout,
            maxAnswerBytes: Self.maxAnswerBytes, repetition: .harmless)
        return attachment.http.send(call).assumeIsolated().always { _ in attachment.pendingChainReads -= 1 }.map {
            let type = $0.headers.first(name: "content-type") ?? "application/json"
            return Response(status: $0.status, headers: ["content-type": type], body: $0.body)
        }.recover { .error(.overloaded, message: "nodeos: \($0)") }.nonisolated()
    }
}
