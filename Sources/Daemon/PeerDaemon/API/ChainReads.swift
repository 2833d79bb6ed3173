// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import Guard
import HTTP
import NIOCore
import NIOHTTP1
import NodeosAPI
import Raft
import ReplicatedState
import Vocabulary

/// Proxies nodeos's read-only API, so that a wallet or client library needs one address for reads and transactions.
///
/// nodeos shows every block that it has, and the state that its head made. So only a nodeos whose head is committed or public
/// is asked, and never for a block beside its chain. The leader's is the last resort, and only for blocks.
enum ChainReads {
    /// Limit for concurrent requests to nodeos. Further ones are rejected.
    static let most = 32
    static let timeout = TimeAmount.seconds(10)
    static let waitDuringTest = TimeAmount.milliseconds(50)
    /// Limit for a read at another peer, which makes two short calls before it.
    static let peerTimeout = Duration.seconds(13)

    /// How long a read waits for its place at the leader's nodeos, between two blocks.
    static let waitAtLeader = TimeAmount.seconds(2)
    static let retryAtLeader = TimeAmount.milliseconds(20)
    /// After a read, the leader's nodeos gets none for this multiple of its duration. Anybody may read, and must not keep it
    /// from producing.
    static let restAtLeader: Int64 = 4

    private static let callsForBlocks: Set<Substring> = [
        "get_info", "get_block", "get_block_info", "get_block_header", "get_block_header_state", "get_raw_block",
    ]

    static func scope(of path: String) -> ChainRead.Scope {
        callsForBlocks.contains(path.dropFirst(Endpoints.chainPrefix.count)) ? .blocks : .state
    }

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
        /// By id: nodeos also finds a block that it has orphaned.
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
    /// When the leader's nodeos may get the next one.
    var nextAtLeader = NIODeadline.distantPast
}

extension Forwarding {
    /// A follower asks its own nodeos. If that may show an uncommitted block, or this peer leads or is a witness, the
    /// request goes to another follower, and at last to the leader.
    func readChain(_ request: Request) -> EventLoopFuture<Response> {
        guard ChainReads.subject(of: request.path, body: request.body.readableBytesView) != .unreadable else {
            return answer(.error(.malformedRequest, message: "name one block, by its number or by 64 hex digits"))
        }
        guard let attachment else {
            guard group.replica.groupMembers.isWitness(group.id) else { return noNodeos("this peer has none") }
            return readElsewhere(request, because: "this peer is a witness")
        }
        guard let read = attachment.nodeosGuard.beginChainRead(attachment.facts) else {
            let why = attachment.status.isReachable ? "may be producing" : "does not answer"
            return readElsewhere(request, because: "this peer's nodeos \(why)")
        }
        guard chainReads.count < ChainReads.most else { return tooManyReads }
        chainReads.count += 1
        return attachment.carryOut(read, request, with: chainClient).assumeIsolated()
            .always { _ in chainReads.count -= 1 }.map { answer($0) }
            .recover { readElsewhere(request, because: "this peer's nodeos: \($0)") }.flatMap { $0 }.nonisolated()
    }

    private var tooManyReads: EventLoopFuture<Response> {
        answer(.error(.overloaded, message: "\(ChainReads.most) reading calls are at nodeos already"))
    }

    private func readElsewhere(_ request: Request, because reason: String) -> EventLoopFuture<Response> {
        // The test ends within a second, and there may be no other follower.
        if attachment?.nodeosGuard.isTestingProduction == true, chainReads.count < ChainReads.most {
            return after(ChainReads.waitDuringTest) { readChain(request) }
        }
        // A request is forwarded only once.
        guard request.voucher == nil else { return read(request, atOneOf: [], because: reason) }
        let (linked, leader) = (group.others.filter { group.isLinked(to: $0) }, group.replica.raft.leader)
        let followers = ChainReads.servers(
            among: linked.filter { $0 != leader }.shuffled(), group.replica.groupMembers,
            healthy: group.replica.peersWithHealthyNodeos)
        return read(request, atOneOf: (followers + linked.filter { $0 == leader })[...], because: reason)
    }

    private func after(_ pause: TimeAmount, _ next: @escaping () -> EventLoopFuture<Response>) -> EventLoopFuture<
        Response
    > {
        chainReads.count += 1
        return group.eventLoop.assumeIsolated().flatScheduleTask(deadline: .now() + pause) {
            chainReads.count -= 1
            return next()
        }.futureResult
    }

    private func read(_ request: Request, atOneOf servers: ArraySlice<PeerID>, because reason: String)
        -> EventLoopFuture<Response>
    {
        guard let server = servers.first else {
            guard ChainReads.scope(of: request.path) == .blocks else {
                return noNodeos(
                    "\(reason), and no follower's nodeos answers instead. The leader's serves only get_info and blocks, "
                        + "because its state shows transactions that are not committed")
            }
            guard group.isLeader, let attachment else {
                return noNodeos("\(reason), and no other peer answers instead")
            }
            return readAtLeader(request, attachment, until: .now() + ChainReads.waitAtLeader)
        }
        return forward(request, to: server, timeout: ChainReads.peerTimeout).assumeIsolated().flatMap { response in
            guard (502...504).contains(response.status.code) else { return answer(response) }
            return read(request, atOneOf: servers.dropFirst(), because: reason)
        }.nonisolated()
    }

    /// One read at a time. It is repeated if a block was signed meanwhile.
    private func readAtLeader(_ request: Request, _ attachment: NodeosAttachment, until deadline: NIODeadline)
        -> EventLoopFuture<Response>
    {
        func retry(because reason: String) -> EventLoopFuture<Response> {
            guard .now() < deadline, attachment.status.isReachable else {
                return noNodeos("only the leader's nodeos is left, and \(reason)")
            }
            guard chainReads.count < ChainReads.most else { return tooManyReads }
            return after(ChainReads.retryAtLeader) { readAtLeader(request, attachment, until: deadline) }
        }
        let start = NIODeadline.now()
        guard start >= chainReads.nextAtLeader else { return retry(because: "it serves other reads") }
        guard let read = attachment.nodeosGuard.beginChainRead(of: .blocks, attachment.facts) else {
            return retry(because: "it may have a block that is not committed")
        }
        chainReads.nextAtLeader = .distantFuture
        return attachment.carryOut(read, request, with: chainClient).assumeIsolated()
            .always { _ in chainReads.nextAtLeader = .now() + (.now() - start) * ChainReads.restAtLeader }
            .map { answer($0) }.recover { retry(because: "the read failed: \($0)") }.flatMap { $0 }.nonisolated()
    }

    /// The error keeps the name that it was released with.
    private func noNodeos(_ why: String) -> EventLoopFuture<Response> {
        let kind = ErrorKind(
            name: ErrorKind.overloaded.name, status: ErrorKind.overloaded.status,
            what: "No nodeos can serve this read now; nothing was done.")
        return answer(
            .error(kind, message: "no nodeos answers reading calls here: \(why); ask another peer, or again later"))
    }
}

extension NodeosAttachment {
    /// Fails if the answer could show an uncommitted block.
    fileprivate func carryOut(_ read: ChainRead, _ request: Request, with http: HTTPClient) -> EventLoopFuture<Response>
    {
        let subject = ChainReads.subject(of: request.path, body: request.body.readableBytesView)
        return shownHead().assumeIsolated().flatMap { [self] head in
            proxy(request, about: subject, with: http).assumeIsolated().flatMap { [self] response in
                nodeosGuard.mayGetOrphanedBlocks(above: head, facts)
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
        let refusal = PlainError(
            "its head is neither committed nor public, or not known to be on the active region's branch")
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
