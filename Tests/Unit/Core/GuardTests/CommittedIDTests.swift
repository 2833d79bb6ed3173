// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import Guard
@testable import ReplicaFixtures

/// How the gates classify a block by its height. In most tests a region takes over at block 100 and produces more
/// blocks, and another region then continues without some of them.
@Suite struct CommittedIDTests {
    private final class Log {
        var state = GroupState()
        var ids = CommittedIDs()
        /// The block of each height, as this log has it.
        var made: [UInt32: BlockID] = [:]

        /// Activates the region on a base block of that number, and produces `count` more blocks.
        init(from number: UInt32, making count: Int) throws {
            try change(.standby)
            try change(.active, base: .other(number))
            for _ in 0..<count {
                let head = try #require(state.head?.block)
                try add(.block, try .block(on: head.id, slot: head.slot.slot + 1))
            }
        }

        func change(_ activity: RegionActivity, base: [UInt8]? = nil) throws {
            let epoch = state.region.epoch
            try apply(.init(expects: epoch, epoch: epoch.next, activity: activity, isPaused: false, base: base))
        }

        func supersede(fork: BlockID?) throws {
            let epoch = state.region.epoch
            let by = RegionReport(
                name: "west", epoch: 90, activity: .active, activatedEpoch: 90, isCurrent: true, inherited: fork)
            try apply(
                .init(
                    expects: epoch, epoch: epoch.next, activity: .standby, isPaused: false, superseder: by,
                    orphanedFrom: state.region.orphanedFrom(after: by)))
        }

        /// Stops the region, and then records that another region orphaned it.
        func orphan(fork: BlockID?) throws {
            let by = RegionReport(
                name: "west", epoch: 90, activity: .active, activatedEpoch: 90, isCurrent: true, inherited: fork)
            try change(.standby)
            let record = Record.leftBehind(by: by, orphanedFrom: state.region.orphanedFrom(after: by), at: 1)
            try add(.operation, record.encoded())
        }

        private func apply(_ change: RegionChange) throws { try add(.region, change.encoded()) }

        private func add(_ kind: EntryKind, _ payload: [UInt8]) throws {
            let entry = Entry(index: state.index + 1, term: 1, kind: kind, payload: payload)
            try #require(state.apply(entry) == .accepted)
            if let change = entry.branchChange { ids.follow(change) }
            guard let head = state.head, head.index == entry.index else { return }
            ids.insert(head.block.id)
            made[head.block.number] = head.block.id
        }

        func own(_ number: UInt32) throws -> BlockID { try #require(made[number]) }

        func record(_ id: BlockID, ofAllProducers: Bool = true, shared: SharedBlock? = nil) -> Provenance.Record {
            .of(id, in: ids, state, ofAllProducers: ofAllProducers, shared: shared)
        }
    }

    private func other(_ number: UInt32) throws -> BlockID { try SignedBlock(parsing: [UInt8].other(number)).id }

    /// Counting through the heights between the first two blocks would take minutes.
    @Test func theOldestIDsAreEvictedHoweverFarApartTheyAre() {
        func id(_ number: UInt32) -> BlockID { BlockID(number: number, digest: .zero) }
        var ids = CommittedIDs()
        let heights = [1] + (0...UInt32(CommittedIDs.most)).map { 4_000_000_000 + $0 * 2 }
        for number in heights { ids.insert(id(number)) }
        // The scan of the log adds older blocks late.
        ids.insert(id(7))
        #expect([1, 7, heights[1], heights[2] + 1].allSatisfy { ids[$0] == nil })
        #expect(heights.dropFirst(2).allSatisfy { ids[$0] == id($0) })
    }

    @Test func anActiveRegionReportsTheBlocksInItsLogAsCommitted() throws {
        let log = try Log(from: 100, making: 10)
        for number in UInt32(100)...110 {
            #expect(log.record(try log.own(number)) == .committed)
            #expect(log.record(try other(number == 100 ? 99 : number)) != .aboveTheHead)
        }
        #expect(log.record(try other(111)) == .aboveTheHead)
        #expect(log.record(try other(99)) == .unknown)
    }

