// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Smoke {
    /// `prodha config` and `prodha token` in two regions of real peers.
    @Suite struct SharedConfigurationTests {
        private static let fileToken = "the-token-of-all-files"

        private func run(_ arguments: [String], at peer: Peer, token: String = fileToken) async throws -> Finished {
            try await Program.run(
                arguments + ["--config", peer.configurationFile.path, "--timeout", "5s"], in: peer.directory,
                environment: ["PRODHA_TOKEN": token], within: .seconds(90))
        }

        private func get(_ path: String, of peer: Peer, token: String) async throws -> Response {
            try await peer.call("GET", path, headers: [("Authorization", "Bearer \(token)")])
        }

        private func withTokens(_ test: (Regions) async throws -> Void) async throws {
            try await withRegions { regions in
                for peer in regions.peers {
                    let file = peer.directory.appending(path: "operator.token")
                    try Data("old \(Self.fileToken)\n".utf8).write(to: file)
                    try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file.path)
                    try peer.edit { $0["api"] = ["token_file": .string(file.path)] }
                }
                try await regions.start()
                try await test(regions)
            }
        }

        @Test func aSettingReachesARegionThatWasDownAndAPeerWithoutData() async throws {
            try await withTokens { regions in
                let (east, west) = (regions.east.peers[0], regions.west.peers)
                for peer in west { try await peer.kill() }
                let refused = try await run(["config", "set", "return_gate_ms", "0"], at: west[0])
                #expect(refused.ending == .exit(3), "\(refused)")
                let set = try await run(["config", "set", "return_gate_ms", "9000"], at: west[0])
                #expect(set.ending == .exit(0) && set.output.contains("+ return_gate_ms: 9000"), "\(set)")

                let emptied = try #require(try await regions.east.followers().first { $0 !== east })
                try await emptied.kill()
                try emptied.wipe()
                try await emptied.start()
                try await emptied.says("starts again, with the settings of the group")
                try await eventually("the emptied peer runs with the setting") {
                    let shown = try await get("/v1/prodha/configuration", of: emptied, token: Self.fileToken)
                    return try shown.document()["configuration.return_gate_ms"]?.int == 9000
                }

                try await regions.west.start()
                try await eventually("west has the change in its history, and needs a restart") {
                    let history = try await west[0].get("/v1/prodha/history").document()["entries"]?.array ?? []
                    let changed = try await west[0].status()["evidence.files.changed"]
                    return history.contains { $0["about"] == "return_gate_ms is 9000" } && changed == ["return_gate_ms"]
                }
            }
        }

        @Test func aRevokedTokenFailsAlsoOnAPeerWithoutAQuorum() async throws {
            try await withTokens { regions in
                let (east, alone) = (regions.east.peers[0], regions.west.peers[0])
                for peer in regions.west.others(than: alone) { try await peer.kill() }
                let added = try await run(["token", "add", "alice"], at: east)
                let alice = added.output.trimmingCharacters(in: .newlines)
                try #require(added.ending == .exit(0), "\(added)")
                let revoked = try await run(["token", "revoke", "old"], at: east, token: alice)
                try #require(revoked.ending == .exit(0), "\(revoked)")

                for peer in regions.east.peers + [alone] {
                    try await eventually("peer \(peer.id) takes only the new token") {
                        let old = try await get("/v1/prodha/tokens", of: peer, token: Self.fileToken).status
                        return try await (old, get("/v1/prodha/tokens", of: peer, token: alice).status) == (401, 200)
                    }
                }
                let copy = alone.dataDirectory.appending(path: "shared-configuration")
                try await eventually("the peer has stored both changes") {
                    try Data(contentsOf: copy).firstRange(of: Data("token-revoke".utf8)) != nil
                }
                for peer in regions.east.peers + [alone] { try await peer.kill() }
                try await alone.start()
                let status = try await value("the peer answers") {
                    try await get("/v1/prodha/tokens", of: alone, token: Self.fileToken).status
                }
                #expect(status == 401)
            }
        }
    }
}
