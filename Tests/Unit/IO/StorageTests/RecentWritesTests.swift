// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Storage

@Suite struct RecentWritesTests {
    private let start = SuspendingClock.now

    private func writes(_ milliseconds: [Int]) -> RecentWrites {
        milliseconds.reduce(into: RecentWrites()) { $0.add(.milliseconds($1), endedAt: start) }
    }

    @Test func aFewSlowWritesDoNotMakeADiskSlow() {
        let (fast, slow) = (Array(repeating: 1, count: 40), Array(repeating: 900, count: 7))
        #expect(writes(slow).median(at: start) == nil)
        #expect(writes(fast + slow.dropLast()).median(at: start) == .milliseconds(1))
        #expect(writes(fast + slow).median(at: start) == .milliseconds(900))
        #expect(writes(slow + slow + fast.prefix(7)).median(at: start) == .milliseconds(1))
    }

    @Test func aTestWriteIsDueUntilThereIsAMedianAndThenWhenTheStoreIsIdle() {
        #expect(writes(Array(repeating: 1, count: 12)).delayOfTestWrite(at: start) == .zero)
        let enough = writes(Array(repeating: 1, count: 13))
        #expect(enough.delayOfTestWrite(at: start + .seconds(1)) == .seconds(4))
        #expect(enough.delayOfTestWrite(at: start + .seconds(9)) == .zero)
    }

    @Test func oldWritesSayNothing() {
        let slow = writes(Array(repeating: 900, count: 13))
        #expect(slow.median(at: start + .seconds(600)) != nil && slow.median(at: start + .seconds(601)) == nil)
    }
}
