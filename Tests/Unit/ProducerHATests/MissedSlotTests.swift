// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import ProducerHA
import Raft
import Testing

@Suite struct MissedSlotTests {
    /// The missed slots found in these blocks, each given as slot and term, with another entry between them.
    private func missed(_ producers: ChainProducers, _ blocks: (UInt32, Term)..., between: Entry? = nil) throws
        -> [MissedSlots]
    {
        var watch = MissedSlotWatch(producers)
        return try blocks.enumerated().flatMap { at, block in
            let bytes = try Chain.block(on: nil, slot: block.0)
            let entry = Entry(index: LogIndex(at + 1), term: block.1, kind: .block, payload: bytes)
            let before = at == 0 ? nil : between.flatMap { watch.saw($0, nil) }
            return [before, watch.saw(entry, try Chain.ref(bytes))].compactMap { $0 }
        }
    }

    private static let act = OperatorAct(operation: "x", who: "alice", from: "", reason: "", at: 0)

    @Test func slotsBetweenTwoBlocksAreCountedByWhatHappened() throws {
        #expect(try missed(.sole, (10, 1), (11, 1), (12, 2)) == [])
        let quiet = try missed(.sole, (10, 1), (13, 1))
        #expect(quiet.map(\.count) == [2] && quiet.map(\.cause) == [.production] && quiet.map(\.index) == [2])
        #expect(try missed(.sole, (10, 1), (12, 2)).map(\.cause) == [.failover])
        let transfer = Entry(
            index: 9, term: 1, kind: .operation, payload: Record.transfer(to: PeerID(1), Self.act).encoded())
        #expect(try missed(.sole, (10, 1), (12, 2), between: transfer).map(\.cause) == [.transfer])
        // It was for the change of leader before.
        #expect(try missed(.sole, (10, 1), (11, 2), (13, 3), between: nil).map(\.cause) == [.failover])
    }

    @Test func aRegionThatStoppedOnPurposeMissedNothing() throws {
        let change = RegionChange(expects: 1, epoch: 2, activity: .active, isPaused: false)
        let entry = Entry(index: 9, term: 1, kind: .region, payload: change.encoded())
        #expect(try missed(.sole, (10, 1), (500, 1), between: entry) == [])
    }

    @Test func wholeTurnsCountWhileTheScheduleStays() throws {
        var watch = MissedSlotWatch(.several)
        func missed(before slot: UInt32) throws -> UInt32? {
            watch.saw(Entry(index: 1, term: 1, kind: .block), try Chain.ref(Chain.block(on: nil, slot: slot)))?.count
        }
        // The slots 12 to 23, 48 to 59, 84 to 95, and so on.
        watch.ownTurns = [false, true, false]
        #expect(try missed(before: 23) == nil)
        #expect(try missed(before: 48) == nil)
        #expect(try missed(before: 157) == 11 + 24 + 1)
        // The producer is voted out, and in again.
        watch.ownTurns = [false, false, false]
        watch.ownTurns = [false, true, false]
        #expect(try missed(before: 3612) == 10)
    }

    /// A producer has twelve consecutive slots. Slots in other producers' turns are not counted.
    @Test func onlySlotsOfTheOwnTurnCount() throws {
        #expect(try missed(.several, (22, 1), (23, 1), (60, 1)) == [])
        #expect(try missed(.several, (12, 1), (15, 1)).map(\.count) == [2])
        #expect(try missed(.several, (21, 1), (63, 1)).map(\.count) == [5], "two at the end and three at the beginning")
    }
}
