// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

extension Guarded {
    @Suite struct ActivationTests {
        /// Another nodeos may have produced meanwhile, and the log would not show it.
        @Test func aLeaderWithoutNodeosDoesNotActivateAGroupThatHadOne() async throws {
            try await withGuardedChain { chain in
                func anyPeerAnswers(_ route: String, _ body: JSON = [:], with text: String) async throws {
                    try await eventually("\(route) is answered with \(text)") {
                        for machine in chain.machines
                        where try await machine.peer.post("/v1/prodha/region/\(route)", body).text.contains(text) {
                            return true
                        }
                        return false
                    }
                }
                func restartPeers(_ edit: (Machine) throws -> Void) async throws {
                    for machine in chain.machines { _ = try await machine.peer.terminate() }
                    for machine in chain.machines {
                        try edit(machine)
                        try await machine.restart(.prodha)
                    }
                }
                try await anyPeerAnswers("deactivate", with: #""standby""#)
                try await restartPeers { try $0.peer.edit { $0["nodeos"] = nil } }
                for isForced in [false, true] {
                    try await anyPeerAnswers("activate", ["force": .bool(isForced)], with: "has no nodeos")
                }
                try await restartPeers { try $0.configure(dialling: chain.others(than: $0)) }
                try await anyPeerAnswers("activate", with: #""active""#)
                try await chain.advances()
            }
        }
    }
}
