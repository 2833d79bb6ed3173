// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState

@Suite struct SurvivalTests {
    private func act(at time: Int64 = 1000) -> OperatorAct {
        OperatorAct(operation: "survive", who: "somebody", from: "here", reason: "", at: time)
    }

    /// Peer 0 has a committed block and an uncommitted one, and has been alone for a minute.
    private func deserted(checksReturn: Bool = false) throws -> (trio: Trio, last: BlockRef) {
        let trio = try Trio(checksReturn: checksReturn)
        trio.elect(0)
        trio.lead(for: .milliseconds(1500))
        let first = try Chain.block(on: nil, slot: 1)
        _ = try trio.answer(to: first, at: 0)
        trio.cut = [1, 2]
        let second = try Chain.block(on: Chain.ref(first), slot: 2)
        _ = try trio.answer(to: second, at: 0)
        #expect(trio.replicas[0].refusalOfSurvival(at: trio.now) == .hasQuorum)
        trio.now = trio.now + .seconds(60)
        trio.step(0, .tick)
        return (trio, try Chain.ref(second))
    }

    @Test func aSurvivorKeepsTheLastBlockOfItsLogAndLeadsAStandbyRegion() throws {
        let (trio, last) = try deserted()
        trio.perform(trio.replicas[0].survive(act(), at: trio.now), 0)
        trio.elect(0)
        trio.lead(for: .seconds(2))
        let state = trio.replicas[0].state
        #expect(state.lastBlock?.block == last)
        #expect(state.members?.raft == Members(voters: [PeerID(0)], learners: [PeerID(1), PeerID(2)], quorum: 1))
        #expect(GroupState(state.snapshot()) == state)
        #expect(trio.replicas.map { $0.regionReport(named: "east", at: trio.now)?.survivedAt } == [1000, nil, nil])
        #expect(trio.obstacle(0) == .regionStandby)
        #expect(trio.change(0))
        #expect(trio.obstacle(0) == nil)
    }

    /// The others do not know that they have lost their votes.
    @Test func aSurvivorThatReturnsAsksTheOthersFirst() throws {
        let (trio, _) = try deserted(checksReturn: true)
        trio.perform(trio.replicas[0].survive(act(), at: trio.now), 0)
        trio.elect(0)
        trio.lead(for: .seconds(2))
        #expect(trio.change(0) && trio.obstacle(0) == nil)
        trio.returnAfterAMinute()
        #expect(trio.obstacle(0) == .askingMembers)
        #expect(trio.replicas[0].possibleSurvivors == [PeerID(1), PeerID(2)])
    }

    @Test func anOldMemberStopsForASurvivorOfItsOwnGroupOnly() throws {
        let trio = try Trio.serving()
        let own = try #require(trio.replicas[0].state.groupID)
        let foreign = try #require(GroupID(bytes: Array(repeating: 9, count: 16))?.successor(by: PeerID(1), at: 5))
        let successor = try #require(own.successor(by: PeerID(1), at: 5))
        #expect([foreign, own].map { trio.replicas[0].supersede(by: $0) } == [false, false])
        #expect(trio.obstacle(0) == nil)
        #expect([successor, successor].map { trio.replicas[0].supersede(by: $0) } == [true, false])
        #expect(trio.obstacle(0) == .groupSuperseded)
    }

    @Test func theLaterOfTwoSurvivorsWinsEvenWithASlowClock() throws {
        let first = try #require(GroupID(bytes: Array(1...16)))
        let second = try #require(first.successor(by: PeerID(3), at: 9000))
        let third = try #require(second.successor(by: PeerID(1), at: 10))
        #expect(second.supersedes(first) && third.supersedes(second) && third.supersedes(first))
        #expect(!first.supersedes(second) && !second.supersedes(third) && !third.supersedes(third))
    }

    @Test func aGroupThatReturnsAsksItsAbsentMembersFirst() throws {
        let trio = try Trio.returned(listensToChain: false)
        #expect(trio.obstacle(0) == .askingMembers)
        trio.replicas[0].returnCheck.failedToReach(PeerID(2), attemptBegan: trio.now + .seconds(-30))
        #expect(trio.obstacle(0) == .askingMembers)
        trio.replicas[0].returnCheck.failedToReach(PeerID(2), attemptBegan: trio.now)
        #expect(trio.obstacle(0) == nil)
    }

