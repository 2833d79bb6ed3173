// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// A region is orphaned when it has stopped, in a switch or by hand, and another region is then forced to continue
/// without its last blocks. It is not active, so it is never fenced, but it must still record the loss.
@Suite struct LeftBehindTests {
    private typealias Region = InheritedBlockTests.Region

    private func other(_ number: UInt32) throws -> [UInt8] { try InheritedBlockTests.other(number) }

    /// A region that took over at block 90, produced through block 100, and stopped.
    private func stopped(_ activity: RegionActivity = .standby) throws -> Region {
        let region = try Region("east")
        try region.change(.active, base: other(90))
        try region.make(through: 100)
        try region.change(activity)
        return region
    }

    /// The report of a region that was forced active at the given epoch.
    private func forced(from fork: [UInt8]?, activated: Epoch = 50) throws -> RegionReport {
        let west = try Region("west")
        if let fork { try west.change(.active, base: fork) }
        var report = west.report(activated: activated)
        if fork == nil { report.inherited = nil }
        return report
    }

    // MARK: - Where a region may continue

    @Test(arguments: [1, 2, 50] as [Epoch]) func aHigherBlockOfAnotherRegionBindsWhateverItsEpoch(activated: Epoch)
        throws
    {
        var (state, watch) = (try stopped().state, RegionWatch(others: ["west"]))
        let (fork, head) = (BlockID(number: 100, digest: .zero), BlockID(number: 110, digest: .zero))
        var west = RegionReport(
            name: "west", epoch: 51, activity: .standby, activatedEpoch: activated, isCurrent: true, head: head,
            inherited: fork)
        watch.hear(west, from: PeerID(4), at: Instant(nanoseconds: 0))
        #expect(watch.head(above: 109, state) == head && watch.head(above: 110, state) == nil)
        var forced = RegionChange(expects: 3, epoch: 40, activity: .active, isPaused: false)
        (forced.isForced, forced.givenUp) = (true, GivenUpRegion(region: "west"))
        #expect(
            state.apply(Entry(index: state.index + 1, term: 1, kind: .region, payload: forced.encoded())) == .accepted)
        // It has begun at this region's last block, so it may have been rebuilt since.
        #expect(watch.head(above: 109, state) == head)
        west.inherited = BlockID(number: 99, digest: .zero)
        watch.hear(west, from: PeerID(4), at: Instant(nanoseconds: 0))
        #expect(watch.head(above: 109, state) == (activated < 40 ? nil : head))
        state.region.confirmedAt += 1
        #expect(!state.isStartingByItself)
    }

    @Test(arguments: [RegionActivity.active, .standby]) func ofTwoRivalsWithOneEpochAndHeightOnlyTheHigherIDGivesWay(
        activity: RegionActivity
    ) throws {
        var state = try stopped().state
        state.region.activity = activity
        for digit in ["0", "f"] {
            let digest = try #require(Checksum256(hex: String(repeating: digit, count: 64)))
            let west = RegionReport(
                name: "west", epoch: 51, activity: .standby, activatedEpoch: state.region.activatedEpoch,
                isCurrent: true,
                head: BlockID(number: 100, digest: digest), inherited: state.region.inherited)
            var watch = RegionWatch(others: ["west"])
            watch.hear(west, from: PeerID(4), at: Instant(nanoseconds: 0))
            let winners = [watch.activated(after: state), watch.winnerOfTie(with: state)].map { $0?.name }
            #expect(winners == (digit == "0" ? ["west", "west"] : [nil, nil]))
        }
    }

    @Test func aThirdRegionsHigherBlockBindsTheContinuation() throws {
        var watch = RegionWatch(others: ["north", "west"])
        let (lower, higher) = (BlockID(number: 110, digest: .zero), BlockID(number: 120, digest: .zero))
        for (name, epoch, head) in [("west", Epoch(50), lower), ("north", 1, higher)] {
            let report = RegionReport(
                name: name, epoch: 51, activity: .standby, activatedEpoch: epoch, isCurrent: true, head: head)
            watch.hear(report, from: PeerID(4), at: Instant(nanoseconds: 0))
        }
        let state = try stopped().state
        #expect(watch.continuation(of: state) == .block(lower))
        var replica = try Trio().replicas[0]
        (replica.state, replica.regions) = (state, watch)
        func verdict(on base: BlockID, for mode: StartMode) -> BaseVerdict {
            replica.verdict(on: BaseCandidate(base), for: mode, chain: nil, wallClock: 0)
        }
        for base in [lower, BlockID(number: 120, digest: .sha256([1]))] {
            #expect(verdict(on: base, for: .byHand) == .refused(.discardsOtherRegionsBlock(higher)))
        }
        #expect(verdict(on: higher, for: .byHand) == .accepted && verdict(on: lower, for: .forced) == .accepted)
    }

    @Test func aRecordedTakeOverCountsWhenItsRegionIsNoLongerHeard() throws {
        let (east, west) = (try stopped(), try forced(from: other(95)))
        #expect(try east.isLeft(by: west) == .accepted)
        #expect(RegionWatch().continuation(of: east.state) == .overtaken(by: "west", at: try #require(west.head)))
    }

    // MARK: - When a region is orphaned

    @Test func plannedSwitchesOrphanNoRegion() throws {
        let regions = [try Region("east"), try Region("west"), try Region("north")]
        var epoch: Epoch = 1
        var activated: [Epoch] = [0, 0, 0]
        func expectNoOrphanedRegion(_ what: String) {
            for (one, region) in regions.enumerated() {
                for (two, another) in regions.enumerated() where one != two {
                    let report = another.report(activated: activated[two])
                    #expect(!region.state.isOrphaned(by: report), "\(region.name) by \(another.name), \(what)")
                }
            }
        }
        func activates(_ index: Int, base: [UInt8]?) throws {
            epoch = regions.map(\.state.region.epoch).reduce(epoch, max).next
            activated[index] = epoch
            try regions[index].change(.active, base: base, epoch: epoch)
        }
        try activates(0, base: try other(90))
        var (active, number): (Int, UInt32) = (0, 90)
        // Each pair is the next region and the number of blocks produced before the switch. With zero blocks, a
        // returning region already has the last one.
        for (next, made) in [
            (1, 10), (0, 10), (1, 0), (0, 0), (1, 5), (2, 0), (1, 0), (0, 7), (2, 3), (0, 0), (2, 0), (1, 1), (2, 1),
            (0, 4),
        ] as [(Int, UInt32)] {
            number += made
            try regions[active].make(through: number)
            expectNoOrphanedRegion("\(regions[active].name) made \(number)")
            try regions[active].change(.activating)
            expectNoOrphanedRegion("\(regions[active].name) stopped at \(number)")
            let last = regions[active].lastBlock
            try activates(next, base: regions[next].head == regions[active].head ? nil : last)
            expectNoOrphanedRegion("\(regions[next].name) took over at \(number)")
            try regions[active].change(.standby)
            active = next
        }
    }

    @Test(arguments: [RegionActivity.standby, .activating])
    func aStoppedRegionIsOrphanedByOneThatContinuedWithoutItsLastBlock(activity: RegionActivity) throws {
        let region = try stopped(activity)
        // Each pair is the other region's base block and whether it orphans this region.
        for (fork, isLeft) in [
            (try other(80), true), (try other(90), true), (try other(95), true), (try other(100), true),
            (region.lastBlock, false), (try other(101), false), (nil, false),
        ] {
            let number = try fork.map { try Chain.ref($0).number }
            #expect(try region.state.isOrphaned(by: forced(from: fork)) == isLeft, "\(number ?? 0)")
            // An activation that precedes this region's own never orphans it.
            #expect(try !region.state.isOrphaned(by: forced(from: fork, activated: 2)), "\(number ?? 0)")
        }
    }

    @Test func aRegionThatProducedNothingIsNotOrphaned() throws {
        let report = try forced(from: other(80))
        // The region was never active.
        let region = try Region("east")
        #expect(!region.state.isOrphaned(by: report))
        try region.change(.standby, base: other(100))
        #expect(!region.state.isOrphaned(by: report))
        // A stored snapshot may have no inherited block.
        var old = region.state.snapshot()
        old.state.removeLast(8 + 32)
        old.state[old.state.count - 1] = 0
        let state = try #require(GroupState(old))
        #expect(state.region.inherited == nil && !state.isOrphaned(by: report))
        // The region was active, but its head is another region's block.
        try region.change(.active)
        try region.change(.standby)
        #expect(!region.state.isOrphaned(by: report))
        try region.change(.active)
        try region.make(through: 101)
        #expect(!region.state.isOrphaned(by: report), "an active one is superseded")
        try region.change(.standby)
        #expect(region.state.isOrphaned(by: report))
    }

    /// The other region was forced back to this region's last block, but still reports its earlier inherited block.
    @Test func aRegionWithTheSameHeadDoesNotOrphanThisOne() throws {
        let region = try stopped()
        var report = try forced(from: other(95))
        report.head = region.head
        #expect(!region.state.isOrphaned(by: report))
        report.head = try Chain.ref(other(100)).id
        #expect(region.state.isOrphaned(by: report))
    }

    /// An orphaned region knows the fork point. If it is given a block above that point, it did not produce the blocks
    /// in between.
    @Test(arguments: [RegionActivity.active, .standby])
    func aBaseAboveTheForkBecomesTheInheritedBlock(activity: RegionActivity) throws {
        // Each pair is the base block and the expected inherited height.
        for (base, inherited) in [
            (try other(97), 97), (try other(91), 91), (try other(90), 90), (nil, 90), (try other(150), 150),
        ] as [([UInt8]?, UInt32)] {
            // Its own last block would change nothing in a standby region.
            if base == nil, activity == .standby { continue }
            let region = try stopped()
            _ = try region.isLeft(by: forced(from: other(95)))
            try region.change(activity, base: base ?? region.lastBlock)
            #expect(region.inherited == inherited && region.state.region.superseded == nil)
        }
    }

    /// The region was reactivated on its own last block and has produced nothing since.
    @Test(arguments: [true, false]) func blocksOfAnEarlierActivationCanBeOrphaned(isNamed: Bool) throws {
        let region = try stopped()
        try region.change(.active, base: isNamed ? region.lastBlock : nil)
        try region.change(.standby)
        #expect(try region.state.isOrphaned(by: forced(from: other(95))))
    }

    /// The parent of a region's very first block was produced elsewhere.
    @Test func aRegionWithAnEmptyLogInheritsTheParentOfItsFirstBlock() throws {
        let region = try Region("west")
        try region.change(.active)
        let first = try Chain.block(on: Chain.ref(other(98)), slot: 99)
        try region.add(.block, first)
        #expect(region.state.region.inherited == (try Chain.ref(other(98)).id))
        try region.make(through: 105)
        #expect(region.inherited == 98)
        #expect(try stopped().state.isOrphaned(by: region.report(activated: 50)))
    }

    // MARK: - Effects of being orphaned

    @Test func orphaningIsRecordedOncePerActivation() throws {
        let region = try stopped()
        let (first, again) = (try forced(from: other(95)), try forced(from: other(60), activated: 50))
        let epoch = region.state.region.epoch
        #expect(try region.isLeft(by: first) == .accepted)
        #expect(region.state.region.epoch == epoch && region.state.region.activity == .standby)
        let superseded = try #require(region.state.region.superseded)
        #expect(superseded.by == first && superseded.orphanedFrom == 91 && superseded.at == 1234)
        #expect(superseded.head == region.head)
        #expect(
            region.state.history.items.last?.event == .leftBehind(by: "west", epoch: 50, fork: 95)
                && region.state.history.items.last?.at == 1234)
        let items = region.state.history.items.count
        for report in [first, again] { #expect(try region.isLeft(by: report) == .refused(.changesNothing)) }
        #expect(region.state.region.superseded == superseded && region.state.history.items.count == items)
        // Later activations are recorded too. The first height in doubt never rises.
        #expect(try region.isLeft(by: forced(from: other(60), activated: 60)) == .accepted)
        #expect(region.state.region.superseded?.orphanedFrom == 60)
        #expect(try region.isLeft(by: forced(from: other(97), activated: 70)) == .accepted)
        #expect(region.state.region.superseded?.by.activatedEpoch == 70)
        #expect(region.state.region.superseded?.orphanedFrom == 60)
    }

    @Test func anOrphaningRecordThatDoesNotApplyChangesNothing() throws {
        let report = try forced(from: other(95))
        let active = try stopped()
        try active.change(.active)
        let later = try stopped()
        try later.change(.active, epoch: 60)
        try later.change(.standby)
        for region in [try Region("east"), active, later] {
            let before = region.state.region
            #expect(try region.isLeft(by: report) == .refused(.changesNothing))
            #expect(region.state.region == before)
        }
    }

    /// The region keeps its last blocks in the index until it gets a new base.
    @Test(arguments: [RegionActivity.active, .standby])
    func orphanedBlocksAreDroppedWhenTheRegionGetsANewBase(activity: RegionActivity) throws {
        let region = try stopped()
        let report = try forced(from: other(95))
        _ = try region.isLeft(by: report)
        for number in UInt32(90)...100 { #expect(region.has(number), "height \(number)") }
        try region.change(activity, base: other(200))
        #expect(region.state.region.superseded == nil)
        for number in UInt32(91)...100 { #expect(!region.has(number), "height \(number)") }
        #expect(region.has(90) && region.has(200))
        #expect(!region.state.isOrphaned(by: report))
    }

    /// An operator gave the region a block of the public chain, which replaced its blocks above the fork.
    @Test(arguments: [93, 95, 100, 150] as [UInt32]) func aRegionWithANewBaseIsNotOrphanedUntilItProducesAgain(
        number: UInt32
    ) throws {
        let region = try stopped()
        try region.change(.standby, base: other(number))
        #expect(try !region.state.isOrphaned(by: forced(from: other(92))))
        try region.change(.active)
        try region.make(through: number + 3)
        try region.change(.standby)
        #expect(try region.state.isOrphaned(by: forced(from: other(92))))
    }

    @Test func theSnapshotOfAnOrphanedRegionHasOnlyOneEncoding() throws {
        let region = try stopped()
        _ = try region.isLeft(by: forced(from: other(95)))
        let snapshot = region.state.snapshot()
        var random = SplitMix64(seed: 5)
        var decoded = 0
        for _ in 0..<3000 {
            var damaged = snapshot
            damaged.state[.random(in: 0..<damaged.state.count, using: &random)] = .random(in: 0...255, using: &random)
            // Older snapshot versions have a different layout.
            guard damaged.state[0] == snapshot.state[0], let read = GroupState(damaged) else { continue }
            #expect(read.snapshot().state == damaged.state)
            decoded += 1
        }
        #expect(decoded > 0)
    }

    // MARK: - In a group

    @Test func theLeaderRecordsOnceThatTheRegionIsOrphaned() throws {
        let trio = try Trio(otherRegions: ["west"])
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        let first = try Chain.block(on: nil, slot: 10)
        let second = try Chain.block(on: Chain.ref(first), slot: 11)
        for block in [first, second] {
            guard case .committed? = try trio.answer(to: block, at: 0) else {
                Issue.record("the block was not committed")
                return
            }
        }
        let act = OperatorAct(operation: "a", who: "", from: "", reason: "", at: 1)
        let note = OpenSwitch(
            SwitchRecord(id: "s", kind: .planned, from: "east", to: "west", fromExpects: 1, toExpects: 1), act: act)
        for change in [
            .record(.switchBegins(note)),
            .region(RegionChange(expects: 1, epoch: 2, activity: .standby, isPaused: false, switchID: "s")),
        ] as [Change] {
            guard case .applied? = trio.answer(to: change, at: 0) else {
                Issue.record("\(change) was not applied")
                return
            }
        }
        let head = try Chain.ref(second).id
        // The switch is done, and west has every block.
        var report = RegionReport(
            name: "west", epoch: 3, activity: .active, activatedEpoch: 3, isCurrent: true, head: head, inherited: head)
        trio.hear(report, at: 0)
        trio.lead(for: .seconds(1))
        #expect(trio.replicas.allSatisfy { $0.state.region.superseded == nil })
        // West is forced to go on from the block before. A follower that hears it writes nothing.
        (report.epoch, report.activatedEpoch) = (1_000_000, 1_000_000)
        (report.inherited, report.head) = (try Chain.ref(first).id, try Chain.ref(first).id)
        trio.hear(report, at: 1)
        trio.lead(for: .seconds(1))
        #expect(trio.replicas.allSatisfy { $0.state.region.superseded == nil })
        trio.setWallClock(toSlot: 5000)
        trio.hear(report, at: 0)
        trio.lead(for: .milliseconds(300))
        for replica in trio.replicas {
            let region = replica.state.region
            #expect(region.superseded?.by == report && region.superseded?.head == head)
            #expect(region.epoch == 2 && region.openSwitch == note && region.activity == .standby)
            // Nothing follows the record in an idle log, and a restart must not take it back.
            #expect(trio.storedCommits[replica.raft.id.value] == replica.state.index)
            #expect(region.superseded.map { $0.at / 1000 } == BlockTimestamp(slot: 5000).unixMilliseconds / 1000)
        }
        let end = trio.replicas[0].state.index
        trio.hear(report, at: 0)
        trio.lead(for: .seconds(1))
        #expect(trio.replicas[0].state.index == end, "the record was written a second time")
        // The next leader heard it too.
        trio.cut = [0]
        trio.elect(1)
        trio.lead(for: .milliseconds(1500))
        let items = trio.replicas[1].state.history.items.filter {
            if case .leftBehind = $0.event { true } else { false }
        }
        #expect(items.count == 1)
    }

    @Test func theLatestOfSeveralOrphaningRegionsIsReported() throws {
        let region = try stopped()
        var watch = RegionWatch(others: ["west", "north"])
        let west = try forced(from: other(95))
        var north = try forced(from: other(200), activated: 60)
        north.name = "north"
        for report in [west, north] { watch.hear(report, from: PeerID(4), at: Instant(nanoseconds: 1)) }
        // North goes on from blocks above, which may be west's.
        #expect(watch.orphaningRegion(of: region.state)?.name == "west")
        north = try forced(from: other(98), activated: 70)
        north.name = "north"
        watch.hear(north, from: PeerID(7), at: Instant(nanoseconds: 2))
        #expect(watch.orphaningRegion(of: region.state)?.name == "north")
        _ = try region.isLeft(by: north)
        #expect(watch.orphaningRegion(of: region.state) == nil)
    }

    /// The second report comes from a peer that has not applied its region's first block yet.
    @Test func aLaggingPeersReportDoesNotEraseTheInheritedBlock() throws {
        var watch = RegionWatch(others: ["west"])
        let report = try forced(from: other(95))
        var behind = report
        (behind.head, behind.inherited) = (nil, nil)
        for report in [report, behind] { watch.hear(report, from: PeerID(4), at: Instant(nanoseconds: 1)) }
        #expect(watch.heard["west"]?.report.inherited == report.inherited)
        // A report of a new epoch does replace it.
        (behind.epoch, behind.activatedEpoch) = (90, 90)
        watch.hear(behind, from: PeerID(4), at: Instant(nanoseconds: 1))
        #expect(watch.heard["west"]?.report.inherited == nil)
    }
}
