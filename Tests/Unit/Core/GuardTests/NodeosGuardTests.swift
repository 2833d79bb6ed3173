// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Leadership
import Raft
import Testing
import Vocabulary

@testable import Guard
@testable import ReplicaFixtures
@testable import ReplicatedState

@Suite struct NodeosGuardTests {
    @Test func aPeerThatDoesNotLeadSignsNothing() throws {
        let peer = try GuardRig()
        peer.facts.groupObstacle = .noLeader
        peer.value.signer.confirmedPaused()
        let request = SigningRequest(number: 1, digest: .zero, key: peer.key, connection: 1)
        let responses = peer.value.step(.signing(.requested(request)), peer.facts).compactMap {
            if case .respond(_, let response) = $0 { response } else { nil }
        }
        #expect(responses == [.refused(.mayNotProduce(SigningObstacle(.noLeader)))])
    }

    @Test func aRefusedBlockIsAnnouncedOnceHoweverOftenItIsProposed() throws {
        let peer = try GuardRig()
        let refusal = NodeosGuard.GroupEvent.notCommitted(BlockID(number: 101, digest: .zero), .init(.notLeader))
        let actions = (0..<2).flatMap { _ in peer.value.step(.group(refusal), peer.facts) }
        #expect(actions.count { if case .notice(.notCommitted(height: 101, _)) = $0 { true } else { false } } == 1)
    }

    @Test(arguments: [(100, 400), (700, -200)] as [(Int64, Int64)])
    func aFollowerKnowsWhenTheNextBlockIsLate(sinceHead: Int64, wait: Int64) throws {
        let peer = try GuardRig()
        peer.facts.groupObstacle = .notLeader
        peer.facts.wallClock = try #require(peer.groupState.head).block.slot.unixMilliseconds + sinceHead
        #expect(peer.value.timeToNextBlock(peer.facts) == .milliseconds(wait))
    }

