// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import Node

@Suite struct StandstillWatchTests {
    @Test func aStandstillIsReportedOnceAMinuteAndWhenItEnds() {
        var watch = StandstillWatch()
        let lines = (0...200).compactMap { second -> (Int64, StandstillWatch.Line)? in
            let isStill = (5..<150).contains(second)
            let line = watch.update(
                isStill: isStill, at: Instant(nanoseconds: Int64(second) * 1_000_000_000, wallAhead: 0))
            return line.map { (Int64(second), $0) }
        }
        #expect(lines.map(\.0) == [15, 75, 135, 150])
        #expect(
            lines.map(\.1) == [
                .continues(.seconds(10)), .continues(.seconds(70)), .continues(.seconds(130)),
                .ended(.seconds(145)),
            ])
    }

    @Test func aShortStandstillIsNotReported() {
        var watch = StandstillWatch()
        for second in 0...100 {
            let line = watch.update(
                isStill: second % 10 != 0, at: Instant(nanoseconds: Int64(second) * 1_000_000_000, wallAhead: 0))
            #expect(line == nil)
        }
    }
}
