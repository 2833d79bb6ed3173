// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Testing
import Vocabulary

/// Spells out the released bytes of entries and snapshots. A round trip alone would miss a change to both directions.
@Suite struct ReleasedFormatTests {
    typealias Bytes = [UInt8]

    private func join(_ parts: Bytes...) -> Bytes { parts.flatMap { $0 } }
    private func numbers(_ values: UInt8...) -> Bytes { values.flatMap { [$0, 0, 0, 0, 0, 0, 0, 0] } }
    private func text(_ text: String) -> Bytes { join(numbers(UInt8(text.utf8.count)), Array(text.utf8)) }
    private func id(_ height: UInt8) -> Bytes { join(numbers(32), [0, 0, 0, height], Array(1...28)) }

    private var act: Bytes { join(text("op"), text("alice"), text("here"), text("why"), numbers(9)) }
    private var report: Bytes { join(text("west"), numbers(7), [1], numbers(6), [1], id(51), id(50)) }
    private var openSwitch: Bytes { join(text("s"), [3], text("east"), text("west"), numbers(4, 5), act) }
    private var givenUp: Bytes { join(text("west"), numbers(7), [2], id(51), numbers(3, 200)) }
    private var members: Bytes { join(numbers(1, 4, 1, 2), text("a:1"), text("http://a:2"), text("site"), [1]) }

    @Test func recordsKeepTheirReleasedEncoding() throws {
        let who = OperatorAct(operation: "op", who: "alice", from: "here", reason: "why", at: 9)
        let drill = SwitchRecord(id: "s", kind: .drill, from: "east", to: "west", fromExpects: 4, toExpects: 5)
        let west = try #require(RegionReport(encoded: report))
        #expect(west.epoch == 7 && west.activity == .active && west.head?.blockNumber == 51)
        let records: [(Record, Bytes)] = [
            (.leads(PeerID(2), at: 9), join([1, 1], numbers(2, 9))),
            (.transfer(to: PeerID(2), who), join([1, 2], numbers(2), act)),
            (.transferFailed(operation: "op", why: "late", at: 9), join([1, 3], text("op"), text("late"), numbers(9))),
            (.maintenance(PeerID(2), isOn: true, who), join([1, 4], numbers(2), [1], act)),
            (.confirm(expects: 3, who), join([1, 5], numbers(3), act)),
            (.switchBegins(OpenSwitch(drill, act: who)), join([1, 6], openSwitch)),
            (
                .switchEnds(SwitchEnd(id: "s", isDone: true, summary: "ok", gapMS: 8, at: 9)),
                join([1, 7], text("s"), [1], text("ok"), [1], numbers(8, 9))
            ),
            (.leftBehind(by: west, orphanedFrom: 40, at: 9), join([1, 8], report, numbers(40, 9))),
        ]
        for (record, bytes) in records {
            #expect(record.encoded() == bytes)
            #expect(Record(encoded: bytes) == record)
        }
    }

    @Test func regionChangesKeepTheirReleasedEncoding() throws {
        let common = join(numbers(3, 4), [2, 0, 1], text("block"))
        let newest = join([3], common, [0b111011], act, text("s"), report, numbers(40), givenUp)
        for bytes in [join([1], common), join([2], common, act), newest] {
            let change = try #require(RegionChange(encoded: bytes))
            #expect(change.encoded() == bytes)
            #expect(change.expects == 3 && change.activity == .activating && !change.isPaused)
            #expect(!change.renews && change.isForced == (bytes == newest))
        }
    }

    @Test func memberChangesKeepTheirReleasedEncoding() throws {
        let bytes = join([1], numbers(3), [2], numbers(2), members, numbers(9), [1], act)
        let change = try #require(MemberChange(encoded: bytes))
        #expect(change.encoded() == bytes)
        #expect(change.step == .vote && change.members.isWitness(PeerID(2)))
    }

    @Test func snapshotsKeepTheirReleasedEncoding() throws {
        let events = [
            join([1], numbers(2)), join([2], numbers(2)), join([3], numbers(2)), join([4], numbers(2)),
            join([5, 1, 0], numbers(51)), [6], join([7], openSwitch), join([8], text("west"), numbers(6, 50)),
            join([9], numbers(2), [3]),
        ]
        let history = events.flatMap {
            join(numbers(10, 2, 3), $0, [0b1111], act, numbers(9), [1], text("ok"), numbers(11, 2), givenUp)
        }
        let bytes = join(
            [5], numbers(16), Array(1...16), [1], id(0),  // group, producers, chain
            numbers(8), [1, 1], numbers(0), numbers(1, 12), [0],  // region, refused entries, no head
            [1], act, numbers(1, 2), act, numbers(9), history,  // pause, maintenance, history
            numbers(5, 13, 14), id(30), [0b1111], openSwitch,  // activation, confirmation, base, switch
            report, numbers(40), id(45), numbers(9),  // superseded
            numbers(9), [1], numbers(8), id(29), numbers(15), members)  // drill, inherited block, members
        let state = try #require(GroupState(Snapshot(index: 20, term: 2, state: bytes)))
        #expect(state.snapshot().state == bytes)
        #expect(
            [state.region.activatedEpoch.number, state.region.activatedAt, state.region.confirmedAt] == [5, 13, 14])
        #expect(state.history.items[2].event == .maintenance(PeerID(2), isOn: true))
        #expect(state.history.items[4].event == .region(.active, isPaused: false, base: 50))
    }
}
