// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DemoAndBench
import Foundation
import Keys
import NodeosFaults
import Testing

@testable import Harness

// Faults that need other producers. The checks use only what outside nodes and clients see.

extension RivalChain {
    // MARK: An orphaned block

    /// The leader's gate has a backlog for a slow node, and the leader is cut off at a random slot of its turn. An
    /// unlisted node sends the orphaned block without its signature. The node catches up after that height has become
    /// irreversible.
    ///
    /// Leap drops the chain's block of that height if it comes while nodeos produces, and then stays on the orphaned one
    /// for about 25 s. Such a try is checked, too, but has never shown a gate that judges by height, so another follows.
    /// - Parameter network: the lease must outlast a slot, or the leader signs nothing once it is cut off.
    func orphanBlockBehindBacklog(by network: Network) async throws {
        var hasOrphaned = false
        for _ in 0..<4 {
            let leader = try await group.producer()
            let (slow, fast) = try await leader.watchWithBacklog(beside: group.others(than: leader)[0])
            defer { for link in [slow, fast] { link.stop() } }
            guard let height = try await orphanBlock(of: leader, by: network) else { continue }
            hasOrphaned = true
            var hasStayed = false
            try await eventually("that height is irreversible", within: Self.patience) {
                if try await leader.status()["condition"]?.string == "diverged" { hasStayed = true }
                return try await leader.nodeos.info()["last_irreversible_block_num"]?.int ?? 0 > height + 1
            }
            #expect(slow.seen.blocks.allSatisfy { $0.number < height }, "the link has no backlog")
            slow.set(isSlow: false)
            let goal = try await rival.head().number
            try await eventually("both nodes have caught up", within: Self.patience) {
                [slow, fast].allSatisfy { $0.seen.blocks.contains { $0.number > goal } }
            }
            try check([slow.seen, fast.seen], from: height - 1, to: goal)
            if !hasStayed { break }
        }
        #expect(hasOrphaned, "no block was orphaned")
    }

    /// Returns the height of the block that the leader has signed after it was cut off, or nil if the chain has
    /// that block after all.
    private func orphanBlock(of leader: Machine, by network: Network) async throws -> Int? {
        let place = Int.random(in: 0..<4)
        try await eventually("the group's turn has begun", within: Self.patience) {
            let info = try await leader.nodeos.info()
            let slot = try Heights.slot(try #require(info["head_block_time"]?.string))
            guard info["head_block_producer"]?.string == "eosio", (place...place + 2).contains(slot % 12)
            else { return false }
            // A block that is on its way to the followers would be committed by the next leader.
            return try await leader.peer.committedHeight() == info["head_block_num"]?.int
        }
        network.separate([leader.peer], by: .drop)
        let head = try await value("the leader signs one more block") {
            let committed = try await leader.peer.committedHeight()
            let head = try await leader.nodeos.head()
            return head.number > committed ? head : nil
        }
        let forged = try await leader.nodeos.block(head.id).unsignedCopy
        try await group.producer(among: group.others(than: leader))
        try await leader.receiveFromUnlistedNode([forged], claiming: try await rival.info())
        let kept = try await value("the chain has that height") { try await rival.id(at: head.number) }
        try network.join()
        return kept == head.id ? nil : head.number
    }

    /// Each of the producer's blocks that one node got or heard of, the other one got, too, and it has no rival.
    private func check(_ links: [LinkWatch.Seen], from first: Int, to last: Int) throws {
        let eosio = try Name("eosio")
        let isInRange = { (id: BlockID) in (first...last).contains(Int(id.blockNumber)) }
        let blocks = Set(links.flatMap(\.blocks).filter { isInRange($0.id) })
        let own = blocks.filter { $0.producer == eosio }
        #expect(Set(own.map(\.number)).count == own.count, "two blocks of one height")
        #expect(Set(own.map(\.timestamp)).count == own.count, "two blocks of one slot")
        for link in links {
            #expect(
                link.named.filter(isInRange).isSubset(of: blocks.map(\.id)), "a vote names an unpublished block")
        }
        #expect(own.isSubset(of: links[1].blocks), "only the slow node got a block")
    }

    // MARK: Altered copies

    /// Gets three transactions into the rival's blocks, and sends the gate altered copies of those.
    /// - Returns: the numbers of the blocks, by transaction.
    func sendCopies(_ alteration: Alteration, to machine: Machine) async throws
        -> [String: Int]
    {
        var number = try await rival.head().number
        var missing: Set<String> = []
        try await eventually("the rival takes three transactions") {
            let transaction = try NewAccount.transaction(try await rival.info())
            try await rival.ask("/v1/chain/push_transaction", transaction)
            missing.insert(try NewAccount.id(transaction))
            return missing.count == 3
        }
        var found: [String: Int] = [:]
        while !missing.isEmpty {
            number += 1
            let request: JSON = ["block_num_or_id": .string("\(number)")]
            let listed = try await value("the rival makes block \(number)") {
                try await rival.ask("/v1/chain/get_block", request)["transactions"]?.array
            }
            for id in listed.compactMap({ $0["trx.id"]?.string }) where missing.remove(id) != nil {
                found[id] = number
            }
            let block = try SignedBlock(json: try await rival.post("/v1/chain/get_raw_block", request).body)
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

extension Machine {
    /// - Parameter found: the numbers of the blocks, by transaction.
    func findsTransactions(_ found: [String: Int], despite alteration: Alteration) async throws {
        for (id, number) in found {
            let reported = try await value("peer \(peer.id) has read block \(number)", within: RivalChain.patience) {
                () -> JSON? in
                let reported = try await peer.get("/v1/prodha/transaction?id=\(id)").document()
                return reported["not_in_blocks.to"]?.int ?? .max >= number ? reported : nil
            }
            let isRight = reported["block_num"]?.int == number && reported["receipt_status"]?.string == "executed"
            #expect(isRight, "\(alteration): block \(number) has \(id): \(reported)")
        }
    }
}
