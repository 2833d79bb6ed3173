// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Testing
import Vocabulary

@testable import Guard
@testable import Raft
@testable import ReplicaFixtures
@testable import ReplicatedState

/// The group's own head is block 100.
@Suite struct BaseSearchTests {
    let peer: GuardRig
    let own: BlockID

    init() throws {
        peer = try GuardRig()
        own = try #require(peer.groupState.head?.block.id)
    }

    private func block(_ number: UInt32) -> BlockID { BlockID(number: number, digest: .zero) }

    private func hindrance(at id: BlockID, isForced: Bool = false, isFromOutside: Bool = false) -> BaseObjection? {
        let verdict = peer.facts.replica.verdict(
            on: BaseCandidate(id, isFromOutside: isFromOutside), for: isForced ? .forced : .byHand,
            chain: peer.value.chainEvidence(peer.facts), wallClock: 0)
        return if case .refused(let objection) = verdict { objection } else { nil }
    }

    private func hearOfLaterRegion(endingAt head: BlockID) {
        peer.facts.replica.regions = RegionWatch(others: ["west"])
        let west = RegionReport(
            name: "west", epoch: 9, activity: .standby, activatedEpoch: 8, isCurrent: true, head: head)
        peer.facts.replica.regions.hear(west, from: PeerID(1), at: peer.facts.now)
    }

