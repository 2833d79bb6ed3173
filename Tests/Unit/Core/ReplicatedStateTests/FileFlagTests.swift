// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// How `is_active_raft_cluster` in the peers' files changes the state of the region.
@Suite struct FileFlagTests {
    /// Peer 0 leads an active region. All files say true, and no peer has reported its flag yet.
    private func trio() throws -> Trio {
        let trio = try Trio.serving()
        for id in 0..<3 { #expect(trio.replicas[id].readFlag(true) == FlagRecord(lastRead: true)) }
        return trio
    }

    private func reportFlag(_ trio: Trio, from sourcePeer: Int) {
        for id in 0..<3 where id != sourcePeer {
            trio.replicas[id].hear(trio.replicas[sourcePeer].flagReport, from: PeerID(sourcePeer))
        }
    }

    private func edit(_ trio: Trio, _ id: Int, to isActive: Bool) {
        #expect(trio.replicas[id].readFlag(isActive) != nil)
        reportFlag(trio, from: id)
    }

    private func follow(_ trio: Trio) throws -> RegionActivity? {
        guard let change = trio.replicas[0].changeByFiles(at: trio.now) else { return nil }
        guard case .applied? = trio.answer(to: .region(change), at: 0) else {
            Issue.record("\(change) was not taken")
            return nil
        }
        trio.lead(for: .milliseconds(100))
        return change.activity
    }

    @Test func aNewLeaderWaitsForFlagReportsBeforeItProduces() throws {
        let trio = try trio()
        #expect(trio.obstacle(0) == .termNotApplied)
        reportFlag(trio, from: 1)
        // Two files say true, so no quorum can say false.
        #expect(trio.obstacle(0) == nil)
        guard case .committed? = try trio.answer(to: try Chain.block(on: nil, slot: 10), at: 0) else {
            Issue.record("the block was not committed")
            return
        }
        // A region that produces does not stop for a peer that is gone.
        trio.step(0, .linkDown(PeerID(1)))
        #expect(trio.obstacle(0) == nil)
        // It was away for long, and files may have been edited since.
        trio.now = trio.now + .seconds(60)
        trio.step(0, .tick)
        trio.elect(0)
        trio.lead(for: .seconds(3))
        #expect(trio.obstacle(0) == .termNotApplied)
    }

    @Test func aLeaderWhoseFileSaysFalseStopsProducingAtOnce() throws {
        let trio = try trio()
        reportFlag(trio, from: 1)
        reportFlag(trio, from: 2)
        edit(trio, 0, to: false)
        #expect(trio.obstacle(0) == .regionStandby)
        // One file does not stop the region: somebody else can lead it.
        #expect(trio.replicas[0].changeByFiles(at: trio.now) == nil)
        #expect(trio.replicas[0].successorByFiles(at: trio.now) == PeerID(1))
        edit(trio, 1, to: false)
        #expect(trio.replicas[0].successorByFiles(at: trio.now) == nil)
        #expect(try follow(trio) == .standby)
        #expect(trio.replicas.allSatisfy { $0.state.region.activity == .standby })
    }

    @Test func aQuorumOfFalseFlagsStopsProductionBeforeTheChangeIsCommitted() throws {
        let trio = try trio()
        edit(trio, 1, to: false)
        #expect(trio.obstacle(0) == .regionStandby)
        edit(trio, 2, to: false)
        #expect(trio.obstacle(0) == .regionStandby)
        edit(trio, 1, to: true)
        #expect(trio.obstacle(0) == nil)
        #expect(trio.replicas[0].changeByFiles(at: trio.now) == nil)
    }

    /// The files were edited back before the change for their earlier value was committed.
    @Test func anEditSurvivesAChangeMadeByEarlierEdits() throws {
        let trio = try trio()
        edit(trio, 0, to: false)
        edit(trio, 1, to: false)
        let change = try #require(trio.replicas[0].changeByFiles(at: trio.now))
        for id in 0..<2 { edit(trio, id, to: true) }
        guard case .applied? = trio.answer(to: .region(change), at: 0) else {
            Issue.record("\(change) was not taken")
            return
        }
        trio.lead(for: .milliseconds(100))
        for id in 0..<3 { reportFlag(trio, from: id) }
        #expect(try follow(trio) == .active)
        #expect(trio.obstacle(0) == nil)
        #expect(try follow(trio) == nil)
    }

    @Test func anEditExpiresWhenAnOperatorChangesTheRegion() throws {
        let trio = try trio()
        edit(trio, 1, to: false)
        let act = OperatorAct(operation: "p", who: "somebody", from: "here", reason: "", at: 1)
        for (epoch, isPaused) in [(Epoch(1), true), (2, false)] {
            let change = RegionChange(
                expects: epoch, epoch: epoch.next, activity: .active, isPaused: isPaused, act: act)
            guard case .applied? = trio.answer(to: .region(change), at: 0) else {
                Issue.record("\(change) was not taken")
                return
            }
        }
        trio.lead(for: .milliseconds(100))
        reportFlag(trio, from: 1)
        edit(trio, 2, to: false)
        #expect(trio.replicas[0].changeByFiles(at: trio.now) == nil)
        edit(trio, 0, to: false)
        #expect(trio.replicas[0].changeByFiles(at: trio.now)?.activity == .standby)
    }

    /// A peer whose disk was replaced reads `false` as its first value.
    @Test(arguments: [true, false]) func anUneditedFalseFlagAppliesOnlyIfFilesActivatedTheRegion(byFiles: Bool) throws {
        let trio = try Trio.serving()
        for id in 0..<2 { _ = trio.replicas[id].readFlag(true) }
        for id in 0..<2 { edit(trio, id, to: false) }
        #expect(try follow(trio) == .standby)
        for id in 0..<2 { edit(trio, id, to: true) }
        var activation = try #require(trio.replicas[0].changeByFiles(at: trio.now))
        if !byFiles { activation.act = OperatorAct(operation: "a", who: "somebody", from: "here", reason: "", at: 1) }
        _ = trio.answer(to: .region(activation), at: 0)
        trio.lead(for: .milliseconds(100))
        try #require(trio.replicas[2].state.region.activity == .active)

        #expect(trio.replicas[2].readFlag(false) == FlagRecord(lastRead: false))
        reportFlag(trio, from: 2)
        #expect(trio.replicas[2].isForbidden() == byFiles)
        #expect(trio.obstacle(0) == nil)
        // Only the leader's own file still says true.
        edit(trio, 1, to: false)
        #expect(trio.obstacle(0) == (byFiles ? .regionStandby : nil))
        #expect(try follow(trio) == (byFiles ? .standby : nil))
    }

    /// Edits files 0 and 1 to false and back to true. The region is then active at epoch 3, by its files or a command.
    private func reactivated(byFiles: Bool) throws -> Trio {
        let trio = try Trio.serving()
        for id in 0..<2 { _ = trio.replicas[id].readFlag(true) }
        for id in 0..<2 { edit(trio, id, to: false) }
        try #require(try follow(trio) == .standby)
        for id in 0..<2 { edit(trio, id, to: true) }
        var activation = try #require(trio.replicas[0].changeByFiles(at: trio.now))
        if !byFiles { activation.act = OperatorAct(operation: "a", who: "somebody", from: "here", reason: "", at: 1) }
        _ = trio.answer(to: .region(activation), at: 0)
        return trio
    }

    /// Peers 1 and 2 of a region that its files made active are reinstalled, and read `false` as their first value.
    private func reinstalled() throws -> Trio {
        let trio = try reactivated(byFiles: true)
        trio.lead(for: .milliseconds(100))
        let old = trio.replicas[1]
        trio.replicas[1] = Replica(
            raft: old.raft, state: old.state, blocks: old.blocks, lastSnapshot: 0, options: old.options)
        for id in 1...2 {
            _ = trio.replicas[id].readFlag(false)
            reportFlag(trio, from: id)
        }
        return trio
    }

    @Test func archivesThatSayFalseDoNotStopARunningRegion() throws {
        let trio = try reinstalled()
        #expect(trio.obstacle(0) == nil && !trio.replicas[0].isForbidden(PeerID(1)))
        #expect(try follow(trio) == nil)
    }

    @Test func aLeftoverFalseCountsAfterAReturnOnlyBesideAnEdit() throws {
        let trio = try reinstalled()
        for id in 1...2 {
            trio.replicas[id].hearThatFilesPermit(from: PeerID(0))
            #expect(trio.replicas[id].readFlag() != nil && !trio.replicas[id].isForbidden())
            reportFlag(trio, from: id)
        }
        trio.now = trio.now + .seconds(60)
        trio.step(0, .tick)
        trio.elect(0)
        #expect(trio.obstacle(0) == nil)
        edit(trio, 0, to: false)
        #expect(try follow(trio) == .standby)
        for id in 0..<3 { reportFlag(trio, from: id) }
        #expect(try follow(trio) == nil)
    }

    /// Fills the history with maintenance, or with pauses, which also raise the epoch.
    private func operate(_ trio: Trio, times: Int, pausing: Bool = false) {
        for count in 0..<times {
            let act = OperatorAct(operation: "o\(count)", who: "somebody", from: "here", reason: "", at: 1)
            let epoch = trio.replicas[0].state.region.epoch
            let isOn = count.isMultiple(of: 2)
            let pause = RegionChange(expects: epoch, epoch: epoch.next, activity: .active, isPaused: isOn, act: act)
            _ = trio.answer(to: pausing ? .region(pause) : .record(.maintenance(PeerID(1), isOn: isOn, act)), at: 0)
        }
        trio.lead(for: .milliseconds(100))
    }

    /// Peer 2 after a start from this snapshot.
    private func restarted(_ trio: Trio, from snapshot: Snapshot, flag: FlagRecord) throws -> Replica {
        let (old, end) = (trio.replicas[2], snapshot.index)
        let log = RecoveredLog(hardState: old.raft.hardState, baseIndex: end, baseTerm: 1, lastIndex: end, applied: end)
        return Replica(
            raft: RaftCore(settings: old.raft.settings, recovered: log, randomSeed: 1, at: trio.now),
            state: try #require(GroupState(snapshot)), blocks: BlockIndex(), lastSnapshot: end, options: old.options,
            flag: flag)
    }

    @Test(arguments: [true, false], [true, false])
    func theSourceOfAnActivationSurvivesHistoryTrimmingAndSnapshots(byFiles: Bool, pausing: Bool) throws {
        let trio = try reactivated(byFiles: byFiles)
        operate(trio, times: History.kept + 2, pausing: pausing)
        let state = trio.replicas[2].state
        try #require(!state.history.items.contains { $0.index == state.region.activatedAt })
        _ = trio.replicas[2].readFlag(false)
        #expect(trio.replicas[2].isForbidden() == byFiles)
        #expect(GroupState(state.snapshot()) == state)
        #expect(try restarted(trio, from: state.snapshot(), flag: .init(lastRead: false)).isForbidden() == byFiles)
        // The lowest version that loses nothing.
        #expect(state.snapshot().state[0] == (byFiles ? 6 : 4))
    }

    /// The peer was down from before the files changed the region until the history had dropped those changes.
    @Test(arguments: [true, false]) func anEditSurvivesFileChangesThatTheHistoryHasDropped(byFiles: Bool) throws {
        let trio = try reactivated(byFiles: byFiles)
        operate(trio, times: History.kept + 2)
        let flag = FlagRecord(lastRead: true, state: .edited(isActive: true, epoch: 1))
        let replica = try restarted(trio, from: trio.replicas[2].state.snapshot(), flag: flag)
        #expect(replica.flagReport == .edited(isActive: true, epoch: byFiles ? 3 : 1))
    }

    @Test func aSnapshotOfVersion4RecoversTheActivationSourceFromItsHistory() throws {
        let trio = try reactivated(byFiles: true)
        operate(trio, times: History.kept - 2)
        var state = trio.replicas[2].state
        state.region.authorship = state.authorshipInHistory
        let snapshot = state.snapshot()
        try #require(snapshot.state[0] == 4)
        #expect(try restarted(trio, from: snapshot, flag: .init(lastRead: false)).isForbidden())
    }

    @Test func aSnapshotKeepsAnActivationSourceThatTheHistoryHasDropped() throws {
        let trio = try reactivated(byFiles: true)
        operate(trio, times: History.kept + 2)
        let snapshot = trio.replicas[2].state.snapshot()
        #expect(snapshot.state[0] == 6)
        #expect(try restarted(trio, from: snapshot, flag: .init(lastRead: false)).isForbidden())
    }

    @Test func aNewGroupFollowsItsFirstLeadersFile() throws {
        let trio = try Trio.serving()
        for id in 0..<3 {
            _ = trio.replicas[id].readFlag(id == 0)
            reportFlag(trio, from: id)
        }
        #expect(trio.obstacle(0) == nil)
        #expect(try follow(trio) == nil)
    }

    /// The peer has not caught up, so it does not know the edit's epoch yet.
    @Test func anEditIsStoredAsSoonAsItIsReported() throws {
        let settings = Settings(id: PeerID(0), peers: (0..<3).map { PeerID($0) }, quorum: 2)
        let now = Instant(nanoseconds: 1)
        let group = try #require(GroupID(bytes: Array(repeating: 1, count: 16)))
        var replica = Replica(
            raft: RaftCore(settings: settings, recovered: RecoveredLog(), randomSeed: 1, at: now), state: GroupState(),
            blocks: BlockIndex(), lastSnapshot: 0, options: .init(newGroupID: group, members: .init([], quorum: 0)),
            flag: FlagRecord(lastRead: false, state: .edited(isActive: false, epoch: 1)))
        #expect(replica.flagReport == .edited(isActive: false, epoch: 1))
        for isActive in [true, false] {
            let edit = FlagState.pending(isActive: isActive)
            #expect(replica.readFlag(isActive) == FlagRecord(lastRead: isActive, state: edit))
            #expect(replica.flagReport == edit)
            #expect(replica.readFlag(isActive) == nil)
        }
    }

    @Test(arguments: [0, 1] as [Term]) func aFalseFlagOnAReplacedDiskAppliesInARegionThatBeganActive(voterSince: Term)
        throws
    {
        let old = try Trio.serving().replicas[2]
        var hardState = old.raft.hardState
        hardState.voterSince = voterSince
        let end = old.state.index
        let log = RecoveredLog(hardState: hardState, baseIndex: end, baseTerm: 1, lastIndex: end, applied: end)
        var replica = Replica(
            raft: RaftCore(settings: old.raft.settings, recovered: log, randomSeed: 1, at: Instant(nanoseconds: 1)),
            state: old.state, blocks: BlockIndex(), lastSnapshot: end, options: old.options)
        _ = replica.readFlag(false)
        try #require(replica.raft.isVoter)
        #expect(replica.isForbidden() == (voterSince > 0))
    }
}
