// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Vocabulary

@Suite struct TimerTests {
    private func at(_ seconds: Int) -> Instant { Instant(nanoseconds: 0) + .seconds(seconds) }

    @Test func aConditionCountsFromItsFirstObservationUntilABreak() {
        var held = HeldSince()
        #expect(!held.hasHeld(for: .zero, at: at(0)))
        held.observe(true, at: at(1))
        held.observe(true, at: at(2))
        #expect(!held.hasHeld(for: .seconds(3), at: at(3)) && held.hasHeld(for: .seconds(3), at: at(4)))
        held.observe(false, at: at(5))
        held.observe(true, at: at(6))
        #expect(held.start == at(6))
    }

    @Test func aConditionCountsAgainInANewTerm() {
        var held = HeldSince()
        for (second, term) in [(1, 7), (2, 7), (3, 8), (4, 8)] as [(Int, Term)] {
            held.observe(true, in: term, at: at(second))
        }
        #expect(held.start == at(3))
    }

    @Test(arguments: [(2, [1, 2, 4, 8, 10, 10]), (4, [1, 4, 10, 10, 10, 10])])
    func aPauseGrowsUpToItsLimitAndBeginsAgainAfterAReset(factor: Int, seconds: [Int]) {
        var pause = RetryPause(first: .seconds(1), longest: .seconds(10), factor: factor)
        let lengths = seconds.map { _ in pause.next() }
        #expect(lengths == seconds.map { .seconds($0) })
        pause.reset()
        #expect(pause.length == .seconds(1))
    }
}
