// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// When the `true` in the files of a new group activates it.
@Suite struct FirstActivationTests {
    private let earlierGroup = GroupID(bytes: [UInt8](repeating: 9, count: 16))
    private let missing = FirstActivationObstacle.peersAreMissing([PeerID(2)])

    /// Peers 0 and 1 elect peer 0, and get no message of peer 2.
    private func quorum(
        startsActive: Bool = true, awaitsBootstrap: Bool = false, otherRegions: [String] = []
    ) throws -> Trio {
        let trio = try Trio(startsActive: startsActive, awaitsBootstrap: awaitsBootstrap, otherRegions: otherRegions)
        trio.cut = [2]
        for id in 0...1 { trio.step(id, .linkDown(PeerID(2))) }
        for id in 0...1 { _ = trio.replicas[id].readFlag(true) }
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        trio.replicas[0].hear(nil, from: PeerID(1))
        return trio
    }

    private func arrive(_ trio: Trio, with group: GroupID? = nil, file: FlagState? = nil) {
        trio.step(0, .linkUp(PeerID(2), emptyDisk: group == nil, group: group, remembers: .none))
        trio.replicas[0].hear(file, from: PeerID(2))
    }

    private func change(of trio: Trio) -> RegionChange? { trio.replicas[0].changeByFiles(at: trio.now) }

    @Test func allPeersBeginActive() throws {
        let trio = try Trio.serving()
        #expect(trio.obstacle(0) == nil && trio.replicas[0].state.region.activatedEpoch == .first)
    }

    @Test func anEmptyQuorumBeginsAsStandby() throws {
        let trio = try quorum()
        #expect(trio.obstacle(0) == .regionStandby && change(of: trio) == nil)
        #expect(trio.replicas[0].obstacleToFirstActivation == missing)
    }

    @Test func theFilesActivateTheGroupOnceTheLastPeerHasJoinedEmpty() throws {
        let trio = try quorum()
        trio.step(0, .linkUp(PeerID(2), emptyDisk: true, group: nil, remembers: .none))
        #expect(change(of: trio) == nil, "its file is not known yet")
        trio.replicas[0].hear(nil, from: PeerID(2))
        _ = trio.answer(to: .region(try #require(change(of: trio))), at: 0)
        #expect(trio.obstacle(0) == nil && change(of: trio) == nil)
        #expect(trio.change(0, activity: .standby) && change(of: trio) == nil)
    }

    @Test func aPeerWithTheDataOfAnotherGroupActivatesNothing() throws {
        let trio = try quorum()
        arrive(trio, with: earlierGroup)
        #expect(change(of: trio) == nil && trio.replicas[0].obstacleToFirstActivation == missing)
    }

    @Test func aLeaderBesideNodeosNeedsABaseOnlyWithAllPeers() throws {
        let trio = try quorum(awaitsBootstrap: true)
        #expect(trio.replicas[0].need == .chain)
        arrive(trio)
        #expect(trio.replicas[0].need == .base)
        arrive(trio, with: earlierGroup)
        trio.bootstrap(0, .init(chainID: .zero, base: try Chain.block(on: nil, slot: 10)))
        #expect(trio.replicas[0].state.awaitsFirstActivation && trio.replicas[0].state.head == nil)
    }

    @Test func aLatePeerWhoseFileSaysFalseActivatesNothing() throws {
        let trio = try quorum()
        arrive(trio, file: .doubtful(mayBeEdited: true))
        #expect(change(of: trio) == nil && trio.replicas[0].obstacleToFirstActivation == .filesSayFalse([PeerID(2)]))
    }

    @Test func aGroupThatBeganWithFalseIgnoresAnUneditedTrue() throws {
        let trio = try quorum(startsActive: false)
        arrive(trio)
        #expect(change(of: trio) == nil && trio.replicas[0].reasonOfStandby == nil)
    }

    @Test(arguments: [false, true]) func aDeactivationOrAPauseEndsTheWait(isPaused: Bool) throws {
        let trio = try quorum()
        #expect(trio.change(0, activity: .standby, isPaused: isPaused))
        arrive(trio)
        #expect(change(of: trio) == nil)
    }

    @Test func theWaitSurvivesASnapshot() throws {
        #expect(GroupState(try quorum().replicas[0].state.snapshot())?.awaitsFirstActivation == true)
    }

    @Test func theGroupWaitsForOtherRegionsAndFollowsNoneThatWasActive() throws {
        let trio = try quorum(otherRegions: ["west"])
        arrive(trio)
        #expect(trio.replicas[0].obstacleToFirstActivation == .regionIsUnheard("west"))
        trio.hear(RegionReport(name: "west", epoch: 1, activity: .standby, activatedEpoch: 0, isCurrent: true), at: 0)
        #expect(change(of: trio)?.activity == .active)
        trio.hear(RegionReport(name: "west", epoch: 3, activity: .standby, activatedEpoch: 2, isCurrent: true), at: 0)
        #expect(change(of: trio) == nil)
    }
}
