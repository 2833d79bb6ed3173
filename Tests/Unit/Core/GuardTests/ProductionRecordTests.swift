// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Testing

@testable import Guard

@Suite struct ProductionRecordTests {
    private func at(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000) }

    @Test func aFailureOutlastsRestartsAndOtherLeaders() {
        var record = ProductionRecord()
        record.madeNoBlock(in: 7, isProved: true)
        record.stoppedProducing()
        #expect(record.forOthers == LeadingRecord(failedInTerm: 7, expectedLoss: 12) && record.emptySlots == nil)
        var (restarted, overtaken) = (record, record)
        restarted.nodeosEnded()
        overtaken.blockWasCommitted(isOwn: false)
        #expect(Set([restarted, overtaken].map(\.forOthers)) == [LeadingRecord(failedInTerm: 7)])
        record.blockWasCommitted(isOwn: true)
        #expect(record.forOthers == LeadingRecord())
    }

    @Test(
        arguments: [
            ([9], 0), ([9, 0, 0, 9], 9), ([9, 0, 0, 0, 9], 0), ([1, 1, 1], 0), ([9, 4], 4), ([9, 4, 0, 1, 0], 0),
        ] as [([Int], UInt8)])
    func droppedBlocksCountWhenTheyRepeat(turns: [Int], loss: UInt8) {
        var (leader, follower) = (ProductionRecord(), ProductionRecord())
        for dropped in turns {
            leader.turnWasSettled(dropped: dropped, ledIn: 3)
            follower.turnWasSettled(dropped: dropped, ledIn: nil)
            leader.blockWasCommitted(isOwn: true)
        }
        #expect(leader.forOthers.expectedLoss == loss && follower.forOthers == LeadingRecord())
    }

    @Test(arguments: [(250, 0), (-300, 2), (2000, 4), (-60_000, 10)] as [(Int, UInt8)])
    func aClockCountsWhileItStaysOff(milliseconds: Int, loss: UInt8) {
        var record = ProductionRecord()
        let losses = [milliseconds, milliseconds, milliseconds, 0].enumerated().map { second, lead in
            record.sawClock(lead: .milliseconds(lead), at: at(Int64(second)))
            return record.forOthers.expectedLoss
        }
        #expect(losses == [0, 0, loss, 0])
    }

    /// A character is a second: `x` with a late call, `.` with a prompt one.
    @Test(arguments: [
        ("x", true), ("xxxx.", false), ("x.x", true), ("x.xxx.........", true), ("x.x..........", false),
        ("x..........x.", false),
    ])
    func stallsCountWhileTheyLastOrRepeat(calls: String, areGoingOn: Bool) {
        let (now, later) = (at(Int64(calls.count)), at(Int64(calls.count) + 1))
        #expect(stalls(calls).areGoingOn(waitingSince: now, at: now) == areGoingOn)
        #expect(stalls(calls).areGoingOn(waitingSince: now, at: later))
    }

    @Test(arguments: [false, true]) func commonStallsRepeatOnlyIfTheLocalOneHasEnded(hasEnded: Bool) {
        var stalls = StallDetector()
        stalls.note(isStalling: true, doOthersStall: true, at: at(1))
        stalls.note(isStalling: !hasEnded, doOthersStall: false, at: at(2))
        stalls.note(isStalling: true, doOthersStall: true, at: at(3))
        #expect(stalls.tendToBeCommon(at: at(60)) == hasEnded)
    }

    private func stalls(_ calls: String) -> StallDetector {
        var stalls = StallDetector()
        for (second, call) in zip(Int64(1)..., calls) {
            stalls.callEnded(sentAt: at(call == "x" ? second - 1 : second), at: at(second))
        }
        return stalls
    }

    @Test func aWrongClockIsRememberedAfterTheLeadersDeath() throws {
        let rig = try GuardRig()
        let losses = [[-3, -3], [-3, -3], [-3], [0], [-3], [-3]].enumerated().map { step, offsets in
            rig.facts.now = at(Int64(2 * step))
            rig.facts.links = offsets.enumerated().map { .init(to: PeerID($0 + 2), clockOffset: .seconds($1)) }
            rig.value.reviewRecord(rig.facts)
            return rig.value.record.forOthers.expectedLoss
        }
        #expect(losses == [0, 6, 6, 0, 0, 0])
    }

    @Test func aClockAtTheLimitStaysOff() {
        var record = ProductionRecord()
        let losses = [260, 260, 260, 240, 190].enumerated().map { second, lead in
            record.sawClock(lead: .milliseconds(lead), at: at(Int64(second)))
            return record.forOthers.expectedLoss
        }
        #expect(losses == [0, 0, 2, 2, 0])
    }

    @Test func aPassedTestClearsOnlyWhatItCanShow() {
        var (silent, dropping) = (ProductionRecord(), ProductionRecord())
        silent.madeNoBlock(in: 7, isProved: true)
        silent.passedTest()
        for _ in 1...2 { dropping.turnWasSettled(dropped: 5, ledIn: 7) }
        dropping.passedTest()
        #expect(silent.forOthers == LeadingRecord() && dropping.forOthers.failedInTerm == 7)
        dropping.nodeosEnded()
        dropping.passedTest()
        #expect(dropping.forOthers == LeadingRecord())
    }

    @Test func aWholeTurnIsTwelveBlocksInARow() {
        var run = BlockRun()
        run.blockWasCommitted(in: BlockTimestamp(slot: 0), term: 1)
        for slot: UInt32 in 2...24 where slot != 13 { run.blockWasCommitted(in: BlockTimestamp(slot: slot), term: 2) }
        #expect(run.termOfLastWholeTurn == 1)
        run.blockWasCommitted(in: BlockTimestamp(slot: 25), term: 2)
        #expect(run.termOfLastWholeTurn == 2)
    }
}
