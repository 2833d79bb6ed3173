// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Gate
import HTTP
import NIOCore
import NIOHTTP1
import Raft
import ReplicatedState
import Transactions
import Vocabulary

/// The routes for transactions and the message queue. Responses have nodeos's format, so that existing clients work.
struct TransactionAPI: APISection {
    let group: any Group
    let transactions: TransactionService
    /// Nil without other regions.
    var relay: RegionRelay?

    /// How long a client may wait for its transaction, in milliseconds.
    static let transactionWait: ClosedRange<UInt64> = 100...300_000
    static let usualTransactionWait: UInt64 = 30_000

    var routes: [ServedEndpoint] {
        [
            serve(Endpoints.transaction, by: transaction),
            serve(Endpoints.regionRefusals, by: { _ in refusals() }),
            serve(Endpoints.startQueue, by: { _ in try holdQueue(false) }),
            serve(Endpoints.stopQueue, by: { _ in try holdQueue(true) }),
        ]
            + TransactionCall.allCases.map { call in
                serve(Endpoints.sendTransaction(at: call.path), by: { try takeTransaction($0, call) })
            }
    }

    private func takeTransaction(_ request: Request, _ call: TransactionCall) throws -> Answer<OtherContent> {
        let body = Array(request.body.readableBytesView)
        let wait: TransactionTracker.Wait =
            switch request.query["wait"] {
            case nil, "committed": .committed
            case "executed": .executed
            case .some: throw Rejection.malformed("wait is executed or committed")
            }
        let timeout = try request.number("timeout_ms") ?? Self.usualTransactionWait
        guard Self.transactionWait.contains(timeout) else {
            let (least, most) = (Self.transactionWait.lowerBound, Self.transactionWait.upperBound)
            throw Rejection.malformed("timeout_ms is a number of milliseconds from \(least) to \(most)")
        }
        let deadline = Clock.now() + .milliseconds(timeout)
        func handIn() -> EventLoopFuture<Response> {
            transactions.handIn(call, body, from: request.origin, wait: wait, by: deadline, over: request.over)
                .map { Response($0) }
        }
        guard let relay, relay.hasOtherRegions else { return handIn().map { .other($0) } }
        // The region that has taken over does not know the blocks before the switch.
        let isKnownHere =
            group.replica.state.region.activity == .active
            ? group.eventLoop.makeSucceededFuture(false) : transactions.isCommitted(call, body, from: request.origin)
        return isKnownHere.assumeIsolated().flatMap {
            $0 ? handIn() : relay.submit(request, by: deadline, handIn: handIn)
        }.nonisolated().map { .other($0) }
    }

    private func transaction(_ request: Request) throws -> Answer<TransactionDocument> {
        guard let id = request.query["id"].flatMap({ TransactionID(hex: $0) }) else {
            throw Rejection.malformed("give id=, a transaction's id of 64 hex digits")
        }
        let own = transactions.tracker.lookUp(id)
        guard let relay, relay.hasOtherRegions, own.state != .committed, own.state != .expired else {
            return answer(.document(own))
        }
        return relay.lookUp(request).map { $0.map { .other($0) } ?? .document(own) }
    }

    private func refusals() -> Answer<OtherContent> {
        let bytes = group.replica.state.refusedMessages.encoded()
        return answer(.other(Response(status: .ok, headers: ["content-type": "application/octet-stream"], body: bytes)))
    }

    /// Stops or starts consuming the queue. As in EOSIO-Taurus's `amqp_trx_api_plugin`, this affects only this peer.
    private func holdQueue(_ isHeld: Bool) throws -> Answer<QueueControlDocument> {
        guard let queue = transactions.queue else {
            throw Rejection(.notFound, "no message queue is configured at this peer (amqp)")
        }
        queue.hold(isHeld)
        return answer(.document(QueueControlDocument(), status: .created))
    }
}

extension Forwarding {
    /// Among other producers only a nodeos knows which blocks contain a transaction, and a witness has none.
    func needsOtherPeer(_ request: Request) -> Bool {
        let isAboutTransaction =
            request.path == Endpoints.transaction.path || TransactionCall.allCases.contains { $0.path == request.path }
        return isAboutTransaction && group.replica.hasOtherProducers && group.replica.groupMembers.isWitness(group.id)
    }

