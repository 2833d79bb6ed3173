// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Testing

@testable import BrokerHarness
@testable import Harness

extension Guarded {
    /// Transactions and the queue on a chain with another producer.
    @Suite struct RivalTransactionTests {
        @Test func outsideTheScheduleTransactionsEndInOtherProducersBlocks() async throws {
            let relay = try Relay()
            defer { relay.stop() }
            var inserted: Network?
            func prepare(_ group: GuardedChain) throws { inserted = try Network(group.cluster, through: relay) }
            try await RivalChain.run(prepare: prepare) { chain in
                let network = try #require(inserted)
                try await chain.voteOut()
                for machine in chain.machines {
                    let transaction = try NewAccount.transaction(try await chain.rival.info())
                    let answer = try #require(
                        try await machine.peer.post("/v1/chain/send_transaction", transaction, within: .seconds(60))
                            .json)
                    let number = try #require(answer["block_num"]?.int, "\(answer)")
                    #expect(try await chain.producer(of: number) == RivalChain.name)
                    #expect(try await chain.rival.info()["last_irreversible_block_num"]?.int ?? 0 >= number)
                    let id = try #require(answer["transaction_id"]?.string)
                    for other in chain.machines {
                        try await eventually("peer \(other.peer.id) knows the transaction") {
                            try await other.peer.get("/v1/prodha/transaction?id=\(id)").json?["block_num"]?.int
                                == number
                        }
                    }
                }
                // Without a quorum no nodeos gets the transaction, but the rival's blocks show that it has expired.
                // The peers keep running: with Savanna, those blocks need the votes that go through their gates.
                let machine = chain.machines[0]
                network.separateAll(by: .drop)
                try await eventually("it may not produce") {
                    try await machine.peer.canProduce()["can_produce"]?.bool == false
                }
                let transaction = try NewAccount.transaction(try await chain.rival.info(), lifetime: 2)
                _ = try await machine.peer.post("/v1/chain/send_transaction?timeout_ms=100", transaction)
                try await eventually("nothing waits") {
                    try await machine.peer.status()["transactions.waiting"]?.int == 0
                }
                try network.join()
            }
        }

        @Test func messagesThatArriveBetweenTurnsKeepTheirOrder() async throws {
            let broker = try await Broker.start()
            for queue in [QueuePromises.queue, QueuePromises.replies] { try await broker.declare(queue) }
            try await RivalChain.run { chain in
                for machine in chain.machines {
                    try machine.consume(broker.address())
                    try await machine.kill(.prodha)
                    try await machine.restart(.prodha)
                }
                try await chain.elect([RivalChain.name, "eosio"])
                // Each pair is valid only in its order: a permission is created, and then deleted.
                let pairs = try (0..<12).map {
                    try Name("p" + String(repeating: "a", count: $0 % 6) + ($0 < 6 ? "b" : "c"))
                }
                var ids: [String] = []
                for action in try pairs.flatMap({ [try EosioAction.createPermission($0), try .deletePermission($0)] }) {
                    let transaction = try EosioAction.transaction([action], try await chain.rival.info(), lifetime: 600)
                    var message = BrokerMessage(body: try QueuePromises.message(transaction, kind: 0))
                    message.replyTo = QueuePromises.replies
                    ids.append(try NewAccount.id(transaction))
                    try await broker.publish([message], to: QueuePromises.queue)
                    // One message in each slot of a round.
                    let height = try await chain.rival.head().number
                    try await eventually("a block follows") { try await chain.rival.head().number > height }
                }
                var replies: [String: JSON] = [:]
                try await eventually("every message is answered", within: RivalChain.patience) {
                    for message in try await broker.take(from: QueuePromises.replies) {
                        let reply = try JSON(parsing: message.body)
                        replies[reply["transaction_id"]?.string ?? ""] = reply
                    }
                    return replies.count == ids.count
                }
                for first in stride(from: 0, to: ids.count, by: 2) {
                    let pair = ids[first...first + 1].compactMap { replies[$0] }
                    try #require(pair.count == 2, "\(replies)")
                    for reply in pair { #expect(reply["block_num"] != nil, "\(pair)") }
                }
            }
        }
    }
}

extension EosioAction {
    /// Creates a permission of `eosio` whose parent is `active`, and which `active` satisfies.
    fileprivate static func createPermission(_ name: Name) throws -> EosioAction {
        let (eosio, active) = (bytes(try Name("eosio").rawValue), bytes(try Name("active").rawValue))
        // Threshold 1, no keys, one account of weight 1, no waits.
        let authority = [bytes(UInt32(1)), [0, 1], eosio, active, bytes(UInt16(1)), [0]]
        return EosioAction(
            name: "updateauth", data: Array(([eosio, bytes(name.rawValue), active] + authority).joined()))
    }

    fileprivate static func deletePermission(_ name: Name) throws -> EosioAction {
        EosioAction(name: "deleteauth", data: bytes(try Name("eosio").rawValue) + bytes(name.rawValue))
    }
}
