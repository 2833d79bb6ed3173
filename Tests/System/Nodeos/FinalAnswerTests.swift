// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Keys
import NodeosFaults
import Testing

@testable import Harness

extension Guarded {
    /// Neither a stranger nor an error of nodeos makes a final answer about a transaction wrong. The answers are compared
    /// with the blocks of a node outside the group.
    @Suite struct FinalAnswerTests {
        @Test func answersStayTrueWhenErrorsComeBeforeAndAfterTheEffect() async throws {
            let errors = ErrorProxies(oneIn: 2)
            defer { errors.stop() }
            try await withPromises(prepare: errors.insert) { _ in try await errors.allHaveCome() }
        }

        @Test func answersStayTrueWhenAlteredCopiesOfBlocksComeFirst() async throws {
            try await RivalChain.run { chain in
                try await chain.voteOut()
                for alteration in Alteration.allCases.shuffled() {
                    let machine = try #require(chain.machines.randomElement())
                    chain.cutOff(chain.machines)
                    let found = try await sendCopies(alteration, to: machine, chain)
                    try chain.relay.restore()
                    for (id, number) in found {
                        let reported = try await value("peer \(machine.peer.id) has read block \(number)") {
                            () -> JSON? in
                            let reported = try await machine.peer.get("/v1/prodha/transaction?id=\(id)").document()
                            return reported["not_in_blocks.to"]?.int ?? .max >= number ? reported : nil
                        }
                        let isRight =
                            reported["block_num"]?.int == number && reported["receipt_status"]?.string == "executed"
                        #expect(isRight, "\(alteration): block \(number) has \(id): \(reported)")
                    }
                }
            }
        }

        /// Gets three transactions into the rival's blocks, and sends the gate altered copies of those.
        /// - Returns: the numbers of the blocks, by transaction.
        private func sendCopies(_ alteration: Alteration, to machine: Machine, _ chain: RivalChain) async throws
            -> [String: Int]
        {
            var number = try await chain.rival.head().number
            var missing: Set<String> = []
            try await eventually("the rival takes three transactions") {
                let transaction = try NewAccount.transaction(try await chain.rival.info())
                try await chain.rival.ask("/v1/chain/push_transaction", transaction)
                missing.insert(try NewAccount.id(transaction))
                return missing.count == 3
            }
            var found: [String: Int] = [:]
            while !missing.isEmpty {
                number += 1
                let request: JSON = ["block_num_or_id": .string("\(number)")]
                let listed = try await value("the rival makes block \(number)") {
                    try await chain.rival.ask("/v1/chain/get_block", request)["transactions"]?.array
                }
                for id in listed.compactMap({ $0["trx.id"]?.string }) where missing.remove(id) != nil {
                    found[id] = number
                }
                let block = try SignedBlock(json: try await chain.rival.post("/v1/chain/get_raw_block", request).body)
                guard let copy = alteration.apply(to: block.bytes) else { continue }
                // Without a handshake nodeos never sees it. The gate closes the link when it has read the bad frame.
                let port = machine.gatePort
                let isRead = try await offload {
                    let link = try RawLink(port: port)
                    try link.send(RawLink.frame(7, copy) + [0xff, 0xff, 0xff, 0xff, 7])
                    return try link.isClosed(within: Bound.call)
                }
                try #require(isRead)
            }
            return found
        }
    }
}
