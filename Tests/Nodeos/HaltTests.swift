// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// The leader's prodha stands still at a step of a block's way from nodeos to the world, and is then killed or goes
    /// on.
    @Suite struct HaltTests {
        enum Step: String, CaseIterable {
            case signed, held, proposed, committed, released
        }

        enum Then: CaseIterable {
            case killed, goesOn
        }

        private func trigger(_ peer: Peer) -> URL { peer.directory.appending(path: "halt") }

        /// On a busy machine, leadership can move before the step is reached. The trigger then moves with it.
        private func haltLeader(_ chain: GuardedChain) async throws -> Machine {
            var armed: Machine?
            return try await value("prodha stands still") {
                if let armed, armed.peer.isStopped { return armed }
                if let old = armed {
                    guard
                        try await old.peer.get("/v1/prodha/can_produce", within: .seconds(1)).json?["reason"]
                            == "not_leader"
                    else { return nil }
                    // This fails if the peer has just taken the trigger, and is about to stop.
                    try FileManager.default.removeItem(at: trigger(old.peer))
                    armed = nil
                }
                let leader = try await chain.producer()
                try Data().write(to: trigger(leader.peer))
                armed = leader
                return nil
            }
        }

        @Test(arguments: Step.allCases, Then.allCases)
        func aBlockIsTheGroupsOrNobodys(_ step: Step, _ then: Then) async throws {
            func environment(_ peer: Peer) -> [String: String] {
                ["PRODHA_HALT_AT": "\(step.rawValue):\(trigger(peer).path)"]
            }
            try await withGuardedChain(environment: environment) { chain in
                for _ in 0..<rounds {
                    let machine = try await haltLeader(chain)
                    try await chain.producer(among: chain.others(than: machine))
                    try await chain.advances(by: 3)
                    switch then {
                    case .killed:
                        try await machine.kill(.prodha)
                        try await machine.restart(.prodha)
                    case .goesOn:
                        machine.send(SIGCONT, to: .prodha)
                    }
                    try await chain.settles()
                }
            }
        }
    }
}
