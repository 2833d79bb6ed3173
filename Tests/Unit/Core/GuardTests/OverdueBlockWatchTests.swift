// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import Testing

/// Times are milliseconds since slot 0. With several producers, the group's has the slots 12 to 23, 48 to 59, and so on.
@Suite struct OverdueBlockWatchTests {
    /// The first moment at which the block after `head` is overdue.
    private func alarm(
        after head: UInt32, isSole: Bool = false, schedule: [String]? = ["a", "own", "c"], readyAt: Int64? = 0,
        requestAt: Int64? = nil, wasSigned: Bool = true, isOutstanding: Bool = false,
        blocks: [(at: Int64, bytes: Int)] = [], calls: [(at: Int64, lasting: Int)] = []
    ) throws -> Int64? {
        func instant(_ time: Int64) -> Instant { Instant(nanoseconds: time * 1_000_000) }
        var watch = OverdueBlockWatch(producers: isSole ? .all : .only([try Name("own")]))
        watch.start(at: instant(readyAt ?? 0))
        if readyAt == nil { watch.stop() }
        if let requestAt { watch.sawSigningRequest(wasSigned: wasSigned, at: instant(requestAt)) }
        for block in blocks { watch.sawCommittedBlock(bytes: block.bytes, at: instant(block.at)) }
        for call in calls { watch.sawLongCall(lasting: .milliseconds(call.lasting), at: instant(call.at)) }
        let schedule = try schedule.map { ProducerSchedule(try $0.map { try Name($0) }) }
        return stride(from: readyAt ?? 0, to: 60_000, by: 10).first { time in
            watch.isOverdue(
                after: BlockTimestamp(slot: head), schedule: schedule, isSignatureOutstanding: isOutstanding,
                at: instant(time),
                wallClock: BlockTimestamp.epochUnixMilliseconds + time)
        }
    }

    @Test func aSoleProducerOwesEverySlot() throws {
        #expect(try alarm(after: 4, isSole: true, schedule: nil, requestAt: 2_000) == 2_810)
    }

    @Test func aBlockMayBeAsLateAsATransactionMayKeepNodeosBusy() throws {
        func alarm(_ calls: (at: Int64, lasting: Int)...) throws -> Int64? {
            try self.alarm(after: 20, isSole: true, requestAt: 10_000, calls: calls)
        }
        #expect(try alarm((10_490, 200)) == 10_810)
        #expect(try alarm((10_490, 700), (10_495, 400)) == 11_210)
        #expect(try alarm((5_000, 700)) == 10_810)
    }

    @Test func blocksAboveTheUsualSizeGetMoreTimeForAWhile() throws {
        func alarm(_ blocks: (at: Int64, bytes: Int)...) throws -> Int64? {
            try self.alarm(after: 20, isSole: true, requestAt: 10_000, blocks: blocks)
        }
        #expect(try alarm((10_000, 1 << 20)) == 10_810)
        #expect(try alarm((9_500, 8 << 20), (10_000, 500)) == 11_690)
        #expect(try alarm((5_000, 8 << 20), (10_000, 500)) == 10_810)
    }

    @Test func oneOfSeveralProducersOwesOnlyTheSlotsOfItsTurn() throws {
        #expect(try alarm(after: 4) == 6_310)
        #expect(try alarm(after: 14, requestAt: 7_000) == 7_810)
        #expect(try alarm(after: 23, requestAt: 11_500) == 24_310)
        #expect(try alarm(after: 4, schedule: ["a", "c"]) == nil)
        #expect(try alarm(after: 4, schedule: nil) == nil)
    }

    @Test func aRefusedRequestShowsThatNodeosIsAlive() throws {
        #expect(try alarm(after: 14, requestAt: 7_500, wasSigned: false) == 8_310)
        #expect(try alarm(after: 14, requestAt: 7_500, wasSigned: false, isOutstanding: true) == 8_310)
    }

    @Test func aSignedBlockThatDoesNotArriveIsOverdueLikeAnyOther() throws {
        #expect(try alarm(after: 14, requestAt: 7_300, isOutstanding: true) == 7_810)
        #expect(try alarm(after: 14, requestAt: 7_700, isOutstanding: true) == 8_110)
    }

    @Test(arguments: [true, false]) func nodeosOwesNoSlotFromBeforeItWasReady(isSole: Bool) throws {
        #expect(try alarm(after: 14, isSole: isSole, readyAt: 7_400) == nil)
        #expect(try alarm(after: 14, isSole: isSole, readyAt: nil) == nil)
    }
}
