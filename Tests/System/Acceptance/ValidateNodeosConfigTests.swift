// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// `prodha validate --nodeos-config`: formats and exit codes are those of the other files. The rules are tested in
    /// ConfigurationTests.
    @Suite struct ValidateNodeosConfigTests {
        private static let key = "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV"
        private static let privateKey = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"

        private static func nodeos(signerPort: Int, _ more: String = "") -> String {
            """
            plugin = eosio::chain_api_plugin
            plugin = eosio::producer_api_plugin
            p2p-listen-endpoint = 127.0.0.1:9876
            max-clients = 0
            p2p-max-nodes-per-host = 10000
            producer-name = yourbp
            pause-on-startup = true
            enable-stale-production = true
            signature-provider = \(key)=KEOSD:http://127.0.0.1:\(signerPort)/v1/wallet/sign_digest
            keosd-provider-timeout = 300
            \(more)
            """
        }

        private static func group(_ id: Int) -> String {
            """
            {"self": \(id), "region": "east", "is_active_raft_cluster": true, "leader_election_quorum_size": 2,
             "peers": [{"id": 1, "address": "127.0.0.1:8001"}, {"id": 2, "address": "127.0.0.1:8002"},
                       {"id": 3, "address": "127.0.0.1:8003"}],
             "nodeos": {"http": "http://127.0.0.1:8888", "p2p": {"node": "127.0.0.1:9876", "listen": "0.0.0.0:9877"},
                        "signer": {"public_key": "\(key)", "keosd_url": "http://127.0.0.1:6666"}}}
            """
        }

        private func inFolder(_ body: (URL) async throws -> Void) async throws {
            try await TemporaryDirectory.with { folder in
                let files = [
                    "1.json": Self.group(1), "2.json": Self.group(2), "1.ini": Self.nodeos(signerPort: 10001),
                    "2.ini": Self.nodeos(signerPort: 10002),
                    "bad.ini": Self.nodeos(
                        signerPort: 10001,
                        "p2p-peer-address = seed.example.org:9876\nsignature-provider = \(Self.key)=KEY:\(Self.privateKey)"
                    ),
                ]
                for (name, text) in files {
                    try text.write(to: folder.appending(path: name), atomically: true, encoding: .utf8)
                }
                try await body(folder)
            }
        }

        @Test func findingsArePrintedAsTextOrJSONAndSetTheExitCode() async throws {
            try await inFolder { folder in
                let good = try await Program.run(["validate", "--nodeos-config", "1.ini"], in: folder)
                #expect(good.ending == .exit(0) && good.output == "1.ini: valid\n", "\(good)")
                let bad = try await Program.run(
                    ["validate", "--nodeos-config", "1.ini", "--nodeos-config", "bad.ini"], in: folder)
                #expect(bad.ending == .exit(78), "\(bad)")
                let lines = bad.output.split(separator: "\n")
                #expect(lines.count == 4 && lines.first == "1.ini: valid", "\(bad)")
                #expect(lines.last == "bad.ini: 2 errors, 0 warnings", "\(bad)")
                #expect(lines.dropFirst().first?.hasPrefix("bad.ini:11:1: error: p2p-peer-address: ") == true, "\(bad)")
                #expect(!bad.everything.contains(Self.privateKey.prefix(12)), "\(bad)")

                let json = try await Program.run(["validate", "-o", "json", "--nodeos-config", "bad.ini"], in: folder)
                #expect(json.ending == .exit(78), "\(json)")
                let list = try #require(try JSON(parsing: Array(json.output.utf8)).array, "\(json)")
                #expect(list.map { $0["key"]?.string } == ["p2p-peer-address", "signature-provider"], "\(json)")
                #expect(
                    list.first?["file"]?.string == "bad.ini" && list.first?["severity"]?.string == "error", "\(json)")
            }
        }

        @Test(.enabled(if: geteuid() == 0, "only root can act as another user"))
        func aFileThatOnlyRootCanReadIsAnErrorForTheService() async throws {
            try await inFolder { folder in
                let key = folder.appending(path: "bp.key").path
                try Self.privateKey.write(toFile: key, atomically: true, encoding: .utf8)
                let file = folder.appending(path: "1.json").path
                try Self.group(1).replacing(#""keosd_url": "http://127.0.0.1:6666""#, with: #""key_file": "\#(key)""#)
                    .write(toFile: file, atomically: true, encoding: .utf8)
                for (path, mode) in [(folder.path, 0o755), (file, 0o644), (key, 0o600)] {
                    try #require(chmod(path, mode_t(mode)) == 0)
                }
                func validate(as user: String) async throws -> Finished {
                    try await Program.run(["validate", file, "--user", user], in: folder)
                }
                #expect(try await validate(as: "root").ending == .exit(0))
                let denied = try await validate(as: "nobody")
                #expect(denied.ending == .exit(78) && denied.output.contains("chown nobody:"), "\(denied)")
                try #require(chown(key, try #require(getpwnam("nobody")).pointee.pw_uid, 0) == 0)
                let allowed = try await validate(as: "nobody")
                #expect(allowed.ending == .exit(0), "\(allowed)")
                #expect(try await validate(as: "no-such-user").ending == .exit(64))
            }
        }

        /// The signature gate's port follows from the peer.
        @Test func nodeosConfigsArePairedWithPeerFilesByPosition() async throws {
            try await inFolder { folder in
                func validate(_ words: String...) async throws -> Finished {
                    try await Program.run(["validate"] + words, in: folder)
                }
                let fitting = try await validate(
                    "1.json", "2.json", "--nodeos-config", "1.ini", "--nodeos-config", "2.ini")
                #expect(fitting.ending == .exit(0), "\(fitting)")
                let swapped = try await validate(
                    "1.json", "2.json", "--nodeos-config", "2.ini", "--nodeos-config", "1.ini")
                #expect(swapped.ending == .exit(78), "\(swapped)")
                #expect(swapped.output.contains("1.ini:9:1: error: signature-provider"), "\(swapped)")
                #expect(swapped.output.contains("2.ini:9:1: error: signature-provider"), "\(swapped)")
                let sole = try await validate("1.json", "--nodeos-config", "1.ini", "--nodeos-config", "2.ini")
                #expect(sole.ending == .exit(78) && sole.output.contains("1.ini: valid\n"), "\(sole)")
                // It is ambiguous which of the two peer files the configuration belongs to.
                let unclear = try await validate("1.json", "2.json", "--nodeos-config", "1.ini")
                #expect(unclear.ending == .exit(64) && unclear.output.isEmpty, "\(unclear)")
                let live = try await validate("--live", "--nodeos-config", "1.ini")
                #expect(live.ending == .exit(64), "\(live)")
            }
        }
    }
}