    @Test(arguments: [(secondsOld: 0, isPresent: true), (secondsOld: 30, isPresent: false)])
    func onlyARecentAnswerToTheLeaderShowsThatAPeerIsBack(secondsOld: Int, isPresent: Bool) throws {
        let trio = try Trio.returned(listensToChain: false)
        let response = AppendResponse(
            term: trio.replicas[0].raft.term, sentAt: trio.now + .seconds(-secondsOld), isVoter: true,
            result: .matches(through: 0))
        trio.step(0, .received(.appendResponse(response), from: PeerID(2)))
        #expect(trio.obstacle(0) == (isPresent ? nil : .askingMembers))
    }

    @Test(arguments: [(secondsOld: 0, wasAbsent: false), (secondsOld: 30, wasAbsent: true)])
    func onlyARecentReportOfAPresentPeerShowsThatTheGroupWasNotAbsent(secondsOld: Int, wasAbsent: Bool) throws {
        let trio = try Trio.returned(listensToChain: true)
        trio.step(0, .answered(PeerID(2), askedAt: trio.now + .seconds(-secondsOld)))
        trio.replicas[0].hearOfPresence(of: PeerID(2), at: trio.now)
        #expect(trio.replicas[0].wasAbsent == wasAbsent)
    }

    @Test func aPeerThatAnswersWithoutFollowingMayStillGoOnAlone() throws {
        let trio = try Trio.returned(listensToChain: false)
        let request = VoteRequest(term: trio.replicas[0].raft.term, lastIndex: 0, lastTerm: 0)
        trio.step(0, .answered(PeerID(2), askedAt: trio.now))
        trio.step(0, .received(.preVoteRequest(request), from: PeerID(2)))
        #expect(trio.obstacle(0) == .askingMembers)
    }

    /// Otherwise its take-over would cost a check if that follower has failed by then.
    @Test(arguments: [(secondsLater: 1, isBack: false), (secondsLater: 20, isBack: true)])
    func aFollowerCountsAnotherAsBackThatAnswersWellAfterTheReturn(secondsLater: Int, isBack: Bool) throws {
        let trio = try Trio.returned(listensToChain: false)
        trio.lead(for: .seconds(secondsLater))
        trio.step(1, .answered(PeerID(2), askedAt: trio.now))
        #expect(trio.replicas[1].possibleSurvivors == (isBack ? [] : [PeerID(2)]))
    }

    /// A follower whose process stood still has not found out yet whether its leader is there.
    @Test func aPeerThatStillKnowsALeaderDoesNotGoOnAlone() throws {
        let (trio, _) = try deserted()
        #expect(trio.replicas[1].refusalOfSurvival(at: trio.now) == .hasQuorum)
        trio.step(1, .tick)
        #expect(trio.replicas[1].refusalOfSurvival(at: trio.now) == nil)
    }

    /// It has not caught up, so it still counts as away.
    @Test func aPeerThatHasAnsweredALeaderWaitsAnewBeforeItGoesOnAlone() throws {
        let trio = try Trio.returned(listensToChain: false)
        func refusal(after seconds: Int) -> SurvivalRefusal? {
            trio.now = trio.now + .seconds(seconds)
            trio.step(2, .tick)
            return trio.replicas[2].refusalOfSurvival(at: trio.now)
        }
        #expect(refusal(after: 0) == nil)
        let (term, round) = (trio.replicas[0].raft.term, Round(sentAt: trio.now, grant: .seconds(1)))
        let append = Append(term: term, round: round, previousIndex: 99, previousTerm: term, commit: 99, entries: [])
        trio.step(2, .received(.append(append), from: PeerID(0)))
        #expect([5, 15].map(refusal) == [.hasQuorum, nil])
    }

    /// The gate is shorter than the delay of each heartbeat.
    @Test func aDistantFollowerIsNotAwayWhileHeartbeatsKeepComing() throws {
        let trio = try Trio(otherRegions: ["west"], returnGate: .milliseconds(200))
        trio.elect(0)
        trio.lead(for: .seconds(2))
        let (term, end) = (trio.replicas[0].raft.term, trio.replicas[0].raft.lastIndex)
        func sendHeartbeats(after delay: Duration) {
            trio.now = trio.now + delay
            for _ in 1...20 {
                trio.now = trio.now + .milliseconds(50)
                let round = Round(sentAt: trio.now + .milliseconds(-300), grant: .seconds(1))
                let append = Append(
                    term: term, round: round, previousIndex: end, previousTerm: term, commit: end, entries: [])
                trio.step(1, .received(.append(append), from: PeerID(0)))
            }
        }
        sendHeartbeats(after: .milliseconds(300))
        let absentAt = try #require(trio.replicas[1].regions.absentAt)
        sendHeartbeats(after: .zero)
        #expect(trio.replicas[1].regions.absentAt == absentAt)
    }

