// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import HTTP
import NIOHTTP1
import Transactions

// The routes for transactions and the message queue. Responses have nodeos's format, so that existing clients work.

extension NodeAPI {
    /// How long a client may wait for its transaction, in milliseconds.
    static let transactionWait: ClosedRange<UInt64> = 100...300_000
    static let usualTransactionWait: UInt64 = 30_000

    func takeTransaction(_ request: Request, _ call: TransactionCall) throws -> Answer {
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
        return node.transactions.handIn(
            call, body, wait: wait, timeout: .milliseconds(timeout), over: request.over
        ).map { Response($0) }
    }

    func transaction(_ request: Request) throws -> Answer {
        guard let id = request.query["id"].flatMap({ TransactionID(hex: $0) }) else {
            throw Rejection.malformed("give id=, a transaction's id of 64 hex digits")
        }
        return answer(.document(node.transactions.tracker.lookUp(id)))
    }

    /// Stops or starts consuming the queue. As in EOSIO-Taurus's `amqp_trx_api_plugin`, this affects only this peer.
    func holdQueue(_ isHeld: Bool) throws -> Answer {
        guard let queue = node.transactions.queue else {
            throw Rejection(.notFound, "no message queue is configured at this peer (amqp)")
        }
        queue.hold(isHeld)
        return answer(.document(QueueControlDocument(), status: .created))
    }
}

extension TransactionService {
    var document: StatusDocument.Transactions {
        var document = tracker.status
        document.queue = queue?.document
        return document
    }
}

extension Response {
    fileprivate init(_ answer: TransactionTracker.Answer) {
        switch answer {
        case .nodeos(let reply): self = .json(HTTPResponseStatus(statusCode: reply.status), reply.body)
        case .committed(let place, let reply):
            if let reply = reply?.adding(place.block) {
                self = .json(HTTPResponseStatus(statusCode: reply.status), reply.body)
            } else {
                self = .json(.accepted, Array(place.inNodeosForm.utf8))
            }
        case .expired(let expired): self = .json(.internalServerError, Array(expired.inNodeosForm.utf8))
        case .unknown(let unknown): self = .unknown(unknown)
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
        ]
        var text = unknown.isShuttingDown ? "this peer ends: " : ""
        text += "no committed block holds transaction \(unknown.id.map { "\($0)" } ?? "(id not known)") yet"
        if let blocks { text += ", as far as block \(blocks.to)" }
        text += unknown.mayBeHandedIn ? "; nodeos may have it" : "; no nodeos has had it"
        if let trouble = unknown.trouble { text += " (\(trouble))" }
        return .error(.transactionUnknown, message: text, details: details)
    }
}

extension TransactionTracker.Expired {
    /// The error that nodeos returns for an expired transaction.
    fileprivate var inNodeosForm: String {
        """
        {"code":500,"message":"Internal Service Error","error":{"code":3040005,"name":"expired_tx_exception",\
        "what":"Expired Transaction","details":[{"message":"expired transaction \(id), expiration \
        \(UTCInstant(seconds: expiration).description.dropLast(5)), block time \(passedBy.slot.description.dropLast()): no \
        committed block from \(since.number) on holds it, and none will","file":"prodha","line_number":0,\
        "method":"transaction"}]}}
        """
    }
}
