// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// A leader is cut off while it has a signed block that the group never commits. prodha must not reveal that block,
    /// its ID, or the state that results from it.
    @Suite struct WaysOutTests {
        private struct OrphanedBlock {
            let number: Int
            let id: String
            let signature: String
            let transactions: [String]

            /// The first eight digits of an id are the block's number.
            func isShown(in text: String) -> Bool { text.contains(id.prefix(16)) || text.contains(signature) }
        }

        private func body(_ block: String) -> JSON { ["block_num_or_id": .string(block)] }

        /// Cuts off a leader that has stopped with a signed block, and waits until its nodeos rests on that block. Nil if
        /// the successor made the very same block.
        private func orphanBlock(_ machine: Machine, _ chain: GuardedChain, _ network: Network) async throws
            -> OrphanedBlock?
        {
            network.separate([machine.peer], by: try #require(Network.Manner.allCases.first))
            machine.send(SIGCONT, to: .prodha)
            let successor = try await chain.producer(among: chain.others(than: machine))
            try await eventually("the old leader's nodeos is paused") {
                try await machine.status()["production"]?.string == "paused"
            }
            let head = try await machine.nodeos.head()
            try await successor.peer.reaches(head.number + 2)
            guard try await successor.nodeos.id(at: head.number) != head.id else { return nil }
            let block = try await machine.nodeos.ask("/v1/chain/get_block", body(head.id))
            return OrphanedBlock(
                number: head.number, id: head.id, signature: try #require(block["producer_signature"]?.string),
                transactions: block["transactions"]?.array?.compactMap { $0["trx.id"]?.string } ?? [])
        }

        private func checkReads(of peer: Peer, _ block: OrphanedBlock) async throws {
            for call in ["get_block", "get_raw_block", "get_block_header", "get_block_header_state"] {
                for name in ["\(block.number)", block.id, block.id.uppercased()] {
                    let answer = try await peer.post("/v1/chain/\(call)", body(name), within: .seconds(60))
                    #expect(answer.status != 200 || !block.isShown(in: answer.text), "\(call) \(name): \(answer)")
                    #expect(answer.status != 200 || name == "\(block.number)", "\(call) \(name): \(answer)")
                }
            }
        }

        private func checkOwnRoutes(of peer: Peer, _ block: OrphanedBlock) async throws {
            let own = [
                "status?group=true", "group", "can_produce", "log", "history", "events?once=true", "timeline",
                "daemon_log", "loss",
                "region", "members", "configuration", "block?num=\(block.number)",
                "region/outline?num=\(block.number)", "wait_block?num=\(block.number)&timeout_ms=1",
            ]
            for path in own.map({ "/v1/prodha/" + $0 }) + ["/metrics", "/v1/producer_ha/get_info", "/health/leader"] {
                let answer = try await peer.get(path)
                #expect(!block.isShown(in: answer.text), "\(path): \(answer)")
            }
            for path in ["block", "region/head"] {
                #expect(try await peer.get("/v1/prodha/\(path)?id=\(block.id)").status == 404, "\(path)")
            }
            #expect(!block.isShown(in: peer.log))
        }

        private func hookOutput(_ peer: Peer) -> URL { peer.directory.appending(path: "on-change.log") }

        private func checkOtherWays(of peer: Peer, _ block: OrphanedBlock) async throws {
            for id in block.transactions {
                let answer = try await peer.get("/v1/prodha/transaction?id=\(id)")
                #expect(!block.isShown(in: answer.text), "\(id): \(answer)")
            }
            let verdict = try await peer.post(
                "/v1/prodha/check_block", ["block_num": .int(block.number), "block_id": .string(block.id)])
            #expect(verdict.json?["accept"]?.bool == false, "\(verdict)")
            let hooked = try String(contentsOf: hookOutput(peer), encoding: .utf8)
            #expect(hooked.contains("PRODHA") && !block.isShown(in: hooked))
        }

        private func checkBundle(of peer: Peer, _ block: OrphanedBlock) async throws {
            let archive = peer.directory.appending(path: "bundle.tar.gz").path
            _ = try await Program.run(
                ["bundle", "--config", peer.configurationFile.path, "--file", archive], in: peer.directory,
                within: .seconds(120))
            let content = try await Finished.running(["tar", "-xzOf", archive], in: peer.directory).output
            #expect(content.contains("prodha_nodeos") && !block.isShown(in: content))
        }

        @Test func aCutOffLeaderShowsNoUncommittedBlock() async throws {
            let relay = try Relay()
            defer { relay.stop() }
            var network: Network?
            func prepare(_ chain: GuardedChain) throws {
                network = try Network(chain.cluster, through: relay)
                for peer in chain.cluster.peers {
                    let script = "{ env; cat; } >> '\(hookOutput(peer).path)'"
                    try peer.edit { $0["on_change"] = ["/bin/sh", "-c", .string(script)] }
                }
            }
            try await withGuardedChain(environment: HaltStep.held.environment, prepare: prepare) { chain in
                let network = try #require(network)
                for _ in 0..<10 {
                    let machine = try await chain.haltLeader()
                    guard let block = try await orphanBlock(machine, chain, network) else {
                        try network.join()
                        try await chain.settles()
                        continue
                    }
                    let state: [(String, JSON)] = [
                        ("get_info", [:]), ("get_account", ["account_name": "eosio"]),
                        ("get_block_info", ["block_num": .int(block.number)]),
                        ("get_table_by_scope", ["code": "eosio"]),
                    ]
                    for (call, arguments) in state {
                        let answer = try await machine.peer.post("/v1/chain/\(call)", arguments, within: .seconds(60))
                        #expect(answer.status == 503, "\(call): \(answer)")
                    }
                    let transaction = try NewAccount.transaction(try await machine.nodeos.info())
                    let sent = try await machine.peer.post(
                        "/v1/chain/send_transaction?wait=executed&timeout_ms=500", transaction)
                    #expect(sent.status == 408, "\(sent)")
                    for peer in chain.cluster.peers {
                        try await checkReads(of: peer, block)
                        try await checkOwnRoutes(of: peer, block)
                        try await checkOtherWays(of: peer, block)
                    }
                    try await checkBundle(of: machine.peer, block)
                    try network.join()
                    // nodeos still finds the block by its id while it changes the branch.
                    try await eventually("the old leader serves reads again") {
                        try await checkReads(of: machine.peer, block)
                        return try await machine.status()["condition"]?.string == "well"
                    }
                    try await chain.settles()
                    return
                }
                Issue.record("no leader was left with an uncommitted block")
            }
        }
    }
}
