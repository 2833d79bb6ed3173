// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Vocabulary

@testable import Leadership
@testable import ReplicaFixtures
@testable import ReplicatedState

/// Peer 0 leads, and has made the group's last block.
@Suite final class FailingLeaderTests {
    private let (one, two) = (PeerID(1), PeerID(2))
    private let trio: Trio
    private var policy = HandOverPolicy()
    private var nodeos = Diagnosis()
    private var wallClock: Int64 = 0
    private var slot: UInt32 = 0
    private var handedOver: Set<Term> = []

    init() throws {
        trio = try Trio.serving()
        nodeos.isReadyToProduce = true
        try makeBlock(on: 0)
    }

    private func makeBlock(on id: Int) throws {
        slot += 1
        let answer = try trio.answer(to: Chain.block(on: trio.replicas[id].state.head?.block, slot: slot), at: id)
        guard case .committed = answer else { throw Trio.NotCommitted() }
    }

    private func report(_ first: NodeosFitness, _ second: NodeosFitness) {
        trio.replicas[0].nodeosFitness = [one: first, two: second]
    }

    private func fail(_ obstacle: CanProduceReason) {
        (nodeos.fault, nodeos.isReadyToProduce, nodeos.hasEnded) = (
            .obstacle(obstacle), false, obstacle == .nodeosUnreachable
        )
    }

    private func decide(at second: Int = 0) -> HandOverPolicy.Decision? {
        var facts = HandOverPolicy.Facts(wallClock: wallClock)
        (facts.nodeos, facts.termsHandedOver) = (nodeos, handedOver)
        return policy.decide(trio.replicas[0], facts, at: trio.now + .seconds(second))
    }

    private func firstHandOver(within seconds: Int) -> Int? { (0...seconds).first { decide(at: $0)?.successor != nil } }

    /// Leadership passes through these peers, the last of which is peer 0, and each is late.
    private func passLeadership(through peers: [Int]) throws {
        var leader = 0
        for peer in peers {
            let term = trio.replicas[leader].raft.term
            handedOver.insert(term)
            if leader == 0 {
                nodeos.failedInTerm = term
                _ = decide()
            } else {
                trio.replicas[0].leadingRecords[PeerID(leader)] = LeadingRecord(failedInTerm: term)
            }
            trio.step(leader, .transfer(to: PeerID(peer)))
            trio.lead(for: .milliseconds(200))
            _ = trio.answer(to: .record(.leads(PeerID(peer), at: 0)), at: peer)
            leader = peer
        }
    }

    @Test(arguments: [NodeosFitness.faulty, .degraded]) func aDeadNodeosGivesWayToAnyThatAnswers(fitness: NodeosFitness)
    {
        fail(.nodeosUnreachable)
        report(.unusable, .unusable)
        #expect(decide() == .stay(despite: .lastResort, because: .noSuccessor))
        report(.unusable, fitness)
        #expect(decide() == .handOver(to: two, .lastResort))
    }

    @Test func aRunningNodeosGetsSomeSecondsAndThenTheBestOtherOneIsTried() {
        fail(.nodeosDiverged)
        report(.faulty, .degraded)
        #expect(decide() == .stay(despite: .lastResort, because: .awaitsOwnNodeos(next: two)))
        #expect(decide(at: 3) == .handOver(to: two, .lastResort))
    }

    @Test func aLeaderThatStillMakesBlocksKeepsThemFromAPeerWithAFault() {
        nodeos.fault = .noVotes
        report(.degraded, .degraded)
        #expect(firstHandOver(within: 200) == nil && decide() == .stay(despite: .nodeos, because: .noneIsBetter))
    }

    @Test func springsStopForLackOfVotesIsNotOverridden() {
        fail(.nodeosWithoutVotes)
        report(.degraded, .degraded)
        #expect(firstHandOver(within: 200) == nil && decide() == .stay(despite: .lastResort, because: .noPeerGetsVotes))
    }

    @Test(arguments: [NodeosFitness.healthy, .degraded]) func aPeerInMaintenanceIsOnlyRankedLower(other: NodeosFitness)
    {
        let act = OperatorAct(operation: "m", who: "", from: "", reason: "", at: 0)
        _ = trio.answer(to: .record(.maintenance(one, isOn: true, act)), at: 0)
        fail(.nodeosUnreachable)
        report(.healthy, other)
        #expect(decide() == .handOver(to: other == .healthy ? two : one, .nodeos))
    }

