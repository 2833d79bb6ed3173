// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Raft

@Suite struct ClockOffsetsTests {
    private let before = Instant(nanoseconds: 1000)

    @Test(arguments: [0, 1] as [Int64]) func aStampFromBeforeAStopIsOld(advance: Int64) {
        var clocks = ClockOffsets()
        let after = Instant(nanoseconds: before.nanoseconds + advance, wallAhead: 60_000_000_000)
        #expect([before, after].map { clocks.note($0) } == [false, true])
        #expect(clocks.corrected(after, since: before) == after + .seconds(60))
        #expect((clocks.corrected(after, since: after) == after) == (advance > 0), "otherwise it is the same stamp")
    }
}
