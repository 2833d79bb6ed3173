// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Checks
import Testing
import Vocabulary

@testable import Guard
@testable import Leadership
@testable import Raft
@testable import ReplicaFixtures
@testable import ReplicatedState

/// Goes through every check that says that a peer could not produce. Peer 0 leads, and peers 1 and 2 follow.
@Suite final class ReadyToLeadTests {
    private static let checks = Check.ofPeer.filter { $0.severity >= .fault && $0.bearing != .irrelevant }.map(\.name)

    private let (one, two) = (PeerID(1), PeerID(2))
    private let trio: Trio
    /// The guard of the peer that has the fault.
    private let faulty: GuardRig
    private var policy = HandOverPolicy(preferredSite: PreferredSite("home", delay: .zero))

    init() throws {
        (trio, faulty) = (try Trio.serving(), try GuardRig())
        faulty.value.control.status.chainID = .zero
        for peer in [one, two] { hear(faulty, as: peer) }
    }

    private var leader: Replica { trio.replicas[0] }

    private func hear(_ rig: GuardRig, as peer: PeerID) {
        trio.replicas[0].keep(rig.value.report(votingKeys: [], rig.facts), of: peer, at: trio.now)
    }

    private func decide(_ facts: HandOverPolicy.Facts) -> PeerID? {
        guard case .handOver(let successor, _) = policy.decide(leader, facts, at: trio.now) else { return nil }
        return successor
    }

    private func report(_ name: String?) { _ = faulty.value.step(.request(.noteFailedCheck(name)), faulty.facts) }

    @Test(arguments: [NodeosFitness.unusable, .faulty, .degraded, .healthy])
    func onlyAWorkingNodeosCountsAsACopyOfItsBlocks(fitness: NodeosFitness) {
        var report: GuardReport = GuardReport(withoutNodeos: leader, at: trio.now)
        report.nodeos = GuardReport.Nodeos(fitness: fitness, chainID: .zero, irreversible: 70, recentBlocks: [])
        trio.replicas[0].keep(report, of: one, at: trio.now)
        #expect(leader.retention.irreversibleHeights[one] == ([.degraded, .healthy].contains(fitness) ? 70 : nil))
        trio.replicas[0].keep(nil, of: one, at: trio.now)
        #expect(leader.retention.irreversibleHeights[one] == nil)
    }

    private func lasting(_ condition: NodeosStatus.Condition) {
        faulty.nodeosStatus.condition = condition
        faulty.value.control.unhealthy.observe(true, at: faulty.facts.now)
        faulty.facts.now = faulty.facts.now + .seconds(3)
    }

    /// Makes true what the check looks at. Returns false if it is no fact of the guard.
    private func giveGuardFault(_ name: String) -> Bool {
        switch name {
        case "nodeos_answers": lasting(.unreachable("connection refused"))
        case "nodeos_fits": lasting(.wrongChain(.zero))
        case "nodeos_branch": lasting(.diverged(BlockID(number: 100, digest: .zero)))
        case "nodeos_head": lasting(.behind(by: 7))
        case "snapshot_pause", "nodeos_obeys":
            faulty.value.control.hung.observe(true, at: faulty.facts.now)
            faulty.facts.now = faulty.facts.now + .seconds(3)
        case "p2p_gate": _ = faulty.value.linksPastGate.saw([.init(peer: "", p2pAddress: "seed:9876", os: "linux")])
        case "clock":
            for second in 0...2 {
                faulty.value.record.sawClock(lead: .milliseconds(300), at: faulty.facts.now + .seconds(second))
            }
        default:
            guard Check.ofPeer.contains(where: { $0.name == name && $0.bearing != .observed }) else { return false }
            report(name)
        }
        return true
    }

