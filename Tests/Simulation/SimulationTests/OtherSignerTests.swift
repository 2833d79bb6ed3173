// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Guard
import LongProofs
import RegionRules
import Simulation
import Testing

@testable import ChainSimulation

/// A running group among other producers, beside a nodeos that has its key.
@Suite struct OtherSignerTests {
    private let start = StartRun(
        StartCell(way: .groupReturn, standing: .several, machines: .witness, evidence: .signerAppears))

    init() { passTurns(2) }

    private func passTurns(_ count: Int) { for _ in 0..<count { start.passTurn() } }

    /// In the producer's next turn.
    private func signs(_ region: Region) -> Bool {
        let since = start.run.now
        start.passTurn()
        return region.lastCommittedAt ?? 0 > since
    }

    private func startSigner(delay: Time) {
        start.run.chain.own.first { $0.nodeos === start.plain }?.port.delay = delay
        start.plain.resume()
    }

    private func confirm(_ change: (inout RegionRequest) -> Void) {
        var request = RegionRequest()
        change(&request)
        start.send(.state(.confirm, request), to: start.region)
    }

    @Test(.longProof) func theGroupYieldsAtOnceIfTheChainKeepsTheOtherBlocks() {
        startSigner(delay: 0)
        start.passTurn()
        #expect(!signs(start.region))
    }

    @Test(.longProof) func aSignerWhoseBlocksAlwaysComeSecondIsSeenInItsSecondTurn() {
        startSigner(delay: milliseconds(900))
        start.passTurn()
        #expect(signs(start.region), "it might be a group, which has yielded")
        #expect(!signs(start.region))
    }

    @Test(.longProof) func theGroupContinuesAfterOneEmptyTurn() {
        startSigner(delay: 0)
        passTurns(2)
        start.plain.stop()
        #expect([signs(start.region), signs(start.region)] == [false, true])
    }

    @Test(.longProof) func aTurnThatTheGroupCannotSeeIsNotEmpty() {
        startSigner(delay: 0)
        passTurns(2)
        start.cutLinks(until: .max)
        #expect([signs(start.region), signs(start.region), signs(start.region)] == [false, false, false])
    }

    @Test(.longProof) func onlyTheWordThatTheKeyIsStolenLastsBesideASignerAndThroughATakeover() throws {
        startSigner(delay: 0)
        passTurns(2)
        confirm { _ in }
        #expect(start.refusal == ErrorKind.blocksArrive.name)
        confirm { $0.keyStolen = true }
        passTurns(2)
        start.region.group.kill(try #require(start.region.group.leader))
        passTurns(1)
        #expect(signs(start.region))
    }

    @Test(.longProof) func ofTwoGroupsExactlyOneContinues() {
        let (east, west) = (start.region, start.region.other)
        east.isCutOff = true
        start.advance(for: milliseconds(4000))
        start.send(.state(.activate, RegionRequest(force: true)), to: west)
        #expect(start.refusal == nil)
        passTurns(2)
        let since = start.run.now
        passTurns(3)
        let counts = [east, west].map { region in region.blocks.count { $0.committedAt ?? 0 > since } }
        #expect(counts.sorted() == [0, 3 * Turn.slots])
    }
}