    @Test func aGroupBesideNodeosAlsoListensToTheChainEvenIfAllMembersAreBack() throws {
        let trio = try Trio.returned(listensToChain: true)
        trio.lead(for: ReturnCheck.longestWait)
        #expect(trio.obstacle(0) == .askingMembers && trio.replicas[0].listensToChain(at: trio.now))
        var listener = trio.replicas[0]
        listener.returnCheck.listened()
        #expect(listener.obstacle(at: trio.now) == nil)
        var paused = trio.replicas[0]
        paused.state.region.isPaused = true
        #expect(
            [trio.replicas[0], listener, paused].map { $0.keepsSwitchWaiting(at: trio.now) } == [true, false, false])
        trio.cut = []
        trio.lead(for: .milliseconds(100))
        #expect(trio.obstacle(0) == .askingMembers && trio.replicas[0].possibleSurvivors == [])
        trio.replicas[0].returnCheck.listened()
        #expect(trio.obstacle(0) == nil)
    }

    @Test func aBlockThatAPreVoteCommitsAfterARestartDoesNotShowThatTheGroupProduces() throws {
        let trio = try Trio.serving()
        let old = trio.replicas[2]
        let (end, term) = (old.state.index, old.raft.term)
        let entry = Entry(index: end + 1, term: term, kind: .block, payload: try Chain.block(on: nil, slot: 1))
        let log = RecoveredLog(
            hardState: old.raft.hardState, baseIndex: end, baseTerm: term, terms: [TermRun(first: end + 1, term: term)],
            lastIndex: end + 1, applied: end, tail: [entry])
        var restarted = Replica(
            raft: RaftCore(settings: old.raft.settings, recovered: log, randomSeed: 1, at: trio.now), state: old.state,
            blocks: BlockIndex(), lastSnapshot: end, options: old.options)
        var request = VoteRequest(term: term + 1, lastIndex: end + 1, lastTerm: term)
        request.committed = CommitHint(index: end + 1, term: term)
        _ = restarted.step(.received(.preVoteRequest(request), from: PeerID(1)), at: trio.now)
        #expect(restarted.state.head != nil && restarted.producesSince == nil)
    }

    /// Peer 0 leads and is then lost. Its last heartbeats arrive shortly before the others elect a leader.
    @Test(arguments: [(secondsLate: 0, asks: false), (secondsLate: 20, asks: true)])
    func lateHeartbeatsDoNotHideThatTheGroupWasAway(secondsLate: Int, asks: Bool) throws {
        let trio = try Trio(checksReturn: true, listensToChain: true)
        trio.elect(0)
        trio.lead(for: .seconds(2))
        trio.delayed = [0]
        trio.lead(for: .milliseconds(500))
        trio.now = trio.now + .seconds(secondsLate)
        trio.releaseDelayed()
        #expect(trio.replicas[1].isCurrent(at: trio.now) == !asks)
        trio.cut = [0]
        trio.elect(1)
        trio.lead(for: .milliseconds(1500))
        #expect(trio.obstacle(1) == (asks ? .askingMembers : nil))
        #expect(trio.closedLinks.contains(0) == asks)
    }

    /// Peer 2 returns, never hears peer 1, and gets two blocks from peer 0 before it takes over.
    @Test(arguments: [(secondsApart: 0, asks: true), (secondsApart: 7, asks: false)])
    func onlyBlocksThatKeepComingShowAFollowerThatTheGroupProduces(secondsApart: Int, asks: Bool) throws {
        let trio = try Trio(checksReturn: true, listensToChain: true)
        trio.elect(0)
        trio.lead(for: .seconds(2))
        trio.cut = [2]
        trio.lead(for: .seconds(30))
        trio.cut = []
        trio.lead(for: .milliseconds(500))
        trio.cut = [1]
        let first = try Chain.block(on: nil, slot: 1)
        _ = try trio.answer(to: first, at: 0)
        trio.lead(for: .milliseconds(500) + .seconds(secondsApart))
        _ = try trio.answer(to: try Chain.block(on: Chain.ref(first), slot: 2), at: 0)
        trio.lead(for: .milliseconds(500))
        trio.step(0, .transfer(to: PeerID(2)))
        trio.deliver()
        trio.lead(for: .seconds(3))
        #expect(trio.obstacle(2) == (asks ? .askingMembers : nil))
    }

    @Test func aLeaderRenewsItsTermWithoutWaitingForItsOwnLease() throws {
        let trio = try Trio.serving()
        let term = trio.replicas[0].raft.term
        trio.step(1, .renewTerm)
        trio.step(0, .renewTerm)
        trio.deliver()
        #expect(trio.replicas[0].raft.term == term + 1 && trio.obstacle(0) == nil)
    }
}
