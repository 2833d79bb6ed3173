// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import Gate
import HTTP
import NIOCore
import ProducerHA
import Raft

/// Proxies nodeos's read-only API, so that a wallet or client library needs one address for reads and transactions.
///
/// nodeos shows every block that it has, and the state that its head made. So only a paused nodeos whose head is
/// committed or public is asked, and never for a block beside its chain.
enum ChainReads {
    /// Limit for concurrent requests to nodeos. Further ones are rejected.
    static let most = 32
    static let timeout = TimeAmount.seconds(10)
    static let waitDuringTest = TimeAmount.milliseconds(50)
    /// Limit for a read at another peer, which makes two short calls before it.
    static let peerTimeout = Duration.seconds(13)

    /// The peers that have a nodeos, first those whose nodeos is known to be healthy.
    static func servers(among peers: [PeerID], _ members: GroupMembers, healthy: Set<PeerID>) -> [PeerID] {
        let all = peers.filter { !members.isWitness($0) }
        return all.filter(healthy.contains) + all.filter { !healthy.contains($0) }
    }

    /// Nil unless the path is a read, and one that no server or proxy can turn into another call.
    static func endpoint(at path: String) -> (any AnyEndpoint)? {
        Routes.isPlain(path) ? Endpoints.readChain(at: path) : nil
    }

    static func isRead(_ path: String) -> Bool { endpoint(at: path) != nil }

    /// How a read names a block.
    enum Subject: Equatable {
        /// By number, or not at all: nodeos answers from its chain.
        case chain
        /// By id: nodeos also finds a block that it has abandoned.
        case block(BlockID)
        case unreadable
    }

    /// Looks for hex digits instead of parsing the body, because nodeos accepts more than JSON, and shortened ids.
    static func subject(of path: String, body: some Collection<UInt8>) -> Subject {
        let prefix = Endpoints.chainPrefix
        guard path.hasPrefix(prefix + "get_block") || path.hasPrefix(prefix + "get_raw_block") else { return .chain }
        guard !body.contains(UInt8(ascii: "\\")) else { return .unreadable }
        // A block number has at most ten digits.
        let ids = body.split { $0 >= 0x80 || !Character(Unicode.Scalar($0)).isHexDigit }.filter { $0.count > 10 }
        guard let digits = ids.first else { return .chain }
        guard ids.count == 1, let id = BlockID(hex: String(decoding: digits, as: UTF8.self).lowercased()) else {
            return .unreadable
        }
        return .block(id)
    }

    /// What nodeos answers for a block that it does not have.
    static func unknownBlock(_ id: BlockID) -> Response {
        let text = """
            {"code":400,"message":"Unknown Block","error":{"code":3100002,"name":"unknown_block_exception",\
            "what":"Unknown block","details":[{"message":"Could not find block: \(id.hex)","file":"prodha",\
            "line_number":0,"method":"get_block"}]}}
            """
        return .json(.badRequest, Array(text.utf8))
    }
}

/// The reads that are at the local nodeos now.
final class OpenChainReads {
    var count = 0
}

extension Forwarding {
    /// A follower asks its own nodeos. If that may show an uncommitted block, or this peer leads or is a witness, the
    /// request goes to another follower.
    func readChain(_ request: Request) -> EventLoopFuture<Response> {
        guard let attachment else {
            guard group.replica.groupMembers.isWitness(group.id) else { return noNodeos("this peer has none") }
            return readElsewhere(request, because: "this peer is a witness")
        }
        guard let read = attachment.nodeosGuard.beginChainRead(attachment.facts) else {
            return readElsewhere(request, because: "this peer's nodeos may be producing")
        }
        let subject = ChainReads.subject(of: request.path, body: request.body.readableBytesView)
        guard subject != .unreadable else {
            return answer(.error(.malformedRequest, message: "name one block, by its number or by 64 hex digits"))
        }
        guard chainReads.count < ChainReads.most else {
            return answer(.error(.overloaded, message: "\(ChainReads.most) reading calls are at nodeos already"))
        }
        chainReads.count += 1
        return attachment.carryOut(read, request, about: subject, with: chainClient).assumeIsolated()
            .always { _ in chainReads.count -= 1 }.map { answer($0) }
            .recover { readElsewhere(request, because: "this peer's nodeos: \($0)") }.flatMap { $0 }.nonisolated()
    }

