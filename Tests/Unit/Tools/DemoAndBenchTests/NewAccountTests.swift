// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import KeyRecovery
import Keys
import Testing

@testable import DemoAndBench
@testable import Guard

/// The expected transaction was built by another program, modelled on one that a real nodeos accepted.
struct NewAccountTests {
    let info: NodeosInfo

    init() throws {
        info = NodeosInfo(
            chainID: try #require(Checksum256(hex: "cf057bbfb72640471fd910bcb67639c22df9f92470936cddc1ade0e2f2e7dc4f")),
            head: .zero, headTime: try #require(BlockTimestamp("2026-11-24T15:58:30.000")),
            irreversible: try #require(
                BlockID(hex: "000000b5b5f77fb5c7996f6100112233445566778899aabbccddeeff00112233")))
    }

    let packed =
        "62b4056bb500c7996f6100000000010000000000ea305500409e9a2264b89a010000000000ea305500000000a8ed3232660000000000ea"
        + "3055b00212098e634ccf01000000010002c0ded2bc1f1305fb0faac5e6c03ee3a1924234985427b6167ca569d13df435cf010000000100"
        + "0000010002c0ded2bc1f1305fb0faac5e6c03ee3a1924234985427b6167ca569d13df435cf0100000000"
    let digest = "124441ee5efb617b8117c28428cd3f0ea9000484cdd19f194982a47f7e57804c"

    @Test func theBytesAreThoseOfTheChainAndSignedByTheDevelopmentKey() throws {
        let key = try PrivateKey(text: DevelopmentKey.privateText)
        let json = try TransactionFlow.newAccount(Name("txaab3kd2c1f"), on: info, key)
        #expect(json.contains(#""packed_trx":"\#(packed)""#), "the expiration is a minute after the head")
        let signature = try #require(json.split(separator: "\"").first { $0.hasPrefix("SIG_K1_") })
        let signer = try PublicKey(
            recoveredFrom: Signature(text: signature), of: #require(Checksum256(hex: digest)))
        #expect(try signer == PublicKey(text: DevelopmentKey.publicText))
    }

    @Test func everyNumberHasANameOfItsOwn() throws {
        let numbers = [0, 1, 30, 31, 1_795_536_000_000, 1_795_536_000_001]
        let names = try numbers.map { try TransactionFlow.name(UInt64($0)).description }
        #expect(Set(names).count == numbers.count)
        #expect(names.allSatisfy { $0.count == 12 })
        #expect(names[0] == "txaaaaaaaaaa")
        #expect(names[3] == "txaaaaaaaaba")
    }
}
