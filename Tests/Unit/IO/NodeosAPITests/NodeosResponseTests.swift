// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Keys
import NIOCore
import Testing
import Vocabulary

@testable import NodeosAPI

@Suite struct NodeosResponseTests {
    private let id = BlockID(number: 7, digest: .sha256([1]))
    private var block: String { #""id":"\#(id.hex)","timestamp":"2000-01-01T00:00:05.000","producer":"bp""# }

    private func answer<Answer>(_ call: NodeosCall<Answer>, _ json: String, status: Int = 200) throws -> Answer {
        let server = ServiceURL(endpoint: HostPort(host: "nodeos", port: 8888))
        return try NodeosResponse(call: call, server: server, status: status, body: ByteBuffer(string: json)).answer()
    }

    @Test func onlyAnUnknownBlockIsAnAnswerAmongTheErrors() throws {
        func error(_ code: Int) -> String { #"{"error":{"code":\#(code),"what":"no"}}"# }
        let call = NodeosCall.blockInfo(at: 7)
        let refusal = NodeosFailure.refused(status: 400, message: "no")
        #expect(try answer(call.ifBlockIsKnown, error(3_100_002), status: 400) == nil)
        #expect(throws: refusal) { try answer(call.ifBlockIsKnown, error(3_030_000), status: 400) }
        #expect(throws: refusal) { try answer(call, error(3_100_002), status: 400) }
        #expect(throws: NodeosFailure.garbage("HTTP status 502, \"<html>\"")) {
            try answer(call, "<html>", status: 502)
        }
    }

    @Test func anAnswerAboutAnotherBlockIsRejected() throws {
        #expect(try answer(.blockInfo(at: 7), "{\(block)}") == BlockInfo(id: id, slot: .init(slot: 10), producer: "bp"))
        #expect(throws: NodeosFailure.self) { try answer(.blockInfo(at: 8), "{\(block)}") }
    }

    @Test func bothFormsOfAReceiptNameTheirTransaction() throws {
        let json = #"{\#(block),"transactions":[{"trx":"aa"},{"trx":{"id":"bb","signatures":[]}}]}"#
        #expect(try answer(.transactionIDs(in: id), json) == ["aa", "bb"])
    }

    @Test func aNodeosWithoutAnEarliestBlockIsEOSIO() throws {
        let json = """
            "chain_id":"\(id.hex)","head_block_num":7,"head_block_id":"\(id.hex)","last_irreversible_block_num":7,
            "last_irreversible_block_id":"\(id.hex)","head_block_time":"2000-01-01T00:00:05.000",
            "server_version_string":"v2.0.13"
            """
        #expect(try answer(.info, "{\(json)}").unsupported != nil)
        let spring = try answer(.info, #"{\#(json),"earliest_available_block_num":1}"#)
        #expect(spring.unsupported == nil && spring.version == "v2.0.13")
    }

    @Test func theBestBlockIsUnappliedUnlessItIsTheHead() throws {
        func unapplied(best: BlockID) throws -> BlockID? {
            let json = """
                {"chain_id":"\(id.hex)","head_block_num":7,"head_block_id":"\(id.hex)","last_irreversible_block_num":7,
                "last_irreversible_block_id":"\(id.hex)","head_block_time":"2000-01-01T00:00:05.000",
                "fork_db_head_block_id":"\(best.hex)"}
                """
            return try answer(.info, json).unapplied
        }
        let later = BlockID(number: 9, digest: .zero)
        #expect(try unapplied(best: id) == nil && unapplied(best: later) == later)
    }

    @Test func aProducersRowGivesItsAuthorityOrElseItsKey() throws {
        func authority(_ members: String, of name: String = "bp") throws -> SigningAuthority? {
            try answer(
                .registeredAuthority(of: Name(name), contract: Name("eosio")),
                #"{"rows":[{"owner":"bp","producer_key":"A",\#(members)}],"more":false}"#)
        }
        func variant(_ keys: String) -> String {
            #""is_active":1,"producer_authority":["block_signing_authority_v0",{"threshold":3,"keys":[\#(keys)]}]"#
        }
        #expect(try authority(#""is_active":true"#) == .init(key: "A"))
        #expect(try authority(variant("")) == .init(key: "A"))
        #expect(
            try authority(variant(#"{"key":"B","weight":2}"#))
                == .init(threshold: 3, keys: [.init(text: "B", weight: 2)]))
        #expect(try authority(#""is_active":0"#) == nil)
        #expect(try authority(#""is_active":false"#) == nil)
        #expect(try authority(#""is_active":1"#, of: "bq") == nil)
    }

    @Test func finalizersAreReadWithAndWithoutSavanna() throws {
        let json = """
            {"active_finalizer_policy":{"threshold":2,"finalizers":[{"description":"bp","weight":1,"public_key":"K"}]},
             "pending_finalizer_policy":null,
             "last_tracked_votes":[{"description":"bp","public_key":"K","is_vote_strong":true,"voted_for_block_num":9}]}
            """
        let info = FinalizerInfo(
            active: [.init(description: "bp", publicKey: "K", weight: 1)], threshold: 2, lastVotes: ["K": 9])
        #expect(try answer(.finalizerInfo, json) == info)
        #expect(try answer(.finalizerInfo, #"{"active_finalizer_policy":null,"last_tracked_votes":[]}"#) == .init())
    }

    @Test func onlyTheProducersOwnFinalizerKeysAreListed() throws {
        let key = try #require(FinalizerKey(bytes: [UInt8](repeating: 10, count: 96)))
        let rows = ["bp", "bq"].map { #"{"id":1,"finalizer_name":"\#($0)","finalizer_key":"\#(key)"}"# }
        let call = try NodeosCall.finalizerKeys(of: Name("bp"), contract: Name("eosio"))
        #expect(try answer(call, #"{"rows":[\#(rows.joined(separator: ","))]}"#) == [key])
    }

    @Test func aConnectionHasItsLastHandshake() throws {
        let json =
            #"[{"peer":"a:1","syncing":false,"last_handshake":{"node_id":"1f","p2p_address":"b:2","os":"x"}}]"#
        #expect(try answer(.connections, json) == [.init(peer: "a:1", p2pAddress: "b:2", os: "x")])
    }

    @Test func anAddressToDisconnectIsOneJSONString() {
        #expect(NodeosCall.disconnect("[::1]:9876:blk").body == #""[::1]:9876:blk""#)
        #expect(NodeosCall.disconnect("a\"\\\n").body == #""a\u0022\u005c\u000a""#)
    }

    @Test func aLargeDatabaseHasItsSizeInQuotes() throws {
        let json = #"{"free_bytes":5,"used_bytes":"8589934587","size":"8589934592","indices":[]}"#
        #expect(try answer(.databaseSize(), json) == DatabaseSize(freeBytes: 5, totalBytes: 8 << 30))
    }
}
