// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// Peers that were down, or lost their data.
    @Suite struct CatchUpTests {
        @Test func aPeerThatMissedMoreThanTheLogKeepsGetsASnapshot() async throws {
            try await withCluster(GroupSettings(keys: ["snapshot_distance": 20])) { cluster in
                try await cluster.start()
                var chain = try Chain()
                try await cluster.commit(try chain.next(5))
                let late = try #require(try await cluster.followers().first)
                try await late.kill()
                let index = try #require(try await cluster.leader().status()["raft.applied_index"]?.int)
                try await cluster.commit(try chain.next(150))

                try await late.startAndServe()
                let head = try #require(chain.head)
                try await late.reaches(head.number)
                try #require(try await late.block(head.number)?.id == head.id)
                try #require(try #require(try await late.status()["raft.snapshot_index"]?.int) > index)
                try await expectVoter(late, in: cluster, &chain)
                // The snapshot survives a restart.
                try await late.kill()
                try await late.startAndServe()
                try await late.reaches(try #require(chain.head).number)
            }
        }

        @Test func aPeerThatLostItsDataIsBroughtUpAgain() async throws {
            for distance in [7200, 20] {
                try await withCluster(GroupSettings(keys: ["snapshot_distance": .int(distance)])) { cluster in
                    try await cluster.start()
                    try await cluster.underLoad { load in
                        try await load.advances(by: 60)
                        let follower = try #require(try await cluster.followers().first)
                        let leader = try await cluster.leader()
                        for victim in [follower, leader] {
                            try await victim.kill()
                            try victim.wipe()
                            try await load.advances()
                            try await victim.startAndServe()
                            let height = try await cluster.leader().committedHeight()
                            try await victim.reaches(height)
                            try await load.advances()
                        }
                    }
                    var chain = try await chain(of: cluster)
                    try await expectVoter(follower(cluster), in: cluster, &chain)
                    // The wiped peer restarts from the data that it received.
                    for peer in cluster.peers {
                        try await peer.kill()
                        try await peer.startAndServe()
                    }
                    try await cluster.commit(try chain.next(3))
                    try await cluster.allReach(try #require(chain.head).number)
                }
            }
        }

        /// Only a dead peer and a wiped peer had a block. The two running peers must not continue without it.
        @Test func anEmptyPeerDoesNotHelpAStalePeerToLead() async throws {
            try await withCluster { cluster in
                try await cluster.start()
                var chain = try Chain()
                try await cluster.commit(try chain.next(5))
                let leader = try await cluster.leader()
                let others = cluster.others(than: leader)
                let (stale, witness) = (others[0], others[1])
                try await stale.kill()
                try await cluster.commit(try chain.next(20))
                try await leader.kill()
                try await witness.kill()
                try witness.wipe()

                try await cluster.start([stale, witness])
                let next = try chain.next()
                try await expectNoQuorum([stale, witness], with: next)
                try await leader.startAndServe()
                try await cluster.commit([next])
                try await cluster.allReach(next.number)
            }
        }

        /// A write-ahead log that is truncated at the end of a transaction opens without an error. The leader remembers
        /// what the peer acknowledged, and so detects the loss.
        @Test func aPeerWithATruncatedLogReportsItAndLosesItsVote() async throws {
            try await withCluster { cluster in
                try await cluster.start()
                var chain = try Chain()
                try await cluster.commit(try chain.next(5))
                let leader = try await cluster.leader()
                let others = cluster.others(than: leader)
                let (cut, stale) = (others[0], others[1])
                try await cluster.allReach(try #require(chain.head).number)
                let log = cut.dataDirectory.appending(path: "prodha.db-wal")
                let length = try Data(contentsOf: log).count
                try await stale.kill()
                // Only the leader and the peer whose log will be truncated get these blocks.
                try await cluster.commit(try chain.next(20))
                try await cut.kill()
                try #require(try Data(contentsOf: log).count > length)
                try #require(truncate(log.path, length) == 0)

                // Only the leader can detect the loss, so the peer must meet it first.
                try await cut.startAndServe()
                try await eventually("the peer says what it lost") {
                    cut.log.contains("data directory of peer \(cut.id) has lost writes")
                }
                try await leader.kill()
                try await eventually("the peer knows of no leader") { try await cut.leaderID() == -1 }
                try await stale.startAndServe()
                let next = try chain.next()
                try await expectNoQuorum([cut, stale], with: next)
                try await leader.startAndServe()
                try await cluster.commit([next])
                try await cluster.allReach(next.number)
                try await expectVoter(cut, in: cluster, &chain)
            }
        }

        @Test(arguments: [true, false])
        func aRestoredPeerIsNoticedAfterAllPeersWereKilled(wasLeader: Bool) async throws {
            try await withCluster { cluster in
                try await cluster.start()
                var chain: Chain = try Chain()
                try await cluster.commit(try chain.next(5))
                let restored: Peer = wasLeader ? try await cluster.leader() : try await follower(cluster)
                let backup: URL = restored.dataDirectory.appendingPathExtension("backup")
                try await cluster.allReach(try #require(chain.head).number)
                try FileManager.default.copyItem(at: restored.dataDirectory, to: backup)
                // A leader reports its writes once a second, and the followers store that with their next block.
                let end: ContinuousClock.Instant = .now + .seconds(2)
                while .now < end { try await cluster.commit(try chain.next(1)) }
                for peer in cluster.peers { try await peer.kill() }
                try FileManager.default.removeItem(at: restored.dataDirectory)
                try FileManager.default.moveItem(at: backup, to: restored.dataDirectory)

                for peer in cluster.peers { try await peer.startAndServe() }
                try await restored.says("has lost writes")
                try await cluster.commit(try chain.next(3))
                try await cluster.allVote()
                #expect(cluster.others(than: restored).allSatisfy { !$0.log.contains("has lost writes") })
            }
        }

        /// Checks that `peer` counts toward the quorum, by committing while another peer is down.
        private func expectVoter(_ peer: Peer, in cluster: Cluster, _ chain: inout Chain) async throws {
            let other = try #require(cluster.others(than: peer).last)
            try await other.kill()
            try await cluster.commit(try chain.next(5))
            try await other.startAndServe()
            try await other.reaches(try #require(chain.head).number)
        }

        private func follower(_ cluster: Cluster) async throws -> Peer {
            try #require(try await cluster.followers().first)
        }

        private func chain(of cluster: Cluster) async throws -> Chain {
            try Chain(after: try await cluster.leader().head())
        }
    }
}

/// Checks that none of `peers` leads or commits, because no quorum has the last blocks.
private func expectNoQuorum(_ peers: [Peer], with next: Block) async throws {
    try await always("no quorum is left that knows the last blocks") {
        for peer in peers {
            let answer = try await peer.commit(next)
            if answer.status == 200 { throw Violation(description: "committed by peers that lost blocks") }
            let id = try await peer.leaderID()
            guard id == -1 else { throw Violation(description: "peer \(id) leads without a quorum's log") }
        }
        return true
    }
}
