// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Queue

/// The bytes are those that EOSIO-Taurus's types describe (`amqp_trace_types.hpp`, `ship_protocol.hpp`).
@Suite struct PackedReplyTests {
    private func packed(_ json: String) -> String {
        let reply = QueueReply(queue: "r", correlationID: "c", body: Array(json.utf8))
        #expect(reply.queue == "r" && reply.correlationID == "c")
        let digits = Array("0123456789abcdef".utf8)
        return String(
            decoding: QueueReply.packed(reply.body).flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] },
            as: UTF8.self)
    }

    private let id = String(repeating: "ab", count: 32)
    private let digest = String(repeating: "cd", count: 32)

    @Test func aPackedTraceHasAllOfNodeossFields() {
        let json = """
            {"transaction_id": "\(id)", "processed": {"id": "\(id)", "block_num": 5, "receipt": {"status": "executed",
              "cpu_usage_us": 258, "net_usage_words": 200}, "elapsed": 258, "net_usage": 1600, "scheduled": false,
              "action_traces": [{"action_ordinal": 1, "creator_action_ordinal": 0, "receipt": {"receiver": "eosio",
                "act_digest": "\(digest)", "global_sequence": "4294967297", "recv_sequence": 3,
                "auth_sequence": [["alice", 7]], "code_sequence": 1, "abi_sequence": 2}, "receiver": "eosio",
                "act": {"account": "eosio", "name": "alice", "authorization": [{"actor": "alice", "permission": "active"}],
                  "data": {"quantity": "1.0000 SYS"}, "hex_data": "0102ff"}, "context_free": false, "elapsed": 9,
                "console": "hé", "trx_id": "\(id)", "account_ram_deltas": [{"account": "alice", "delta": -2}],
                "except": null, "error_code": null, "return_value_hex_data": "07"}],
              "account_ram_delta": null, "except": null, "error_code": null},
             "block_num": 5, "block_id": "\(id)", "block_uuid": "u-1"}
            """
        let (eosio, alice, active) = ("0000000000ea3055", "0000000000855c34", "00000000a8ed3232")
        let parts = [
            "01", "03752d31",  // a trace; the UUID
            "00", id, "00", "02010000", "c801", "0201000000000000", "4006000000000000", "00",
            "01", "01", "01", "00",  // one action, version 1, its ordinals
            "01", "00", eosio, digest, "0100000001000000", "0300000000000000", "01", alice, "0700000000000000", "01",
            "02",
            eosio, eosio, alice, "01", alice, active, "030102ff",
            "00", "0900000000000000", "0368c3a9", "01", alice, "feffffffffffffff", "00", "00", "00", "0107",
            "00", "00", "00", "00", "00",
        ]
        #expect(packed(json) == parts.joined())
    }

    @Test func failuresAreExceptions() {
        let json = """
            {"code": 500, "message": "Internal Service Error", "error": {"code": 3050003, "name": "assert", "what": "no",
             "details": [{"message": "why", "file": "x", "line_number": 1}]}, "transaction_id": "\(id)"}
            """
        #expect(packed(json) == "00" + "138a2e0000000000" + "16" + hex("3050003 assert: no\nwhy"))
        #expect(packed("nonsense").hasPrefix("000000000000000000"))
    }

    @Test func aBlockMessageIsPackedWithItsUUID() {
        #expect(packed(#"{"block_uuid":"u","block_num":5,"block_id":"\#(id)"}"#) == "02" + "0175" + id)
    }

    /// For a transaction that an earlier leader executed, only the block's receipt is known.
    @Test func aReceiptFromABlockIsPackedAsATraceWithoutActions() {
        let json = """
            {"transaction_id":"\(id)","processed":{"id":"\(id)","block_num":5,"block_time":"2026-11-24T20:00:59.000",
            "producer_block_id":"\(id)","receipt":{"status":"delayed","cpu_usage_us":1,"net_usage_words":2}},"block_num":5}
            """
        let zeros = String(repeating: "00", count: 8 + 8 + 1 + 1 + 5)
        #expect(packed(json) == "01" + "00" + "00" + id + "03" + "01000000" + "02" + zeros)
    }

    private func hex(_ text: String) -> String {
        text.utf8.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
