// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// What other nodes get from the gates. The checks use only what those nodes see.
    @Suite struct OutsiderTests {
        /// In each round the leader's gate has a backlog for a slow node, and the leader is cut off at a random slot of its
        /// turn. A stranger sends the abandoned block without its signature. The node catches up after that height has
        /// become irreversible.
        @Test func aSlowNodeAndAStrangerGetNoAbandonedBlock() async throws {
            let relay = try Relay()
            defer { relay.stop() }
            var network: Network?
            func prepare(_ group: GuardedChain) throws {
                network = try Network(group.cluster, through: relay)
                // The lease must outlast a slot, or the leader signs nothing once it is cut off.
                for peer in group.cluster.peers { try peer.edit { $0["leadership_expiry_ms"] = 1400 } }
            }
            try await RivalChain.run(prepare: prepare) { chain in
                try await chain.elect([RivalChain.name, "eosio"])
                let network = try #require(network)
                var (missing, attempts) = (max(1, rounds / 2), rounds + 2)
                while missing > 0 {
                    try #require(attempts > 0, "no block was abandoned")
                    attempts -= 1
                    let leader = try await chain.group.producer()
                    let (slow, fast) = (try await leader.watch(), try await chain.group.others(than: leader)[0].watch())
                    defer { for link in [slow, fast] { link.stop() } }
                    slow.set(isSlow: true)
                    try await leader.fillLinks()
                    guard let height = try await abandonBlock(of: leader, in: chain, by: network) else { continue }
                    missing -= 1
                    try await eventually("that height is irreversible", within: RivalChain.patience) {
                        try await leader.nodeos.info()["last_irreversible_block_num"]?.int ?? 0 > height + 1
                    }
                    #expect(slow.seen.blocks.allSatisfy { $0.number < height }, "the link has no backlog")
                    slow.set(isSlow: false)
                    let goal = try await chain.rival.head().number
                    try await eventually("both nodes have caught up", within: RivalChain.patience) {
                        [slow, fast].allSatisfy { $0.seen.blocks.contains { $0.number > goal } }
                    }
                    try check([slow.seen, fast.seen], from: height - 1, to: goal)
                }
            }
        }

        /// After a restart, a peer remembers nothing of the blocks that its log has compacted.
        @Test func aNodeThatSyncsGetsEveryOldBlockInOrder() async throws {
            try await withGuardedChain(GroupSettings(keys: ["snapshot_distance": 10])) { chain in
                try await chain.advances(by: 40)
                let machine = chain.others(than: try await chain.producer())[0]
                try await machine.kill(.prodha)
                try await machine.restart(.prodha)
                try await chain.settles()
                let info = try await machine.nodeos.info()
                let last = UInt32(try #require(info["last_irreversible_block_num"]?.int))
                let request = RawLink.frame(6, RawLink.little(UInt32(2)) + RawLink.little(last))
                let link = LinkWatch(
                    port: machine.gatePort, opening: try RawLink.handshake(info, isCaughtUp: false) + request)
                defer { link.stop() }
                try await eventually("the last block arrives") { link.seen.blocks.contains { $0.number == last } }
                #expect(link.seen.blocks.map(\.number).filter { $0 <= last } == Array(2...last))
            }
        }

        /// Returns the height of the block that the leader has signed after it was cut off, or nil if the chain has
        /// that block after all.
        private func abandonBlock(of leader: Machine, in chain: RivalChain, by network: Network) async throws -> Int? {
            let place = Int.random(in: 0..<4)
            try await eventually("the group's turn has begun", within: RivalChain.patience) {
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
            try await chain.group.producer(among: chain.group.others(than: leader))
            try await leader.receiveFromStranger([forged], claiming: try await chain.rival.info())
            let kept = try await value("the chain has that height") { try await chain.rival.id(at: head.number) }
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
    }
}
