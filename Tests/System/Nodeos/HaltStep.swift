// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation

@testable import Harness

/// A step between the signing and the publication of a block, at which a test can suspend prodha.
enum HaltStep: String, CaseIterable {
    case signed, held, proposed, committed, released

    /// Makes the peer stop itself at this step, once its `haltTrigger` exists.
    func environment(for peer: Peer) -> [String: String] { ["PRODHA_HALT_AT": "\(rawValue):\(peer.haltTrigger.path)"] }
}

extension Peer {
    var haltTrigger: URL { directory.appending(path: "halt") }
}

extension GuardedChain {
    /// Returns the leader when its prodha has stopped at its `HaltStep`. On a busy machine, leadership can move before
    /// the step is reached. The trigger then moves with it.
    func haltLeader() async throws -> Machine {
        var armed: Machine?
        return try await value("prodha stands still") {
            if let armed, armed.peer.isStopped { return armed }
            if let old = armed {
                let answer = try await old.peer.get("/v1/prodha/can_produce", within: .seconds(1))
                guard answer.json?["reason"] == "not_leader" else { return nil }
                // This fails if the peer has just taken the trigger, and is about to stop.
                try FileManager.default.removeItem(at: old.peer.haltTrigger)
                armed = nil
            }
            let leader = try await producer()
            try Data().write(to: leader.peer.haltTrigger)
            armed = leader
            return nil
        }
    }
}
