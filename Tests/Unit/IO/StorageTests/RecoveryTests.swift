// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import SimulatedDisk
import Testing
import Vocabulary

@testable import Storage

/// A peer rebuilds at start the state that it had when it stopped.
@Suite struct RecoveryTests {
    /// A log, and what a replica makes of it by applying one entry after the other.
    private struct History {
        var log: [Entry] = []
        var state = GroupState()
        var blocks = BlockIndex()
        private var slot: UInt32 = 1

        /// Blocks that fit or not, changes of the region with and without a block to go on from, and others.
        mutating func add(_ random: inout SplitMix64) throws {
            slot += 1
            let (kind, payload): (EntryKind, [UInt8]) =
                // A region that has stopped makes no block.
                switch state.region.activity == .active || state.region.epoch == 0
                    ? Int.random(in: 0..<13, using: &random) : .random(in: 2...7, using: &random)
                {
                case 0: (.noop, [])
                case 1: (.block, try block(startingAt: .random(in: 1...200, using: &random)))
                case 2: (.region, try change(base: block(startingAt: .random(in: 50...150, using: &random)), &random))
                case 3: (.region, try change(base: state.head?.bytes, &random))
                case 4: (.region, try change(base: nil, &random))
                case 7: (.region, try change(base: sibling(), &random))
                case 5 where state.region.activity != .active, 6 where state.region.activity != .active:
                    (.operation, try leftBehind(&random).encoded())
                case 5: (.block, random.bytes(0...40))
                default: (.block, try nextBlock())
                }
            add(kind, payload)
        }

        mutating func add(_ kind: EntryKind, _ payload: [UInt8]) {
            let entry = Entry(index: state.index + 1, term: 1 + state.index / 20, kind: kind, payload: payload)
            log.append(entry)
            if state.apply(entry) == .accepted { blocks.applied(entry, leaving: state.head) }
        }

        private func block(startingAt number: UInt32) throws -> [UInt8] {
            try BlockBuilder(startingAt: number, timestamp: BlockTimestamp(slot: slot), producer: Name(rawValue: 1))
                .build()
        }

        /// A different block at the height of the head.
        private func sibling() throws -> [UInt8] {
            guard let head = state.head?.block else { return try block(startingAt: 100) }
            return try BlockBuilder(
                previous: head.previous, timestamp: BlockTimestamp(slot: slot), producer: Name(rawValue: 1)
            ).build()
        }

        mutating func addBlocks(_ count: Int) throws {
            for _ in 0..<count {
                slot += 1
                add(.block, try nextBlock())
            }
        }

        private func nextBlock() throws -> [UInt8] {
            guard let head = state.head?.block else { return try block(startingAt: 100) }
            return try BlockBuilder(
                previous: head.id, timestamp: BlockTimestamp(slot: slot), producer: Name(rawValue: 1)
            ).build()
        }

        /// Some of these records are refused, because the region has no blocks of its own or is already orphaned.
        private func leftBehind(_ random: inout SplitMix64) throws -> Record {
            let lowest = try BlockHeader(parsingPrefixOf: block(startingAt: .random(in: 50...200, using: &random)))
            let report = superseder(
                lowest.id, activated: Epoch(state.region.epoch.number + .random(in: 0...2, using: &random)))
            return .leftBehind(by: report, orphanedFrom: lowest.number, at: 1)
        }

        func superseder(_ fork: BlockID, activated epoch: Epoch) -> RegionReport {
            RegionReport(
                name: "west", epoch: epoch, activity: .active, activatedEpoch: epoch, isCurrent: true, inherited: fork)
        }

        /// One in three is refused, since it expects another epoch.
        private func change(base: [UInt8]?, _ random: inout SplitMix64) throws -> [UInt8] {
            let epoch = Int.random(in: 0..<3, using: &random) == 0 ? state.region.epoch.next : state.region.epoch
            if base == nil, Bool.random(using: &random) {
                let lowest = try BlockHeader(
                    parsingPrefixOf: block(startingAt: .random(in: 50...200, using: &random)))
                return RegionChange(
                    expects: epoch, epoch: epoch.next, activity: .standby, isPaused: false,
                    superseder: Bool.random(using: &random) ? superseder(lowest.id, activated: epoch.next) : nil,
                    orphanedFrom: lowest.number
                ).encoded()
            }
            return RegionChange(
                expects: epoch, epoch: epoch.next, activity: .active, isPaused: Bool.random(using: &random), base: base
            ).encoded()
        }
    }

