// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import ReplicaFixtures

@Suite struct GroupStateTests {
    private final class Group {
        var state = GroupState()

        func apply(_ kind: EntryKind, _ payload: [UInt8] = []) -> Applied {
            state.apply(Entry(index: state.index + 1, term: 3, kind: kind, payload: payload))
        }

        func bootstrap(_ producers: ChainProducers = .sole) throws {
            let id = try #require(GroupID(bytes: Array(1...16)))
            #expect(apply(.settings, GroupSettings(groupID: id, producers: producers).encoded()) == .accepted)
        }

        func change(
            expects: Epoch, epoch: Epoch, _ activity: RegionActivity = .active, isPaused: Bool = false,
            base: [UInt8]? = nil
        ) -> Applied {
            apply(
                .region,
                RegionChange(expects: expects, epoch: epoch, activity: activity, isPaused: isPaused, base: base)
                    .encoded())
        }
    }

    @Test func soleProducersBlocksFollowEachOther() throws {
        let group = Group()
        try group.bootstrap()
        let first = try Chain.block(on: nil, slot: 10)
        #expect(group.apply(.block, first) == .accepted)
        let head = try #require(group.state.head)
        #expect(head.block.number == 100)
        #expect(head.bytes == first)
        #expect(head.index == 2)
        let second = try Chain.block(on: head.block, slot: 11)
        #expect(group.apply(.block, second) == .accepted)
        #expect(group.apply(.block, second) == .refused(.stale))
        #expect(group.apply(.block, first) == .refused(.stale))
        #expect(group.apply(.block, try Chain.block(on: head.block, slot: 12)) == .refused(.conflictsWithHead))
        let third = try Chain.ref(try Chain.block(on: try Chain.ref(second), slot: 12))
        #expect(group.apply(.block, try Chain.block(on: third, slot: 13)) == .refused(.unlinkable))
        #expect(group.apply(.block, Array(first.prefix(50))) == .refused(.malformed))
        #expect(group.state.head?.block == (try Chain.ref(second)))
        #expect(group.state.refused == [4, 5, 6, 7, 8])
    }

    @Test func aRegionContinuesFromTheHeadOfALaterActiveRegion() throws {
        let group = Group()
        try group.bootstrap()
        #expect(group.change(expects: 0, epoch: 3) == .accepted)
        let own = try Chain.block(on: nil, slot: 10)
        #expect(group.apply(.block, own) == .accepted)
        let next = try Chain.ref(try Chain.block(on: try Chain.ref(own), slot: 11))
        let above = try Chain.ref(try Chain.block(on: next, slot: 12))
        func hearing(_ head: BlockRef, activated epoch: Epoch) -> RegionWatch {
            var watch = RegionWatch(others: ["west"])
            let report = RegionReport(
                name: "west", epoch: 9, activity: .standby, activatedEpoch: epoch, isCurrent: true, head: head.id)
            watch.hear(report, from: PeerID(4), at: Instant(nanoseconds: 1))
            return watch
        }
        func goesOn(from head: BlockRef, activated epoch: Epoch) -> RegionWatch.Continuation {
            hearing(head, activated: epoch).continuation(of: group.state)
        }
        #expect(RegionWatch(others: ["west"]).continuation(of: group.state) == .ownHead)
        #expect(goesOn(from: above, activated: 4) == .block(above.id))
        #expect(goesOn(from: try Chain.ref(own), activated: 4) == .ownHead, "the other region has no higher block")
        #expect(goesOn(from: above, activated: 2) == .ownHead)
        #expect(hearing(above, activated: 2).head(above: 100, group.state) == above.id, "the higher block still binds")
        let fork = try Chain.ref(try Chain.block(on: nil, slot: 99))
        #expect(goesOn(from: fork, activated: 4) == .overtaken(by: "west", at: fork.id))
    }

