// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// Consecutive versions work in one group, so the group serves during an upgrade. An older version refuses what it
    /// cannot read, and says why.
    @Suite struct UpgradeTests {
        private func version(of peer: Peer) async throws -> String? { try await peer.status()["peer.version"]?.string }

        @Test func aGroupServesWhileItIsUpgraded() async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                // Drop the commit hash, because the next version's string has none.
                let old = try #require(try await version(of: cluster.peers[0])).prefix { $0 != "+" }
                try await cluster.underLoad { load in
                    var upgraded: Set<Int> = []
                    // Upgrade the leader last, as an operator would. It hands over its lease.
                    let leader = try await cluster.leader()
                    for peer in cluster.others(than: leader) + [leader] {
                        try #require(try await peer.terminate() == .exit(0))
                        try await load.advances(by: 20)
                        try await peer.start(program: try Program.nextVersion())
                        try await peer.serves()
                        try await peer.reaches(load.committed)
                        try #require(try await version(of: peer) == "\(old)+next")
                        // Its messages have the additional field only on links between two peers of the next version.
                        for other in cluster.others(than: peer) {
                            let common = upgraded.contains(other.id) ? 10 : 9
                            try await peer.says("linked to peer \(other.id) .*wire_version=\(common)")
                        }
                        upgraded.insert(peer.id)
                        // The group commits with both versions in it.
                        try await load.advances(by: 20)
                    }
                    // A link that broke while the last one was exchanged is dialled again.
                    try await eventually("status shows a healthy group, and the new version") {
                        let status = try await Program.run(
                            ["status", "--config", leader.configurationFile.path], in: cluster.directory)
                        return status.ending == .exit(0) && status.output.contains("\(old)+next")
                    }
                }
                // The old version refuses the new version's data and leaves it unchanged.
                let peer = try #require(try await cluster.followers().first)
                _ = try await peer.terminate()
                let files = try contents(of: peer.dataDirectory)
                try await peer.start()
                try #require(try await peer.end() == .exit(78))
                try await peer.says(
                    "has format 5, and this version of prodha knows formats up to 4. Use a newer prodha")
                try #require(try contents(of: peer.dataDirectory) == files)
                try await peer.start(program: try Program.nextVersion())
                try await peer.serves()
            }
        }

        @Test(arguments: [("alone", 10), ("before", 7)])
        func aWireFormatThatOnlyOneSideKnowsIsRefusedByBoth(claim: String, version: Int) async throws {
            try await withCluster(.calm) { cluster in
                try await cluster.start()
                try await cluster.underLoad { load in
                    let upgraded = try #require(try await cluster.followers().first)
                    _ = try await upgraded.terminate()
                    try await upgraded.start(
                        environment: ["PRODHA_CLAIM": claim], program: try Program.nextVersion())
                    let reason =
                        "peer \(upgraded.id) speaks wire version \(version) and peer .* 8 to 9: update the older one|"
                        + "peer .* speaks wire version 8 to 9 and peer \(upgraded.id) \(version): update the older one"
                    for peer in cluster.peers { try await peer.says(reason) }
                    try await load.advances(by: 20)
                    let links = try await upgraded.status()["peers"]?.array ?? []
                    try #require(links.count == 2 && links.allSatisfy { $0["connected"]?.bool == false })
                    try #require(load.doubts == 0)
                    // A version that knows both formats is admitted again.
                    _ = try await upgraded.terminate()
                    try await upgraded.start(program: try Program.nextVersion())
                    try await upgraded.serves()
                    try await upgraded.reaches(load.committed)
                }
            }
        }

        private func contents(of directory: URL) throws -> [String: Data] {
            let names = try FileManager.default.contentsOfDirectory(atPath: directory.path).filter { $0 != "lock" }
            return try Dictionary(
                uniqueKeysWithValues: names.map { ($0, try Data(contentsOf: directory.appending(path: $0))) })
        }
    }
}
