// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard
@testable import ProducerHA
@testable import Slots

@Suite struct SlotWatchTests {
    @Test func aClockIsNotTrustedIfOnlyHalfOfAllAgreeWithIt() {
        let offsets = [[], [0, -5], [0, 0, -5], [-5], [0, -5, -5], [5, 0, 5]]
        let trusted = offsets.map { ClockLead.isNearMedian($0.map { (.seconds($0), .zero) }, within: .seconds(1)) }
        #expect(trusted == [true, true, true, false, false, false])
    }

    /// The ledger knows no schedule at first. That of nodeos gives the group every second turn.
    @Test(arguments: [false, true]) func theScheduleOfANodeosFarBehindTheLogIsIgnored(isBehind: Bool) throws {
        let (own, other) = (Name(rawValue: 1 << 59), Name(rawValue: 2 << 59))
        let rig = try GuardRig(producers: .only([own]))
        let start = try #require(rig.groupState.head?.block.slot.slot)
        var options = rig.facts.replica.options
        options.producers = .several
        let replica = Replica(
            raft: rig.facts.replica.raft, state: rig.groupState, blocks: BlockIndex(), lastSnapshot: 1, options: options
        )
        rig.nodeosStatus.headTime = BlockTimestamp(slot: isBehind ? start - 13 : start)
        let schedule = ActiveSchedule(turns: ProducerSchedule([own, other]), keys: [:])
        _ = rig.value.scheduleWasRead(schedule, at: rig.facts.now)

        var watch = SlotWatch(start: start, replica)
        let turns = (start...start + 120).flatMap {
            watch.tick(replica, rig.value, .init(now: rig.facts.now, slot: $0, otherClocks: [], lastContact: [:]))
        }
        #expect(turns.isEmpty == isBehind)
    }
}