    @Test func aRegionBecomesActiveWithAnEpochAboveAllThatAreKnown() throws {
        let group = Group()
        try group.bootstrap()
        #expect(group.change(expects: 0, epoch: 3, .standby) == .accepted)
        func epoch(heard: Epoch) -> Epoch {
            var watch = RegionWatch(others: ["west"])
            let report = RegionReport(
                name: "west", epoch: heard, activity: .standby, activatedEpoch: 1, isCurrent: true)
            watch.hear(report, from: PeerID(4), at: Instant(nanoseconds: 1))
            return watch.epochOfActivation(group.state.region)
        }
        #expect(RegionWatch().epochOfActivation(group.state.region) == 4)
        #expect(epoch(heard: 2) == 4)
        #expect(epoch(heard: 1_000_001) == 1_000_002)
        // An impossibly large epoch is ignored, because no epoch would be left above it.
        #expect(epoch(heard: Epoch.largest.next) == 4 && epoch(heard: Epoch(.max)) == 4)
        #expect(
            group.change(expects: 3, epoch: Epoch.largest.next, .active) == .refused(.malformed))
    }

    @Test func withSeveralProducersHeightsAndSlotsMustIncrease() throws {
        let group = Group()
        try group.bootstrap(.several)
        let first = try Chain.ref(try Chain.block(on: nil, slot: 10))
        #expect(group.apply(.block, try Chain.block(on: nil, slot: 10)) == .accepted)
        let foreign = try Chain.ref(try Chain.block(on: first, slot: 11))
        #expect(group.apply(.block, try Chain.block(on: foreign, slot: 12)) == .accepted)
        #expect(group.state.head?.block.number == 102)
        let top = try #require(group.state.head?.block)
        #expect(group.apply(.block, try Chain.block(on: top, slot: 12)) == .refused(.unlinkable))
        #expect(group.apply(.block, try Chain.block(on: foreign, slot: 20)) == .refused(.conflictsWithHead))
    }

    @Test func aSoleProducersGroupCanAdmitOthersButNeverGoBack() throws {
        let group = Group()
        try group.bootstrap(.sole)
        let (id, foreign) = (try #require(group.state.groupID), try #require(GroupID(bytes: Array(2...17))))
        for settings in [
            GroupSettings(groupID: foreign, producers: .several),
            GroupSettings(groupID: id, producers: .several, chainID: .zero),
        ] {
            #expect(group.apply(.settings, settings.encoded()) == .refused(.alreadySet))
        }
        #expect(group.apply(.settings, GroupSettings(groupID: id, producers: .several).encoded()) == .accepted)
        #expect(group.apply(.settings, GroupSettings(groupID: id, producers: .sole).encoded()) == .refused(.alreadySet))
        #expect(group.state.producers == .several && group.state.groupID == id)
    }

    @Test func aRegionChangesByCompareAndSet() throws {
        let group = Group()
        #expect(group.change(expects: 0, epoch: 1) == .accepted)
        #expect(group.change(expects: 0, epoch: 2, .standby) == .refused(.epochChanged(1)))
        #expect(group.change(expects: 1, epoch: 1, .standby) == .refused(.epochChanged(1)))
        #expect(group.change(expects: 1, epoch: 2) == .refused(.changesNothing))
        #expect(group.state.region.epoch == 1)
        #expect(group.change(expects: 1, epoch: 1_000_000, .standby) == .accepted)
        #expect(group.state.region.epoch == 1_000_000)
        #expect(group.state.region.activity == .standby)
        #expect(group.change(expects: 1_000_000, epoch: 1_000_001, .activating) == .accepted)
        #expect(group.change(expects: 1_000_001, epoch: 1_000_002, .active, isPaused: true) == .accepted)
        #expect(group.state.region.isPaused)
        #expect(group.apply(.region, [1, 2, 3]) == .refused(.malformed))
    }

    @Test func aBaseBecomesTheHead() throws {
        let group = Group()
        try group.bootstrap()
        let base = try Chain.block(on: nil, slot: 10)
        #expect(group.change(expects: 0, epoch: 1, base: base) == .accepted)
        #expect(group.state.head?.bytes == base)
        #expect(group.state.region.base?.blockNumber == 100)
        #expect(group.change(expects: 1, epoch: 2, base: base) == .refused(.changesNothing))
        #expect(group.change(expects: 1, epoch: 2, base: [1, 2, 3]) == .refused(.malformed))
        #expect(group.state.region.epoch == 1)
        #expect(group.apply(.block, try Chain.block(on: try Chain.ref(base), slot: 11)) == .accepted)
    }

    @Test func noOpsAreAcceptedAndInvalidEntriesAreRefused() throws {
        let group = Group()
        #expect(group.apply(.noop) == .accepted)
        try group.bootstrap()
        let id = try #require(GroupID(bytes: Array(2...17)))
        #expect(
            group.apply(.settings, GroupSettings(groupID: id, producers: .sole).encoded()) == .refused(.alreadySet))
        #expect(group.apply(.settings, [1]) == .refused(.malformed))
        #expect(group.apply(.operation, [1]) == .refused(.malformed))
        #expect(group.apply(EntryKind(rawValue: 200), [1]) == .refused(.unknownKind))
        #expect(group.state.groupID == GroupID(bytes: Array(1...16)))
    }

    @Test func theListOfRefusedEntriesIsBounded() {
        let group = Group()
        for _ in 0..<200 { #expect(group.apply(.block, []) == .refused(.malformed)) }
        #expect(group.state.refused == Array(137...200))
    }

    private func states() throws -> [GroupState] {
        let group = Group()
        var states = [group.state]
        try group.bootstrap()
        states.append(group.state)
        _ = group.change(expects: 0, epoch: 1, base: try Chain.block(on: nil, slot: 10))
        _ = group.apply(.block, [])
        states.append(group.state)
        let head = try #require(group.state.head)
        _ = group.apply(.block, try Chain.block(on: head.block, slot: 11))
        _ = group.change(expects: 1, epoch: 1_000_000, .activating, isPaused: true)
        states.append(group.state)
        return states
    }

    @Test func aSnapshotHoldsTheWholeState() throws {
        for state in try states() { #expect(GroupState(state.snapshot()) == state) }
    }

    @Test func theChainIDCannotChangeOnceSet() throws {
        var state = GroupState()
        let group = try #require(GroupID(bytes: [UInt8](repeating: 3, count: 16)))
        let chain = try #require(Checksum256([UInt8](repeating: 9, count: 32)))
        for (index, id) in [chain, nil].enumerated() {
            let settings = GroupSettings(groupID: group, producers: .several, chainID: id)
            #expect(GroupSettings(encoded: settings.encoded()) == settings)
            #expect(GroupSettings(encoded: settings.encoded() + [0]) == nil)
            let entry = Entry(index: LogIndex(index + 1), term: 1, kind: .settings, payload: settings.encoded())
            #expect(state.apply(entry) == (index == 0 ? .accepted : .refused(.alreadySet)))
        }
        #expect(state.chainID == chain)
        #expect(GroupState(state.snapshot()) == state)
    }

    /// Arbitrary bytes are either decoded or rejected.
    @Test func damagedSnapshotsDoNotTrap() throws {
        var random = SplitMix64(seed: 5)
        for state in try states() {
            let snapshot = state.snapshot()
            for length in snapshot.state.indices {
                let cut = Snapshot(index: 1, term: 1, state: Array(snapshot.state[..<length]))
                #expect(GroupState(cut) == nil)
            }
            var decoded = 0
            for _ in 0..<3000 {
                var damaged = snapshot
                for _ in 0..<Int.random(in: 1...3, using: &random) {
                    let at = Int.random(in: 0..<damaged.state.count, using: &random)
                    damaged.state[at] = UInt8.random(in: 0...255, using: &random)
                }
                // Any snapshot that decodes must encode to the same bytes.
                guard let read = GroupState(damaged) else { continue }
                #expect(read.snapshot() == damaged)
                decoded += 1
            }
            #expect(decoded > 0)
        }
    }

    /// Found by fuzzing: anything but 1 was read as "not paused" and as "no head".
    @Test(arguments: [27, 44]) func aFlagOfASnapshotIsZeroOrOne(at offset: Int) {
        var snapshot = GroupState().snapshot()
        #expect(snapshot.state[offset] == 0 && GroupState(snapshot) != nil)
        snapshot.state[offset] = 2
        #expect(GroupState(snapshot) == nil)
    }

    @Test func damagedEntriesDoNotTrap() throws {
        var random = SplitMix64(seed: 6)
        let base = try Chain.block(on: nil, slot: 10)
        let change = RegionChange(expects: 0, epoch: 1, activity: .active, isPaused: false, base: base)
        let payloads: [(EntryKind, [UInt8])] = [(.region, change.encoded()), (.block, base)]
        for (kind, payload) in payloads {
            for _ in 0..<3000 {
                var damaged = payload
                for _ in 0..<Int.random(in: 1...3, using: &random) {
                    damaged[Int.random(in: 0..<damaged.count, using: &random)] = UInt8.random(
                        in: 0...255, using: &random)
                }
                if Bool.random(using: &random) { damaged.removeLast(Int.random(in: 0...damaged.count, using: &random)) }
                let group = Group()
                _ = group.apply(kind, damaged)
                #expect(group.state.index == 1)
            }
        }
    }

    @Test func blocksFromOutsideAreJudgedByTheHead() throws {
        let group = Group()
        try group.bootstrap()
        var blocks = BlockIndex()
        let first = try Chain.block(on: nil, slot: 10)
        let second = try Chain.block(on: try Chain.ref(first), slot: 11)
        for bytes in [first, second] {
            #expect(group.apply(.block, bytes) == .accepted)
            blocks.append(number: try Chain.ref(bytes).number, index: group.state.index)
        }
        let (one, two) = (try Chain.ref(first), try Chain.ref(second))
        let other = try Chain.ref(try Chain.block(on: one, slot: 12))
        func verdict(_ block: BlockRef) -> BlockVerdict {
            group.state.verdict(number: block.number, id: block.id, blocks: blocks)
        }
        #expect(verdict(other) == .notCommitted, "no block counts while the region's state is unknown")
        #expect(group.change(expects: 0, epoch: 1) == .accepted)
        #expect(verdict(two) == .accept)
        #expect(verdict(other) == .conflictsWithHead)
        #expect(verdict(one) == .compareWithEntry(2))
        #expect(verdict(try Chain.ref(try Chain.block(on: two, slot: 13))) == .notCommitted)
        blocks.drop(through: 2)
        #expect(verdict(one) == .accept)
    }
}
