// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// Operators who edit `is_active_raft_cluster` and restart peers in any order neither fork the chain nor stop it for good.
    @Suite struct FlagEditTests {
        private func edit(_ peers: [Peer], active: Bool) throws {
            for peer in peers { try peer.edit { $0["is_active_raft_cluster"] = .bool(active) } }
        }

        private func isActive(_ peer: Peer) async throws -> Bool {
            let value = try await peer.info()["is_active_raft_cluster"]
            return try #require(value?.bool as Bool?)
        }

        /// Offers blocks on the group's old head to every peer as soon as it is reachable. Regions without `regions` in
        /// their files do not know of each other, so a single accepted block would be a fork.
        private func producerOnAnOldHead(_ cluster: Cluster, after head: Block, isOver: Guarded<Bool>) async throws {
            var chain = try Chain()
            try chain.append(head)
            while !isOver.withLock({ $0 }) {
                for peer in cluster.running {
                    let block = try chain.candidate()
                    guard let answer = try? await peer.commit(block, within: .seconds(2)) else { continue }
                    guard answer.status != 200 else {
                        throw Violation(description: "peer \(peer.id) took block \(block.number) on an old head")
                    }
                }
                try await Task.sleep(for: Bound.poll)
            }
        }

        /// - Parameter edited: how many of the three files say false when the region returns.
        @Test(arguments: [3, 2]) func aRegionThatReturnsWithFalseMakesNoBlock(edited: Int) async throws {
            try await withCluster { east in
                try await east.start()
                var chain = try Chain()
                let blocks = try chain.next(3)
                try await east.commit(blocks)
                for peer in east.peers { try await peer.kill() }

                // Another region went on meanwhile.
                try await withCluster(GroupSettings(active: false)) { west in
                    try await west.start()
                    try edit(west.peers, active: true)
                    for peer in west.peers { peer.send(SIGHUP) }
                    try await eventually("the other region is active") {
                        for peer in west.peers where try await !isActive(peer) { return false }
                        return true
                    }
                    try await west.commit(try chain.next(3))
                }

                // The peer whose file may not have been edited starts first.
                let inOrder = Array(east.peers.reversed())
                try edit(Array(inOrder.suffix(edited)), active: false)
                let isOver = Guarded(false)
                let head = try #require(blocks.last)
                try await alongside(
                    { try await producerOnAnOldHead(east, after: head, isOver: isOver) },
                    stop: { isOver.withLock { $0 = true } }
                ) {
                    try await east.start(Array(inOrder.prefix(2)))
                    try await east.leader()
                    try await east.start(Array(inOrder.suffix(1)))
                    try await eventually("the region is standby") {
                        for peer in east.peers where try await isActive(peer) { return false }
                        return true
                    }
                }
                for peer in east.peers { try #require(try await peer.committedHeight() == head.number) }
            }
        }

        /// An edit that was reverted while a peer was down has no effect. All three files say true in the end, and the
        /// region produces.
        @Test func anEditRevertedWhileThePeerWasDownIsIgnored() async throws {
            try await withCluster { cluster in
                try await cluster.start()
                var chain = try Chain()
                try await cluster.commit(try chain.next(3))
                let (first, second) = (cluster.peers[0], cluster.peers[1])
                try edit([first], active: false)
                first.send(SIGHUP)
                try await first.says("is_active_raft_cluster was edited to false")
                try await first.kill()
                try edit([first], active: true)
                try edit([second], active: false)
                second.send(SIGHUP)
                try await second.says("is_active_raft_cluster was edited to false")
                try await first.startAndServe()
                // The region stays active while one file of three says false, and also when none does.
                try await first.says("is_active_raft_cluster was edited to true")
                try await always("the region stays active") { try await isActive(first) }
                try edit([second], active: true)
                second.send(SIGHUP)
                try await second.says("is_active_raft_cluster was edited to true")
                try await cluster.commit(try chain.next(3))
            }
        }

        /// All files are edited and reloaded repeatedly, faster than the group can follow.
        @Test func theRegionFollowsTheLastOfManyEdits() async throws {
            try await withCluster { cluster in
                try await cluster.start()
                var chain = try Chain()
                try await cluster.commit(try chain.next(3))
                for round in 0..<rounds {
                    for value in [false, true, false, true] + (round.isMultiple(of: 2) ? [false] : []) {
                        for peer in cluster.peers.shuffled() {
                            try edit([peer], active: value)
                            // A signal would kill the peer before it starts serving.
                            try await peer.serves()
                            if Bool.random() {
                                peer.send(SIGHUP)
                            } else {
                                try await peer.kill()
                                try await peer.start()
                            }
                        }
                    }
                    for peer in cluster.peers { try await peer.serves() }
                    let last = !round.isMultiple(of: 2)
                    try await eventually("every peer is \(last ? "active" : "standby")") {
                        for peer in cluster.peers where try await isActive(peer) != last { return false }
                        return true
                    }
                }
                try edit(cluster.peers, active: true)
                for peer in cluster.peers { peer.send(SIGHUP) }
                try await eventually("the region produces") {
                    try await cluster.leader().canProduce()["can_produce"]?.bool == true
                }
                try await cluster.commit(try chain.next(3))
            }
        }

        /// One file alone does not stop the region, and its peer does not produce.
        @Test func aPeerWhoseFileSaysFalseLeavesProductionToTheOthers() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                var chain = try Chain()
                try await cluster.commit(try chain.next(3))
                let first = try await cluster.leader()
                try edit([first], active: false)
                first.send(SIGHUP)
                try await eventually("another peer produces") {
                    let leader = try await cluster.leader()
                    let mayProduce = try await leader.canProduce()["can_produce"]?.bool == true
                    return leader !== first && mayProduce
                }
                try await cluster.commit(try chain.next(3))
                try #require(try await isActive(first))
                // The peer becomes leader if it must, but then hands over.
                for peer in cluster.others(than: first) {
                    try await peer.kill()
                    try await peer.startAndServe()
                    try await eventually("another peer produces") {
                        let leader = try await cluster.leader()
                        let mayProduce = try await leader.canProduce()["can_produce"]?.bool == true
                        return leader !== first && mayProduce
                    }
                }
                try await cluster.commit(try chain.next(3))
            }
        }
    }
}
