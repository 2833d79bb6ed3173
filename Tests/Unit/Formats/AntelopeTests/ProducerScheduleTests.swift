// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing

@Suite struct ProducerScheduleTests {
    private static let room: Int64 = 4_000

    /// In milliseconds since 1970, `time` after the first slot of a round of three.
    private func wait(_ names: [String], own: Set<String>, at time: Int64) throws -> Int64? {
        let round = Int64(ProducerSchedule.turn) * 500 * 3 * 1_000_000
        return ProducerSchedule(try names.map { try Name($0) }).wait(
            of: { own.contains("\($0)") }, at: BlockTimestamp.epochUnixMilliseconds + round + time, room: Self.room)
    }

    @Test func aPlannedChangeWaitsUntilTheTurnIsOver() throws {
        let names = ["a", "b", "c"]
        // Turns of six seconds: a from 0, b from 6 s, c from 12 s. A turn's blocks are made half a second before.
        #expect(try wait(names, own: ["b"], at: 0) == 0)
        #expect(try wait(names, own: ["b"], at: 1_500) == 0)
        #expect(try wait(names, own: ["b"], at: 1_501) == 11_800 - 1_501)
        #expect(try wait(names, own: ["b"], at: 6_000) == 5_800)
        #expect(try wait(names, own: ["b"], at: 11_800) == 0)
        #expect(try wait(names, own: ["a"], at: 17_000) == 6_800)
        // Two turns of ours in a row, over the end of the round.
        #expect(try wait(names, own: ["a", "c"], at: 12_000) == 11_800)
    }

    @Test func aGroupWithAllTurnsHasNoTurnToWaitFor() throws {
        #expect(try wait(["a"], own: ["a"], at: 0) == nil)
        #expect(try wait(["a", "b"], own: ["a", "b"], at: 0) == nil)
        #expect(try wait(["a", "b", "c"], own: [], at: 0) == 0)
    }
}