    @Test(arguments: [false, true]) func anOrphanedBlockNeverReplacesTheCommittedOne(isForced: Bool) {
        for id in [block(99), block(100)] {
            #expect(hindrance(at: id, isForced: isForced) == .discardsOwnBlock(own))
        }
        for id in [own, block(101)] { #expect(hindrance(at: id, isForced: isForced) == nil) }
        #expect((hindrance(at: block(100), isForced: isForced, isFromOutside: true) == nil) == isForced)
    }

    @Test func onlyForceOrphansAnotherRegionsBlocks() {
        hearOfLaterRegion(endingAt: block(120))
        #expect(hindrance(at: block(119)) == .discardsOtherRegionsBlock(block(120)))
        #expect(hindrance(at: BlockID(number: 120, digest: .sha256([9]))) == .discardsOtherRegionsBlock(block(120)))
        #expect(hindrance(at: block(119), isForced: true) == nil && hindrance(at: block(120)) == nil)
        hearOfLaterRegion(endingAt: block(95))
        #expect(hindrance(at: own) == .overtaken(by: "west", at: block(95)))
        #expect(hindrance(at: block(95), isForced: true) == nil)
    }

    @Test func aSoleProducerDoesNotStartBelowTheBlocksOfAListedNode() {
        let head = AnnouncedHead(height: 110, by: "10.0.0.9:9876")
        for head in [head, AnnouncedHead(height: 100, by: "10.0.0.2:9876")] {
            _ = peer.value.step(.p2p(.announced(head)), peer.facts)
        }
        #expect(hindrance(at: block(108)) == .chainIsLonger(head))
        #expect(hindrance(at: block(109)) == nil, "that node's last block may be uncommitted")
        #expect(hindrance(at: block(108), isForced: true) == nil)
        peer.facts.now = peer.facts.now + .seconds(15)
        #expect(hindrance(at: block(108)) == nil, "the node is no longer linked")
    }

    @Test func aReportNamesTheHeadWhateverNodeosHasReportedLast() {
        peer.nodeosStatus.chainID = .zero
        for (head, irreversible) in [(110, 108), (111, 108), (110, 109)] as [(UInt32, UInt32)] {
            (peer.nodeosStatus.head, peer.nodeosStatus.irreversible) = (block(head), block(irreversible))
            peer.noteStatus()
            let report = peer.value.report(votingKeys: [], peer.facts).nodeos
            #expect(report?.head == block(head) && report?.recentBlocks.map(\.blockNumber).max() == head)
        }
    }

    /// Every nodeos has the blocks from 110 to its head. The leader's comes first.
    private func setHeads(_ own: UInt32, _ others: UInt32...) {
        (peer.nodeosStatus.chainID, peer.nodeosStatus.head) = (.zero, block(own))
        peer.nodeosStatus.headTime = BlockTimestamp(slot: own)
        peer.noteStatus()
        for (id, head) in zip(2..., others) {
            var report = peer.value.report(votingKeys: [], peer.facts)
            report.nodeos?.recentBlocks = (110...head).reversed().map(block)
            peer.value.keep(report, of: PeerID(id))
        }
    }

    /// A forced start has asked the listed nodes for their heads by the time this returns.
    private func activate(isForced: Bool) {
        peer.becomeLeader()
        peer.groupState.region.activity = .standby
        let (epoch, act) = (
            peer.groupState.region.epoch, OperatorAct(operation: "a", who: "b", from: "c", reason: "", at: 0)
        )
        let change = RegionChange(expects: epoch, epoch: epoch.next, activity: .active, isPaused: false, act: act)
        peer.value.begin(Activation(change, isForced: isForced, word: .none, deadline: nil), peer.facts)
        guard isForced else { return }
        _ = peer.value.followHeadInquiry(peer.facts)
        peer.facts.now = peer.facts.now + HeadInquiry.connectTime
        if peer.value.followHeadInquiry(peer.facts) { peer.value.searchForBase(peer.facts) }
    }

    /// What the leader has done since the last call.
    private func search(forSeconds seconds: Int) -> [String] {
        for _ in 0..<seconds {
            peer.facts.now = peer.facts.now + .seconds(1)
            peer.value.searchForBase(peer.facts)
        }
        defer { peer.value.actions = [] }
        return peer.value.actions.compactMap {
            switch $0 {
            case .askForBlocks: "ask"
            case .call(.base, .rawBlock(let id)): "start at \(id.blockNumber)"
            default: nil
            }
        }
    }

    private var successors: Set<PeerID> { peer.value.handOverFacts(peer.facts).peersWithBetterNodeos }

    @Test func aForcedStartNeedsOnlyTheLeadersNodeos() {
        setHeads(110)
        activate(isForced: true)
        #expect(search(forSeconds: 0) == ["start at 110"])
    }

    @Test func aForcedStartTakesABlockThatOnlyOneNodeosHas() {
        setHeads(110, 110, 111)
        activate(isForced: true)
        #expect(search(forSeconds: 0) == [] && successors == [])
        setHeads(111, 110, 111)
        #expect(search(forSeconds: 1) == ["start at 111"])
    }

    @Test func aLeaderThatCannotGetTheLastBlockGivesItsHolderTheLead() {
        setHeads(110, 110, 111)
        activate(isForced: true)
        #expect(search(forSeconds: 10) == [] && successors == [PeerID(3)])
        #expect(peer.value.baseSearch.lastingObstacle == .leaderLacksBlock(height: 111))
    }

    @Test(arguments: [false, true]) func aForcedStartDoesNotDependOnAPeerThatCannotLead(isInMaintenance: Bool) {
        setHeads(110, 110, 111)
        if isInMaintenance {
            peer.groupState.maintenance[PeerID(3)] = OperatorAct(operation: "m", who: "", from: "", reason: "", at: 0)
        } else {
            peer.value.peers[PeerID(3)]?.chain?.head = nil
        }
        activate(isForced: true)
        #expect(search(forSeconds: 4).last == "start at 110" && successors == [])
    }

    @Test func aLeaderWithoutNodeosHandsOverOnlyWhenASwitchIsToStartItsRegion() {
        setHeads(110, 110)
        peer.becomeLeader()
        peer.groupState.region.activity = .standby
        peer.nodeosStatus.condition = .unreachable("connection refused")
        #expect(search(forSeconds: 3) == [] && successors == [])
        let record = SwitchRecord(
            id: "s", kind: .planned, from: "east", to: "west", fromExpects: 7, toExpects: peer.groupState.region.epoch)
        peer.groupState.region.openSwitch = OpenSwitch(
            record, act: OperatorAct(operation: "a", who: "b", from: "c", reason: "", at: 0))
        #expect(successors == [PeerID(2)])
    }

    @Test func aForcedStartFetchesAnnouncedBlocksForAsLongAsTheyArrive() {
        let head = AnnouncedHead(height: 200, by: "10.0.0.9:9876")
        func announce() { peer.value.noteAnnouncement(head, peer.facts) }
        setHeads(110, 110)
        announce()
        activate(isForced: true)
        for height: UInt32 in 111...120 {
            setHeads(height, 110)
            announce()
            #expect(search(forSeconds: 1) == [] && peer.value.baseSearch.lastingObstacle == .fetchesBlocks(head))
        }
        #expect(search(forSeconds: 3) == ["ask"])
        #expect(search(forSeconds: 1) == ["start at 120"], "the rest cannot be had")
    }

    @Test func aForcedStartAmongOtherProducersFetchesAnnouncedBlocks() {
        peer.value.producers = .only([Name(rawValue: 1)])
        setHeads(110, 110)
        _ = peer.value.step(.p2p(.announced(AnnouncedHead(height: 111, by: "10.0.0.9:9876"))), peer.facts)
        activate(isForced: true)
        #expect(search(forSeconds: 1) == ["ask"])
        setHeads(111, 110)
        #expect(search(forSeconds: 1) == ["start at 111"])
    }

    @Test func aForcedStartDoesNotChaseAChainThatMoves() {
        setHeads(110, 111)
        activate(isForced: true)
        let steps = (111...120).flatMap { (height: UInt32) in
            setHeads(height, height + 1)
            return search(forSeconds: 1)
        }
        #expect(steps.contains { $0.hasPrefix("start") })
    }

    @Test(arguments: [false, true]) func aLeadersRivalDoesNotReplaceTheQuorumsBlock(isForced: Bool) {
        setHeads(110, 111, 111)
        peer.nodeosStatus.head = BlockID(number: 111, digest: .sha256([9]))
        peer.noteStatus()
        activate(isForced: isForced)
        #expect(Set(search(forSeconds: 7)) == (isForced ? [] : ["ask"]))
        #expect(peer.value.baseSearch.lastingObstacle == .leaderLacksBlock(height: 111))
        #expect(successors == (isForced ? [PeerID(2), PeerID(3)] : []))
    }

    @Test(arguments: [false, true], [110, 111] as [UInt32])
    func theBaseIsJudgedAgainAfterItsFetch(isForced: Bool, followers: UInt32) throws {
        setHeads(110, 110, 110)
        activate(isForced: isForced)
        #expect(search(forSeconds: 2) == ["start at 110"])
        setHeads(110, followers, followers)
        let fetched = try FeedBlock(.block(on: block(109), slot: 110))
        peer.value.baseWasFetched(.success(.rawBlock(fetched)), peer.facts)
        let starts = peer.value.actions.contains { if case .activationEnded(_, .found) = $0 { true } else { false } }
        #expect(starts == (followers == 110))
    }

    @Test(arguments: [false, true]) func twoBlocksOfASingleNodeosAreNotReplaced(isLeaders: Bool) {
        setHeads(110, 110, isLeaders ? 110 : 112)
        if isLeaders { setHeads(112) }
        activate(isForced: false)
        #expect(Set(search(forSeconds: 8)) == ["ask"])
        let head = AnnouncedHead(height: 112, by: isLeaders ? "the leader's nodeos" : "the nodeos of peer 3")
        #expect(peer.value.baseSearch.lastingObstacle == .refused(.nodeosIsAhead(head), chainEnd: block(110)))
        #expect(hindrance(at: block(110), isForced: true) == nil)
        _ = peer.value.step(.group(.heard(nil, from: PeerID(3))), peer.facts)
        #expect(search(forSeconds: 14).allSatisfy { $0 == "ask" })
        #expect(search(forSeconds: 1) == (isLeaders ? [] : ["start at 110"]))
    }

    @Test func anActivationThatTimesOutNamesItsObstacle() {
        setHeads(110)
        activate(isForced: false)
        #expect(search(forSeconds: 6) == [])
        peer.value.giveUpActivation()
        let expected = ChangeRefusal.noBase(BaseSearch.Obstacle.tooFewNodeos(found: 1, needed: 2).text)
        #expect(
            peer.value.actions.contains { if case .activationEnded(_, .refused(expected)) = $0 { true } else { false } }
        )
    }

