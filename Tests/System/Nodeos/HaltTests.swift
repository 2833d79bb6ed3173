// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

@testable import Harness

extension Guarded {
    /// The leader's prodha is suspended at each step between signing and publishing a block, and is then killed or
    /// resumed.
    @Suite struct HaltTests {
        enum Then: CaseIterable {
            case killed, goesOn
        }

        @Test(arguments: HaltStep.allCases, Then.allCases)
        func aLeaderHaltedAtAnyStepOfABlockCausesNoFork(_ step: HaltStep, _ then: Then) async throws {
            try await withGuardedChain(environment: step.environment) { chain in
                for _ in 0..<rounds {
                    let machine = try await chain.haltLeader()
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
