// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

/// Where a new group beside nodeos begins.
@Suite struct BootstrapTests {
    private let chain = Checksum256([UInt8](repeating: 7, count: 32)) ?? .zero

    @Test func anActiveGroupWaitsForItsBaseAndGoesOnFromThere() throws {
        let trio = try Trio.serving(awaitsBootstrap: true)
        #expect(trio.replicas.map(\.need) == [.base, nil, nil])
        #expect(trio.replicas[0].state.groupID == nil)
        #expect(trio.obstacle(0) == .termNotApplied)
        let base = try Chain.block(on: nil, slot: 10)
        // Without a block nothing begins.
        trio.bootstrap(0, .init(chainID: chain, base: nil))
        #expect(trio.replicas[0].need == .base)
        // Only the leader begins anything.
        trio.bootstrap(1, .init(chainID: chain, base: base))
        #expect(trio.replicas[1].state.groupID == nil)
        trio.bootstrap(0, .init(chainID: chain, base: base))
        trio.lead(for: .milliseconds(200))
        for replica in trio.replicas {
            #expect(replica.state.head?.bytes == base)
            #expect(replica.state.chainID == chain)
            #expect(replica.state.region.base?.blockNumber == 100 && replica.state.region.activity == .active)
        }
        #expect(trio.obstacle(0) == nil && trio.replicas[0].need == nil)
        let other = try Chain.block(on: nil, slot: 11)
        #expect(try trio.answer(to: other, at: 0) == .refused(.conflictsWithHead))
        let next = try Chain.block(on: try Chain.ref(base), slot: 12)
        guard case .committed = try trio.answer(to: next, at: 0) else {
            Issue.record("the block after the base was not committed")
            return
        }
        // Once it has begun, nothing begins it again.
        trio.bootstrap(0, .init(chainID: .zero, base: other))
        #expect(trio.replicas[0].state.chainID == chain && trio.replicas[0].state.region.epoch == 1)
    }

    @Test func aStandbyGroupNeedsTheChainAlone() throws {
        let trio = try Trio.serving(startsActive: false, awaitsBootstrap: true)
        #expect(trio.replicas[0].need == .chain)
        trio.bootstrap(0, .init(chainID: chain, base: nil))
        trio.lead(for: .milliseconds(200))
        #expect(trio.replicas[0].state.region.activity == .standby)
        #expect(trio.replicas[2].state.chainID == chain)
        #expect(trio.obstacle(0) == .regionStandby && trio.replicas[0].need == nil)
        // Activated without a block: now it needs one.
        #expect(trio.change(0, activity: .active))
        trio.lead(for: .milliseconds(200))
        #expect(trio.replicas[0].need == .base)
        let base = try Chain.block(on: nil, slot: 10)
        trio.bootstrap(0, .init(chainID: chain, base: base))
        trio.lead(for: .milliseconds(200))
        #expect(trio.replicas[1].state.head?.bytes == base && trio.replicas[1].state.region.epoch == 3)
    }

    /// The next leader ignores the previous leader's bootstrap data, and asks again.
    @Test func bootstrapDataIsForgottenWhenLeadershipIsLost() throws {
        let trio = try Trio.serving(awaitsBootstrap: true)
        trio.cut = [0]
        trio.bootstrap(0, .init(chainID: .zero, base: try Chain.block(on: nil, slot: 10)))
        trio.elect(1)
        #expect(trio.replicas[1].need == .base)
        trio.cut = []
        let base = try Chain.block(on: nil, slot: 12)
        trio.bootstrap(1, .init(chainID: chain, base: base))
        trio.lead(for: .milliseconds(1500))
        for replica in trio.replicas { #expect(replica.state.chainID == chain && replica.state.head?.bytes == base) }
    }

    @Test func aStoppingLeaderPrefersAPeerWithAHealthyNodeos() throws {
        for preferred in 1...2 {
            let trio = try Trio.serving()
            trio.replicas[0].nodeosFitness = [PeerID(preferred): .healthy]
            trio.shutDown(0)
            trio.deliver()
            #expect(trio.replicas[preferred].raft.role == .leader)
        }
        // If there is no such peer, any will do.
        let trio = try Trio.serving()
        trio.shutDown(0)
        trio.deliver()
        #expect(trio.replicas[1...].contains { $0.raft.role == .leader })
    }

    // MARK: - The chain of the active region

    private func east(_ activity: RegionActivity = .active, name: String = "east", on chain: Checksum256?)
        -> RegionReport
    {
        RegionReport(name: name, epoch: 1, activity: activity, activatedEpoch: 1, isCurrent: true, chainID: chain)
    }

    private func newRegion() throws -> Trio {
        try Trio.serving(startsActive: false, awaitsBootstrap: true, otherRegions: ["east", "north"])
    }

    /// It has begun on the chain of empty nodeos.
    private func misledRegion() throws -> Trio {
        let trio = try newRegion()
        trio.bootstrap(0, .init(chainID: .zero, base: nil))
        trio.lead(for: .milliseconds(200))
        return trio
    }

    private func chains(of trio: Trio, hearing reports: RegionReport...) -> [Checksum256?] {
        for report in reports { trio.replicas[0].regions.hear(report, from: PeerID(4), at: trio.now) }
        for report in reports { trio.hear(report, at: 0) }
        trio.lead(for: .milliseconds(200))
        return trio.replicas.map(\.state.chainID)
    }

    @Test func aNewRegionBeginsOnTheChainOfTheActiveOne() throws {
        let trio = try newRegion()
        trio.hear(east(on: chain), at: 0)
        trio.bootstrap(0, .init(chainID: .zero, base: nil))
        #expect(chains(of: trio) == [chain, chain, chain])
    }

    @Test func aRegionThatWasNeverActiveChangesToTheChainOfTheActiveOne() throws {
        #expect(chains(of: try misledRegion(), hearing: east(on: chain)) == [chain, chain, chain])
    }

    @Test func onlyAPresentAndUndisputedActiveRegionNamesTheChain() throws {
        let unchanged: [Checksum256?] = [.zero, .zero, .zero]
        #expect(chains(of: try misledRegion(), hearing: east(.standby, on: chain)) == unchanged)
        #expect(chains(of: try misledRegion(), hearing: east(on: nil)) == unchanged)
        #expect(chains(of: try misledRegion(), hearing: east(on: chain).asSecondHand) == unchanged)
        let third = Checksum256.sha256([1])
        #expect(chains(of: try misledRegion(), hearing: east(on: chain), east(name: "north", on: third)) == unchanged)
    }

    @Test func aRegionThatHasBeenActiveKeepsItsChain() throws {
        let trio = try misledRegion()
        for activity in [RegionActivity.active, .standby] {
            #expect(trio.change(0, activity: activity))
            trio.lead(for: .milliseconds(200))
        }
        #expect(chains(of: trio, hearing: east(on: chain)) == [.zero, .zero, .zero])
    }
}
