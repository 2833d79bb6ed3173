// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// The commands that start a group, and that keep it going without a quorum.
    @Suite struct SurvivorTests {
        @discardableResult
        private func run(_ peer: Peer, _ arguments: String..., ends code: Int32 = 0) async throws -> Finished {
            let finished = try await Program.run(
                arguments + ["--config", peer.configurationFile.path], in: peer.directory, within: .seconds(120))
            try #require(finished.ending == .exit(code), "\(finished)")
            return finished
        }

        private func crashWhileStoringThatItIsSuperseded(_ peer: Peer) async throws {
            let command = [
                "/usr/bin/env", "strace", "-f", "-o", "/dev/null", "-e", "trace=/^rename", "-e",
                "inject=/^rename:error=EIO:signal=KILL", try Program.path(), "run", "--config",
                peer.configurationFile.path,
            ]
            let traced = try await Finished.running(command, in: peer.directory, within: .seconds(60))
            try #require(traced.ending == .signal(SIGKILL), "\(traced)")
            try #require(!traced.everything.contains("until prodha rejoin"), "a restart could undo this: \(traced)")
        }

        @Test func aSurvivorGoesOnAndTheOthersStopUntilTheyRejoin() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                var chain = try Chain()
                try await cluster.commit(try chain.next(3))
                try await cluster.allReach(try #require(chain.head).number)
                let (survivor, lost) = (cluster.peers[1], [cluster.peers[0], cluster.peers[2]])
                try await run(survivor, "survive", "--confirm", "default", ends: 3)
                for peer in lost { try await peer.kill() }
                try await eventually("the survivor knows no leader") { try await survivor.leaderID() < 0 }
                try await run(survivor, "survive", "--yes", ends: 3)
                let misspelt = try await run(survivor, "survive", "--confirm", "other", ends: 3)
                try #require(misspelt.everything.contains("default, and not other"), "\(misspelt)")
                try await run(survivor, "survive", "--confirm", "default")
                try await cluster.commit(try chain.next(3))

                try await crashWhileStoringThatItIsSuperseded(lost[0])
                for peer in lost { try await peer.startAndServe() }
                for peer in lost { try await peer.says("until prodha rejoin") }
                try await lost[0].kill()
                try await lost[0].startAndServe()
                try #require(try await lost[0].canProduce()["reason"]?.string == "group_superseded")
                try await run(survivor, "rejoin", "2", ends: 3)
                try await run(lost[0], "rejoin")
                try await cluster.allVote()
                try await cluster.commit(try chain.next(1))
                try await survivor.kill()
                try await cluster.commit(try chain.next(3))
            }
        }

        @Test func peersThatAreReinstalledFromFilesWithFalseVoteAndLead() async throws {
            var settings = GroupSettings.calm
            settings.active = false
            try await withCluster(settings) { cluster in
                try await cluster.start()
                try await cluster.allVote()
                try await run(cluster.peers[0], "activate", "--force")
                var chain = try Chain()
                for peer in cluster.peers {
                    try await cluster.commit(try chain.next(1))
                    try await peer.kill()
                    try peer.wipe()
                    try await peer.startAndServe()
                    try await cluster.allVote()
                }
                try await cluster.commit(try chain.next(1))
                try await run(cluster.peers[2], "member", "set", "1", "--site", "oslo", "--force")
                try #require(try await run(cluster.peers[1], "member", "list").output.contains("oslo"))
                try await run(cluster.peers[1], "deactivate")
                try #require(try await cluster.leader().canProduce()["reason"]?.string == "region_standby")
            }
        }
    }
}