    /// The same for a fact of the group.
    private func giveGroupFault(_ name: String, to peer: PeerID) throws {
        var raft = leader.raft
        switch name {
        // A peer that stops, or was superseded, closes its links.
        case "running", "group_current", "in_quorum": raft.progress[peer]?.isLinked = false
        case "vote": raft.progress[peer]?.isVoter = false
        case "log":
            trio.cut = [peer.value]
            for slot in 1...UInt32(Thresholds.entries) + 1 {
                _ = try trio.answer(to: Chain.block(on: leader.state.head?.block, slot: slot), at: 0)
            }
            return
        case "maintenance":
            let act = OperatorAct(operation: "m", who: "", from: "", reason: "", at: 0)
            _ = trio.answer(to: .record(.maintenance(peer, isOn: true, act)), at: 0)
            return
        case "file_allows":
            for id in 0..<3 { _ = trio.replicas[id].readFlag(true) }
            _ = trio.replicas[peer.value].readFlag(false)
            for other in [one, two] { trio.replicas[0].hear(trio.replicas[other.value].flagReport, from: other) }
            guard peer != leader.raft.id else { return }
            for isActive in [true, false] { _ = faulty.facts.replica.readFlag(isActive) }
            hear(faulty, as: peer)
            return
        default: Issue.record("nothing shows that the leader sees a failure of the check \(name)")
        }
        trio.replicas[0] = Replica(
            raft: raft, state: leader.state, blocks: BlockIndex(), lastSnapshot: 1, options: leader.options)
        for other in [one, two] { hear(faulty, as: other) }
    }

    @Test(arguments: checks) func aPeerThatFailsACheckDoesNotGetTheLead(name: String) throws {
        try #require(leader.bestSuccessor(at: trio.now) == one && leader.possibleSuccessors(hasNodeos: true).count == 2)
        if giveGuardFault(name) { hear(faulty, as: one) } else { try giveGroupFault(name, to: one) }
        for need in [SuccessionNeed.readiness, .health] {
            #expect(leader.possibleSuccessors(hasNodeos: true, need: need) == [two], "by a transfer")
        }
        policy.watchPreferredSite(peers: [one], leader, hasNodeos: true, at: trio.now)
        var facts = HandOverPolicy.Facts(wallClock: 0)
        facts.nodeos = Diagnosis()
        #expect(decide(facts) == nil, "by preferred_site")
        facts.nodeos?.fault = .obstacle(.nodeosUnreachable)
        #expect(decide(facts) == two, "from a failing leader")
    }

    @Test(arguments: checks) func aLeaderThatFailsACheckHandsOverToAReadyPeer(name: String) throws {
        // Raft itself ends the leadership of such a peer.
        let endsLeadership = ["running", "group_current", "in_quorum", "vote", "log"]
        guard !endsLeadership.contains(name) else { return }
        if !giveGuardFault(name) { try giveGroupFault(name, to: PeerID(0)) }
        #expect(decide(faulty.value.handOverFacts(faulty.facts)) == one)
    }

    @Test(arguments: ["signer", "nodeos_answers"], [RegionActivity.active, .standby])
    func theLeaderOfAStandbyHandsOverUnlessASwitchMayBeUnderWay(name: String, other: RegionActivity) {
        var state = leader.state
        (state.region.activity, state.region.epoch) = (.standby, 1)
        trio.replicas[0] = Replica(
            raft: leader.raft, state: state, blocks: BlockIndex(), lastSnapshot: 1, options: leader.options)
        trio.replicas[0].regions = RegionWatch(others: ["east"])
        let report = RegionReport(
            name: "east", epoch: 2, activity: other, activatedEpoch: 2, isCurrent: true, head: nil)
        trio.replicas[0].regions.hear(report, from: one, at: trio.now)
        for peer in [one, two] { hear(faulty, as: peer) }
        #expect(giveGuardFault(name))
        #expect(decide(faulty.value.handOverFacts(faulty.facts)) == (other == .active ? one : nil))
    }

    @Test func aFaultOfAllPeersMovesNothingButLeavesTheOperatorATransfer() {
        report("p2p_links")
        for peer in [one, two] { hear(faulty, as: peer) }
        let facts = faulty.value.handOverFacts(faulty.facts)
        #expect(policy.decide(leader, facts, at: trio.now) == nil)
        #expect(leader.possibleSuccessors(hasNodeos: true, need: facts.need) == [one, two])
    }

    private func hear(_ record: LeadingRecord, of peer: PeerID) {
        var report = faulty.value.report(votingKeys: [], faulty.facts)
        report.record = record
        trio.replicas[0].keep(report, of: peer, at: trio.now)
    }

