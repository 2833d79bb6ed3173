// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Keys
import Testing

import struct DemoAndBench.HostCallContract

@testable import Harness

extension Guarded {
    /// The producer's keys change on the chain.
    @Suite struct KeyTests {
        private static let newKey = "PUB_R1_6dTawVrr1LFKuC3oRLXqtPf7iDB8zE8zUNTB381gRiYAPfd3ys"
        private static let newPrivateKey = "PVT_R1_2RYQaPV2rezxvWVyZAU8GM42n3BCKnJfTjk2JATzVCqUAvhSj5"

        /// Whether the schedule that makes the head has this key.
        private func counts(_ key: String, _ node: Nodeos) async throws -> Bool {
            try await node.ask("/v1/chain/get_producer_schedule")["active"]?.text.contains(key) == true
        }

        /// The producer moves from a K1 key to an R1 key. Each file has both keys until the chain has switched.
        @Test func theBlockSigningKeyChanges() async throws {
            func addKey(_ chain: GuardedChain) throws {
                for machine in chain.machines {
                    let file = machine.peer.directory.appending(path: "new-key")
                    try (Self.newPrivateKey + "\n").write(to: file, atomically: true, encoding: .utf8)
                    try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file.path)
                    try machine.peer.edit { document in
                        document["nodeos.signer.keys"] = [
                            ["public_key": .string(Self.newKey), "key_file": .string(file.path)]
                        ]
                    }
                    let signer = "KEOSD:http://127.0.0.1:\(machine.signerPort)/v1/wallet/sign_digest"
                    try machine.nodeos.configure("signature-provider = \(Self.newKey)=\(signer)")
                }
            }
            try await withGuardedChain(prepare: addKey) { chain in
                let leader = try await chain.producer()
                #expect(try await !counts(Self.newKey, chain.outside))
                try await leader.nodeos.push([try HostCallContract.schedule.install()])
                try await chain.advances(by: 2)
                try await leader.nodeos.push([try HostCallContract.propose([("eosio", Self.newKey)])])
                try await eventually("the new key counts", within: .seconds(60)) {
                    try await counts(Self.newKey, chain.outside)
                }
                try await chain.advances(by: 8)
                // The next leader, which takes over after a crash, also signs with the new key.
                try await chain.producer().kill(.both)
                try await chain.advances(by: 8)
                for machine in chain.machines where !machine.peer.runs { try await machine.restart(.both) }
            }
        }

        /// After a lasting change of leader, prodha calls the system contract to activate the finalizer key of its
        /// nodeos.
        @Test func theLeadersFinalizerKeyIsActivated() async throws {
            func configure(_ chain: GuardedChain) throws {
                for (machine, finalizer) in zip(chain.machines, Finalizer.all) {
                    try machine.peer.edit { document in
                        document["nodeos.finalizer"] = [
                            "finalizer_key": .string(finalizer.publicKey), "account": "eosio", "permission": "active",
                            "key_file": .string(machine.keyFile.path), "delay_s": 2,
                        ]
                    }
                }
            }
            try await withGuardedChain(prepare: configure) { chain in
                // A contract that lets any action pass.
                try await chain.producer().nodeos.push([try HostCallContract.schedule.install()])
                // It registers no key, so the lead comes to rest only when every peer has read its table.
                for machine in chain.machines {
                    try await eventually("peer \(machine.peer.id) has read finkeys", within: .seconds(90)) {
                        let isRegistered = try await machine.peer.status()["evidence.chain.finalizer_registered"]
                        return try await machine.peer.get("/health/ready").status != 200 && isRegistered == false
                    }
                }
                for _ in 0..<2 {
                    let leader = try await chain.producer()
                    let id = try await value("the key is activated", within: .seconds(120)) {
                        let activation = try await leader.status()["finalizer_activation"]
                        guard activation?["state"]?.string == "active" else {
                            throw TimedOut(description: "\(activation ?? .null)")
                        }
                        return activation?["transaction_id"]?.string
                    }
                    let reported = try await value("the chain has \(id)") {
                        try await activatedKey(by: id, chain.outside)
                    }
                    #expect(reported == key(of: leader, chain))
                    let test = try await leader.peer.status()["evidence.chain.activation_test"]
                    #expect(test == ["account": "eosio", "permission": "active", "obstacle": .null])
                    let next = try #require(chain.others(than: leader).first)
                    let moved = try await leader.peer.post("/v1/prodha/transfer", ["to": .int(next.peer.id)])
                    #expect(moved.status == 200, "\(moved)")
                }
            }
        }

        private func key(of machine: Machine, _ chain: GuardedChain) -> String? {
            zip(chain.machines, Finalizer.all).first { $0.0 === machine }?.1.publicKey
        }

        /// The key that the transaction with this ID passed to the system contract, as recorded on the chain.
        private func activatedKey(by id: String, _ node: Nodeos) async throws -> String? {
            let head = try await node.head().number
            for number in stride(from: head, to: 1, by: -1) {
                let block = try await node.ask("/v1/chain/get_block", ["block_num_or_id": .int(number)])
                for transaction in block["transactions"]?.array ?? [] where transaction["trx.id"]?.string == id {
                    let action = transaction["trx.transaction.actions"]?.array?.first
                    #expect(action?["account"]?.string == "eosio" && action?["name"]?.string == "actfinkey")
                    let hex = action?["data"]?.string ?? action?["hex_data"]?.string ?? ""
                    let data = stride(from: 0, to: hex.count, by: 2).compactMap {
                        UInt8(hex.dropFirst($0).prefix(2), radix: 16)
                    }
                    // The data is the account name, the text's length in two bytes, and the text.
                    #expect(Array(data.prefix(8)) == EosioAction.bytes(try Name("eosio").rawValue))
                    return String(decoding: data.dropFirst(10), as: UTF8.self)
                }
            }
            return nil
        }
    }
}
