// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Guard
import LongProofs
import Raft
import RegionRules
import Simulation
import Testing

@testable import ChainSimulation

/// Whether a region begins to produce; `StartTable.swift` has the expected outcomes.
@Suite struct StartTests {
    /// The whole table would take an hour in this build. `soak moments` runs it in the optimized one.
    @Test(arguments: StartCell.sample) func aSampleOfTheTableHolds(_ cell: StartCell) {
        #expect(cell.run(isPrinted: false) == nil)
    }

    @Test(
        .longProof, arguments: [.activate, .forcedSwitch, .ownBranch, .confirm, .survive] as [StartCell.Way],
        [true, false])
    func theOperatorsWordBetweenTwoTurnsLetsTheRegionBegin(way: StartCell.Way, hasStopped: Bool) {
        let start = StartRun(StartCell(way: way, standing: .several, machines: .witness, evidence: .blocksArrive))
        start.prepare()
        if hasStopped { start.plain.stop() }
        start.saysStopped = true
        let turn = start.run.nextOwnTurn
        #expect(start.act() == .starts)
        start.advance(for: turn.end + milliseconds(2000) - start.run.now)
        let kept = start.run.chain.keptBlocks.count { Turn(containing: $0.slot) == turn }
        if hasStopped { #expect(kept == Turn.slots) }
        // A wrong word costs two turns at most.
        start.passTurn()
        let since = start.run.now
        start.passTurn()
        #expect(!start.hasSignedTwice(since: since))
    }

    @Test(.longProof, arguments: [.files, .groupReturn] as [StartCell.Way])
    func aRegionThatWaitsBeginsByItselfOnceTheBlocksHaveStopped(way: StartCell.Way) {
        let start = StartRun(StartCell(way: way, standing: .several, machines: .witness, evidence: .blocksArrive))
        start.prepare()
        #expect(start.act() == .waits)
        start.plain.stop()
        let stoppedAt = start.run.now
        #expect(start.advance(for: Turn.length * 7) { start.region.lastCommittedAt ?? 0 > stoppedAt })
    }

    @Test(.longProof) func aNodeosThatDiesAtTheLastBlockIsNoPartOfASoleProducersQuorum() {
        let start = StartRun(StartCell(way: .activate, standing: .sole, machines: .witness, evidence: .quiet))
        start.prepare()
        start.region.machines.first { $0 !== start.region.leader }?.nodeos.stop()
        start.advance(for: milliseconds(3000))
        #expect(start.act() == .refused)
    }

    @Test(.longProof) func aStandbyThatHasLostItsQuorumCanHaveASurvivorWhileAnotherRegionProduces() throws {
        let start = StartRun(StartCell(way: .activate, standing: .sole, machines: .witness, evidence: .quiet))
        start.advance(for: milliseconds(15_000))
        let survivor = start.region.machines[0].host
        start.region.hosts.filter { $0 != survivor }.forEach(start.region.cutPower)
        start.advance(for: milliseconds(12_000))
        try #require(start.region.rules(on: survivor)).checkSurvival(.init(id: survivor + 1))
    }

    @Test(.longProof) func oneHigherHandshakeDoesNotKeepASoleProducersPeerFromSurviving() throws {
        let start = StartRun(StartCell(way: .survive, standing: .sole, machines: .witness, evidence: .quiet))
        start.prepare()
        let host = try #require(start.region.hosts.first(where: start.region.group.isRunning))
        let last = start.run.chain.network.head.number
        for height in [last, last, last, last, last, last + 5] {
            let head = AnnouncedHead(height: height, by: "a listed node")
            start.region.run.machines[host]?.peer?.handle(.p2p(.announced(head)))
            start.advance(for: milliseconds(1000))
        }
        try #require(start.region.rules(on: host)).checkSurvival(.init(id: host + 1))
    }

    /// The seconds are those at which Leap 4.1 announced a new head to a peer that was cut off from its group.
    @Test(.longProof) func aHeadThatRisesOnlyInHandshakesKeepsASoleProducersPeerFromSurviving() throws {
        let start = StartRun(StartCell(way: .survive, standing: .sole, machines: .witness, evidence: .quiet))
        start.prepare()
        let host = try #require(start.region.hosts.first(where: start.region.group.isRunning))
        let last = start.run.chain.network.head.number
        let rises: [UInt32] = [2, 15, 35, 45]
        let refusedAt = try (2..<80).filter { (second: UInt32) in
            let head = AnnouncedHead(height: last + 2 * (rises.last { $0 <= second } ?? 0), by: "a listed node")
            start.region.run.machines[host]?.peer?.handle(.p2p(.announced(head)))
            let rules = try #require(start.region.rules(on: host))
            defer { start.advance(for: milliseconds(1000)) }
            do {
                try rules.checkSurvival(.init(id: host + 1))
                return false
            } catch {
                #expect("\(error)".contains("stood still for 30 s"))
                return true
            }
        }
        #expect(refusedAt.starts(with: 15..<74) && refusedAt.allSatisfy { $0 < 76 }, "\(refusedAt)")
    }

    @Test(.longProof) func aPeerThatHasStartedSinceTheLastTurnFindsItInNodeos() {
        let start = StartRun(StartCell(way: .activate, standing: .several, machines: .witness, evidence: .blocksArrive))
        start.prepare()
        for host in start.region.hosts {
            start.region.group.kill(host)
            start.region.group.start(host, after: 0)
        }
        #expect(start.act() == .refused)
    }

    @Test(arguments: [.sole, .soleWithDefaultFile] as [StartCell.Standing], [true, false])
    func aStoppedChainStartsFromASnapshot(standing: StartCell.Standing, isByFiles: Bool) {
        let cell = StartCell(way: .activate, standing: standing, machines: .witness, evidence: .quiet)
        let start = StartRun(cell, startsActive: isByFiles)
        let (chain, snapshot) = (start.run.chain, start.run.chain.network.head)
        for nodeos in chain.nodes where nodeos !== start.plain {
            nodeos.stop()
            nodeos.start(.fromSnapshot, snapshot: snapshot)
        }
        start.plain.stop()
        start.advance(for: milliseconds(3000))
        if !isByFiles { start.giveCommand() }
        #expect(start.advance(for: milliseconds(15_000)) { chain.network.head.number > snapshot.number + 10 })
        #expect(start.run.broken == nil)
    }
}