    private func readElsewhere(_ request: Request, because reason: String) -> EventLoopFuture<Response> {
        // The test ends within a second, and there may be no other follower.
        if attachment?.nodeosGuard.isTestingProduction == true, chainReads.count < ChainReads.most {
            chainReads.count += 1
            return group.eventLoop.assumeIsolated().flatScheduleTask(deadline: .now() + ChainReads.waitDuringTest) {
                chainReads.count -= 1
                return readChain(request)
            }.futureResult
        }
        // A request is forwarded only once.
        guard request.voucher == nil else { return noNodeos(reason) }
        let followers = group.others.filter { group.isLinked(to: $0) && $0 != group.replica.raft.leader }.shuffled()
        let servers = ChainReads.servers(
            among: followers, group.replica.groupMembers, healthy: group.replica.peersWithHealthyNodeos)
        return read(request, atOneOf: servers[...], because: reason)
    }

    private func read(_ request: Request, atOneOf servers: ArraySlice<PeerID>, because reason: String)
        -> EventLoopFuture<Response>
    {
        guard let server = servers.first else { return noNodeos("\(reason), and no follower answers instead") }
        return forward(request, to: server, timeout: ChainReads.peerTimeout).assumeIsolated().flatMap { response in
            guard (502...504).contains(response.status.code) else { return answer(response) }
            return read(request, atOneOf: servers.dropFirst(), because: reason)
        }.nonisolated()
    }

    private func noNodeos(_ why: String) -> EventLoopFuture<Response> {
        let message = "no nodeos answers reading calls here: \(why); ask another peer, or again later"
        return answer(.error(.overloaded, message: message))
    }
}

extension NodeosAttachment {
    /// Fails if the answer could show an uncommitted block.
    fileprivate func carryOut(
        _ read: ChainRead, _ request: Request, about subject: ChainReads.Subject, with http: HTTPClient
    )
        -> EventLoopFuture<Response>
    {
        return shownHead().assumeIsolated().flatMap { [self] head in
            proxy(request, about: subject, with: http).assumeIsolated().flatMap { [self] response in
                nodeosGuard.mayGetLostBlocks(above: head, facts)
                    ? shownHead().map { _ in response } : group.eventLoop.makeSucceededFuture(response)
            }.nonisolated()
        }.flatMapThrowing { [self] (response: Response) in
            guard nodeosGuard.mayAnswer(read, facts) else {
                throw PlainError("it may have begun to produce")
            }
            return response
        }.nonisolated()
    }

    /// nodeos's present head. Fails if its chain may not be shown.
    private func shownHead() -> EventLoopFuture<BlockID> {
        let refusal = PlainError("its head is neither committed nor public")
        return client.call(.info).assumeIsolated().flatMap { [self] answer in
            guard case .info(let info) = answer else { return group.eventLoop.makeFailedFuture(refusal) }
            return producer(of: info.unapplied).assumeIsolated().flatMapThrowing { [self] in
                guard nodeosGuard.mayShowChain(of: info, unappliedProducer: $0, facts) else { throw refusal }
                return info.head
            }.nonisolated()
        }.nonisolated()
    }

    private func producer(of block: BlockID?) -> EventLoopFuture<Name?> {
        guard let block else { return group.eventLoop.makeSucceededFuture(nil) }
        return client.call(.header(block)).map { if case .header(let header) = $0 { header?.producer } else { nil } }
    }

    private func proxy(_ request: Request, about subject: ChainReads.Subject, with http: HTTPClient) -> EventLoopFuture<
        Response
    > {
        guard case .block(let id) = subject else { return proxy(request, with: http) }
        return client.call(.blockID(id.blockNumber)).assumeIsolated().flatMap { [self] found in
            found == .blockID(id)
                ? proxy(request, with: http) : group.eventLoop.makeSucceededFuture(ChainReads.unknownBlock(id))
        }.nonisolated()
    }

    private func proxy(_ request: Request, with http: HTTPClient) -> EventLoopFuture<Response> {
        // nodeos reads its arguments from the body. A query would be a way for `..` and escapes to reach it.
        client.api.using(http).relay(
            request.path, body: request.body, timeout: ChainReads.timeout,
            maxAnswerBytes: Forwarding.maxAnswerBytes, repetition: .harmless
        ).flatMapThrowing { [path = request.path] in
            if path == TransactionStatusFilter.path, (200..<300).contains($0.status.code) {
                return .json($0.status, try TransactionStatusFilter.apply(to: $0.body.readableBytesView))
            }
            let type = $0.headers.first(name: "content-type") ?? "application/json"
            return Response(status: $0.status, headers: ["content-type": type], body: $0.body)
        }.hop(to: group.eventLoop)
    }
}
