// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// The survivor's last block is uncommitted, and a client waits for a transaction in it.
    @Suite struct SurvivorClientTests {
        private func withStrandedClient(
            othersGoOn: Bool, _ test: (GuardedChain, Stranded) async throws -> Void
        ) async throws {
            let relay = try Relay()
            defer { relay.stop() }
            var network: Network?
            func prepare(_ chain: GuardedChain) throws { network = try Network(chain.cluster, through: relay) }
            try await withGuardedChain(.longLease, mayFork: true, prepare: prepare) { chain in
                let stranded = try await chain.strandLeader(by: try #require(network))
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
                "status", "can_produce", "region", "log", "events?once=true", "timeline", "block?num=\(block.number)",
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
