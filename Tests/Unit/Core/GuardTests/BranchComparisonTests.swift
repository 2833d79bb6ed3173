// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing
import Vocabulary

@testable import Guard
@testable import Raft
@testable import ReplicatedState

/// A standby of north, whose log ends at block 100. West was forced from block 120, and the nodeos has followed east.
@Suite struct BranchComparisonTests {
    private let peer: GuardRig

    private static func block(_ number: UInt32, ofEast: Bool) -> BlockID {
        BlockID(number: number, digest: .sha256([ofEast && number > 120 ? 1 : 0]))
    }

    init() throws {
        peer = try GuardRig()
        peer.groupState.region.activity = .standby
        peer.facts.replica.regions = RegionWatch(others: ["east", "west"])
        let producer = Name(rawValue: 1)
        _ = peer.value.scheduleWasRead(
            ActiveSchedule(turns: ProducerSchedule([producer]), keys: [producer: ["a"]]), at: peer.facts.now)
    }

    private func hear(_ region: String, epoch: Epoch, head: UInt32, activity: RegionActivity = .active) {
        let report = RegionReport(
            name: region, epoch: activity == .active ? epoch : epoch.next, activity: activity, activatedEpoch: epoch,
            isCurrent: true, head: Self.block(head, ofEast: region == "east"), inherited: Self.block(50, ofEast: false))
        peer.facts.replica.regions.hear(report, from: PeerID(1), at: peer.facts.now)
    }

    /// Lets some seconds pass with this nodeos, and answers the guard's questions.
    /// - Returns: how often a region was asked.
    @discardableResult
    private func compare(head: UInt32, ofEast: Bool, doesRegionAnswer: Bool = true, doesRegionReport: Bool = true)
        -> Int
    {
        peer.nodeosStatus.head = Self.block(head, ofEast: ofEast)
        peer.nodeosStatus.irreversible = Self.block(head - 1, ofEast: ofEast)
        peer.nodeosStatus.headTime = BlockTimestamp(slot: head)
        peer.noteStatus()
        var questions = 0
        for _ in 0..<10 {
            peer.facts.now = peer.facts.now + .seconds(1)
            if doesRegionReport {
                for heard in peer.facts.replica.regions.heard.values {
                    peer.facts.replica.regions.hear(heard.report, from: PeerID(1), at: peer.facts.now)
                }
            }
            peer.value.compareBranch(peer.facts)
            while let action = peer.value.actions.popLast() {
                switch action {
                case .call(.comparison(let height), _):
                    peer.value.nodeosHas(.success(.blockID(Self.block(height, ofEast: ofEast))), at: height, peer.facts)
                case .askRegion(let question):
                    questions += 1
                    guard doesRegionAnswer else { break }
                    let id = Self.block(question.height, ofEast: question.region == "east")
                    peer.value.regionHas(id, answering: question, peer.facts)
                default: break
                }
            }
        }
        return questions
    }

    private var verdict: String? { peer.value.orphaningRegion(peer.facts) }

    @Test(arguments: [140, 159, 900] as [UInt32]) func aNodeosOnTheOtherBranchHasDivergedAtAnyHeight(ofWest: UInt32) {
        hear("west", epoch: 1_000_000, head: ofWest)
        compare(head: 160, ofEast: true)
        #expect(verdict == "west" && !peer.isHealthy && peer.value.chainHead(peer.facts) == nil)
    }

    @Test(arguments: [110, 139, 140, 170] as [UInt32]) func aNodeosOnTheChainHasNotDiverged(head: UInt32) {
        hear("west", epoch: 1_000_000, head: 140)
        #expect(compare(head: head, ofEast: false) <= 1 && verdict == nil)
    }

    /// Whether the API would serve a read. The head itself may be shown, because it is too high to be this peer's.
    private var isRead: Bool {
        let status = peer.nodeosStatus
        guard let head = status.head, let time = status.headTime else { return false }
        let chain = peer.groupState.chainID ?? .zero
        let info = NodeosInfo(chainID: chain, head: head, headTime: time, bestBlock: head, irreversible: head)
        #expect(peer.value.mayShow(head, madeBy: nil, at: time, peer.facts))
        return peer.value.mayShowChain(of: info, unappliedProducer: nil, peer.facts)
    }

