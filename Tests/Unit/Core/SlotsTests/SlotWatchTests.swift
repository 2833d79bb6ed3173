// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard
@testable import ReplicaFixtures
@testable import ReplicatedState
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
        let (replica, now) = (try Replica.active(at: .other(100), producers: .several), Instant(nanoseconds: 0))
        let start = try #require(replica.state.head?.block.slot.slot)
        var nodeosGuard = NodeosGuard(
            .init(producers: .only([own]), signingKeys: [], finalizer: nil),
            .init(replica, links: [], latestVotes: LatestVotes(), now: now, wallClock: 0))
        nodeosGuard.control.status = NodeosStatus(condition: .well)
        nodeosGuard.control.status.headTime = BlockTimestamp(slot: isBehind ? start - 13 : start)
        _ = nodeosGuard.scheduleWasRead(ActiveSchedule(turns: ProducerSchedule([own, other]), keys: [:]), at: now)

        var watch = SlotWatch(start: start, replica)
        let turns = (start...start + 120).flatMap {
            watch.tick(replica, nodeosGuard, .init(now: now, slot: $0, otherClocks: [], lastContact: [:]))
        }
        #expect(turns.isEmpty == isBehind)
    }
}
