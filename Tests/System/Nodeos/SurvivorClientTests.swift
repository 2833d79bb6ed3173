// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// The survivor's last block is uncommitted, and a client waits for a transaction in it.
    @Suite struct SurvivorClientTests {
        private struct Stranded {
            var survivor: Machine
            var block: (number: Int, id: String)
            var client: Task<Response, any Error>
        }

        /// Stops the followers, and repeats that until the leader's uncommitted block has the client's transaction.
        private func strand(_ chain: GuardedChain, _ network: Network) async throws -> Stranded {
            try await value("the leader abandons a block with the client's transaction", within: .seconds(180)) {
                let leader = try await chain.producer()
                let transaction = try NewAccount.transaction(try await leader.nodeos.info(), lifetime: 600)
                for other in chain.others(than: leader) { other.send(SIGSTOP, to: .prodha) }
                network.separate([leader.peer], by: .drop)
                let client = Task {
                    try await leader.peer.post(
                        "/v1/chain/send_transaction?timeout_ms=90000", transaction, within: .seconds(100))
                }
                try await eventually("the leader steps down") { try await leader.peer.leaderID() < 0 }
                let (head, status) = (try await leader.nodeos.head(), try await leader.peer.status())
                let block = try await leader.nodeos.ask("/v1/chain/get_block", ["block_num_or_id": .string(head.id)])
                let ids = block["transactions"]?.array?.compactMap { $0["trx.id"]?.string } ?? []
                let isInLog = status["raft.last_index"]?.int ?? 0 > status["raft.commit_index"]?.int ?? 0
                if isInLog, head.number > status["production.head.block_num"]?.int ?? 0,
                    ids.contains(try NewAccount.id(transaction))
                {
                    return Stranded(survivor: leader, block: head, client: client)
                }
                client.cancel()
                try network.join()
                for other in chain.others(than: leader) { other.send(SIGCONT, to: .prodha) }
                try await chain.advances()
                return nil
            }
        }

        private func withStrandedClient(
            othersGoOn: Bool, _ test: (GuardedChain, Stranded) async throws -> Void
        ) async throws {
            let relay = try Relay()
            defer { relay.stop() }
            var network: Network?
            func prepare(_ chain: GuardedChain) throws { network = try Network(chain.cluster, through: relay) }
            try await withGuardedChain(.longLease, mayFork: true, prepare: prepare) { chain in
                let stranded = try await strand(chain, try #require(network))
                defer { stranded.client.cancel() }
                let others = chain.others(than: stranded.survivor)
                if othersGoOn {
                    for other in others { other.send(SIGCONT, to: .prodha) }
                    try await chain.advances()
                }
                for other in others { try await other.kill(.both) }
                try await stranded.survivor.peer.survive()
                try await showsNothing(of: stranded, chain)
                try await test(chain, stranded)
                try chain.watch.check()
            }
        }

        private func showsNothing(of stranded: Stranded, _ chain: GuardedChain) async throws {
            let (peer, block) = (stranded.survivor.peer, stranded.block)
            try await eventually("the survivor leads") { try await peer.leaderID() == peer.id }
            let routes = [
                "status", "can_produce", "region", "log", "events?once=true", "block?num=\(block.number)",
                "wait_block?num=\(block.number)&timeout_ms=1",
            ]
            try await always("nobody learns of the uncommitted block") {
                for route in routes where try await peer.get("/v1/prodha/\(route)").text.contains(block.id) {
                    throw Violation(description: "\(route) shows block \(block.number)")
                }
                return try await chain.outside.head().id != block.id
            }
        }

        @Test(arguments: [true, false]) func aWaitingClientLearnsOnlyOfABlockOfTheChain(othersGoOn: Bool) async throws {
            try await withStrandedClient(othersGoOn: othersGoOn) { chain, stranded in
                try await chain.activate(at: stranded.survivor.peer)
                let isKept = try await chain.outside.id(at: stranded.block.number) == stranded.block.id
                #expect(isKept == !othersGoOn)
                // The lost peers may have got the transaction over p2p. Then the client waits until its peer ends.
                _ = try await stranded.survivor.peer.terminate()
                let answer = try await stranded.client.value
                guard let number = answer.json?["block_num"]?.int else {
                    #expect(othersGoOn && answer.reason == "transaction_unknown", "\(answer)")
                    return
                }
                try await eventually("the outside node has the confirmed block") {
                    try await chain.outside.id(at: number) == answer.json?["block_id"]?.string
                }
            }
        }

        @Test func theLastBlockStaysProvisionalAcrossARestart() async throws {
            try await withStrandedClient(othersGoOn: false) { chain, stranded in
                try await stranded.survivor.kill(.prodha)
                try await stranded.survivor.restart(.prodha)
                try await showsNothing(of: stranded, chain)
                try await chain.activate(at: stranded.survivor.peer)
                #expect(try await chain.outside.id(at: stranded.block.number) == stranded.block.id)
            }
        }
    }
}
