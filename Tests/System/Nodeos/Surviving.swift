// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation

@testable import Harness

// The steps of `prodha survive`, one by one, so that a test can act between them.

extension GroupSettings {
    /// Long enough for the leader to sign a block after it is cut off.
    static let longLeaseMilliseconds: JSON = 1400
    static let longLease = GroupSettings(keys: [
        "leadership_expiry_ms": longLeaseMilliseconds, "election_timeout_lower_bound_ms": 1000,
        "election_timeout_upper_bound_ms": 2000,
    ])
}

extension Peer {
    func survive() async throws {
        // The rule "rising head" can refuse it for 30 s.
        try await eventually("the peer continues alone", within: .seconds(60)) {
            try await self.post("/v1/prodha/survive", ["id": .int(self.id)]).status == 200
        }
        try await eventually("the survivor leads") { try await self.leaderID() == self.id }
    }
}

/// A leader that is cut off with an uncommitted block, and a client that waits there for a transaction in that block.
struct Stranded {
    var survivor: Machine
    var block: (number: Int, id: String)
    var client: Task<Response, any Error>
}

extension GuardedChain {
    /// Stops the followers, and repeats that until the leader's uncommitted block has the client's transaction.
    func strandLeader(by network: Network) async throws -> Stranded {
        try await value("the leader orphans a block with the client's transaction", within: .seconds(180)) {
            let leader = try await producer()
            let transaction = try NewAccount.transaction(try await leader.nodeos.info(), lifetime: 600)
            for other in others(than: leader) { other.send(SIGSTOP, to: .prodha) }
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
            for other in others(than: leader) { other.send(SIGCONT, to: .prodha) }
            try await advances()
            return nil
        }
    }

    func activate(at peer: Peer) async throws {
        try await eventually("the region is activated", within: .seconds(60)) {
            let arguments = ["activate", "--force", "--yes", "--config", peer.configurationFile.path]
            return try await Program.run(arguments, in: peer.directory, within: .seconds(60)).ending == .exit(0)
        }
        try await advances()
    }

}