    @Test(arguments: [false, true]) func aChainIsReadOnlyAfterItHasMatchedTheActiveRegions(ofEast: Bool) {
        compare(head: 160, ofEast: ofEast)
        #expect(!isRead, "no region is heard")
        hear("west", epoch: 1_000_000, head: 900)
        compare(head: 160, ofEast: ofEast, doesRegionAnswer: false)
        #expect(!isRead)
        compare(head: 160, ofEast: ofEast)
        #expect(isRead == !ofEast)
    }

    @Test func aMatchOutlastsTheActiveRegionButNeitherItsSuccessorNorNodeos() {
        for endsNodeos in [true, false] {
            hear("west", epoch: 1_000_000, head: 900)
            compare(head: 160, ofEast: false)
            compare(head: 170, ofEast: false, doesRegionAnswer: false, doesRegionReport: false)
            #expect(isRead)
            if endsNodeos { peer.value.nodeosEnded() } else { hear("east", epoch: 2_000_000, head: 165) }
            #expect(!isRead)
        }
    }

    @Test func aPlannedSwitchFromThisRegionInterruptsNoRead() throws {
        let last = try #require(peer.groupState.head?.block.id)
        peer.nodeosStatus.head = last
        peer.noteStatus()
        let west = RegionReport(
            name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true,
            head: Self.block(103, ofEast: false), inherited: last)
        peer.facts.replica.regions.hear(west, from: PeerID(1), at: peer.facts.now)
        #expect(peer.value.isOnBranchOfActiveRegion(peer.facts))
    }

    @Test func theVerdictOutlastsTheActiveRegionAndEndsWithARestore() {
        hear("west", epoch: 1_000_000, head: 140)
        compare(head: 160, ofEast: true)
        compare(head: 160, ofEast: true, doesRegionAnswer: false)
        #expect(verdict == "west")
        compare(head: 110, ofEast: false, doesRegionAnswer: false)
        #expect(verdict == nil)
        let first = [120, 121].map { peer.value.record(of: Self.block($0, ofEast: true), peer.facts) }
        #expect(first == [.aboveTheHead, .orphaned], "the gate must not lead it onto that branch again")
    }

    @Test func anOldReportIsNoGroundForAVerdict() {
        hear("west", epoch: 1_000_000, head: 140)
        peer.facts.now = peer.facts.now + .seconds(10)
        compare(head: 160, ofEast: true, doesRegionReport: false)
        #expect(verdict == nil)
    }

    @Test func aSwitchThatIsTakenBackEndsTheVerdict() {
        hear("west", epoch: 1_000_000, head: 140)
        compare(head: 160, ofEast: true)
        hear("east", epoch: 2_000_000, head: 165)
        compare(head: 160, ofEast: true, doesRegionAnswer: false)
        #expect(verdict == nil && peer.value.record(of: Self.block(121, ofEast: true), peer.facts) != .orphaned)
    }

    @Test func aRegionThatHasStoppedProvesNothing() {
        hear("west", epoch: 1_000_000, head: 140, activity: .standby)
        #expect(compare(head: 160, ofEast: true) == 0 && verdict == nil)
    }

    @Test func aSilentRegionIsAskedWithABackOff() {
        hear("west", epoch: 1_000_000, head: 900)
        #expect(compare(head: 160, ofEast: true, doesRegionAnswer: false) == 4 && verdict == nil)
    }

    @Test(arguments: [false, true]) func onlyASwitchsRollbackIgnoresANodeOnAnotherFork(isInSwitch: Bool) {
        let record = SwitchRecord(id: "s", kind: .planned, from: "north", to: "west", fromExpects: 1, toExpects: 1)
        let act = OperatorAct(operation: "s/begin", who: "alice", from: "here", reason: "", at: 1)
        if isInSwitch { peer.groupState.region.openSwitch = OpenSwitch(record, act: act) }
        var head = AnnouncedHead(height: 160, by: "10.0.0.9:9876")
        peer.value.noteAnnouncement(head, peer.facts)
        head.isOnOtherFork = true
        peer.value.noteAnnouncement(head, peer.facts)
        let chain = peer.value.chainEvidence(peer.facts)
        #expect((peer.facts.replica.objection(toContinuing: .rollback, chain: chain) == nil) == isInSwitch)
    }
}