    @Test func aLeaderThatLosesBlocksHandsOverToAPeerThatOnlyFailsACheck() {
        hear(LeadingRecord(failedInTerm: 1, expectedLoss: 6), of: one)
        hear(LeadingRecord(failsCheck: true), of: two)
        var facts = HandOverPolicy.Facts(wallClock: 0)
        facts.nodeos = Diagnosis()
        facts.nodeos?.shortfall = .droppedBlocks(6)
        facts.nodeos?.failedInTerm = leader.raft.term
        #expect(leader.obstacleToLeading(two, hasNodeos: true, need: facts.need) == nil, "by a transfer")
        #expect(decide(facts) == two)
    }

    @Test func aFailedCheckDoesNotReturnTheLeadToAPeerThatHasLostBlocks() {
        hear(LeadingRecord(failedInTerm: 1, expectedLoss: 6), of: one)
        hear(LeadingRecord(failsCheck: true), of: two)
        var facts = HandOverPolicy.Facts(wallClock: 0)
        facts.nodeos = Diagnosis()
        facts.nodeos?.failedCheck = "producer_key"
        #expect(decide(facts) == nil)
        hear(LeadingRecord(), of: one)
        #expect(decide(facts) == nil, "after this leader's good turns have ended its record")
        facts.nodeos?.failedCheck = nil
        #expect(decide(facts) == nil)
        facts.nodeos?.failedCheck = "signer"
        #expect(decide(facts) == one, "for a new fault")
    }

    @Test func aStandbyAsksTheSameOfASuccessorAsAnActiveRegion() throws {
        trio.propose(at: 0, activity: .standby, isPaused: false)
        trio.deliver()
        try #require(leader.state.region.activity == .standby)
        #expect(leader.flawlessSuccessors == [one, two])
        hear(LeadingRecord(failsCheck: true), of: one)
        #expect(leader.flawlessSuccessors == [two])
        #expect(leader.obstacleToLeading(one, hasNodeos: true) == .failedCheck)
        lasting(.unreachable("connection refused"))
        hear(faulty, as: two)
        #expect(leader.flawlessSuccessors.isEmpty)
        #expect(leader.possibleSuccessors(hasNodeos: true, need: .health) == [one, two], "for a maintenance")
    }

    @Test func aLeaderOfALaterTermTriesAPeerThatItHadPassedOver() {
        var facts = HandOverPolicy.Facts(wallClock: 0)
        facts.nodeos = Diagnosis()
        facts.nodeos?.failedCheck = "producer_key"
        hear(LeadingRecord(failedInTerm: 1, expectedLoss: 6), of: one)
        hear(LeadingRecord(failsCheck: true), of: two)
        #expect(decide(facts) == nil)
        trio.step(0, .renewTerm)
        trio.deliver()
        hear(LeadingRecord(), of: one)
        #expect(decide(facts) == one)
    }

    @Test func aPeerThatFailsACheckStillTakesOverAtOnceFromADeadNodeos() {
        report("finalizer_key")
        for peer in [one, two] { hear(faulty, as: peer) }
        var facts = HandOverPolicy.Facts(wallClock: 0)
        facts.nodeos = Diagnosis()
        facts.nodeos?.fault = .obstacle(.nodeosUnreachable)
        #expect(decide(facts) == one)
    }

    @Test func aLeaderThatFailsACheckFinishesTheTurnThatItMakes() throws {
        _ = try trio.answer(to: Chain.block(on: leader.state.head?.block, slot: 1), at: 0)
        report("finalizer_key")
        var facts = faulty.value.handOverFacts(faulty.facts)
        facts.isInTurn = true
        #expect(decide(facts) == nil)
        facts.nodeos?.isOwnSlot = false
        #expect(decide(facts) == one, "just before a turn")
    }

    @Test func aChangedVerdictIsReportedAtOnce() {
        for name in ["signer", nil] {
            let actions = faulty.value.step(.request(.noteFailedCheck(name)), faulty.facts)
            #expect(actions.contains { if case .sendReport(nil) = $0 { true } else { false } })
            #expect(faulty.value.report(votingKeys: [], faulty.facts).record.failsCheck == (name != nil))
        }
    }
}
