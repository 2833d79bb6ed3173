// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Vocabulary

/// A response of nodeos, byte for byte.
public struct NodeosReply: Hashable, Sendable {
    /// The HTTP status.
    public let status: Int
    public fileprivate(set) var body: [UInt8]
    fileprivate var verdict = NodeosVerdict.unclear
    /// The member `error.code`, or the code of the exception in a trace.
    public private(set) var errorCode: UInt64?
    /// Why nodeos has not executed the transaction, on one short line.
    public private(set) var errorText = "the response is not in nodeos's format"
    private var isWellFormed = false
    /// The slot of the block into which nodeos executed the transaction. Nil if the response has no trace.
    public private(set) var slot: BlockTimestamp?
    /// The height of that block.
    private(set) var blockNumber: UInt32?

    /// How often nodeos gets a transaction before a refusal that `mayBlameMachine` counts.
    package static let attemptsIfTooSlow: Int = 3

    /// The refusal may say only that nodeos's machine has stalled.
    package var mayBlameMachine: Bool { errorCode.map(NodeosErrors.tooSlow.contains) ?? false }

    /// nodeos has refused the transaction while it executed it, and would have called it a duplicate if its chain had it.
    package var isRefusalOfExecution: Bool {
        verdict == .refused && ((200..<300).contains(status) || errorCode.map(NodeosErrors.isOfExecution) == true)
    }

    /// The body as a member of another document.
    public var json: [UInt8]? { isWellFormed ? body : nil }

    /// Reads the whole body, whose length a transaction's sender chooses. Nothing reads it again.
    /// - Parameter readSlot: reads the trace's `block_time`.
    public init(status: Int, body: [UInt8], readSlot: (String) -> BlockTimestamp? = { BlockTimestamp($0) }) {
        self.status = status
        self.body = body
        if (200..<300).contains(status) {
            guard let trace: Trace = try? Trace(body) else { return }
            (verdict, isWellFormed, errorText) = (
                trace.verdict, true, trace.hasFailed ? "its trace has an exception" : ""
            )
            (errorCode, slot, blockNumber) = (trace.errorCode, trace.time.flatMap(readSlot), trace.blockNumber)
        } else {
            let error = NodeosErrorBody(body)
            errorCode = error.exception.code.flatMap { UInt64(exactly: $0) }
            verdict = NodeosVerdict.failure(self, raisedIn: error.exception.file)
            isWellFormed = error.isWellFormed
            let message = error.message
            if !message.isEmpty { errorText = message }
        }
    }
}

/// What nodeos's response says about a transaction.
public enum NodeosVerdict: Hashable, Sendable {
    /// It is in nodeos's current block, which is not a guarantee.
    case executed(TransactionID)
    /// nodeos already has it, in a block or in the current one (3040008).
    case duplicate
    /// It expires before nodeos's current block (3040005).
    case expired
    /// nodeos did not keep it: an error of `NodeosErrors`, or a failure with a trace (202 with `processed.except`).
    case refused
    /// nodeos raised another error while it handled the transaction, before or after it kept it. The same error may
    /// come every time.
    case inconclusive
    /// The response is not about the transaction: nodeos was busy, or something else answered. nodeos may have it.
    case unclear

    public init(_ reply: NodeosReply) { self = reply.verdict }

    /// The statuses with which nodeos reports an exception (`http_plugin.cpp`, `handle_exception`).
    private static let exceptionStatuses = [400, 401, 409, 422, 500]

    fileprivate static func failure(_ reply: NodeosReply, raisedIn file: String?) -> NodeosVerdict {
        guard exceptionStatuses.contains(reply.status), let code = reply.errorCode else { return .unclear }
        if code == NodeosErrors.duplicate { return .duplicate }
        if code == NodeosErrors.expired { return .expired }
        if NodeosErrors.isRaisedBeforeKeeping(code, in: file) { return .refused }
        // nodeos also answers 400 if it does not accept the header `Host`.
        return reply.status == 500 && !NodeosErrors.overloaded.contains(code) ? .inconclusive : .unclear
    }
}

/// What matters in a response with a status of success.
private struct Trace {
    var id: TransactionID?
    var time: String?
    var blockNumber: UInt32?
    var hasFailed: Bool = false
    var errorCode: UInt64?

    var verdict: NodeosVerdict {
        guard hasFailed else { return id.map { .executed($0) } ?? .unclear }
        return errorCode == NodeosErrors.duplicate
            ? .duplicate : errorCode == NodeosErrors.expired ? .expired : .refused
    }

    init(_ body: [UInt8]) throws(InvalidJSON) {
        var scanner: JSONScanner = JSONScanner(body)
        try scanner.members(["transaction_id", "processed"]) { scanner, name throws(InvalidJSON) in
            if name == "transaction_id" {
                id = TransactionID(hex: try scanner.word())
            } else {
                try readProcessed(&scanner)
            }
        }
        try scanner.end()
    }

    private mutating func readProcessed(_ scanner: inout JSONScanner) throws(InvalidJSON) {
        if scanner.null() { return }
        try scanner.members(["block_num", "block_time", "except"]) { scanner, name throws(InvalidJSON) in
            if scanner.null() { return }
            switch name {
            case "block_num": blockNumber = try scanner.integer()
            case "block_time": time = try scanner.word()
            default:
                var exception: JSONScanner = scanner
                hasFailed = true
                try? exception.member("code") { code throws(InvalidJSON) in errorCode = try code.integer() }
                try scanner.skip()
            }
        }
    }
}

extension NodeosReply {
    /// False if the trace comes from another block than this one, which the chain does not contain.
    public func mayDescribe(_ block: CommittedBlock.Reference) -> Bool { slot.map { $0 == block.slot } ?? true }

    /// The error of nodeos for an expired transaction, with `prodha` as its source.
    public static func expired(_ id: TransactionID, expiration: UInt32, because reason: String) -> NodeosReply {
        let text = """
            {"code":500,"message":"Internal Service Error","error":{"code":3040005,"name":"expired_tx_exception",\
            "what":"Expired Transaction","details":[{"message":"expired transaction \(id), expiration \
            \(UTCInstant(seconds: expiration).description.dropLast(5)), \(reason)","file":"prodha","line_number":0,\
            "method":"transaction"}]}}
            """
        return NodeosReply(status: 500, body: Array(text.utf8))
    }

    /// The response with the block's number and id as its last members; everything else is unchanged. Nil unless it is
    /// an object.
    public func adding(_ block: CommittedBlock.Reference) -> NodeosReply? {
        adding(#""block_num":\#(block.number),"block_id":"\#(block.id.hex)""#)
    }

    /// The response with these JSON members appended. Nil unless it is an object.
    public func adding(_ members: String) -> NodeosReply? {
        func isText(_ byte: UInt8) -> Bool { !JSONScanner.isSpace(byte) }
        guard let end = body.lastIndex(where: isText), body[end] == UInt8(ascii: "}"),
            let before = body[..<end].last(where: isText)
        else { return nil }
        var reply = self
        let comma = before == UInt8(ascii: "{") ? "" : ","
        reply.body.replaceSubrange(end..., with: "\(comma)\(members)}".utf8)
        return reply
    }
}