    /// Always asks the same peer while that is healthy, so that a look-up finds a waiting transaction.
    func forwardTransaction(_ request: Request) -> EventLoopFuture<Response> {
        let linked = group.others.filter { group.isLinked(to: $0) }.sorted()
        let servers = ChainReads.servers(
            among: linked, group.replica.groupMembers, healthy: group.replica.peersWithHealthyNodeos)
        guard let peer = servers.first else {
            return answer(
                .error(.overloaded, message: "this witness is linked to no peer with a nodeos; ask another peer"))
        }
        let timeout = Self.timeout + .milliseconds(TransactionAPI.transactionWait.upperBound)
        return admission.guarded(router.need(of: request.path) ?? .operating) {
            peers.forward($0, to: peer, timeout: timeout)
        }.handle(request)
    }
}

extension TransactionService {
    var document: StatusDocument.Transactions {
        var document = tracker.status
        document.overloaded += unparsedCount
        document.queue = queue?.document
        return document
    }
}

extension Response {
    init(_ answer: TransactionTracker.Answer) {
        switch answer {
        case .nodeos(let reply): self = .json(HTTPResponseStatus(statusCode: reply.status), reply.body)
        case .committed(let place, let reply):
            if let reply = reply?.adding(place.block) {
                self = .json(HTTPResponseStatus(statusCode: reply.status), reply.body)
            } else {
                self = .json(.accepted, Array(place.inNodeosForm.utf8))
            }
        case .expired(let expired): self = .json(.internalServerError, expired.inNodeosForm.body)
        case .unknown(let unknown): self = .unknown(unknown)
        case .tooCostly:
            self = .error(
                .bodyTooLarge,
                message:
                    "reading it would delay nodeos's blocks; use shorter signatures and keys, and send only the packed transaction"
            )
        case .overloaded(let waiting, let bytes):
            self = .error(
                .overloaded,
                message: "\(waiting) transactions of \(bytes) bytes wait at this peer already; send it again later")
            headers.add(name: "retry-after", value: "1")
        }
    }

    private static func unknown(_ unknown: TransactionTracker.Unknown) -> Response {
        let blocks = unknown.blocks
        let details: [String: JSONValue] = [
            "state": "unknown", "transaction_id": unknown.id.map { .string("\($0)") } ?? .null,
            "handed_in": .bool(unknown.mayBeHandedIn),
            "expiration": unknown.expiration.map { .string(UTCInstant(seconds: $0).description) } ?? .null,
            "not_in_blocks": blocks.map {
                ["from": .integer(Int64($0.from)), "to": .integer(Int64($0.to)), "to_time": .string("\($0.toTime)")]
            } ?? .null,
            "refusal": .null,
        ]
        var text = unknown.isShuttingDown ? "this peer ends: " : ""
        text += "the outcome of transaction \(unknown.id.map { "\($0)" } ?? "(id not known)") is unknown: "
        text +=
            blocks.map { "it is not in blocks \($0.from) to \($0.to), the only ones that this peer has read" }
            ?? "this peer has read no block"
        text += unknown.mayBeHandedIn ? "; nodeos may have it" : "; no nodeos of this region has had it from this peer"
        if let trouble = unknown.trouble { text += " (\(trouble))" }
        if let refusal = unknown.refusal { text += "; this refusal is not final: \(refusal.errorText)" }
        let kind = ErrorKind.transactionUnknown
        var json = ErrorDocument(kind, message: text, details: details).json()
        // The sender chooses the refusal's length and can ask for it again and again, so it is copied and not parsed.
        // Within a string the name's closing quote would be escaped.
        if let refusal = unknown.refusal?.json, let member = json.firstRange(of: #""refusal":null"#.utf8) {
            json.replaceSubrange(member, with: #""refusal":"#.utf8 + refusal)
        }
        return .json(HTTPResponseStatus(statusCode: kind.status), json)
    }
}

extension TransactionTracker.Expired {
    fileprivate var inNodeosForm: NodeosReply {
        let time = passedBy.slot.description.dropLast()
        return .expired(
            id, expiration: expiration,
            because: "block time \(time): no committed block from \(since.number) on holds it, and none will")
    }
}
