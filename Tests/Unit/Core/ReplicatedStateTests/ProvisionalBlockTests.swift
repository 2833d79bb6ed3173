// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// Peer 0 has committed `head`, and has appended `last` without learning whether it is committed.
private struct CutOffLeader {
    let trio: Trio
    let head: BlockRef
    let last: BlockRef
    let lastBytes: [UInt8]

    /// - Parameter isFrozen: it is not cut off, but nothing has been delivered since it appended `last`.
    init(otherRegions: [String] = [], snapshotDistance: UInt64? = nil, isFrozen: Bool = false) throws {
        trio = try Trio(otherRegions: otherRegions, returnGate: .seconds(10), snapshotDistance: snapshotDistance)
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        trio.setWallClock(toSlot: 5000)
        for name in otherRegions {
            var report = Self.standby
            report.name = name
            trio.hear(report, at: 0)
        }
        let first = try Chain.block(on: nil, slot: 5000)
        head = try Chain.ref(first)
        _ = try trio.answer(to: first, at: 0)
        trio.lead(for: .milliseconds(200))
        if !isFrozen { trio.cut = [1, 2] }
        lastBytes = try Chain.block(on: head, slot: 5001)
        last = try Chain.ref(lastBytes)
        _ = try trio.commit(lastBytes, at: 0)
        if !isFrozen { trio.deliver() }
    }

    static let standby = RegionReport(name: "west", epoch: 1, activity: .standby, activatedEpoch: 0, isCurrent: true)
    static let act = OperatorAct(operation: "act", who: "somebody", from: "here", reason: "", at: 1000)

    var state: GroupState { trio.replicas[0].state }

    func west(from base: BlockRef) -> RegionReport {
        RegionReport(
            name: "west", epoch: 1_000_000, activity: .active, activatedEpoch: 1_000_000, isCurrent: true,
            inherited: base.id)
    }

    func pass(_ time: Duration) {
        trio.now = trio.now + time
        trio.step(0, .tick)
    }

    /// The leader keeps its term.
    func freezeWithoutResigning() {
        trio.now = trio.now + .seconds(11)
        // A report makes it notice its absence, and is no step.
        _ = trio.replicas[0].hear(Self.standby, from: PeerID(4), age: .seconds(11), at: trio.now)
        (trio.replicas[0].mustResign, trio.replicas[0].currentAt) = (false, trio.now)
    }

    func survive() {
        pass(.seconds(60))
        trio.perform(trio.replicas[0].survive(Self.act, at: trio.now), 0)
        trio.elect(0)
        trio.lead(for: .seconds(2))
    }

    /// The quorum is back, and commits `last`.
    func regainQuorum(after time: Duration = .seconds(60), without cut: Set<Int> = []) {
        pass(time)
        trio.cut = cut
        trio.elect(0)
        trio.lead(for: .seconds(2))
    }

    /// Starts a peer again from its last snapshot.
    func restart(_ id: Int, hasReturnGate: Bool = true) throws {
        let old = trio.replicas[id]
        let state = try #require(trio.kept[id].flatMap { GroupState($0) })
        var hardState = old.raft.hardState
        hardState.commit = state.index
        let log = RecoveredLog(
            hardState: hardState, baseIndex: state.index, baseTerm: state.term, terms: [], lastIndex: state.index,
            applied: state.index, tail: [], members: nil)
        var options = old.options
        if !hasReturnGate { options.returnGate = nil }
        trio.replicas[id] = Replica(
            raft: RaftCore(settings: old.raft.settings, recovered: log, randomSeed: 7, at: trio.now), state: state,
            blocks: BlockIndex(), lastSnapshot: state.index, options: options)
        trio.step(id, .tick)
    }

    func isProvisional(at id: Int) -> Bool {
        let (replica, state) = (trio.replicas[id], trio.replicas[id].state)
        return state.head?.block == head && state.provisional?.block == last
            && state.lastShownIndex + 1 == state.provisional?.index && !replica.hasCommitted(height: last.number)
            && !trio.published[id].contains(last.id)
    }

