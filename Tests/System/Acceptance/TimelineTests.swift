// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// What `log --incident` and `history` still know after all peers have been killed.
    @Suite struct TimelineTests {
        private func timeline(_ cluster: Cluster) async throws -> [String] {
            let shown: Finished = try await Program.run(
                ["log", "--incident", "--config", cluster.peers[0].configurationFile.path, "-o", "json"],
                in: cluster.directory)
            return (try JSON(parsing: Array(shown.output.utf8))["items"]?.array ?? []).compactMap { $0["what"]?.string }
        }

        private func isOnDisk(_ text: String, in directory: URL) throws -> Bool {
            try Data(contentsOf: directory.appending(path: "timeline")).range(of: Data(text.utf8)) != nil
        }

        @Test func aFindingAndTheReasonForANewLeaderOutlastTheDeathOfAllPeers() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                let leader: Peer = try await cluster.leader()
                try await leader.kill()
                let finding: String = "peer \(leader.id) does not answer"
                let others: [Peer] = cluster.others(than: leader)
                try await eventually("both other peers have stored the finding", within: .seconds(90)) {
                    try others.allSatisfy { try isOnDisk(finding, in: $0.dataDirectory) }
                }
                for peer in others { try await peer.kill() }
                for peer in cluster.peers { try await peer.startAndServe() }
                let lines: [String] = try await value("the finding ends", within: .seconds(90)) {
                    let lines: [String] = try await timeline(cluster)
                    return lines.contains { $0.hasPrefix("resolved: \(finding)") } ? lines : nil
                }
                let states: [Substring] = lines.filter { $0.contains(finding) }.map { $0.prefix { $0 != ":" } }
                #expect(states == ["fault", "resolved"], "\(lines)")
                #expect(lines.count { $0.hasSuffix("its process had ended without a shutdown") } == 3, "\(lines)")
                #expect(lines.count { $0.hasSuffix("leads (peer \(leader.id) was lost)") } == 1, "\(lines)")
            }
        }

        @Test func aRestoreThatRanWhileThePeerWasDownIsListedOnce() async throws {
            try await withCluster(.calm) { cluster in
                let peer: Peer = cluster.peers[0]
                let work: JSON = [
                    "id": "a", "kind": "restore", "origin": "local", "parts": ["nodeos"], "who": "alice",
                    "state": "done",
                    "began_at": "2026-01-08T03:00:00.000Z", "ended_at": "2026-01-08T03:02:00.000Z",
                ]
                let file: URL = peer.configurationFile.deletingLastPathComponent()
                    .appending(path: "work-default-\(peer.id).json")
                try (["work": [work]] as JSON).text.write(to: file, atomically: true, encoding: .utf8)
                try await cluster.start()
                try await eventually("the restore is stored") { try isOnDisk("is done", in: peer.dataDirectory) }
                try #require(try await peer.terminate() == .exit(0))
                // A second record shows that the restarted peer has read the file.
                var restart: JSON = work
                (restart["id"], restart["kind"], restart["state"]) = ("b", "restart", "running")
                (restart["began_at"], restart["ended_at"]) = ("2026-01-08T04:00:00.000Z", nil)
                try (["work": [work, restart]] as JSON).text.write(to: file, atomically: true, encoding: .utf8)
                try await peer.startAndServe()
                try await eventually("the restart is stored") { try isOnDisk("interrupted", in: peer.dataDirectory) }
                let lines: [String] = try await timeline(cluster)
                #expect(
                    lines.filter { $0.contains(" of nodeos ") } == [
                        "restore of nodeos begins, by alice", "restore of nodeos is done",
                        "restart of nodeos begins, by alice", "restart of nodeos was interrupted",
                    ], "\(lines)")
                #expect(
                    lines.contains("peer \(peer.id) stops") && !lines.contains { $0.contains("without a shutdown") })
            }
        }

        @Test(.enabled("file systems cannot be mounted here") { await SmallDisk.isPermitted() })
        func aFullDiskIsStoredOnThatDisk() async throws {
            try await withCluster(.calm) { cluster in
                let peer: Peer = cluster.peers[0]
                let disk: SmallDisk = try await SmallDisk(at: peer.directory.appending(path: "disk"), megabytes: 8)
                let data: URL = disk.path.appending(path: "data")
                do {
                    try peer.edit { $0["data_dir"] = .string(data.path) }
                    try await cluster.start()
                    try await eventually("the timeline has its room") { try isOnDisk("starts with", in: data) }
                    try disk.fill()
                    try await cluster.underLoad { _ in
                        try await eventually("the full disk is stored", within: .seconds(90)) {
                            try isOnDisk("the disk of peer \(peer.id) is full", in: data)
                                && isOnDisk(#""state":"began""#, in: data)
                        }
                    }
                    try await peer.kill()
                    try disk.clear()
                    try await peer.startAndServe()
                    #expect(try await timeline(cluster).contains("the disk of peer \(peer.id) is full"))
                    try await peer.kill()
                } catch {
                    peer.killGroup()
                    await disk.unmount()
                    throw error
                }
                await disk.unmount()
            }
        }
    }
}
