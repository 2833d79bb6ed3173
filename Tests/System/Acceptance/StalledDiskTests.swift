// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CHeldThread
import DemoAndBench
import Foundation
import Testing

@testable import Harness

/// Simulates a hanging disk by suspending the peer's store thread. The peer's other threads keep running.
private final class StalledDisk {
    private var held: OpaquePointer?

    init(of peer: Peer) throws {
        let pid = try #require(peer.pid)
        let threads = try FileManager.default.contentsOfDirectory(atPath: "/proc/\(pid)/task")
        let store = try #require(
            threads.first {
                (try? String(contentsOfFile: "/proc/\(pid)/task/\($0)/comm", encoding: .utf8)) == "store\n"
            },
            "peer \(peer.id) has no thread named store")
        held = hold_thread(try #require(pid_t(store)))
        try #require(held != nil, "thread \(store) cannot be held: \(String(cString: strerror(errno)))")
    }

    func goOn() {
        if let held { release_thread(held) }
        held = nil
    }

    deinit { goOn() }
}

extension Acceptance {
    /// A hanging disk affects only its own peer, and only until it recovers.
    @Suite struct StalledDiskTests {
        enum Victim: CaseIterable {
            case leader, follower
        }

        /// Far longer than a lease and an election timer.
        private static let longest = Duration.seconds(2)

        /// The follower's match index at the leader; nil for the leader itself, or if it no longer leads.
        private func match(of peer: Peer, at leader: Peer) async throws -> Int? {
            let status = try await leader.status()
            let links = status["peers"]?.array ?? []
            let index = links.first { $0["id"]?.int == peer.id }?["match_index"]?.int
            if peer !== leader, status["raft.role"]?.string == "leader" {
                try #require(index != nil, "the leader shows no match index for peer \(peer.id): \(status)")
            }
            return index
        }

        private func isReady(_ peer: Peer) async throws -> Bool { try await peer.get("/health/ready").status == 200 }

        /// The follower whose vote counts in this term. A new group of three has one, because the other follower joined
        /// after the election.
        private func voter(in cluster: Cluster, besides leader: Peer) async throws -> Peer {
            try await value("a follower has a vote") {
                for peer in cluster.others(than: leader) where try await isReady(peer) { return peer }
                return nil
            }
        }

        private func stall(_ victim: Victim, in cluster: Cluster, _ load: Load) async throws {
            let leader = try await cluster.leader()
            let peer = victim == .leader ? leader : try await voter(in: cluster, besides: leader)
            let disk = try StalledDisk(of: peer)
            defer { disk.goOn() }
            let begun = ContinuousClock.now
            try await load.advances()
            let acknowledged = try await match(of: peer, at: leader)
            while ContinuousClock.now - begun < Self.longest { try await load.advances() }
            // There is nothing to compare if the victim is the leader, or if a busy machine caused an election.
            if let acknowledged, let now = try await match(of: peer, at: leader) {
                try #require(now == acknowledged, "it acknowledged what its disk had not taken")
            }
            // The peer still answers during the stall.
            let height = try await peer.committedHeight()
            disk.goOn()
            try await load.advances()
            try await peer.reaches(height + 1)
            try await load.advances()
        }

        @Test(arguments: Victim.allCases)
        func aDiskThatStallsHoldsNobodyElseUp(_ victim: Victim) async throws {
            try await withCluster { cluster in
                let latecomer = try #require(cluster.peers.last)
                try await cluster.startAndActivate(cluster.peers.dropLast())
                try await cluster.start([latecomer])
                try await cluster.underWatch { _ in
                    try await cluster.underLoad { load in
                        try await load.advances()
                        // The latecomer has no vote in this term, but has one in later terms.
                        try await latecomer.says("has a vote from term 2 on")
                        try await stall(victim, in: cluster, load)
                        // In the next term, every peer's vote counts.
                        try await eventually("every peer's vote counts") {
                            for peer in cluster.peers where try await !isReady(peer) { return false }
                            return true
                        }
                        try await stall(victim, in: cluster, load)
                    }
                }
            }
        }
    }
}
