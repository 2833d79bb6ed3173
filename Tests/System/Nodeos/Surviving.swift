// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

@testable import Harness

// The steps of `prodha survive`, one by one, so that a test can act between them.

extension GroupSettings {
    /// The lease is long enough for the leader to sign a block after it is cut off.
    static let longLease = GroupSettings(keys: [
        "leadership_expiry_ms": 1400, "election_timeout_lower_bound_ms": 1000,
        "election_timeout_upper_bound_ms": 2000,
    ])

}

extension Peer {
    func survive() async throws {
        try await eventually("the peer goes on alone") {
            try await self.post("/v1/prodha/survive", ["id": .int(self.id)]).status == 200
        }
        try await eventually("the survivor leads") { try await self.leaderID() == self.id }
    }
}

extension GuardedChain {
    func activate(at peer: Peer) async throws {
        try await eventually("the region is activated", within: .seconds(60)) {
            let arguments = ["activate", "--force", "--yes", "--config", peer.configurationFile.path]
            return try await Program.run(arguments, in: peer.directory, within: .seconds(60)).ending == .exit(0)
        }
        try await advances()
    }

}