    /// - Parameter base: the fork point that the other region reports: a block that both regions have, a different
    ///   block at one of this region's heights, a block far above the head, or none.
    @Test(
        arguments: [
            (105, true, 106), (100, true, 101), (105, false, 101), (195, false, 101), (nil, false, 101),
            (95, false, 95),
        ]
            as [(UInt32?, Bool, UInt32)])
    func blocksAboveAPossibleForkAreOrphaned(base: UInt32?, isShared: Bool, first: UInt32) throws {
        let log = try Log(from: 100, making: 10)
        let id = try base.map { isShared ? try log.own($0) : try other($0) }
        try log.supersede(fork: id)
        for number in UInt32(100)...110 {
            let own = try log.own(number)
            // A fork point above the head does not show that any block is orphaned.
            let orphaned: Provenance.Record = base == 195 ? .maybeOrphaned : .orphaned
            #expect(log.record(own) == (number < first ? .committed : orphaned), "height \(number)")
            // Other blocks at the same heights are not orphaned.
            if number > 100 { #expect(log.record(try other(number)) == .unknown) }
            // With several producers, the chain may have adopted this region's blocks.
            #expect(log.record(own, ofAllProducers: false) == (number < first ? .committed : .unknown))
        }
        // Once a block has left the log, it is unknown whether it was orphaned.
        log.ids.removeAll()
        let isAtBase = base.map { $0 >= 100 && isShared } ?? false
        #expect(log.record(try log.own(108)) == .maybeOrphaned)
        if isAtBase, let id { #expect(log.record(id) == .unknown) }
    }

    @Test func blocksAboveTheReportedForkAreNotOrphanedOnceTheChainHasShownThem() throws {
        let log = try Log(from: 100, making: 10)
        try log.supersede(fork: try log.own(105))
        func records(shared id: BlockID, epoch: Epoch = 90) throws -> [Provenance.Record] {
            try (105...108).map { log.record(try log.own($0), shared: SharedBlock(id, inChainOf: epoch)) }
        }
        #expect(try records(shared: log.own(107)) == [.committed, .committed, .committed, .orphaned])
        let unchanged: [Provenance.Record] = [.committed, .orphaned, .orphaned, .orphaned]
        #expect(try records(shared: log.own(103)) == unchanged)
        #expect(try records(shared: log.own(107), epoch: 80) == unchanged, "the chain of an earlier loss has it")
        #expect(try records(shared: other(107)) == unchanged, "the log has another block there")
    }

    /// An abandoned switch moved this region's base, and the other region continued from a block below that base.
    @Test(arguments: [true, false]) func blocksFromBeforeARolledBackSwitchAreOrphaned(isForkKnown: Bool) throws {
        let log = try Log(from: 90, making: 30)
        try log.change(.standby)
        try log.change(.active)
        try log.supersede(fork: isForkKnown ? try log.own(100) : try other(300))
        for number in UInt32(90)...120 {
            let isOrphaned = number > (isForkKnown ? 100 : 90)
            let orphaned: Provenance.Record = isForkKnown ? .orphaned : .maybeOrphaned
            let own = try log.own(number)
            #expect(log.record(own) == (isOrphaned ? orphaned : .committed), "height \(number)")
        }
        try log.change(.active, base: .other(310))
        for number in [101, 120] as [UInt32] { #expect(log.record(try log.own(number)) == .unknown) }
    }

    @Test(arguments: [RegionActivity.active, .standby], [(150, true), (111, true), (108, true), (150, false)])
    func aNewBaseIsCommittedAndReplacesTheBlocksInDoubt(
        activity: RegionActivity, scenario: (base: UInt32, hadStopped: Bool)
    ) throws {
        let (base, hadStopped) = scenario
        let log = try Log(from: 100, making: 10)
        let fork = try log.own(105)
        try hadStopped ? log.orphan(fork: fork) : log.supersede(fork: fork)
        for number in UInt32(105)...110 {
            let own = try log.own(number)
            #expect(log.record(own) == (number > 105 ? .orphaned : .committed), "height \(number)")
        }
        try log.change(activity, base: .other(base))
        #expect(log.record(try other(base)) == .committed)
        for number in UInt32(101)..<min(base, 111) {
            #expect(log.record(try log.own(number)) == .unknown, "height \(number)")
            #expect(log.record(try other(number)) == .unknown, "height \(number)")
        }
        // The block that was never in doubt stays committed.
        #expect(log.record(try log.own(100)) == .committed)
    }

    /// After a rebase, the fork point is unknown unless the base's parent is in the log.
    @Test func blocksThatMayNotBeAncestorsOfANewBaseAreForgotten() throws {
        func keptHeights(giving base: (Log) throws -> [UInt8]) throws -> [UInt32] {
            let log = try Log(from: 100, making: 10)
            let base = try base(log)
            try log.change(.standby, base: base)
            let given = try SignedBlock(parsing: base).id
            #expect(log.record(given) == .committed)
            let below = UInt32(100)..<min(111, given.blockNumber)
            return try below.filter { log.record(try log.own($0)) != .unknown }
        }
        #expect(try keptHeights { _ in try .other(112) } == [])
        #expect(try keptHeights { _ in try .other(111) } == [])
        #expect(try keptHeights { _ in try .other(110) } == [])
        #expect(try keptHeights { _ in try .other(105) } == [])
        // The base extends the head, replaces the head, replaces an earlier block, or is one of the region's own
        // blocks.
        #expect(try keptHeights { try .block(on: $0.own(110), slot: 400) } == Array(100...110))
        #expect(try keptHeights { try .block(on: $0.own(109), slot: 400) } == Array(100...109))
        #expect(try keptHeights { try .block(on: $0.own(104), slot: 400) } == Array(100...104))
        #expect(try keptHeights { try .block(on: $0.own(104), slot: 105) } == Array(100...104))
    }
}
