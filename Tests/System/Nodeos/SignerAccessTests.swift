// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation
import Keys
import Testing

@testable import Harness

extension Guarded {
    /// Other programs on the leader's machine ask the signature gate.
    @Suite struct SignerAccessTests {
        private func ask(_ machine: Machine, path: String, digest: String) async throws -> Int {
            let body = Array("[\"\(digest)\",\"\(Nodeos.developmentKey)\"]".utf8)
            return try await HTTP.call("POST", path, port: machine.signerPort, headers: [], body: body).status
        }

        @Test func onlyNodeosGetsSignaturesAndAStolenSecretIsNoticed() async throws {
            let secret = SigningSecret()
            func configure(_ chain: GuardedChain) throws {
                for machine in chain.machines {
                    let file = machine.peer.directory.appending(path: "secret")
                    try (secret.text + "\n").write(to: file, atomically: true, encoding: .utf8)
                    try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file.path)
                    try machine.peer.edit { $0["nodeos.signer.secret_file"] = .string(file.path) }
                    // The last provider of a key counts.
                    let url = "http://127.0.0.1:\(machine.signerPort)\(secret.path)"
                    try machine.nodeos.configure("signature-provider = \(Nodeos.developmentKey)=KEOSD:\(url)")
                }
            }
            try await withGuardedChain(prepare: configure) { chain in
                try await chain.advances(by: 4)
                let digest = String(repeating: "ab", count: 32)
                for machine in chain.machines {
                    for path in [SigningSecret.route, SigningSecret().path] {
                        #expect(try await ask(machine, path: path, digest: digest) == 403)
                    }
                    #expect(try await machine.status()["signer.refused.wrong_secret"]?.int == 2)
                    #expect(machine.peer.log.contains("without the right secret"))
                }
                var leader = try await chain.producer()
                try await eventually("whoever has the secret gets a signature", within: .seconds(60)) {
                    leader = try await chain.producer()
                    return try await ask(leader, path: secret.path, digest: digest) == 201
                }
                try await eventually("it is logged", within: .seconds(60)) { leader.peer.log.contains(digest) }
                #expect(try await leader.status()["signer.unused"]?.int ?? 0 >= 1)
                try await chain.advances(by: 4)
                for machine in chain.machines {
                    #expect(!machine.peer.log.contains(secret.text) && !machine.nodeos.log.contains(secret.text))
                }
            }
        }
    }
}
