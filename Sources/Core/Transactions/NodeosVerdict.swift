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
    /// The member `error.code`.
    public private(set) var errorCode: UInt64?
    /// Why nodeos has not executed the transaction, on one short line.
    public private(set) var errorText = "the response is not in nodeos's format"
    private var isWellFormed = false

    /// The body as a member of another document.
    public var json: [UInt8]? { isWellFormed ? body : nil }

    /// Reads the whole body, whose length a transaction's sender chooses. Nothing reads it again.
    public init(status: Int, body: [UInt8]) {
        self.status = status
        self.body = body
        if (200..<300).contains(status) {
            guard let found = try? NodeosVerdict.success(body) else { return }
            (verdict, isWellFormed, errorText) = (found, true, found == .refused ? "its trace has an exception" : "")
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

    fileprivate static func success(_ body: [UInt8]) throws(InvalidJSON) -> NodeosVerdict {
        var id: TransactionID?
        var hasFailed = false
        var scanner = JSONScanner(body)
        try scanner.object { scanner, name throws(InvalidJSON) in
            switch name {
            case "transaction_id": id = TransactionID(hex: try scanner.string())
            case "processed":
                if scanner.null() { return }
                try scanner.member("except") { scanner throws(InvalidJSON) in
                    if scanner.null() { return }
                    hasFailed = true
                    try scanner.skip()
                }
            default: try scanner.skip()
            }
        }
        try scanner.end()
        if hasFailed { return .refused }
        return id.map { .executed($0) } ?? .unclear
    }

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

extension NodeosReply {
    /// The slot of the block into which nodeos executed the transaction. Nil if the response has no trace.
    public var slot: BlockTimestamp? {
        traceMember(after: #""block_time":""#, until: "\"").flatMap { BlockTimestamp($0) }
    }

    /// The height of that block.
    var blockNumber: UInt32? { traceMember(after: #""block_num":"#, until: ",").flatMap { UInt32($0) } }

    /// These members precede the actions, so a long trace need not be read.
    private func traceMember(after name: String, until end: Unicode.Scalar) -> String? {
        let start = body.prefix(512)
        guard let name = start.firstRange(of: name.utf8) else { return nil }
        return String(decoding: start[name.upperBound...].prefix { $0 != UInt8(ascii: end) }, as: UTF8.self)
    }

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
        func isText(_ byte: UInt8) -> Bool { ![0x20, 0x09, 0x0a, 0x0d].contains(byte) }
        guard let end = body.lastIndex(where: isText), body[end] == UInt8(ascii: "}"),
            let before = body[..<end].last(where: isText)
        else { return nil }
        var reply = self
        let comma = before == UInt8(ascii: "{") ? "" : ","
        reply.body.replaceSubrange(end..., with: "\(comma)\(members)}".utf8)
        return reply
    }
}
