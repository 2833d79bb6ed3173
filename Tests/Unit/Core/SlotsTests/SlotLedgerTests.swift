// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import Testing
import Vocabulary

@testable import ReplicaFixtures
@testable import ReplicatedState
@testable import Slots

@Suite struct SlotLedgerTests {
    /// A ledger with its log, its clock and a chain in which each of the slots in `chain` has a block.
    private struct Rig {
        static let act = OperatorAct(operation: "x", who: "alice", from: "", reason: "", at: 0)

        var ledger: SlotLedger
        var state = GroupState()
        var round: [Bool]?
        var term: Term = 1
        var chain: [UInt32] = []
        var hasBlockLog = true
        var asked: [UInt32] = []
        var announced: [SettledTurn] = []
        private var announcements = TurnAnnouncements()

        /// - Parameter round: by default the slots 12 to 23, 48 to 59, 84 to 95, and so on. Nil for a sole producer.
        init(round: [Bool]? = [false, true, false], start: UInt32 = 0) {
            state.region.activity = .active
            state.groupID = GroupID(bytes: [UInt8](repeating: 1, count: 16))
            self.round = round
            ledger = SlotLedger(start: start, producers: round == nil ? .sole : .several, state: state)
            ledger.tick(.init(slot: start, log: .complete, round: round))
        }

        var counts: [MissedSlotCause: UInt64] { ledger.accounts.counts }
        var gaps: [String] { ledger.withUnconfirmed.accounts.gaps.map { "\($0.count) \($0.cause)" } }
        /// Made and kept.
        var turns: [[Int?]] { ledger.lastTurns.map { [$0.made, $0.kept] } }

        static func id(_ number: UInt32, branch: UInt8 = 0) -> BlockID {
            BlockID(number: number, digest: .sha256([branch]))
        }

        /// Each block's height is its slot.
        mutating func commit(_ slots: some Sequence<UInt32>, mayBeDropped: Bool = false, now: UInt32? = nil) throws {
            for slot in slots {
                var block = BlockRef(try BlockHeader(parsingPrefixOf: [UInt8].block(on: Self.id(slot - 1), slot: slot)))
                block.id = Self.id(slot)
                ledger.saw(Entry(index: 1, term: term, kind: .block), block, mayBeDropped: mayBeDropped, now: now)
            }
        }

        mutating func record(_ record: Record) {
            ledger.saw(Entry(index: 1, term: term, kind: .operation, payload: record.encoded()), nil)
        }

        mutating func changeLeader(at slot: UInt32, onRequest: Bool = false) {
            if onRequest { record(.transfer(to: PeerID(2), Self.act)) }
            term += 1
            record(.leads(PeerID(2), at: BlockTimestamp(slot: slot).unixMilliseconds))
        }

        mutating func changeRegion(to activity: RegionActivity, isPaused: Bool = false, base: [UInt8]? = nil) {
            let change = RegionChange(expects: 1, epoch: 2, activity: activity, isPaused: isPaused, base: base)
            ledger.saw(Entry(index: 1, term: term, kind: .region, payload: change.encoded()), nil)
        }

        mutating func survive() {
            state.groupID = state.groupID?.successor(by: PeerID(1), at: 1)
            state.region.activity = .standby
            ledger.restored(state)
        }

        mutating func wait(until end: UInt32, _ log: SlotLedger.LogState = .complete, step: Int = 1) {
            for slot in stride(from: ledger.present + UInt32(step), through: end, by: step) {
                if let head = chain.lastIndex(where: { $0 <= slot }) {
                    ledger.saw(head: Self.id(UInt32(head + 1)), slot: chain[head], isOwn: chain[head] / 12 % 3 == 1)
                }
                ledger.tick(.init(slot: slot, log: log, round: round))
                while let height = ledger.wantedHeight, asked.count < 1000 {
                    asked.append(height)
                    ledger.found(height: height, slot: hasBlockLog ? chain[Int(height) - 1] : nil)
                }
                announced += announcements.due(in: ledger)
            }
        }
    }