    @Test func aTakeOverDoesNotVouchForBlocksFromAfterTheProducersEnd() {
        let block = ArrivedBlock(blockNum: 110, slotAgeMS: 60_000, acceptedAgeMS: 60_000)
        let counts = [OtherSigner.unknown, .stopped, .ended(agoMS: 60_000), .ended(agoMS: 90_000)].map {
            block.isYounger(thanMS: $0.stoppedForMS)
        }
        #expect(counts == [true, false, false, true])
    }

    @Test func aGroupNeedsNodeosForItsBaseIfItBeganWithOneOrAPeerHasOne() {
        var (began, heard) = (peer.facts.replica, peer.facts.replica)
        began.state.chainID = .zero
        heard.nodeosFitness[PeerID(2)] = .healthy
        #expect(
            [peer.facts.replica, began, heard].map { $0.needsNodeosForBase(hasExternalControl: false) } == [
                false, true, true,
            ])
        #expect(!began.needsNodeosForBase(hasExternalControl: true))
    }

    @Test func aBlockThatOnlyAListedNodeHasGetsTimeToArrive() {
        setHeads(110, 110, 110)
        _ = peer.value.step(.p2p(.announced(AnnouncedHead(height: 111, by: "10.0.0.9:9876"))), peer.facts)
        activate(isForced: false)
        #expect(search(forSeconds: 4) == ["ask"])
        #expect(search(forSeconds: 1) == ["start at 110"], "it may never have been published")
    }

    @Test func aBlockThatOnlyOneNodeosHasGetsTimeToArrive() {
        setHeads(110, 110, 111)
        activate(isForced: false)
        #expect(search(forSeconds: 4) == ["ask"])
        setHeads(111, 111, 111)
        #expect(search(forSeconds: 3) == ["start at 111"])
    }

    @Test func theLeaderHearsWhatOnlyAFollowersGateHasRead() throws {
        let follower = try GuardRig()
        _ = follower.value.step(.p2p(.announced(.init(height: 110, by: "10.0.0.9:9876"))), follower.facts)
        let report = follower.value.report(votingKeys: [], follower.facts)
        _ = peer.value.step(.group(.heard(report, from: PeerID(3))), peer.facts)
        #expect(hindrance(at: block(108)) == .chainIsLonger(.init(height: 110, by: "a p2p peer of peer 3")))
    }

    @Test func aFollowerReportsAtOnceABlockThatItsNodeosLacks() {
        setHeads(110)
        var raft = peer.facts.replica.raft
        raft.leader = PeerID(2)
        peer.groupState.region.activity = .standby
        peer.facts.replica = Replica(
            raft: raft, state: peer.groupState, blocks: BlockIndex(), lastSnapshot: 1,
            options: peer.facts.replica.options)
        let reports = ([110, 111, 111] as [UInt32]).map { height in
            peer.value.actions = []
            return peer.value.step(.p2p(.announced(.init(height: height, by: "10.0.0.9:9876"))), peer.facts).contains {
                if case .sendReport(PeerID(2)) = $0 { true } else { false }
            }
        }
        #expect(reports == [false, true, false])
    }

    @Test func theChainsRestBeginsWhenNoGateDefersBlocks() {
        setHeads(110, 110, 110)
        peer.value.peers[PeerID(3)]?.defersBlocks = true
        activate(isForced: false)
        #expect(search(forSeconds: 5) == [])
        setHeads(110, 110, 110)
        #expect(search(forSeconds: 2) == [])
        #expect(search(forSeconds: 1) == ["start at 110"])
    }

    @Test func aHigherBlockGetsNewLinksHoweverLongTheSearchWasHeldUp() {
        setHeads(110, 111)
        peer.value.control.production = .unknown
        activate(isForced: false)
        #expect(search(forSeconds: 6) == [])
        peer.value.control.production = .paused
        #expect(search(forSeconds: 3) == ["ask"])
        #expect(search(forSeconds: 1) == ["start at 110"])
    }

    @Test func aFollowersAnnouncementOutlastsThatFollower() {
        var report = peer.value.report(votingKeys: [], peer.facts)
        report.announcedHeight = 110
        for report in [report, nil] { _ = peer.value.step(.group(.heard(report, from: PeerID(3))), peer.facts) }
        #expect(hindrance(at: block(108)) == .chainIsLonger(.init(height: 110, by: "a p2p peer of peer 3")))
        #expect(peer.value.report(votingKeys: [], peer.facts).announcedHeight == nil)
        peer.facts.now = peer.facts.now + .seconds(15)
        #expect(hindrance(at: block(108)) == nil)
    }

    @Test(arguments: [101, 110] as [UInt32]) func aProvisionalBaseIsCheckedLikeAnyOther(announced: UInt32) throws {
        let (earlier, region) = (try Replica.active(at: .other(99)).state.head, peer.groupState.region)
        peer.becomeLeader()
        peer.groupState.unsettle(to: earlier, as: .survival)
        (peer.nodeosStatus.chainID, peer.nodeosStatus.head, peer.nodeosStatus.reportedHead) = (.zero, own, own)
        peer.noteStatus()
        peer.value.keep(peer.value.report(votingKeys: [], peer.facts), of: PeerID(2))
        let head = AnnouncedHead(height: announced, by: "10.0.0.9:9876")
        peer.value.announced.note(head, at: peer.facts.now)
        let act = OperatorAct(operation: "a", who: "b", from: "c", reason: "", at: 0)
        let change = RegionChange(
            expects: region.epoch, epoch: region.epoch.next, activity: .active, isPaused: false, act: act)
        peer.value.begin(Activation(change, isForced: false, word: .none, deadline: nil), peer.facts)
        peer.facts.now = peer.facts.now + .seconds(3)
        peer.value.searchForBase(peer.facts)
        let starts = peer.value.actions.contains { if case .activationEnded(_, .found) = $0 { true } else { false } }
        #expect(starts == (announced == 101))
        #expect(peer.value.baseSearch.lastingObstacle == (starts ? nil : .refused(.chainIsLonger(head), chainEnd: own)))
    }

    @Test func aLowerAnnouncementOutlastsAnEarlierHigherOne() {
        var memory = RecentMaximum<AnnouncedHead>(over: .seconds(15))
        let start = Instant(nanoseconds: 0)
        memory.note(AnnouncedHead(height: 100, by: "a"), at: start)
        memory.note(AnnouncedHead(height: 99, by: "b"), at: start + .seconds(10))
        #expect([14, 15, 25].map { memory.value(at: start + .seconds($0))?.height } == [100, 99, nil])
    }

    @Test func aTakeOverWaitsWhileLateBlocksKeepArriving() {
        var progress = BootstrapProgress()
        var now = Instant(nanoseconds: 0)
        for (height, gap) in [(101, 500), (102, 950), (103, 500)] as [(UInt32, Int)] {
            progress.observe([block(height)], at: now)
            now = now + .milliseconds(gap)
            #expect(progress.endOfRest(isShort: true, at: now) != nil)
        }
        #expect(progress.endOfRest(isShort: true, at: now + .milliseconds(500)) == nil)
    }
}
