// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// A group that names its producer, and has the chain to itself, orphans its last blocks.
    @Suite(.enabled("Spring's finalizers stay on the blocks that they have voted for") { try await !Nodeos.isSpring() })
    struct RebaseTests {
        private func nameTheProducer(_ chain: GuardedChain) throws {
            for machine in chain.machines {
                try machine.peer.edit { document in
                    var nodeos = document["nodeos"]
                    nodeos?["producers"] = ["eosio"]
                    document["nodeos"] = nodeos
                }
            }
        }

        @Test(arguments: [false, true]) func orphanedBlocksStayOutOfTheLogAndConfirmNothing(isOnStandby: Bool)
            async throws
        {
            try await withGuardedChain(mayFork: true, prepare: nameTheProducer) { chain in
                // It would keep the blocks.
                try await chain.outside.terminate()
                let source = try await chain.producer()
                let transaction = try NewAccount.transaction(try await source.nodeos.info())
                let id = try NewAccount.id(transaction)
                let made = try await source.nodeos.snapshot()
                let snapshot = source.peer.directory.appending(path: "snapshot.bin")
                try FileManager.default.copyItem(at: made, to: snapshot)
                // The file is named after its block's id.
                let fork = try #require(Int(made.lastPathComponent.dropFirst("snapshot-".count).prefix(8), radix: 16))
                let base = try #require(try await source.peer.get("/v1/prodha/block?num=\(fork)").document()["block"])

                let first = try await source.peer.post("/v1/chain/send_transaction", transaction)
                try #require(first.status == 202, "\(first)")
                try await eventually("eight blocks follow") { try await source.nodeos.head().number >= fork + 8 }
                let orphaned = try await source.nodeos.id(at: fork + 1)

                // The leader's nodeos is not restored.
                let leader = try await chain.producer()
                let restored = chain.others(than: leader)
                _ = try await leader.peer.post("/v1/prodha/region/\(isOnStandby ? "deactivate" : "pause")", [:])
                    .document()
                for machine in restored { try await machine.nodeos.terminate() }
                _ = try await leader.peer.post("/v1/prodha/region/rebase", ["base": base]).document()
                if isOnStandby {
                    // The chain shows no other producer, so later blocks hold a start that is not forced.
                    let refused = try await leader.peer.post("/v1/prodha/region/activate", ["base": base])
                    try #require(
                        refused.status == 409 && "\(refused)".contains("the region cannot start"), "\(refused)")
                    _ = try await leader.peer.post("/v1/prodha/region/activate", ["base": base, "force": true])
                        .document()
                }
                for machine in restored {
                    try machine.nodeos.wipe()
                    try await machine.nodeos.startAndServe(.from(snapshot: snapshot))
                }
                if !isOnStandby { _ = try await leader.peer.post("/v1/prodha/region/resume", [:]).document() }

                let successor = try await chain.producer(among: restored)
                try await eventually("the group continues") { try await successor.nodeos.head().number > fork + 1 }
                #expect(try await successor.nodeos.id(at: fork + 1) != orphaned)
                for machine in chain.machines {
                    let reported = try await machine.peer.get("/v1/prodha/transaction?id=\(id)").document()
                    #expect(reported["state"]?.string != "committed", "peer \(machine.peer.id): \(reported)")
                }
                let second = try await successor.peer.post("/v1/chain/send_transaction", transaction)
                try #require(second.status == 202, "\(second)")
                let reported = try await successor.peer.get("/v1/prodha/transaction?id=\(id)").document()
                let number = try #require(reported["block_num"]?.int)
                #expect(try await successor.nodeos.id(at: number) == reported["block_id"]?.string)
                // The logs have two blocks of one height now, which the last check of running peers would refuse.
                for machine in chain.machines { try #require(try await machine.peer.terminate() == .exit(0)) }
            }
        }
    }
}
