// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Testing

@testable import Harness

extension Acceptance {
    /// No command repeats a secret that was typed in place of something else.
    @Suite struct MisplacedSecretTests {
        private static let key = Nodeos.developmentWIF
        private static let token = "q8ZrT1xKv0mWn3Yb7cLd9EfAs2HjUp"

        @Test(arguments: [
            [key], [token], ["validate", key], ["validate", "--self", key], ["run", "--config", key],
            ["run", "--self=\(token)"], ["status", "--token", token], ["status", "--config", key, "--output", "json"],
            ["status", "--peer", "http://me:\(token)@127.0.0.1:1"], ["log", "--data-dir", key],
            ["status", "--peer", "\(key):1"],
            ["status", "--peer", "127.0.0.1:1", "--cert", token, "--key", key],
        ])
        func aSecretOnTheCommandLineIsNotEchoed(arguments: [String]) async throws {
            let result = try await TemporaryDirectory.with { try await Program.run(arguments, in: $0) }
            #expect(result.ending != .exit(0) && !result.everything.isEmpty, "\(result)")
            #expect(![Self.key, Self.token].contains { result.everything.contains($0.suffix(12)) }, "\(result)")
        }

        @Test func aTokenGivenInPlaceOfItsFileIsNotEchoed() async throws {
            let result = try await TemporaryDirectory.with {
                try await Program.run(
                    ["status", "--peer", "127.0.0.1:1"], in: $0, environment: ["PRODHA_TOKEN_FILE": Self.token])
            }
            #expect(result.ending == .exit(78) && !result.everything.contains(Self.token), "\(result)")
        }

        @Test func aSecretInAReasonIsMaskedInTheDaemonsLog() async throws {
            try await withEast { _, leader, _ in
                let paused = try await leader.post(
                    "/v1/prodha/region/pause", ["reason": .string("new key \(Self.key)")])
                try #require(paused.status == 200)
                try await leader.says("new key \\*\\*\\*")
                #expect(!leader.log.contains(Self.key))
            }
        }
    }
}