    func change(_ activity: RegionActivity, base: [UInt8]? = nil, isForced: Bool = false) throws {
        let epoch = state.region.epoch
        let change = RegionChange(
            expects: epoch, epoch: epoch.next, activity: activity, isPaused: false, base: base, isForced: isForced)
        guard case .applied? = trio.answer(to: .region(change), at: 0) else { throw Trio.NotCommitted() }
    }
}

@Suite struct ProvisionalBlockTests {
    @Test func aSurvivorsUncommittedBlockIsNotItsHeadEvenInASnapshot() throws {
        let group = try CutOffLeader()
        group.survive()
        #expect(group.state.head?.block == group.head && group.state.provisional?.block == group.last)
        #expect(GroupState(group.state.snapshot()) == group.state)
        #expect(try group.trio.answer(to: group.lastBytes, at: 0) == .refused(.init(.regionStandby)))
        _ = group.trio.change(0, activity: .standby, isPaused: true)
        _ = group.trio.change(0, expects: 77)
        #expect(group.state.head?.block == group.head && group.state.provisional?.block == group.last)
        #expect(!group.trio.published[0].contains(group.last.id))
    }

    @Test func anOpenSwitchCannotTakeASurvivalForItsOwnStop() throws {
        let group = try CutOffLeader()
        let epoch = group.state.region.epoch
        let record = SwitchRecord(id: "s", kind: .planned, from: "east", to: "west", fromExpects: epoch, toExpects: 1)
        group.trio.replicas[0].state.region.openSwitch = OpenSwitch(record, act: CutOffLeader.act)
        group.survive()
        #expect(group.state.region.activity == .standby && group.state.region.epoch == epoch.next.next)
    }