    // MARK: - From the log and the clock

    @Test(arguments: [false, true]) func slotsThatAFastClockSkipsCountWhenTheyHavePassedEmpty(areFilled: Bool) throws {
        var rig = Rig()
        try rig.commit([12, 23], now: 12)
        rig.wait(until: 12)
        #expect(rig.counts.isEmpty && rig.announced.isEmpty)
        if areFilled {
            rig.changeRegion(to: .active)
            try rig.commit(13...22, now: 12)
        }
        rig.wait(until: 36)
        #expect(rig.counts.values.reduce(0, +) == (areFilled ? 0 : 10))
        #expect(rig.announced.map(\.slots) == [12])
    }

    @Test func turnsAreCountedWhileNoBlockArrives() throws {
        var rig = Rig()
        rig.chain = Array(1...23)
        try rig.commit(12...23)
        rig.wait(until: 110)
        #expect(rig.counts == [.production: 24] && rig.ledger.accounts.missedTurns == 2)
        #expect(rig.turns == [[12, 12], [0, 0], [0, 0]] && rig.gaps == ["24 production"])
        #expect(rig.announced.map(\.cause) == [nil, .production, .production])
    }

    @Test func anOwnTurnThatTheChainHasLeftIsNotKept() {
        var rig = Rig()
        rig.chain = Array(1...10) + Array(12...23)
        rig.wait(until: 10, .partial)
        rig.wait(until: 24, .partial, step: 14)
        rig.chain = Array(1...11) + Array(24...47)
        rig.wait(until: 47, .partial, step: 23)
        #expect(rig.counts.values.reduce(0, +) == 12)
    }

    /// nodeos has missed a whole turn before its own, so the heights and slots of both branches fit together.
    @Test func aBranchOfEqualLengthDoesNotContinueAnOwnTurn() {
        var rig = Rig()
        rig.chain = Array(1...35) + Array(48...59)
        rig.wait(until: 35, .partial)
        rig.wait(until: 60, .partial, step: 25)
        rig.chain = Array(1...47) + Array(60...83)
        rig.wait(until: 83, .partial, step: 23)
        #expect(rig.counts.values.reduce(0, +) == 12)
    }

    @Test func aFollowerThatIsBehindJudgesNothing() {
        var rig = Rig()
        rig.wait(until: 110, .behind)
        #expect(rig.counts.isEmpty && rig.turns.isEmpty)
    }

    @Test func gapsBeforeThePeersStartAreListedButNotCounted() throws {
        var rig = Rig(round: nil, start: 1000)
        rig.ledger = SlotLedger(start: 1000, producers: .sole, state: GroupState())
        try rig.commit([10, 900, 1003])
        #expect(rig.counts == [.production: 2] && rig.gaps == ["889 production", "102 production"])
    }

    @Test func withoutAScheduleOnlyTurnsWithABlockAreTheGroups() throws {
        var rig = Rig(round: [])
        try rig.commit(Array(12...21) + [9999])
        #expect(rig.gaps == ["5 production"], "two at the end and three at the beginning")
    }

    @Test(arguments: [true, false]) func theLogProvesNoLossWhileTheRegionIsOutOfService(isPaused: Bool) throws {
        var rig = Rig(round: nil)
        try rig.commit(1...5)
        rig.changeRegion(to: isPaused ? .active : .standby, isPaused: isPaused)
        rig.wait(until: 499)
        rig.changeRegion(to: .active)
        try rig.commit(500...501)
        #expect(rig.counts.isEmpty && rig.gaps.isEmpty)
    }

    @Test func slotsAreNotJudgedByALaterSchedule() throws {
        var rig = Rig(round: [false])
        rig.wait(until: 26)
        rig.round = [false, true, false]
        rig.wait(until: 47)
        try rig.commit(48...59)
        #expect(rig.counts.isEmpty)
    }

