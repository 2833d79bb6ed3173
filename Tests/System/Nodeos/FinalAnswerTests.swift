// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NodeosFaults
import Testing

@testable import Harness

extension Guarded {
    /// Neither an unlisted node nor an error of nodeos makes a final answer about a transaction wrong. The answers are
    /// compared with the blocks of a node outside the group.
    @Suite struct FinalAnswerTests {
        @Test func answersStayTrueWhenErrorsComeBeforeAndAfterTheEffect() async throws {
            let errors = ErrorProxies(oneIn: 2)
            defer { errors.stop() }
            try await withPromises(prepare: errors.insert) { _ in try await errors.allHaveCome() }
        }

        @Test func answersStayTrueWhenAlteredCopiesOfBlocksComeFirst() async throws {
            try await RivalChain.run { chain in
                try await chain.voteOut()
                for alteration in Alteration.allCases.shuffled() {
                    let machine = try #require(chain.machines.randomElement())
                    chain.cutOff(chain.machines)
                    let found = try await chain.sendCopies(alteration, to: machine)
                    try chain.relay.restore()
                    try await machine.findsTransactions(found, despite: alteration)
                }
            }
        }
    }
}
