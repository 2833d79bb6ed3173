// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// A switch by an operator whose token the peers refuse.
    @Suite struct RefusedTokenTests {
        private static let operating = "operator-0123456789"

        /// Makes all peers require the operator's token for every change.
        private func close(_ regions: Regions) async throws {
            let path = regions.east.directory.appending(path: "operators").path
            try Self.operating.write(toFile: path, atomically: true, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
            for peer in regions.peers {
                try peer.edit { document in
                    try Cluster.changeAPI(&document) { $0["token_file"] = .string(path) }
                }
                peer.send(SIGHUP)
                try await eventually("peer \(peer.id) wants a token") {
                    try await peer.post("/v1/prodha/transfer", ["to": 99]).status == 401
                }
            }
        }

        @Test func aSwitchWithoutATokenDoesNothingAndSaysSoAtOnce() async throws {
            try await withRegions { regions in
                try await regions.start()
                try await regions.east.commit(try Chain().growing { try $0.next(3) })
                try await close(regions)
                let file = regions.east.peers[0].configurationFile.path
                func failover(_ token: String?, _ more: String...) async throws -> Finished {
                    try await Program.run(
                        ["failover", "--config", file] + more, in: regions.east.directory,
                        environment: token.map { ["PRODHA_TOKEN": $0] } ?? [:])
                }
                func epochs() async throws -> [JSON?] {
                    var epochs: [JSON?] = []
                    for cluster in regions.clusters {
                        epochs.append(try await cluster.leader().status()["production.epoch"])
                    }
                    return epochs
                }
                let before = try await epochs()
                try await eventually("west is ready") {
                    try await failover(nil, "--region", "west", "--dry-run").ending == .exit(0)
                }
                for token in [nil, "operator-012345678X"] {
                    let start = ContinuousClock.now
                    let denied = try await failover(token, "--region", "west", "--confirm", "west")
                    let took = ContinuousClock.now - start
                    try #require(denied.ending == .exit(77), "\(denied)")
                    try #require(denied.everything.contains("nothing was done"), "\(denied)")
                    try #require(denied.everything.contains("token"), "\(denied)")
                    try #require(!denied.everything.contains("--force"), "\(denied)")
                    try #require(!denied.everything.contains("unknown whether"), "\(denied)")
                    // Retrying even a single step would take five seconds.
                    try #require(took < .seconds(4), "\(took): \(denied)")
                }
                try #require(try await epochs() == before)
                for peer in regions.peers {
                    try #require(try await peer.status()["production.switch"] == .null)
                }
                let done = try await failover(Self.operating, "--region", "west", "--confirm", "west")
                try #require(done.ending == .exit(0), "\(done)")
            }
        }
    }
}