    @Test func aBlockIsShownOnlyAfterItsCommit() throws {
        let peer = try GuardRig()
        let bytes = try [UInt8].block(on: try #require(peer.groupState.head?.block.id), slot: 101)
        let block = BlockRef(try BlockHeader(parsingPrefixOf: bytes))
        let isShown = { peer.value.mayShow(block.id, madeBy: block.producer, at: block.slot, peer.facts) }
        #expect(!isShown())
        let entry = Entry(index: peer.groupState.index + 1, term: 1, kind: .block, payload: bytes)
        try #require(peer.groupState.apply(entry) == .accepted)
        _ = peer.value.step(.group(.replica(.applied(entry, .accepted, block))), peer.facts)
        #expect(isShown())
    }

    @Test func theTimeOfAHeadFromBeforeTheStartProvesNothing() throws {
        let peer = try GuardRig(isJustStarted: true, producers: .only([Name(rawValue: 1)]))
        peer.groupState.region.activity = .standby
        for (height, isShown) in [(UInt32(101), false), (102, false), (103, true)] {
            // nodeos finishes block 102 before its pause.
            peer.value.control.production = height < 102 ? .unknown : .paused
            let id = BlockID(number: height, digest: .zero)
            peer.nodeosStatus.head = id
            let (status, facts) = (peer.nodeosStatus, peer.facts)
            peer.value.noteStatus(status, facts)
            #expect(peer.value.mayShow(id, madeBy: nil, at: BlockTimestamp(slot: .max), facts) == isShown)
        }
    }

    /// Spring can stop in the middle of the blocks that it has kept across a start.
    @Test func aChainIsReadOnlyIfItsUnappliedBlocksMayBeShown() throws {
        let (own, other) = (Name(rawValue: 1), Name(rawValue: 2))
        let peer = try GuardRig(producers: .only([own]))
        let head = try #require(peer.groupState.head?.block)
        let later = BlockID(number: head.number + 5, digest: .zero)
        func isRead(upTo best: BlockID, madeBy producer: Name?) -> Bool {
            let info = NodeosInfo(
                chainID: .zero, head: head.id, headTime: head.slot, headProducer: own, bestBlock: best,
                irreversible: head.id)
            return peer.value.mayShowChain(of: info, unappliedProducer: producer, peer.facts)
        }
        #expect(isRead(upTo: head.id, madeBy: nil) && isRead(upTo: later, madeBy: other))
        #expect(!isRead(upTo: later, madeBy: own) && !isRead(upTo: later, madeBy: nil))
    }

    @Test func anUnappliedBlockCountsAsAHeadFromBeforeTheStart() throws {
        let peer = try GuardRig(isJustStarted: true, producers: .only([Name(rawValue: 1)]))
        let (late, block) = (BlockTimestamp(slot: .max), { BlockID(number: $0, digest: .zero) })
        peer.groupState.region.activity = .standby
        peer.value.control.production = .paused
        peer.value.control.info = NodeosInfo(
            chainID: .zero, head: block(101), headTime: late, bestBlock: block(105), irreversible: block(1))
        peer.nodeosStatus.head = block(101)
        let (status, facts) = (peer.nodeosStatus, peer.facts)
        peer.value.noteStatus(status, facts)
        #expect([105, 106].map { peer.value.mayShow(block($0), madeBy: nil, at: late, facts) } == [false, true])
    }

    /// nodeos's clock may be ahead.
    @Test func afterAnUncommittedSignatureTheTimeOfAHeadProvesNothing() throws {
        let peer = try GuardRig(producers: .only([Name(rawValue: 1)]))
        let late = BlockTimestamp(slot: .max)
        func moveHead(to height: UInt32) {
            (peer.nodeosStatus.chainID, peer.nodeosStatus.headTime) = (.zero, late)
            peer.nodeosStatus.head = BlockID(number: height, digest: .zero)
            peer.noteStatus()
        }
        func isShown(_ height: UInt32) -> Bool {
            peer.value.mayShow(BlockID(number: height, digest: .zero), madeBy: nil, at: late, peer.facts)
        }
        moveHead(to: 99)
        let earlier = peer.value.report(votingKeys: [], peer.facts)
        peer.value.sawRequest(wasSigned: true, peer.facts)
        peer.groupState.region.activity = .standby
        (peer.value.control.production, peer.value.control.knownBy) = (.paused, .max)
        moveHead(to: 101)
        peer.value.keep(earlier, of: PeerID(2))
        #expect(!isShown(101))
        // Once nodeos has followed another one's chain, later heads need no second nodeos.
        moveHead(to: 102)
        peer.value.keep(peer.value.report(votingKeys: [], peer.facts), of: PeerID(2))
        moveHead(to: 103)
        #expect(isShown(103))
    }

    @Test(arguments: [false, true]) func theHeightOfAHeadFromBeforeTheStartProvesNothing(isLogEmpty: Bool) throws {
        let peer = try GuardRig(isJustStarted: true)
        let (id, region) = (BlockID(number: 120, digest: .zero), peer.groupState.region)
        if isLogEmpty { peer.groupState = GroupState() }
        peer.groupState.region = region
        peer.groupState.region.activity = .standby
        (peer.nodeosStatus.chainID, peer.nodeosStatus.head) = (.zero, id)
        peer.noteStatus()
        #expect(!peer.value.mayShow(id, madeBy: nil, at: nil, peer.facts))
        peer.value.keep(peer.value.report(votingKeys: [], peer.facts), of: PeerID(2))
        #expect(peer.value.mayShow(id, madeBy: nil, at: nil, peer.facts), "another peer's nodeos has it, too")
    }

    @Test func anOrphanedBlockIsHiddenAmongOtherProducersToo() throws {
        let (producer, id) = (Name(rawValue: 1), BlockID(number: 100, digest: .zero))
        let peer = try GuardRig(producers: .only([producer]))
        let keys: [Name: Set<String>] = [producer: ["a"], Name(rawValue: 2): ["b"]]
        _ = peer.value.scheduleWasRead(
            ActiveSchedule(turns: ProducerSchedule([producer, Name(rawValue: 2)]), keys: keys), at: peer.facts.now)
        _ = peer.value.step(.group(.replica(.passedOver(id))), peer.facts)
        let west = RegionReport(name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true)
        peer.groupState.region.superseded = .init(by: west, orphanedFrom: 100, head: id, at: 0)
        #expect(!peer.value.mayShow(id, madeBy: producer, at: nil, peer.facts))
    }

    @Test func aBlockFromATestStaysHiddenOnStandbyAfterNodeosHasRestarted() throws {
        let peer = try GuardRig()
        peer.groupState.region.activity = .standby
        let (id, slot) = (BlockID(number: 200, digest: .zero), BlockTimestamp(slot: 200))
        #expect(peer.value.mayShow(id, madeBy: nil, at: slot, peer.facts))
        #expect(peer.value.standing(ofNamed: id, peer.facts) == .unproved)
        peer.value.productionTest.begin(for: Name(rawValue: 1), in: slot, resumeDue: peer.facts.now)
        peer.value.productionTest.sawUnprovedBlock(in: slot)
        peer.value.nodeosEnded()
        #expect(!peer.value.mayShow(id, madeBy: nil, at: slot, peer.facts))
        #expect(peer.value.standing(ofNamed: id, peer.facts) == .doubtful)
    }

    @Test func aTestWithoutARequestLeavesNodeosInDoubtUntilOneComes() throws {
        let peer = try GuardRig()
        peer.groupState.region.activity = .standby
        let (id, slot) = (BlockID(number: 200, digest: .zero), BlockTimestamp(slot: 200))
        let request = SigningRequest(number: 1, digest: .zero, key: peer.key, connection: 1)
        for asks in [false, true] {
            peer.value.productionTest.begin(for: Name(rawValue: 1), in: slot, resumeDue: peer.facts.now)
            #expect(!peer.value.mayShow(id, madeBy: nil, at: slot, peer.facts))
            if asks { peer.value.productionTest.saw(request, .refused(.mayNotProduce(.productionTest))) }
            peer.value.productionTestEnded(isComplete: false, peer.facts)
            #expect(peer.value.mayShow(id, madeBy: nil, at: slot, peer.facts) == asks)
            #expect(peer.value.standing(ofNamed: id, peer.facts) == (asks ? .unproved : .doubtful))
        }
    }

    @Test(arguments: [(112, 0, []), (500, 1, []), (113, 0, [10, 30, 70])] as [(UInt32, UInt32, [UInt32])])
    func aNodeosThatStopsCatchingUpGetsNewLinks(furthest: UInt32, pace: UInt32, seconds: [UInt32]) throws {
        let peer = try GuardRig()
        var report = peer.value.report(votingKeys: [], peer.facts)
        report.chain?.head = ChainHead(number: furthest, slot: BlockTimestamp(slot: furthest))
        peer.value.keep(report, of: PeerID(2))
        let found = (UInt32(0)...100).filter { second in
            peer.nodeosStatus.head = BlockID(number: 100 + second * pace, digest: .zero)
            (peer.facts.now, peer.value.actions) = (peer.facts.now + .seconds(1), [])
            peer.value.watchSync(peer.facts)
            return peer.value.actions.contains { if case .relink = $0 { true } else { false } }
        }
        #expect(found == seconds)
    }

    @Test(
        arguments: [(.standby, 113, true), (.standby, 112, false), (.active, 113, false)]
            as [(RegionActivity, UInt32, Bool)])
    func aStandbyWhoseNodeosAllStopCatchingUpGetsNewLinks(activity: RegionActivity, westHead: UInt32, relinks: Bool)
        throws
    {
        let peer = try GuardRig()
        let west = RegionReport(
            name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true,
            head: BlockID(number: westHead, digest: .zero))
        peer.facts.replica.regions = RegionWatch(others: ["west"])
        peer.facts.replica.regions.hear(west, from: PeerID(1), at: peer.facts.now)
        peer.groupState.region.activity = activity
        peer.nodeosStatus.head = BlockID(number: 100, digest: .zero)
        for _ in 0...10 {
            peer.facts.now = peer.facts.now + .seconds(1)
            peer.value.watchSync(peer.facts)
        }
        #expect(peer.value.actions.contains { if case .relink = $0 { true } else { false } } == relinks)
    }

    /// The west has continued from block 13. The local nodeos is restored, and the other one is at a block 100.
    @Test(arguments: [false, true]) func aNodeosDoesNotLagBehindAnOrphanedBranch(isOrphaned: Bool) throws {
        let peer = try GuardRig()
        let last = try #require(peer.groupState.head?.block.id)
        let fork = BlockID(number: 13, digest: .zero)
        let west = RegionReport(
            name: "west", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true, inherited: fork)
        peer.value.committedIDs.insert(last)
        peer.groupState.region.activity = .standby
        peer.groupState.region.superseded = .init(by: west, orphanedFrom: 14, head: last, at: 0)
        let slot = BlockTimestamp(slot: 500)
        (peer.nodeosStatus.head, peer.nodeosStatus.headTime) = (BlockID(number: 60, digest: .zero), slot)
        peer.facts.wallClock = slot.unixMilliseconds
        let head = isOrphaned ? last : BlockID(number: 100, digest: .sha256([1]))
        var report = peer.value.report(votingKeys: [], peer.facts)
        report.nodeos = .init(fitness: .faulty, chainID: .zero, irreversible: 99, recentBlocks: [head])
        report.chain?.head = ChainHead(number: 100, slot: BlockTimestamp(slot: 400))
        peer.value.keep(report, of: PeerID(2))
        #expect(peer.value.lagOnStandby(peer.facts) == (isOrphaned ? nil : 40))
        for _ in 0...10 {
            peer.facts.now = peer.facts.now + .seconds(1)
            peer.value.watchSync(peer.facts)
        }
        #expect(peer.value.actions.contains { if case .relink = $0 { true } else { false } } == !isOrphaned)
    }

    @Test(arguments: [false, true]) func aPeerWhoseSignerWorksAgainOffersToLead(wasBrief: Bool) throws {
        let peer = try GuardRig()
        peer.value.signer.confirmedPaused()
        for _ in 1...2 {
            peer.facts.now = peer.facts.now + .seconds(1)
            let request = SigningRequest(number: 1, digest: .zero, key: peer.key, connection: 1)
            for event in [SignatureGate.Event.requested(request), .failed(request, reason: "locked")] {
                _ = peer.value.signer.step(event, .init(obstacle: nil, isCommitting: false, now: peer.facts.now))
            }
        }
        peer.value.record.madeNoBlock(in: 1, isProved: true)
        let later = wasBrief ? [(4, true, true)] : [(60, false, false), (0, true, true)]
        for (seconds, works, isOver) in [(0, true, false)] + later {
            peer.facts.now = peer.facts.now + .seconds(seconds)
            peer.value.handle(.signerWasTested(works: works), peer.facts)
            #expect(peer.isHealthy == isOver && (peer.value.record.shortfall == nil) == isOver)
        }
    }

    @Test func aNewStatusIsRecordedAndPassedOn() throws {
        let peer = try GuardRig()
        let head = try #require(peer.groupState.head?.block)
        _ = peer.value.step(.tick, peer.facts)
        let info = NodeosInfo(chainID: .zero, head: head.id, headTime: head.slot, irreversible: head.id)
        let actions = peer.value.step(.nodeos(.answered(.control(1), .success(.info(info)))), peer.facts)
        #expect(peer.value.report(votingKeys: [], peer.facts).nodeos?.recentBlocks == [head.id])
        #expect(actions.contains { if case .notice(.statusChanged) = $0 { true } else { false } })
    }

    /// A peer that returned at a lower height can become leader before it has seen enough new blocks.
    @Test func aCommittedBlockIsNoSignOfASurvivor() throws {
        let peer = try GuardRig()
        let heads =
            [try #require(peer.groupState.head?.block.id)] + [101, 102].map { BlockID(number: $0, digest: .zero) }
        #expect(heads.map { peer.value.isMadeElsewhere($0, peer.facts) } == [false, false, true])
    }

    @Test func aHandOverIsInProgressUntilAllDrainsHaveEnded() throws {
        let peer = try GuardRig()
        func isBusy(after outcome: TransferOutcome) -> Bool {
            _ = peer.value.step(.group(.replica(.notice(.transferEnded(to: PeerID(2), outcome)))), peer.facts)
            return peer.value.drain.isBusy
        }
        #expect(!peer.value.drain.isBusy)
        for _ in 0..<2 { _ = peer.value.step(.request(.drain(.transfer(to: PeerID(2)))), peer.facts) }
        #expect(isBusy(after: .targetBehind))
        #expect(isBusy(after: .busy), "a second transfer that was refused ends no drain")
        #expect(!isBusy(after: .targetBehind))
    }

    /// The group's head has the schedule version 0.
    @Test func otherProducersStopASoleGroupOnlyAfterItHasActivatedTheirSchedule() throws {
        let peer = try GuardRig()
        let (own, other) = (try #require(peer.groupState.head?.block.producer), Name(rawValue: 9 << 59))
        peer.value.soleCheck.ownKeys = ["ours"]
        var schedule = ActiveSchedule(turns: ProducerSchedule([own, other]), keys: [own: ["ours"], other: ["theirs"]])
        _ = peer.value.scheduleWasRead(schedule, at: peer.facts.now)
        #expect(peer.value.unexpectedProducers(peer.facts) == [other])
        schedule.version = 1
        _ = peer.value.scheduleWasRead(schedule, at: peer.facts.now)
        #expect(peer.value.unexpectedProducers(peer.facts) == [])
    }

    @Test func aBlockThatIsStampedAnHourAheadIsNotProposed() throws {
        let peer = try GuardRig()
        let head = try #require(peer.groupState.head?.block)
        peer.facts.wallClock = head.slot.unixMilliseconds
        func isProposed(slotsAhead: UInt32) throws -> Bool {
            let bytes = try [UInt8].block(on: head.id, slot: head.slot.slot + slotsAhead)
            peer.value.actions = []
            peer.value.propose(BlockRef(try BlockHeader(parsingPrefixOf: bytes)), bytes, peer.facts)
            return peer.value.actions.contains { if case .propose = $0 { true } else { false } }
        }
        #expect(try isProposed(slotsAhead: 1) && peer.value.obstacle(peer.facts) == nil)
        #expect(try !isProposed(slotsAhead: 7200) && peer.value.obstacle(peer.facts) == .nodeosClockOff)
    }

    @Test func aGuardThatStopsWaitsASecondForThePauseAndThenDoesNothing() throws {
        let peer = try GuardRig()
        peer.value.control.production = .resumed
        #expect(peer.value.step(.stop, peer.facts).isEmpty && !peer.value.hasStopped)
        peer.facts.now = peer.facts.now + .seconds(1)
        _ = peer.value.step(.tick, peer.facts)
        #expect(peer.value.hasStopped && peer.value.nextWake == nil)
        #expect(peer.value.step(.p2p(.outgoing([], 1)), peer.facts).isEmpty)
    }

    @Test func aShortOutageRulesOutASuccessorButIsNoReasonToHandOver() throws {
        let peer = try GuardRig()
        #expect(peer.couldTakeOver)
        peer.nodeosStatus.condition = .unreachable("no answer in time")
        peer.value.overdue.start(at: peer.facts.now)
        #expect(peer.isHealthy && !peer.couldTakeOver)
    }

    @Test(arguments: [CanProduceReason.noLeader, .notLeader])
    func aFormerLeaderIsNoSuccessorUntilItsNodeosHasConfirmedThePause(obstacle: CanProduceReason) throws {
        let peer = try GuardRig()
        (peer.facts.groupObstacle, peer.nodeosStatus.production) = (obstacle, .resumed)
        #expect(!peer.couldTakeOver)
        peer.nodeosStatus.production = .pausing
        #expect(peer.couldTakeOver)
    }

    @Test(arguments: [(12, true), (13, false)] as [(UInt32, Bool)])
    func aNodeosThatLacksMoreThanATurnIsNoSuccessor(missing: UInt32, couldTakeOver: Bool) throws {
        let peer = try GuardRig()
        peer.nodeosStatus.condition = .behind(by: missing)
        #expect(peer.couldTakeOver == couldTakeOver)
    }

    @Test func aShortOutageBeforeNodeosIsResumedIsAReasonToHandOver() throws {
        let peer = try GuardRig()
        peer.nodeosStatus.condition = .unreachable("no answer in time")
        #expect(!peer.isHealthy)
    }

    @Test(arguments: [false, true]) func aBlockIsTooEarlyOnlyUntilItsTimeOrItsCommit(isCommitted: Bool) throws {
        let peer = try GuardRig()
        let head = try #require(peer.groupState.head?.block)
        peer.facts.wallClock = head.slot.unixMilliseconds
        let bytes = try [UInt8].block(on: head.id, slot: head.slot.slot + 40)
        peer.value.propose(BlockRef(try BlockHeader(parsingPrefixOf: bytes)), bytes, peer.facts)
        #expect(peer.value.obstacle(peer.facts) == .nodeosClockOff)
        if isCommitted {
            try #require(peer.groupState.apply(Entry(index: 2, term: 1, kind: .block, payload: bytes)) == .accepted)
        } else {
            peer.facts.wallClock += 20_000
        }
        #expect(peer.value.obstacle(peer.facts) == nil)
    }

    @Test(arguments: [(101, .degraded), (100, .faulty), (102, .faulty)] as [(UInt32, NodeosFitness)])
    func aSpareWithAChildOfTheHeadRanksAboveOtherDivergedOnes(height: UInt32, fitness: NodeosFitness) throws {
        let (peer, head) = (try GuardRig(), BlockID(number: height, digest: .zero))
        peer.value.control.orders.committed = peer.groupState.head?.block.id
        (peer.value.control.head, peer.nodeosStatus.condition) = (head, .diverged(head))
        peer.value.control.unhealthy.observe(true, at: peer.facts.now)
        peer.facts.now = peer.facts.now + .seconds(3)
        #expect(peer.value.fitness(peer.facts) == fitness)
        peer.nodeosStatus.condition = .unreachable("connection refused")
        #expect(peer.value.fitness(peer.facts) == .unusable)
    }
}
