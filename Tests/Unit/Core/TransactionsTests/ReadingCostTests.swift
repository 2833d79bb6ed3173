// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Transactions

@Suite struct ReadingCostTests {
    private func cost(of text: String, times count: Int, after prefix: String = "") -> ReadingCost {
        ReadingCost(of: Array((prefix + String(repeating: text, count: count)).utf8))
    }

    /// nodeos reads each of these as a value of an array, with or without a comma.
    @Test(arguments: ["1,", "1 ", "1\n", "-1", "{}", "[]", "\"\""])
    func aBodyOfManyValuesExceedsTheLimit(value: String) {
        #expect(cost(of: value, times: 100_000, after: "[").beyondLength > ReadingCost.limit)
        #expect(cost(of: value, times: 10_000, after: "[").beyondLength < ReadingCost.limit)
    }

    @Test func hexIsChargedAsEstimatedAndASignatureAtItsWorst() {
        let hex = cost(of: "ff", times: 500_000)
        #expect(hex.charge == .milliseconds(30) && hex.total == ReadingCost(length: 1_000_000).total)
        let signature = cost(of: "z", times: 4000, after: "SIG_WA_")
        #expect(signature.total < .milliseconds(3) && signature.charge > .milliseconds(20))
    }

    @Test func whatTheLimitAllowsMakesNoBlockOverdue() {
        let longest = cost(of: "z", times: 12_640, after: "SIG_WA_")
        #expect(longest.beyondLength <= ReadingCost.limit && longest.worstTime < TransactionTracker.slowAttempt)
        #expect(cost(of: "z", times: 12_660, after: "SIG_WA_").beyondLength > ReadingCost.limit)
    }
}