    @Test func peersThatHaveFailedAreTriedOnceAMinuteInTurn() throws {
        try passLeadership(through: [2, 1, 0])
        fail(.nodeosDiverged)
        report(.faulty, .faulty)
        #expect(decide() == .stay(despite: .lastResort, because: .othersWereTried(next: two)))
        #expect(firstHandOver(within: 100) == 60)
    }

    @Test(arguments: [NodeosFitness.degraded, .faulty])
    func aPeerThatOnlyLostItsQuorumCountsAsNotTried(fitness: NodeosFitness) throws {
        try passLeadership(through: [2, 1, 0])
        handedOver.remove(try #require(trio.replicas[0].state.history.lastTerm(ledBy: one)))
        fail(.nodeosDiverged)
        report(fitness, .faulty)
        #expect(decide() == .stay(despite: .lastResort, because: .awaitsOwnNodeos(next: one)))
        #expect(decide(at: 3) == .handOver(to: one, .lastResort))
    }

    @Test func aBetterNodeosDoesNotTakeAnotherPeersTurn() throws {
        try passLeadership(through: [1, 0])
        fail(.nodeosDiverged)
        report(.degraded, .faulty)
        #expect(decide() == .stay(despite: .lastResort, because: .awaitsOwnNodeos(next: two)))
        #expect(decide(at: 3) == .handOver(to: two, .lastResort))
    }

    @Test func aSpareThatFailedItsTestIsTriedOnlyIfTheLeaderMakesNoBlocks() {
        report(.healthy, .unusable)
        trio.replicas[0].leadingRecords[one] = LeadingRecord(failedInTerm: 1, expectedLoss: 12)
        nodeos.fault = .lateBlock
        #expect(firstHandOver(within: 100) == nil)
        (nodeos.shortfall, nodeos.leavesSlotsEmpty) = (.emptySlots, true)
        #expect(firstHandOver(within: 100) == 60)
    }

    @Test func aPeerWhoseBlocksWereDroppedIsTriedEverMoreRarely() throws {
        report(.healthy, .unusable)
        trio.replicas[0].leadingRecords[one] = LeadingRecord(failedInTerm: 1, expectedLoss: 3)
        (nodeos.shortfall, nodeos.failedInTerm) = (.droppedBlocks(3), trio.replicas[0].raft.term)
        #expect((0...50).filter { decide(at: 60 * $0)?.successor != nil } == [10, 20, 40])
    }

    @Test(arguments: [(true, true, 2), (true, false, 0), (false, true, 0)])
    func aLeaderWaitsForItsNodeosOnlyIfAllStall(stalls: Bool, spareStalls: Bool, leavesAt: Int) {
        report(.healthy, .unusable)
        (nodeos.fault, nodeos.isStalling, nodeos.peersThatStall) = (.lateBlock, stalls, spareStalls ? [one] : [])
        #expect(firstHandOver(within: 9) == leavesAt)
    }

    @Test(
        arguments: [([1, 0], 4, 2), ([1, 0], 11, 0), ([1, 2, 0], 100, 2)] as [([Int], Int64, Int)])
    func handOversThatHaveNotHelpedMakeTheLeaderPatient(peers: [Int], secondsAgo: Int64, leavesAt: Int) throws {
        try passLeadership(through: peers)
        try makeBlock(on: 0)
        report(.healthy, .healthy)
        (wallClock, nodeos.fault) = (1000 * secondsAgo, .lateBlock)
        let before = policy
        #expect(firstHandOver(within: 9) == leavesAt)
        (policy, nodeos.termOfLastWholeTurn) = (before, trio.replicas[0].raft.term)
        #expect(firstHandOver(within: 9) == 0, "the group has made a whole turn since")
    }

    @Test(arguments: [false, true]) func anOperatorMayNameAnyPeerThatAnswersIfTheLeaderMakesNoBlocks(fails: Bool) {
        if fails { fail(.nodeosDiverged) }
        report(.faulty, .unusable)
        var facts = HandOverPolicy.Facts(wallClock: 0)
        facts.nodeos = nodeos
        let obstacles = [one, two].map { trio.replicas[0].obstacleToLeading($0, hasNodeos: true, need: facts.need) }
        #expect(obstacles == (fails ? [nil, .silentNodeos] : [.unhealthyNodeos, .unhealthyNodeos]))
    }
}
