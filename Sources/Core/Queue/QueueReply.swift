// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Transactions

/// A reply to the queue in `reply_to` or in the header `block-uuid-msg`. The body is JSON.
public struct QueueReply: Hashable, Sendable {
    public var queue: String
    public var correlationID: String?
    public var body: [UInt8]

    /// A body in the binary format of EOSIO-Taurus's clients.
    public static func packed(_ body: [UInt8]) -> [UInt8] {
        do throws(InvalidJSON) {
            return try PackedReply.pack(body)
        } catch {
            return PackedReply.pack(code: 0, "the answer cannot be put into this form: \(error)")
        }
    }

    /// The reply for a committed transaction: nodeos's response, or else its receipt, together with the block.
    static func committed(_ place: CommittedTransaction, _ reply: NodeosReply?) -> [UInt8] {
        let trace = reply?.mayDescribe(place.block) == true ? reply : nil
        let answer = trace?.adding(place.block) ?? NodeosReply(status: 202, body: Array(place.inNodeosForm.utf8))
        return (answer.adding(#""block_uuid":"\#(uuid(of: place.block.id))""#) ?? answer).body
    }

    /// nodeos's error and the transaction's id.
    static func failed(_ id: TransactionID, _ reply: NodeosReply) -> [UInt8] {
        // A response with a failed trace already contains the id.
        if (200..<300).contains(reply.status) { return reply.body }
        return (reply.adding(#""transaction_id":"\#(id)""#) ?? reply).body
    }

    /// The outcome cannot be determined. Unlike an error of nodeos, this one has no number in `error.code`.
    static func unknown(_ id: TransactionID, refusal: NodeosReply?) -> [UInt8] {
        let text = "a block may contain transaction \(id), now or until it expires; look it up"
        let head = """
            {"code":408,"message":"\(text)","error":{"name":"transaction_unknown","what":"\(text)"},\
            "transaction_id":"\(id)","refusal":
            """
        return Array(head.utf8) + (refusal?.json ?? Array("null".utf8)) + Array("}".utf8)
    }

    static func block(_ block: CommittedBlock.Reference) -> [UInt8] {
        Array(
            #"{"block_uuid":"\#(uuid(of: block.id))","block_num":\#(block.number),"block_id":"\#(block.id.hex)"}"#.utf8)
    }

    /// Taurus makes a random UUID when it begins a block, to connect traces with a block that has no id yet. Here
    /// replies are sent when the id is known, so the UUID is derived from it. It is the same on every peer and in every
    /// repetition.
    static func uuid(of id: BlockID) -> String {
        // The first four bytes are the block's number.
        let digits = Array(id.hex.dropFirst(8).prefix(32))
        let parts = [0..<8, 8..<12, 12..<16, 16..<20, 20..<32]
        return parts.map { String(digits[$0]) }.joined(separator: "-")
    }
}

extension NodeosReply {
    /// A refusal in nodeos's form. The group's log has only the code of the first one.
    static func refusedBefore(code: UInt64) -> NodeosReply {
        let text = """
            {"code":500,"message":"Internal Service Error","error":{"code":\(code),"name":"transaction_refused",\
            "what":"Refused Transaction","details":[{"message":"nodeos has refused this message before, with this code; \
            sign a new transaction","file":"prodha","line_number":0,"method":"transaction"}]}}
            """
        return NodeosReply(status: 500, body: Array(text.utf8))
    }
}