    @Test func aScheduleThatABlockContradictsIsNoLongerUsed() throws {
        var rig = Rig()
        try rig.commit(Array(12...23) + Array(60...71))
        rig.wait(until: 200)
        #expect(rig.counts.isEmpty)
    }

    @Test(arguments: [nil, [false, true, false, true, false]])
    func aLongGapCountsTheSameAtOnceAsTurnByTurn(round: [Bool]?) {
        var (atOnce, inSteps) = (Rig(round: round, start: 7), Rig(round: round, start: 7))
        atOnce.wait(until: 5007, step: 5000)
        inSteps.wait(until: 5007, step: 50)
        #expect(
            atOnce.counts == inSteps.counts && atOnce.gaps == inSteps.gaps && atOnce.counts[.production] ?? 0 > 1900)
        #expect(atOnce.ledger.accounts.missedTurns == inSteps.ledger.accounts.missedTurns)
        #expect(atOnce.ledger.lastTurns == inSteps.ledger.lastTurns)
    }

    // MARK: - Causes

    @Test func aHandOverIsNotBlamedForTheSlotsThatMadeTheLeaderGo() throws {
        var rig = Rig(round: nil)
        try rig.commit(1...10)
        rig.ledger.note(handedOver: [rig.term])
        rig.changeLeader(at: 15)
        try rig.commit([16])
        #expect(rig.gaps == ["5 production"])
    }

    @Test func aChangeOfLeaderExplainsTheSlotsAroundIt() throws {
        var rig = Rig(round: nil)
        try rig.commit(1...10)
        rig.changeLeader(at: 11, onRequest: true)
        try rig.commit([12])
        rig.record(.transfer(to: PeerID(2), Rig.act))
        rig.record(.transferFailed(operation: "x", why: "", at: 0))
        rig.changeLeader(at: 14)
        try rig.commit([15, 19])
        rig.ledger.note(handedOver: [rig.term])
        rig.changeLeader(at: 22)
        try rig.commit([24])
        #expect(rig.gaps == ["1 transfer", "2 failover", "3 production", "4 transfer"])
        for slot: UInt32 in [25, 27] { rig.changeLeader(at: slot, onRequest: true) }
        try rig.commit([30])
        #expect(rig.gaps.last == "5 production", "the first successor could not produce either")
    }

    @Test(arguments: [30, 47, 49, 70, 119] as [UInt32], [true, false])
    func lostTurnsAreNotBlamedOnAHandOver(slot: UInt32, isLive: Bool) throws {
        var rig = Rig()
        try rig.commit(12...23)
        if isLive { rig.wait(until: slot) }
        rig.changeLeader(at: slot, onRequest: true)
        if isLive { rig.wait(until: 119) }
        try rig.commit(120...131)
        #expect(rig.counts == [.production: 24] && rig.gaps == ["24 production"])
    }

    @Test(arguments: [true, false]) func aChangeOfLeaderBetweenTurnsExplainsNoSlot(onRequest: Bool) throws {
        var rig = Rig()
        try rig.commit(12...23)
        rig.changeLeader(at: 30, onRequest: onRequest)
        try rig.commit(50...59)
        #expect(rig.gaps == ["2 production"])
    }

    // MARK: - Without a quorum

    @Test func theChainShowsLostTurnsWithoutAQuorumAndWithoutACall() {
        var rig = Rig()
        rig.chain = (1...80).filter { $0 / 12 % 3 != 1 }
        rig.wait(until: 80, .withoutQuorum)
        #expect(rig.counts == [.noQuorum: 24] && rig.ledger.accounts.missedTurns == 2 && rig.asked.isEmpty)
        #expect(rig.turns == [[0, 0], [0, 0]] && rig.announced.map(\.kept) == [0, 0])
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>) func exactlyTheEmptySlotsOfTheChainAreCountedOnce(seed: UInt64)
        throws
    {
        var random = SplitMix64(seed: seed)
        var rig = Rig()
        rig.chain = [1] + (2..<140).filter { _ in random.next() % 20 < seed } + [140]
        let own = rig.chain.filter { $0 / 12 % 3 == 1 }
        rig.wait(until: 140, .withoutQuorum, step: [1, 2, 7, 70][Int(seed % 4)])
        let (counts, turns) = (rig.counts, rig.turns)
        #expect(counts.values.reduce(0, +) == UInt64(48 - own.count))
        // The peer was only cut off, and now gets the log.
        try rig.commit(own)
        #expect(rig.counts == counts && rig.turns == turns)
    }

    @Test func noSlotIsMissedWhileItsBlockMayAwaitTheCommit() throws {
        var rig = Rig(round: nil)
        try rig.commit(1...5)
        rig.ledger.tick(.init(slot: 20, log: .complete, round: nil, hasOpenEntries: true))
        try rig.commit([6])
        #expect(rig.counts.isEmpty)
    }

    @Test func aTurnThatNobodyHasBuiltOnIsNotCalledKept() {
        var rig = Rig()
        rig.chain = Array(1...23)
        rig.wait(until: 28, .withoutQuorum)
        rig.chain = Array(1...15) + Array(24...40)
        rig.wait(until: 40, .withoutQuorum)
        #expect(rig.counts == [.noQuorum: 8] && rig.turns == [[4, 4]])
    }

    @Test func aPeerWithNeitherQuorumNorBlocksShowsTheTurnsButDoesNotCountThem() throws {
        var rig = Rig(round: nil)
        try rig.commit(1...23)
        rig.wait(until: 54, .withoutQuorum)
        #expect(
            rig.counts.isEmpty && rig.ledger.unconfirmedSlots == 24 && rig.turns == [[12, 12], [0, nil], [0, nil]])
        #expect(rig.announced.compactMap(\.cause) == [.noQuorum, .noQuorum])

        var cutOff = rig
        try cutOff.commit(Array(24...30) + Array(32...59))
        #expect(cutOff.gaps == ["1 production"] && cutOff.turns == [[11, 11], [12, 12], [12, 12]])

        try rig.commit(56...59)
        rig.wait(until: 60)
        #expect(rig.counts == [.noQuorum: 32] && rig.announced.filter(\.isShort).map(\.made) == [0, 0, 4])
    }

    /// The lost peers have made the blocks after 23.
    @Test(arguments: [23, 29] as [UInt32]) func anOutageIsCountedAcrossSurvive(head: UInt32) throws {
        var rig = Rig(round: nil)
        rig.chain = Array(1...head)
        try rig.commit(1...23)
        rig.wait(until: 60, .withoutQuorum)
        rig.survive()
        rig.wait(until: 80)
        rig.changeRegion(to: .active, base: try .block(on: Rig.id(head - 1), slot: head))
        try rig.commit([82])
        #expect(rig.counts == [.noQuorum: UInt64(81 - head)] && rig.gaps == ["\(81 - head) noQuorum"])
    }

    @Test func theEntriesThatASnapshotReplacesAreNoGap() throws {
        var rig = Rig(round: nil)
        try rig.commit(1...23)
        rig.ledger.restored(rig.state)
        try rig.commit([500])
        #expect(rig.gaps.isEmpty)
    }

    // MARK: - Out of service

    @Test(arguments: 1...24 as ClosedRange<UInt64>, [nil, [false, true, false]])
    func exactlyTheEmptySlotsAreCountedAcrossSwitches(seed: UInt64, round: [Bool]?) throws {
        var random = SplitMix64(seed: seed)
        var rig = Rig(round: round)
        func isOwn(_ slot: UInt32) -> Bool { round == nil || slot / 12 % 3 == 1 }
        let (away, back) = (UInt32.random(in: 12...60, using: &random), UInt32.random(in: 100...200, using: &random))
        let some: [UInt32] = (2..<228).filter { _ in random.next() % 24 < seed }
        rig.chain = [1] + some + Array(228...250)
        let own = rig.chain.filter(isOwn)
        try rig.commit(own.filter { $0 < away })
        rig.changeRegion(to: .standby)
        // With the last step, nodeos answers only after the activation.
        rig.wait(until: back, .partial, step: [1, 2, 7, 1000][Int(seed % 4)])
        rig.changeRegion(to: .active)
        try rig.commit(own.filter { $0 > back })
        rig.wait(until: 250, step: Int(250 - rig.ledger.present))
        let empty = (1...250).count(where: isOwn) - own.count
        #expect(rig.counts.values.reduce(0, +) == UInt64(empty))
        #expect(rig.ledger.accounts.gaps.map(\.count).reduce(0, +) == empty)
        let last: [UInt32] = round == nil ? [17, 18, 19] : [13, 16, 19]
        #expect(rig.ledger.lastTurns.map(\.made) == last.map { turn in own.count { $0 / 12 == turn } })
    }

    @Test(arguments: [false, true]) func turnsOutOfServiceAreShownAndCountUnlessPaused(isPaused: Bool) throws {
        var rig = Rig()
        rig.chain = (1...140).filter { $0 / 12 % 3 != 1 || $0 < 55 || $0 >= 120 }
        try rig.commit(12...23)
        rig.changeRegion(to: isPaused ? .active : .standby, isPaused: isPaused)
        rig.wait(until: 110)
        rig.changeRegion(to: .active)
        try rig.commit(120...131)
        rig.wait(until: 140)
        #expect(rig.turns == [[7, 7], [0, 0], [12, 12]])
        #expect(rig.ledger.lastTurns.map(\.outOfService) == [true, true, nil])
        #expect(rig.counts == (isPaused ? [:] : [.standby: 17]) && rig.gaps == (isPaused ? [] : ["17 standby"]))
        #expect(rig.ledger.accounts.missedTurns == (isPaused ? 0 : 1))
        #expect(rig.announced.map(\.made) == [12, 12], "each region announces only its own turns")
    }

    @Test func aSoleProducersStandstillIsShownAtOnceAndCountedWhenTheChainMoves() throws {
        var rig = Rig(round: nil)
        rig.chain = Array(1...30) + Array(1000...1010)
        rig.changeRegion(to: .standby)
        rig.wait(until: 54, .partial)
        #expect(rig.turns == [[12, 12], [7, nil], [0, nil]] && rig.counts.isEmpty)
        rig.wait(until: 999, .partial, step: 945)
        #expect(rig.turns == [[0, nil], [0, nil], [0, nil]])
        rig.changeRegion(to: .active)
        try rig.commit(1000...1010)
        rig.wait(until: 1010)
        #expect(rig.counts == [.standby: 969] && rig.ledger.accounts.missedTurns == 80 && rig.asked.isEmpty)
    }

    @Test(arguments: [false, true]) func aNewChainMissesNothingBeforeItsFirstActivation(hasBegun: Bool) {
        var ledger = SlotLedger(start: 10, producers: .sole, state: GroupState())
        for (number, slot) in [(1, 10), (2, 100)] as [(UInt32, UInt32)] {
            ledger.saw(head: Rig.id(number), slot: slot, isOwn: true)
            ledger.tick(.init(slot: slot, log: .complete, hasProductionBegun: hasBegun))
        }
        #expect(ledger.accounts.counts.isEmpty != hasBegun)
    }

    // MARK: - Before nodeos answers

    @Test(arguments: [true, false], [true, false])
    func turnsBeforeNodeosReturnsAreCountedUnlessTheScheduleHasChanged(hasBlockLog: Bool, isSame: Bool) throws {
        var rig = Rig(round: [], start: 30)
        try rig.commit(isSame ? 12...23 : 1...11)
        rig.wait(until: 100)
        #expect(rig.counts.isEmpty)
        (rig.round, rig.hasBlockLog) = ([false, true, false], hasBlockLog)
        rig.chain = (1...140).filter { $0 / 12 % 3 != 1 || $0 < 30 || $0 >= 120 }
        rig.wait(until: 119)
        try rig.commit(120...131)
        rig.wait(until: 140)
        #expect(rig.ledger.accounts.missedTurns == (isSame ? 2 : 0) && rig.gaps == (isSame ? ["24 production"] : []))
        #expect(rig.announced.map(\.made) == (isSame ? [0, 0, 12] : [12]))
    }

    // MARK: - Forks

    @Test func droppedBlocksAreFoundFromTheEndOfTheTurn() throws {
        var rig = Rig()
        try rig.commit(Array(12...23) + Array(48...59), mayBeDropped: true)
        rig.wait(until: 85)
        #expect(rig.turns == [[12, nil], [12, nil]] && rig.announced.isEmpty)
        var (asked, logged) = ([UInt32](), [UInt32]())
        while let own = rig.ledger.unverified?.id {
            let height = own.blockNumber
            asked.append(height)
            if rig.ledger.verified(own, chainHas: Rig.id(height, branch: height >= 22 ? 1 : 0)) {
                logged.append(height)
            }
        }
        rig.wait(until: 86)
        #expect(asked == (48...59).reversed() + [23, 22, 21] && logged == [59, 23])
        #expect(rig.turns == [[12, 10], [12, 0]] && rig.announced.map(\.kept) == [10, 0])
        #expect(rig.counts == [.dropped: 14] && rig.ledger.accounts.missedTurns == 1)
        #expect(rig.gaps == ["12 dropped", "2 dropped"] && rig.ledger.droppedHeadText?.contains("block 59") == true)
        try rig.commit([84])
        #expect(rig.ledger.droppedHeadText == nil)
    }

    @Test func aBlockThatNodeosNoLongerKeepsIsNotCalledDropped() throws {
        var rig = Rig()
        try rig.commit(12...23, mayBeDropped: true)
        let isFork = rig.ledger.verified(Rig.id(23), chainHas: nil)
        #expect(!isFork && rig.ledger.unverified == nil && rig.counts.isEmpty && rig.turns == [[12, nil]])
        rig.wait(until: 47)
        #expect(rig.announced.isEmpty)
        rig.wait(until: 48)
        #expect(rig.announced.map(\.made) == [12])
    }

    @Test func aTurnThatOvertakesAnotherBranchHasMissedNoSlot() {
        var rig = Rig()
        rig.chain = Array(1...11)
        rig.wait(until: 16, .withoutQuorum)
        rig.chain = (1...40).filter { $0 < 7 || $0 > 11 }
        rig.wait(until: 40, .withoutQuorum)
        #expect(rig.counts.isEmpty && rig.turns == [[12, 12]])
    }

    @Test func aScheduleThatArrivesEarlyDoesNotApplyToThePresentSlot() {
        var rig = Rig(round: [false, false])
        rig.wait(until: 22)
        rig.round = [false, true, false]
        rig.wait(until: 40)
        #expect(rig.counts.isEmpty)
    }

    @Test func earlyBlocksFromBeforeAPauseAreNotMissed() throws {
        var rig = Rig()
        rig.wait(until: 11)
        try rig.commit(12...23)
        rig.changeRegion(to: .active, isPaused: true)
        rig.changeRegion(to: .active)
        rig.wait(until: 40)
        #expect(rig.counts.isEmpty)
    }

    @Test func aLateBlockThatNobodyCanVerifyLeavesItsSlotLost() throws {
        var rig = Rig()
        rig.wait(until: 19)
        try rig.commit([12], mayBeDropped: true)
        _ = rig.ledger.verified(Rig.id(12), chainHas: nil)
        #expect(rig.ledger.accounts.turns.last?.slots.first == .lost(.production))
    }

    @Test func aBlockThatComesLateAndIsDroppedCountsOnce() throws {
        var rig = Rig()
        rig.wait(until: 19)
        try rig.commit([12], mayBeDropped: true)
        _ = rig.ledger.verified(Rig.id(12), chainHas: Rig.id(12, branch: 1))
        #expect(rig.counts == [.production: 1])
    }
}
