// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// A response of nodeos, byte for byte.
public struct NodeosReply: Hashable, Sendable {
    /// The HTTP status.
    public var status: Int
    public var body: [UInt8]

    public init(status: Int, body: [UInt8]) {
        self.status = status
        self.body = body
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
    /// Anything else, including failures with a trace (202 with `processed.except`).
    case refused

    public init(_ reply: NodeosReply) {
        let isSuccess = (200..<300).contains(reply.status)
        self = (try? isSuccess ? Self.success(reply.body) : Self.failure(reply.body)) ?? .refused
    }

    private static func success(_ body: [UInt8]) throws(InvalidJSON) -> NodeosVerdict {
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
        guard let id, !hasFailed else { return .refused }
        return .executed(id)
    }

    private static func failure(_ body: [UInt8]) throws(InvalidJSON) -> NodeosVerdict {
        var code: UInt64 = 0
        var scanner = JSONScanner(body)
        try scanner.member("error") { scanner throws(InvalidJSON) in
            try scanner.member("code") { scanner throws(InvalidJSON) in code = try scanner.integer() }
        }
        switch code {
        case 3_040_008: return .duplicate
        case 3_040_005: return .expired
        default: return .refused
        }
    }
}

extension NodeosReply {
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