    @Test(arguments: 1...UInt64(40 * rounds))
    func stateAndBlocksAreRebuilt(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var history = History()
        var snapshot: Snapshot?
        let committed = Int.random(in: 1...120, using: &random)
        let snapshotIndex = Int.random(in: 0...committed, using: &random)
        for index in 1...committed {
            try history.add(&random)
            if index == snapshotIndex { snapshot = history.state.snapshot() }
        }
        let (state, log) = (history.state, history.log)
        var blocks = history.blocks
        // Uncommitted entries are stored, but do not affect the state.
        for _ in 0..<Int.random(in: 0...5, using: &random) { try history.add(&random) }
        var hardState = HardState()
        (hardState.term, hardState.commit) = (history.log.last?.term ?? 1, LogIndex(committed))
        var writes: [StoreWrite] = [
            .persist(Persist(hardState, history.log)), .flag(FlagRecord(lastRead: true)),
        ]
        if let snapshot {
            let drop = Int.random(in: 0...snapshotIndex, using: &random)
            let term = drop > 0 ? log[drop - 1].term : 0
            writes.append(.keep(snapshot, dropThrough: LogIndex(drop), droppedTerm: term))
            blocks.drop(through: LogIndex(drop))
        }
        let disk = SimulatedDisk(seed: seed)
        try disk.open().write(writes)

        let shape = GroupShape.three
        let settings = Settings(id: shape.id, peers: shape.peers, quorum: shape.quorum)
        let group = try #require(GroupID(bytes: [UInt8](1...16)))
        let found = try Recovery(
            from: try disk.open(), settings: settings, options: .init(newGroupID: group, members: .init([], quorum: 0)),
            randomSeed: seed,
            at: Instant(nanoseconds: 1))
        #expect(found.replica.flags.record == FlagRecord(lastRead: true))
        #expect(found.replica.state == state)
        #expect(found.replica.snapshotIndex == snapshot?.index ?? 0)
        #expect(found.replica.raft.commitIndex == LogIndex(committed))
        #expect(found.replica.raft.lastIndex == LogIndex(history.log.count))
        for number in 0...UInt32(350) {
            let (rebuilt, kept) = (found.replica.blocks.index(ofHeight: number), blocks.index(ofHeight: number))
            #expect(rebuilt == kept, "seed \(seed), height \(number)")
        }
    }

    /// A record marks the orphaned blocks, and the snapshot already includes that record.
    @Test func orphanedBlocksStayForgotten() throws {
        var history = History()
        func change(to activity: RegionActivity) -> [UInt8] {
            let epoch = history.state.region.epoch
            return RegionChange(expects: epoch, epoch: epoch.next, activity: activity, isPaused: false).encoded()
        }
        history.add(.region, change(to: .active))
        try history.addBlocks(1)
        let fork = try #require(history.state.head?.block.id)
        try history.addBlocks(3)
        history.add(.region, change(to: .standby))
        let report = history.superseder(fork, activated: 3)
        history.add(.operation, Record.leftBehind(by: report, orphanedFrom: fork.blockNumber + 1, at: 1).encoded())
        // From here on the region's log goes on where the chain is.
        history.add(.region, change(to: .active))
        #expect(history.blocks.index(ofHeight: fork.blockNumber + 1) == nil)
        var hardState = HardState()
        (hardState.term, hardState.commit) = (1, history.state.index)
        let disk = try Place()
        try disk.open().write([
            .persist(Persist(hardState, history.log)),
            .keep(history.state.snapshot(), dropThrough: 0, droppedTerm: 0),
        ])
        let shape = GroupShape.three
        let found = try Recovery(
            from: try disk.open(), settings: Settings(id: shape.id, peers: shape.peers, quorum: shape.quorum),
            options: .init(
                newGroupID: try #require(GroupID(bytes: [UInt8](1...16))), members: .init([], quorum: 0)),
            randomSeed: 1,
            at: Instant(nanoseconds: 1))
        for height in fork.blockNumber...(fork.blockNumber + 3) {
            #expect(
                found.replica.blocks.index(ofHeight: height) == history.blocks.index(ofHeight: height), "\(height)")
        }
    }

    /// A peer must know its group at start, even if nothing was written since the commit.
    @Test(arguments: [false, true]) func aCommitIsRemembered(isWritten: Bool) throws {
        let disk = try Place()
        let group = try #require(GroupID(bytes: [UInt8](1...16)))
        let settings = GroupSettings(groupID: group, producers: .sole)
        let log = [
            Entry(index: 1, term: 1, kind: .noop, payload: []),
            Entry(index: 2, term: 1, kind: .settings, payload: settings.encoded()),
            Entry(index: 3, term: 1, kind: .noop, payload: []),
        ]
        var hardState = HardState()
        (hardState.term, hardState.commit) = (1, 1)
        do {
            let store = try disk.open()
            try store.write([.persist(Persist(hardState, log))])
            if isWritten { try store.write([.commit(2), .commit(1), .flag(FlagRecord())]) }
        }
        let shape = GroupShape.three
        let found = try Recovery(
            from: try disk.open(), settings: Settings(id: shape.id, peers: shape.peers, quorum: shape.quorum),
            options: .init(newGroupID: group, members: .init([], quorum: 0)), randomSeed: 1, at: Instant(nanoseconds: 1)
        )
        #expect(found.replica.state.groupID == (isWritten ? group : nil))
        #expect(found.replica.raft.commitIndex == (isWritten ? 2 : 1))
    }
}