    @Test(arguments: [RegionActivity.active, .standby]) func everyRebaseIsBlindAndConfirmsNothing(
        activity: RegionActivity
    ) throws {
        let group = try CutOffLeader()
        var state = group.state
        state.region.activity = activity
        var change = RegionChange(
            expects: state.region.epoch, epoch: state.region.epoch.next, activity: activity, isPaused: false,
            renews: true)
        change.rebase(onto: group.lastBytes)
        #expect(
            state.apply(Entry(index: state.index + 1, term: state.term, kind: .region, payload: change.encoded()))
                == .accepted)
        #expect(change.branchChange.isBlind && state.region.confirmedAt == group.state.region.confirmedAt)
    }

    @Test func aSecondSurvivalKeepsTheProvisionalBlock() throws {
        let group = try CutOffLeader()
        group.survive()
        let successor = try #require(group.state.groupID?.successor(by: PeerID(1), at: 5000))
        _ = group.trio.replicas[0].supersede(by: successor)
        group.survive()
        #expect(group.state.groupID?.supersedes(successor) == true)
        #expect(group.state.head?.block == group.head && group.state.provisional?.block == group.last)
    }

    @Test func anActivationWithoutABaseContinuesFromTheProvisionalBlock() throws {
        let group = try CutOffLeader()
        group.survive()
        try group.change(.active)
        #expect(group.state.head?.block == group.last && group.state.provisional == nil)
        #expect(group.trio.published[0] == [group.head.id, group.last.id])
        let rival = try Chain.block(on: group.head, slot: 5002)
        #expect(try group.trio.answer(to: rival, at: 0) == .refused(.conflictsWithHead))
    }

    @Test func anotherBaseDiscardsTheProvisionalBlock() throws {
        let group = try CutOffLeader()
        group.survive()
        let published = try Chain.block(on: group.head, slot: 5004)
        try group.change(.active, base: published)
        #expect(group.state.head?.bytes == published && group.state.provisional == nil)
        #expect(!group.trio.published[0].contains(group.last.id))
        #expect(group.state.snapshot().state.first == 5)
    }

    @Test(arguments: [false, true]) func aPeerWithoutTheDoubtDerivesTheSameStateFromTheActivation(hasBase: Bool) throws
    {
        let group = try CutOffLeader()
        group.survive()
        var (new, old) = (group.state, group.state.settled)
        #expect(new.snapshot().state.first == 7 && old.snapshot().state.first == 5 && old.head?.block == group.last)
        let change = RegionChange(
            expects: new.region.epoch, epoch: 9, activity: .active, isPaused: false,
            base: hasBase ? group.lastBytes : nil)
        let entry = Entry(index: new.index + 1, term: new.term, kind: .region, payload: change.encoded())
        let outcomes = [new.apply(entry), old.apply(entry)]
        #expect(outcomes == [.accepted, .accepted] && new == old)
    }

    @Test func theBaseNeverLeavesRoomForARivalOfTheProvisionalBlock() throws {
        let group = try CutOffLeader()
        group.survive()
        let provisional = try #require(group.state.provisional)
        let rival = try Chain.ref(Chain.block(on: group.head, slot: 5004))
        let above = try Chain.ref(Chain.block(on: rival, slot: 5005))
        func base(_ end: BlockID, outside: Bool = false, atRest: Bool = true, slot: UInt32 = 6000) -> BaseVerdict {
            let wall = BlockTimestamp(slot: slot).unixMilliseconds
            return group.trio.replicas[0].verdict(
                on: .init(end, isFromOutside: outside, isAtRest: atRest), for: .forced, chain: nil, wallClock: wall)
        }
        for end in [group.head, group.last] {
            #expect(base(end.id) == .provisional(provisional))
            #expect(base(end.id, atRest: false) == .notYet)
        }
        #expect(base(above.id, atRest: false) == .accepted)
        #expect(base(above.id, slot: 5000) == .notYet)
        #expect(base(rival.id, outside: true) == .accepted)
        #expect(base(rival.id) == .refused(.rivalsProvisionalBlock(height: group.last.number)))
        #expect(
            base(group.head.previous, outside: true) == .refused(.rivalsProvisionalBlock(height: group.last.number)))
    }

    @Test func noOtherRegionIsActivatedWhileASurvivorsLastBlockIsOpen() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        group.survive()
        func report() -> RegionReport? { group.trio.replicas[0].regionReport(named: "east", at: group.trio.now) }
        group.trio.hear(CutOffLeader.standby, at: 0)
        #expect(report()?.head == group.head.id && report()?.isCurrent == false)
        // A forced switch needs no report. The new region does, at its next election.
        group.trio.hear(group.west(from: group.head), at: 0)
        #expect(report()?.head == group.head.id && report()?.isCurrent == true)
        #expect(group.state.region.superseded != nil)
    }

    // MARK: - A region that returns

    @Test(arguments: [false, true]) func aLeftOverBlockIsNeverReleasedAfterAForcedSwitch(hearsFirst: Bool) throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        let trio = group.trio
        if hearsFirst { trio.hear(group.west(from: group.head), at: 0) }
        group.regainQuorum()
        if !hearsFirst {
            #expect((0..<3).allSatisfy(group.isProvisional))
            #expect(try trio.answer(to: group.lastBytes, at: 0) == .refused(.init(.regionUnconfirmed)))
            trio.hear(group.west(from: group.head), at: 0)
            trio.lead(for: .milliseconds(200))
        }
        for (id, replica) in trio.replicas.enumerated() {
            #expect(replica.state.region.superseded?.head == group.last.id && replica.state == group.state)
            #expect(trio.published[id] == [group.head.id])
            #expect(
                replica.mayHaveOrphaned(height: group.last.number)
                    && !replica.mayHaveOrphaned(height: group.head.number))
        }
        #expect(try trio.answer(to: group.lastBytes, at: 0) == .refused(.init(.regionStandby)))
    }

    @Test func ofTwoRegionsThatStartedActiveTheHigherOneWasActiveLast() throws {
        let group = try CutOffLeader(otherRegions: ["north", "west"], isFrozen: true)
        try group.change(.standby)
        let next = try Chain.ref(Chain.block(on: group.last, slot: 5002))
        let end = try Chain.ref(Chain.block(on: next, slot: 5003))
        for (name, head) in [("north", next.id), ("west", end.id)] {
            group.trio.hear(
                RegionReport(name: name, epoch: 2, activity: .standby, activatedEpoch: 1, isCurrent: true, head: head),
                at: 0)
        }
        #expect(group.trio.replicas[0].regions.continuation(of: group.state) == .block(end.id))
    }

    @Test(arguments: [false, true]) func anAbsentLeaderLeavesItsUncommittedBlockToTheNextTerm(keptRunning: Bool) throws
    {
        let group = try CutOffLeader(otherRegions: ["west"], isFrozen: true)
        let trio = group.trio
        trio.now = trio.now + .seconds(11)
        if keptRunning { trio.replicas[0].steppedAt = trio.now }
        trio.deliver()
        #expect(trio.replicas[0].raft.role != .leader && group.state.lastBlock?.block == group.head)
        group.regainQuorum(after: .zero)
        #expect((0..<3).allSatisfy(group.isProvisional))
    }

    @Test(arguments: [false, true]) func aNewRegionGivesWayToOneThatStoppedAboveItsBase(isAbove: Bool) throws {
        let trio = try Trio(awaitsBootstrap: true, otherRegions: ["west"], returnGate: .seconds(10))
        trio.elect(0)
        let base = try Chain.block(on: nil, slot: 1)
        trio.bootstrap(0, .init(chainID: .zero, base: base))
        trio.lead(for: .seconds(2))
        let last = try Chain.ref(isAbove ? Chain.block(on: Chain.ref(base), slot: 2) : base).id
        trio.hear(
            RegionReport(name: "west", epoch: 2, activity: .standby, activatedEpoch: 1, isCurrent: true, head: last),
            at: 0)
        let leader = trio.replicas[0]
        #expect(leader.obstacle(at: trio.now) == (isAbove ? .regionStandby : nil))
        #expect(leader.regions.continuation(of: leader.state) == (isAbove ? .block(last) : .ownHead))
    }

    @Test func aFrozenRegionDoesNotShowTheBlockWhoseAnswersWaitedForIt() throws {
        let group = try CutOffLeader(otherRegions: ["west"], isFrozen: true)
        let trio = group.trio
        let ticket = try trio.commit(group.lastBytes, at: 0)
        group.freezeWithoutResigning()
        trio.deliver()
        #expect(trio.replicas[0].raft.role == .leader && (0..<3).allSatisfy(group.isProvisional))
        #expect(trio.answers[ticket] == .refused(.leadershipLost))
        trio.hear(CutOffLeader.standby, at: 0, age: .seconds(11))
        #expect(group.isProvisional(at: 0) && trio.replicas[0].isRegionUnconfirmed)
        trio.hear(CutOffLeader.standby, at: 0)
        #expect(trio.published[0].last == group.last.id && !trio.replicas[0].isRegionUnconfirmed)
    }

    @Test func aPeerThatStartsAfterAFreezeDoesNotShowThatBlockEither() throws {
        let group = try CutOffLeader(otherRegions: ["west"], snapshotDistance: 1, isFrozen: true)
        let (trio, term) = (group.trio, group.trio.replicas[0].raft.term)
        group.freezeWithoutResigning()
        trio.cut = [2]
        trio.deliver()
        try group.restart(2)
        trio.cut = []
        trio.lead(for: .seconds(2))
        #expect(trio.replicas[2].raft.term == term && group.isProvisional(at: 2))
    }

    @Test func aLeaderThatFreezesBeforeItsFirstCommitAsksAgain() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        let trio = group.trio
        group.pass(.seconds(60))
        trio.cut = []
        while trio.replicas[0].raft.role != .leader {
            group.pass(.milliseconds(500))
            trio.deliver { trio.replicas[0].raft.role == .leader }
        }
        trio.perform(trio.replicas[0].hear(CutOffLeader.standby, from: PeerID(4), at: trio.now), 0)
        trio.now = trio.now + .seconds(60)
        trio.deliver()
        #expect(group.isProvisional(at: 0) && trio.replicas[0].isRegionUnconfirmed)
    }

    @Test(arguments: [false, true]) func onlyForceActivatesARegionWhoseLateBlockHasNoProof(hasSurvivor: Bool) throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        group.regainQuorum()
        try group.change(.standby)
        var report = CutOffLeader.standby
        if hasSurvivor { report.survivedAt = BlockTimestamp(slot: 5010).unixMilliseconds }
        group.trio.hear(report, at: 0)
        let objection = group.trio.replicas[0].regions.objection(toActivating: group.state, at: group.trio.now)
        #expect(objection == (hasSurvivor ? .hasLateBlock : nil))
        #expect(group.trio.published[0].contains(group.last.id) == !hasSurvivor)
    }

    @Test func aFollowerReleasesTheBlocksBeforeAPlannedHandOver() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        let trio = group.trio
        group.regainQuorum()
        trio.hear(CutOffLeader.standby, at: 0)
        let record = SwitchRecord(id: "s", kind: .planned, from: "east", to: "west", fromExpects: 1, toExpects: 1)
        _ = trio.answer(to: .record(.switchBegins(OpenSwitch(record, act: CutOffLeader.act))), at: 0)
        for (epoch, activity) in [(Epoch(1), RegionActivity.standby), (2, .activating)] {
            #expect(group.isProvisional(at: 1))
            let change = RegionChange(
                expects: epoch, epoch: epoch.next, activity: activity, isPaused: false, switchID: record.id)
            _ = trio.answer(to: .region(change), at: 0)
            trio.lead(for: .milliseconds(200))
        }
        #expect(trio.published[1] == [group.head.id, group.last.id])
    }

    @Test(arguments: [false, true]) func aSecondTakeOverFromAHigherBlockProvesNothing(hasStopped: Bool) throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        let trio = group.trio
        group.regainQuorum()
        if hasStopped { try group.change(.standby) }
        let rival = try Chain.ref(Chain.block(on: group.head, slot: 5004))
        let above = try Chain.ref(Chain.block(on: rival, slot: 5005))
        for id in [2, 1, 0] { trio.hear(group.west(from: above), at: id) }
        trio.lead(for: .milliseconds(200))
        #expect(trio.published.allSatisfy { $0 == [group.head.id] })
        #expect(trio.replicas.allSatisfy { $0.mayHaveOrphaned(height: group.head.number) })
        func overtaker(from: String, at epoch: Epoch) -> String? {
            trio.replicas[0].region(
                thatOvertook: SwitchRecord(
                    id: "s", kind: .planned, from: from, to: "x", fromExpects: epoch, toExpects: 1))
        }
        #expect(overtaker(from: "east", at: 1) == "west")
        #expect(overtaker(from: "west", at: 1) == nil && overtaker(from: "east", at: 1_000_000) == nil)
    }

    @Test func aForcedActivationFarAboveALeftOverBlockDoesNotCommitIt() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        group.regainQuorum()
        try group.change(.standby)
        let rival = try Chain.ref(Chain.block(on: group.head, slot: 5004))
        let above = try Chain.ref(Chain.block(on: rival, slot: 5005))
        try group.change(.active, base: Chain.block(on: above, slot: 5006), isForced: true)
        #expect(group.trio.replicas.allSatisfy { $0.blocks.index(ofHeight: group.last.number) == nil })
        #expect(!group.trio.published.joined().contains(group.last.id))
    }

    @Test(arguments: [false, true]) func aRegionWithTheSameEpochAndARivalIsNoEvidence(stopsItself: Bool) throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        let trio = group.trio
        group.regainQuorum()
        let rival = try Chain.ref(Chain.block(on: group.head, slot: 5004))
        var west = RegionReport(
            name: "west", epoch: 2, activity: .active, activatedEpoch: 1, isCurrent: true, head: rival.id,
            inherited: group.head.id)
        trio.hear(west, at: 0)
        #expect(group.isProvisional(at: 0))
        if stopsItself { try group.change(.standby) } else { (west.epoch, west.activity) = (3, .standby) }
        trio.hear(west, at: 0)
        trio.lead(for: .milliseconds(200))
        #expect(trio.published.allSatisfy { $0 == [group.head.id] } && group.state.region.activity == .standby)
        #expect(trio.replicas.allSatisfy { $0.mayHaveOrphaned(height: group.last.number) })
    }

    @Test(arguments: [Epoch(9), 1_000_009]) func aSwitchBackForgetsWhatAForcedOneMayHaveOrphaned(epoch: Epoch) throws {
        var branch = Branch()
        branch.applied(1)
        let base = try Chain.block(on: Chain.ref(Chain.block(on: nil, slot: 1)), slot: 2)
        let change = RegionChange(
            expects: 2, epoch: epoch, activity: .active, isPaused: false, base: base, switchID: "s")
        let forgottenFrom = branch.follow(change.branchChange) { _ in nil }
        #expect(forgottenFrom == (epoch == 9 ? nil : 0))
    }

    /// The region was rebased onto block 100, and its blocks up to 105 are orphaned. Its new base is a block 101 of
    /// another branch, whose parent the log does not show.
    @Test func aLossTakesTheBlockOfARebaseWithIt() throws {
        var branch = Branch()
        let first = try Chain.block(on: nil, slot: 1)
        _ = branch.follow(BranchChange(discardsOrphans: true, base: first, isBlind: true)) { _ in nil }
        branch.applied(105)
        _ = branch.follow(BranchChange(orphanedFrom: 101, discardsOrphans: false)) { _ in nil }
        let other = try Chain.block(on: Chain.ref(Chain.block(on: nil, slot: 7)), slot: 8)
        let forgottenFrom = branch.follow(BranchChange(discardsOrphans: true, base: other, isBlind: true)) { _ in nil }
        #expect(forgottenFrom == 100)
    }

    @Test(arguments: [false, true]) func aRegionThatStoppedInATieRecordsItsLoss(isOrphaned: Bool) throws {
        let group = try CutOffLeader(otherRegions: ["west"], isFrozen: true)
        try group.change(.standby)
        let west = RegionReport(
            name: "west", epoch: 2, activity: .active, activatedEpoch: 1, isCurrent: true,
            head: BlockID(number: group.last.number + 5, digest: .zero),
            inherited: isOrphaned ? group.head.id : group.last.id)
        group.trio.hear(west, at: 0)
        group.trio.lead(for: .milliseconds(200))
        #expect(group.trio.replicas.allSatisfy { $0.mayHaveOrphaned(height: group.last.number) == isOrphaned })
    }

    @Test func aBaseDoesNotReplaceABlockThatIsOnItsWay() throws {
        let group = try CutOffLeader(isFrozen: true)
        let change = RegionChange(
            expects: 1, epoch: 2, activity: .active, isPaused: false, base: group.state.head?.bytes)
        #expect(group.trio.answer(to: .region(change), at: 0) == .refused(.busy))
        group.trio.deliver()
        #expect(group.state.head?.block == group.last)
    }

    @Test func anActivationAfterAnswersKeepsTheEarlierBlocks() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        group.regainQuorum(after: .seconds(5))
        try group.change(.standby)
        let above = try Chain.ref(Chain.block(on: group.last, slot: 5005))
        try group.change(.active, base: Chain.block(on: above, slot: 5006))
        #expect(group.trio.replicas.allSatisfy { $0.blocks.index(ofHeight: group.last.number) != nil })
    }

    @Test(arguments: [false, true]) func aLeftOverBlockStaysProvisionalAcrossRestarts(wasSwitched: Bool) throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        let trio = group.trio
        group.regainQuorum()
        for _ in 0..<2 {
            try group.restart(1)
            trio.lead(for: .milliseconds(500))
            #expect(group.isProvisional(at: 1))
        }
        for id in [1, 0] { trio.hear(wasSwitched ? group.west(from: group.head) : CutOffLeader.standby, at: id) }
        trio.lead(for: .milliseconds(200))
        // The outcome is stored, too.
        #expect(trio.kept[1]?.state.first == 4)
        try group.restart(1)
        #expect(trio.replicas[1].hasCommitted(height: group.last.number) == !wasSwitched)
        #expect(trio.published[1].contains(group.last.id) == !wasSwitched)
    }

    @Test func aFollowerGetsALeftOverBlockAsProvisionalInASnapshot() throws {
        let group = try CutOffLeader(otherRegions: ["west"], snapshotDistance: 1)
        let trio = group.trio
        group.regainQuorum(without: [2])
        // The log is compacted beyond the block, and a pause decides nothing.
        _ = trio.change(0, isPaused: true)
        _ = trio.change(0, isPaused: false)
        trio.cut = []
        trio.lead(for: .seconds(5))
        #expect(trio.restored == [2] && (0..<3).allSatisfy(group.isProvisional))
        trio.hear(CutOffLeader.standby, at: 2)
        #expect(trio.published[2] == [group.head.id, group.last.id])
    }

    @Test func aLeftOverBlockIsReleasedIfTheReturnGateIsTurnedOff() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        group.regainQuorum()
        try group.restart(1, hasReturnGate: false)
        #expect(group.trio.published[1] == [group.head.id, group.last.id])
    }

    @Test func anAnswerOfAnotherRegionDoesNotReleaseASurvivorsBlock() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        group.regainQuorum()
        group.trio.cut = [1, 2]
        group.pass(.seconds(60))
        group.survive()
        group.trio.hear(CutOffLeader.standby, at: 0)
        #expect(group.state.head?.block == group.head && group.state.provisional?.block == group.last)
    }

    @Test func aCallerGetsNoConfirmationAfterThePeerHasHeardOfTheSwitch() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        let trio = group.trio
        let ticket = try trio.commit(group.lastBytes, at: 0)
        trio.hear(group.west(from: group.head), at: 0)
        trio.cut = []
        trio.lead(for: .milliseconds(800))
        #expect(trio.answers[ticket] == .refused(.leadershipLost) && trio.published[0] == [group.head.id])
    }

    enum Proof: CaseIterable {
        case answer, confirmation, nextBlock, takenOver
    }

    @Test(arguments: Proof.allCases) func aLeftOverBlockIsReleasedOnProof(proof: Proof) throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        let trio = group.trio
        group.regainQuorum()
        var expected = [group.head.id, group.last.id]
        switch proof {
        case .answer: for id in 0..<3 { trio.hear(CutOffLeader.standby, at: id) }
        case .confirmation: _ = trio.answer(to: .record(.confirm(expects: 1, CutOffLeader.act)), at: 0)
        case .takenOver: for id in [2, 1, 0] { trio.hear(group.west(from: group.last), at: id) }
        case .nextBlock:
            trio.hear(CutOffLeader.standby, at: 0)
            let next = try Chain.block(on: group.last, slot: 5200)
            _ = try trio.answer(to: next, at: 0)
            expected.append(try Chain.ref(next).id)
        }
        trio.lead(for: .milliseconds(200))
        #expect(trio.published == [expected, expected, expected])
        #expect(trio.replicas.allSatisfy { $0.state.provisional == nil && $0.state.head?.block.id == expected.last })
    }

    @Test func anOrdinaryElectionWithholdsNothing() throws {
        let group = try CutOffLeader(otherRegions: ["west"])
        group.regainQuorum(after: .seconds(5))
        #expect(group.trio.published.allSatisfy { $0 == [group.head.id, group.last.id] })
    }

    @Test func theBlocksThatAwaitTheirReleaseAreBounded() throws {
        var limits = Limits()
        limits.uncommittedEntries = 2
        var queue = ReleaseQueue()
        let bytes = try Chain.block(on: nil, slot: 1)
        var removed: [LogIndex] = []
        for index in LogIndex(1)...4 {
            let head = Head(block: try Chain.ref(bytes), bytes: bytes, index: index, term: 1)
            queue.append(head, at: Instant(nanoseconds: 1))
            while let old = queue.removeExcess(over: limits) { removed.append(old.index) }
        }
        #expect(removed == [1, 2] && queue.blocks.map(\.index) == [3, 4])
    }

    @Test func theIndexFindsTheNextHeightWithoutCounting() {
        var blocks = BlockIndex()
        for (index, number) in [5, 6, 4_000_000_000].enumerated() {
            blocks.append(number: UInt32(number), index: LogIndex(index + 1))
        }
        #expect([0, 6, 7, .max].map(blocks.firstHeight) == [5, 6, 4_000_000_000, nil])
    }
}
