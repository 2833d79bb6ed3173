// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Guard
import LongProofs
import RegionRules
import Simulation
import Testing

@testable import ChainSimulation

/// What a sole producer waits for after an absence.
@Suite struct OutsideNodeTests {
    private func prepare(_ way: StartCell.Way, _ evidence: StartCell.Evidence) -> StartRun {
        let start = StartRun(StartCell(way: way, standing: .sole, machines: .witness, evidence: evidence))
        start.prepare()
        return start
    }

    /// Every gate of the region has this link from now on.
    private func link(_ link: NodeLink, to start: StartRun) {
        start.run.chain.repeatedly(every: milliseconds(200)) { [unowned region = start.region] in
            for machine in region.machines { machine.peer?.handle(.p2p(.linked([link]))) }
        }
    }

    @Test(
        .longProof, arguments: [.activate, .survive, .confirm] as [StartCell.Way],
        [.nodeosGetsNothing, .higherBlockAnnounced] as [StartCell.Evidence])
    func theOperatorCanGiveUpWhatOutsideNodesHave(way: StartCell.Way, evidence: StartCell.Evidence) {
        let start = prepare(way, evidence)
        start.plain.stop()
        start.acceptsLoss = true
        #expect([.starts, .signsTwice].contains(start.act()))
    }

    @Test(.longProof) func theOperatorsWordOutlastsTheLeaderAndNotTheNextOutage() throws {
        let start = prepare(.groupReturn, .quiet)
        let (region, group) = (start.region, start.region.group)
        start.cutLinks(until: .max)
        #expect(start.act() == .waits)
        start.send(.state(.confirm, RegionRequest()), to: region)
        #expect(start.refusal != nil, "a plain confirmation answers only for the other regions")
        for machine in region.machines { machine.nodeos.hang(for: milliseconds(2000), isFrozen: true) }
        var request = RegionRequest()
        request.acceptLoss = true
        start.send(.state(.confirm, request), to: region)
        let (leader, since) = (try #require(group.leader), start.run.now)
        group.kill(leader)
        #expect(start.advance(for: milliseconds(15_000)) { region.lastCommittedAt ?? 0 > since })
        region.hosts.filter(group.isRunning).forEach(group.kill)
        start.advance(for: milliseconds(12_000))
        #expect(start.act() == .waits)
    }

    @Test(.longProof) func aForceDoesNotPassInAGapOfARegionThatAnswers() {
        let start = StartRun(StartCell(way: .forcedActivation, standing: .sole, machines: .witness, evidence: .quiet))
        start.advance(for: milliseconds(15_000))
        for machine in start.region.other.machines { machine.nodeos.hang(for: milliseconds(1800), isFrozen: true) }
        start.send(.state(.activate, RegionRequest(force: true)), to: start.region)
        #expect(start.refusal != nil && start.region.lastCommittedAt == nil)
    }

    @Test(.longProof) func aGroupThatKnowsNoOutsideNodeDoesNotWait() {
        let start = prepare(.groupReturn, .quiet)
        start.cutLinks(until: .max)
        for machine in start.region.machines { machine.outsideNodes = [] }
        #expect(start.act() == .starts)
    }

    @Test(.longProof) func anUnlistedNodeHoldsNothingBack() {
        let start = prepare(.groupReturn, .quiet)
        link(NodeLink(to: "192.0.2.66", .accepted, height: 1_000_000, silence: .zero), to: start)
        #expect(start.act() == .starts)
    }

    @Test(.longProof, arguments: [.accepted, .guarded] as [NodeLink.Kind])
    func onlyAKnownOutsideNodeLetsTheGroupStart(kind: NodeLink.Kind) {
        let start = prepare(.groupReturn, .nodeosGetsNothing)
        link(NodeLink(to: "192.0.2.66", kind, height: 1, silence: .zero), to: start)
        #expect(start.act() == .waits)
    }

    @Test(.longProof) func aHigherHeadCountsAfterItsNodeHasGone() {
        let start = prepare(.activate, .quiet)
        let height = start.run.chain.network.head.number + 1
        start.region.leader?.peer?.handle(
            .p2p(.linked([NodeLink(to: "192.0.2.9", .listed, height: height, silence: nil)])))
        start.advance(for: milliseconds(70_000))
        #expect(start.act() == .refused)
    }

    @Test(.longProof) func aRestartedPeerTakesOverWithoutAnOutsideNode() throws {
        let start = StartRun(StartCell(way: .groupReturn, standing: .sole, machines: .witness, evidence: .quiet))
        let (region, group) = (start.region, start.region.group)
        start.advance(for: milliseconds(15_000))
        start.cutLinks(until: .max)
        let leader = try #require(region.leader)
        let spare = try #require(region.machines.first { $0 !== leader })
        group.kill(spare.host)
        group.start(spare.host, after: 0)
        start.advance(for: milliseconds(2500))
        // The last block is then too old to rule out that somebody has continued from it.
        spare.nodeos.hang(for: milliseconds(3000), isFrozen: true)
        group.kill(leader.host)
        let since = start.run.now + milliseconds(500)
        #expect(start.advance(for: milliseconds(15_000)) { region.lastCommittedAt ?? 0 > since })
    }
}
