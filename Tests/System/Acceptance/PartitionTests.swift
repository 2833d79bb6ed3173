// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

import struct Raft.SplitMix64

@testable import Harness

extension Acceptance {
    /// The network is partitioned and healed under load, while the test checks that no leases overlap.
    @Suite struct PartitionTests {
        @Test func peersThatAreAllCutOffCommitNothingUntilTheyAreJoined() async throws {
            try await withNetwork { cluster, network in
                try await cluster.start()
                try await cluster.underWatch { _ in
                    try await cluster.underLoad { load in
                        for round in 0..<rounds {
                            try await load.advances()
                            network.separateAll(by: Network.Manner.allCases[round % 2])
                            try await eventually("nobody leads") {
                                for peer in cluster.peers where try await peer.leaderID() != -1 { return false }
                                return true
                            }
                            let committed = load.committed
                            try await always("nothing is committed, and nobody may produce", for: stay / 2) {
                                for peer in cluster.peers {
                                    guard try await peer.canProduce()["can_produce"]?.bool == false else {
                                        return false
                                    }
                                }
                                return load.committed == committed
                            }
                            try network.join()
                            try await load.advances()
                            try await cluster.leader()
                        }
                    }
                }
            }
        }

        @Test func threeOfFiveGoOnWithoutTheLeaderAndItsOneFollower() async throws {
            try await withNetwork(GroupSettings(ids: [1, 2, 3, 4, 5], quorum: 3)) { cluster, network in
                try await cluster.start()
                try await cluster.underWatch { _ in
                    for round in 0..<longRounds {
                        let old = try await cluster.leader()
                        let minority = [old, cluster.others(than: old)[round % 4]]
                        let majority = cluster.peers.filter { peer in !minority.contains { $0 === peer } }
                        // The producers on both sides of the partition keep submitting blocks.
                        let loyal = Load(cluster, targets: minority, producer: "prodha.old")
                        let rest = Load(cluster, targets: majority, producer: "prodha.new")
                        try await alongside(loyal.run, stop: loyal.stop) {
                            try await alongside(rest.run, stop: rest.stop) {
                                try await loyal.advances()
                                network.separate(minority, by: Network.Manner.allCases[round % 2])
                                try await cluster.leader(among: majority)
                                try await rest.advances()
                                let committed = loyal.committed
                                try await always("the minority does nothing", for: stay / 2) {
                                    for peer in minority {
                                        let answer = try await peer.canProduce()
                                        guard answer["can_produce"]?.bool == false else { return false }
                                    }
                                    return loyal.committed == committed
                                }
                                try network.join()
                                for peer in minority {
                                    try await peer.reaches(try await majority[0].committedHeight())
                                }
                                try await cluster.leader()
                            }
                        }
                    }
                }
            }
        }

        @Test func aFollowerThatWasCutOffForMoreThanTheLogKeepsCatchesUp() async throws {
            try await withNetwork(GroupSettings(keys: ["snapshot_distance": 20])) { cluster, network in
                try await cluster.start()
                try await cluster.underWatch { _ in
                    try await cluster.underLoad { load in
                        for _ in 0..<longRounds {
                            let late = try #require(try await cluster.followers().last)
                            network.separate([late], by: .drop)
                            let index = try await late.index("raft.applied_index")
                            try await load.advances(by: 100)
                            for peer in cluster.others(than: late) {
                                try await eventually("peer \(peer.id) no longer has what is missing") {
                                    try await peer.index("raft.snapshot_index") > index + 20
                                }
                            }
                            try await eventually("it knows of no leader") { try await late.leaderID() == -1 }
                            try network.join()
                            try await late.reaches(try await cluster.leader().committedHeight())
                            try #require(try await late.index("raft.snapshot_index") > index)
                            // It counts toward the quorum again.
                            let other = try #require(try await cluster.followers().first { $0 !== late })
                            network.separate([other], by: .drop)
                            try await load.advances()
                            try network.join()
                            try await load.advances()
                        }
                    }
                }
            }
        }

        /// `PRODHA_SEED` repeats the faults of a run, but not the peers' reactions to them.
        @Test func linksThatFailAtRandomCostNoAcknowledgedBlock() async throws {
            let given = ProcessInfo.processInfo.environment["PRODHA_SEED"].flatMap(UInt64.init)
            let seed: UInt64 = given ?? .random(in: 1...999_999)
            var random = SplitMix64(seed: seed)
            print("links fail at random: PRODHA_SEED=\(seed)")
            try await withNetwork { cluster, network in
                try await cluster.start()
                try await cluster.underWatch { _ in
                    try await cluster.underLoad { load in
                        for _ in 0..<rounds {
                            for _ in 0..<15 {
                                try disturb(cluster, network, &random)
                                // The duration of the fault is part of the test, so this sleep is deliberate.
                                try await Task.sleep(for: .milliseconds(Int.random(in: 20...300, using: &random)))
                            }
                            try network.join()
                            try await load.advances()
                        }
                    }
                }
            }
        }

        private func disturb(_ cluster: Cluster, _ network: Network, _ random: inout SplitMix64) throws {
            let ids = cluster.peers.map(\.id).shuffled(using: &random)
            switch Int.random(in: 0..<8, using: &random) {
            case 0, 1: network.cut(ids[0], ids[1], by: .drop)
            case 2: network.cut(ids[0], ids[1], by: .hold)
            case 3: network.set(.hold, from: ids[0], to: ids[1])
            case 4:
                let delay = Duration.milliseconds(Int.random(in: 1...300, using: &random))
                network.set(.delay(delay), from: ids[0], to: ids[1])
            case 5: network.separate([try cluster.peer(ids[0])], by: .drop)
            case 6: try network.join(ids[0], ids[1])
            default: try network.join()
            }
        }
    }
}

extension Peer {
    /// The integer at this path of the peer's status.
    func index(_ path: String) async throws -> Int {
        try #require(try await status()[path]?.int)
    }
}
