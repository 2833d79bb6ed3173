// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Antelope
import Glibc
import Operations
import Testing
import Vocabulary

@testable import DemoAndBench

/// A scripted state: one block every half second from second 1 on, with slots that begin at whole and half seconds.
struct Scenario {
    static let grid = SlotGrid(intervalMS: 500, unixMillisecondsAtStart: 1_700_000_000_000)

    var state = DemoState(regions: DemoRegion.pair, grid: grid)
    var number: UInt32 = 1

    mutating func startAll() {
        for peer in 1...6 {
            state.started(.prodha(peer), pid: 4000 + Int32(peer), at: .zero)
            answer(peer, role: .follower, leader: peer > 3 ? 4 : 1, at: .milliseconds(500))
        }
    }

    mutating func answer(
        _ peer: Int, role: RaftRole, head: UInt32? = nil, lease: Double = 0, term: UInt64 = 1, leader: Int? = 1,
        reason: CanProduceReason? = .notLeader, region: StatusDocument.Production? = nil, at time: Duration
    ) {
        var status = StatusDocument(
            peer: .init(
                id: peer, region: peer > 3 ? "west" : "east", address: "", api: "", version: "", uptimeMS: 0,
                time: UTCInstant(seconds: 0)),
            raft: .init(
                role: role, term: term, leaderID: leader ?? -1, commitIndex: 0, appliedIndex: 0, lastIndex: 0,
                snapshotIndex: 0, quorumSize: 2,
                lease: .init(held: lease > 0, remainingMS: Milliseconds(lease), expiryMS: 750)),
            peers: [],
            production: region ?? Self.production(peer > 3 ? .standby : .active, epoch: 1),
            evidence: .init(service: "prodha"))
        status.production.canProduce = lease > 0
        status.production.reason = lease > 0 ? nil : reason
        status.production.head = (head ?? (number > 1 ? number : nil)).map { .init(blockNum: $0, blockID: "") }
        state.answered(peer, status, at: time)
    }

    static func production(
        _ state: RegionActivity, epoch: Epoch, isSuperseded: Bool = false
    ) -> StatusDocument.Production {
        .init(
            state: state, activatedEpoch: state == .active ? epoch : .unset,
            superseded: isSuperseded ? .init(by: "west", epoch: epoch) : nil, epoch: epoch, paused: false,
            canProduce: false)
    }

    /// A block for the slot, acknowledged `late` milliseconds after the slot's start.
    mutating func commit(slot: Int, by peer: Int, term: UInt64, late: Int = 10) {
        number += 1
        state.committed(
            number: number, slot: slot, by: peer, term: term, at: Self.grid.start(of: slot) + .milliseconds(late))
    }

    mutating func commit(slots: ClosedRange<Int>, by peer: Int, term: UInt64) {
        for slot in slots { commit(slot: slot, by: peer, term: term) }
    }

    /// Peer 2 leads from second 1; it dies at 12.4, peer 1 takes over at 13.2, after a slot without a block.
    static func afterTakeover() -> Scenario {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...24, by: 2, term: 2)
        scenario.state.killed(2, at: .milliseconds(12_400))
        scenario.commit(slot: 26, by: 1, term: 3, late: 200)
        return scenario
    }

    var texts: [String] { state.journal.map(\.text) }
}

struct DemoStateTests {
    @Test func aTakeoverIsReportedWithTheTimeWithoutABlock() {
        let scenario = Scenario.afterTakeover()
        #expect(
            scenario.texts == [
                "peer 2 leads term 2 and holds the lease: block 2 is committed", "killed peer 2, the leader",
                "peer 1 leads term 3 and holds the lease: no block for 1.19 s",
            ])
        #expect(scenario.state.gaps == [.milliseconds(1190)])
        #expect(scenario.state.longestGap == .milliseconds(1190))
        #expect(scenario.state.leadersKilled == 1)
        #expect(scenario.state.leader == 1)
        #expect(scenario.state.deadLeader == nil)
        // Slot 25 has no block; slot 27 is not over.
        #expect(scenario.state.missedSlots(at: .milliseconds(13_600)) == 1)
    }

    @Test func aDeadLeadersLastAnswerEndsNoOutage() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...24, by: 2, term: 2)
        scenario.state.killed(2, at: .milliseconds(12_505))
        scenario.commit(slot: 25, by: 2, term: 2)
        #expect(scenario.state.deadLeader == 2)
        scenario.commit(slot: 26, by: 3, term: 3, late: 300)
        #expect(scenario.state.deadLeader == nil)
        // Counted from the dead leader's last acknowledgement.
        #expect(scenario.state.gaps == [.milliseconds(790)])
    }

    @Test func aFollowersDeathIsNoOutage() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...10, by: 2, term: 2)
        scenario.state.ended(.prodha(3), .signal(SIGKILL), at: .milliseconds(5200))
        scenario.commit(slot: 11, by: 2, term: 2)
        #expect(scenario.texts.last == "peer 3: killed by somebody else")
        #expect(scenario.state.leadersKilled == 0)
        #expect(scenario.state.gaps.isEmpty)
        #expect(scenario.state.missedSlots(at: .milliseconds(5700)) == 0)
    }

    @Test func aLeaderKilledBySomebodyElseCountsToo() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...10, by: 2, term: 2)
        scenario.state.ended(.prodha(2), .signal(SIGKILL), at: .milliseconds(5200))
        #expect(scenario.texts.last == "peer 2, the leader: killed by somebody else")
        #expect(scenario.state.leadersKilled == 1)
    }

    @Test func aPeerHasCaughtUpOnlyAtTheHead() {
        var scenario = Scenario.afterTakeover()
        scenario.state.started(.prodha(2), pid: 5002, at: .milliseconds(16_400))
        scenario.commit(slots: 27...33, by: 1, term: 3)
        scenario.answer(2, role: .follower, head: 24, term: 3, at: .milliseconds(16_700))
        #expect(scenario.state.catchingUp == [2])
        scenario.answer(2, role: .follower, head: 31, term: 3, at: .milliseconds(16_800))
        #expect(scenario.state.catchingUp == [], "one block below the head is on its way")
        #expect(scenario.texts.last == "peer 2 has caught up on 7 blocks, 0.40 s after its start")
    }

    @Test func aPeerThatKnowsNoLeaderHasNotCaughtUp() {
        var scenario = Scenario.afterTakeover()
        scenario.state.started(.prodha(2), pid: 5002, at: .milliseconds(13_300))
        scenario.answer(2, role: .follower, leader: nil, at: .milliseconds(13_400))
        #expect(scenario.state.catchingUp == [2])
    }

    @Test func aDeadPeersStatusIsDiscarded() {
        var scenario = Scenario.afterTakeover()
        scenario.answer(2, role: .leader, lease: 700, at: .milliseconds(12_500))
        #expect(scenario.state.peers[2]?.status == nil)
    }

    @Test func aChangeOfLeaderWithoutADeathIsReported() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...10, by: 2, term: 2)
        scenario.commit(slot: 11, by: 3, term: 4)
        #expect(scenario.texts.last == "peer 3 leads term 4 now: no block for 0.50 s")
        #expect(scenario.state.gaps.isEmpty)
    }

    @Test func theRetainedStateIsBounded() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...2000, by: 2, term: 2)
        for round in 0..<1000 { scenario.state.log("\(round)", at: .seconds(round)) }
        #expect(scenario.state.journal.count == DemoState.keptEntries)
        #expect(scenario.state.missedSlots(at: .seconds(1000)) == 0)
        #expect(scenario.state.strip(60, at: .milliseconds(1_000_200)).allSatisfy { $0.is == .committed(by: 2) })
    }
}

/// East is switched to west, and so on.
struct SwitchStateTests {
    static let east = DemoRegion.pair[0]
    static let west = DemoRegion.pair[1]

    /// East made blocks 2 to 10; the last one, of slot 10, was acknowledged at 5.01 s.
    func scenario() -> Scenario {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...10, by: 2, term: 2)
        return scenario
    }

    @Test func aPlannedSwitchHasAGapAndLosesNothing() {
        var scenario = scenario()
        scenario.state.beginSwitch(to: Self.west, .planned, at: .milliseconds(5100))
        scenario.commit(slot: 12, by: 5, term: 1, late: 60)
        scenario.state.switchEnded(at: .milliseconds(6200))
        let done = DemoState.Switch(
            kind: .planned, from: "east", to: "west", gap: .milliseconds(1050), slotsMissed: 1, orphaned: 0)
        #expect(scenario.state.switches == [done])
        #expect(scenario.texts.last == "planned switch east to west: gap 1.1 s, slots missed 1, lost 0")
        #expect(scenario.state.active == Self.west)
        #expect(scenario.state.step == .none)
        #expect(scenario.state.acts == 1)
        #expect(scenario.state.missedSlots(at: .milliseconds(6300)) == 1)
    }

    @Test func theCommandMayEndBeforeTheFirstBlockIsSeen() {
        var scenario = scenario()
        scenario.state.beginSwitch(to: Self.west, .planned, at: .milliseconds(5100))
        scenario.state.switchEnded(at: .milliseconds(5400))
        scenario.commit(slot: 11, by: 5, term: 1)
        #expect(scenario.texts.last == "planned switch east to west: gap 0.5 s, slots missed 0, lost 0")
    }

    @Test func blocksOrphanedInAPlannedSwitchAreCounted() {
        var scenario = scenario()
        scenario.state.beginSwitch(to: Self.west, .planned, at: .milliseconds(5100))
        scenario.number -= 2
        scenario.commit(slot: 11, by: 5, term: 1)
        #expect(scenario.state.switches.map(\.orphaned) == [2])
    }

    @Test func aSwitchBySomebodyElseIsReported() {
        var scenario = scenario()
        scenario.commit(slot: 11, by: 5, term: 1)
        #expect(scenario.texts.last == "west makes block 11 after somebody else's switch: no block for 0.50 s")
        scenario.state.beginSwitch(to: Self.east, .planned, at: .seconds(6))
        scenario.state.switchFailed(at: .seconds(6))
        scenario.commit(slot: 12, by: 1, term: 1)
        #expect(scenario.texts.last == "east makes block 12 after somebody else's switch: no block for 0.50 s")
        #expect(scenario.state.switches.isEmpty)
    }

    @Test func aForcedSwitchEndsWhenTheRegionHasReportedItsLoss() {
        var scenario = scenario()
        scenario.state.killed(Self.east, at: .milliseconds(5200))
        #expect(scenario.state.leadersKilled == 0, "no leader was killed")
        #expect(scenario.state.voting == [])
        scenario.state.beginSwitch(to: Self.west, .forced, at: .milliseconds(6200))
        scenario.number -= 1
        scenario.commit(slot: 13, by: 5, term: 1)
        scenario.state.switchEnded(at: .milliseconds(6900))
        #expect(scenario.texts.last == "forced switch east to west: gap 1.5 s, slots missed 2, lost 1")
        #expect(scenario.state.step == .returning(Self.east, since: .milliseconds(6900)))
        #expect(scenario.state.acts == 0)
        scenario.state.reportedLoss(Self.east, blocks: 2, at: .seconds(9))
        #expect(scenario.state.switches.map(\.orphaned) == [2], "one more was committed, and never acknowledged")
        #expect(scenario.state.acts == 1)
        #expect(scenario.state.step == .none)
    }

    @Test func aRegionIsSupersededOnceAllItsPeersSaySo() {
        var scenario = scenario()
        scenario.state.killed(Self.east, at: .milliseconds(5200))
        for peer in 1...3 { scenario.state.started(.prodha(peer), pid: 5000, at: .seconds(8)) }
        let superseded = Scenario.production(.standby, epoch: 2, isSuperseded: true)
        for peer in 1...3 {
            #expect(!scenario.state.isSuperseded(Self.east))
            scenario.answer(peer, role: .follower, region: superseded, at: .seconds(9))
        }
        #expect(scenario.state.isSuperseded(Self.east))
        scenario.answer(3, role: .follower, at: .seconds(9))
        #expect(!scenario.state.isSuperseded(Self.east), "peer 3 has not recorded the switch yet")
    }

    @Test func aRegionCatchesUpOnItsOwnBlocksAlone() {
        var scenario = scenario()
        scenario.state.ended(.prodha(6), .signal(SIGKILL), at: .milliseconds(5200))
        scenario.state.started(.prodha(6), pid: 5000, at: .milliseconds(5300))
        scenario.commit(slots: 11...30, by: 2, term: 2)
        scenario.answer(6, role: .follower, head: 1, leader: 4, at: .seconds(16))
        #expect(scenario.state.catchingUp == [], "a standby region's log does not grow")
    }
}

struct ScriptTests {
    let script = DemoScript(killEvery: .seconds(8), duration: .seconds(30))

    @Test func theLeaderIsKilledSomeSecondsAfterTheFirstBlock() {
        var scenario = Scenario()
        scenario.startAll()
        #expect(script.step(scenario.state, at: .milliseconds(900)) == .wait("the first block is committed"))
        scenario.commit(slots: 2...17, by: 2, term: 2)
        #expect(script.step(scenario.state, at: .milliseconds(9_040)) == .wait("the leader is killed in 0.1 s"))
        #expect(script.step(scenario.state, at: .milliseconds(9_140)) == .kill(peer: 2))
    }

    @Test func theDeadPeerComesBackHalfWayToTheNextDeath() {
        let scenario = Scenario.afterTakeover()
        #expect(script.step(scenario.state, at: .milliseconds(16_300)) == .wait("peer 2 is started again in 0.1 s"))
        #expect(script.step(scenario.state, at: .milliseconds(16_400)) == .start(peer: 2))
    }

    @Test func nobodyIsKilledBeforeTheOtherHasCaughtUp() {
        var scenario = Scenario.afterTakeover()
        scenario.state.started(.prodha(2), pid: 5002, at: .milliseconds(16_400))
        #expect(script.step(scenario.state, at: .milliseconds(20_530)) == .wait("peer 2 catches up"))
        scenario.answer(2, role: .follower, term: 3, at: .milliseconds(20_530))
        let west = DemoRegion.pair[1]
        #expect(script.step(scenario.state, at: .milliseconds(20_530)) == .failover(to: west, .planned))
    }

    @Test func nobodyIsKilledTooLateToSeeWhatFollows() {
        var scenario = Scenario.afterTakeover()
        scenario.state.started(.prodha(2), pid: 5002, at: .milliseconds(16_400))
        scenario.answer(2, role: .follower, term: 3, at: .milliseconds(17_000))
        let short = DemoScript(killEvery: .seconds(8), duration: .seconds(24))
        #expect(short.step(scenario.state, at: .milliseconds(20_530)) == .wait("the end in 3.5 s"))
        #expect(short.step(scenario.state, at: .milliseconds(24_000)) == .finish)
    }

    @Test func theActiveRegionDiesAndIsForcedAway() {
        let (east, west) = (DemoRegion.pair[0], DemoRegion.pair[1])
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...17, by: 2, term: 2)
        for _ in 1...3 {
            scenario.state.beginSwitch(to: west, .planned, at: .seconds(8))
            scenario.state.switchEnded(at: .seconds(9))
        }
        let long = DemoScript(killEvery: .seconds(8), duration: .seconds(60))
        #expect(long.step(scenario.state, at: .milliseconds(17_030)) == .wait("all of east is killed in 0.1 s"))
        #expect(
            long.step(scenario.state, at: .milliseconds(17_130))
                == .wait("all of east is killed after its next block"))
        scenario.commit(slot: 34, by: 2, term: 2, late: 110)
        #expect(long.step(scenario.state, at: .milliseconds(17_130)) == .killRegion(east))
        scenario.state.killed(east, at: .milliseconds(17_130))
        #expect(
            long.step(scenario.state, at: .milliseconds(17_230)) == .wait("the switch to west is forced in 0.9 s"))
        #expect(long.step(scenario.state, at: .milliseconds(18_130)) == .failover(to: west, .forced))
        scenario.state.beginSwitch(to: west, .forced, at: .milliseconds(18_130))
        scenario.state.switchFailed(at: .milliseconds(18_200))
        #expect(long.step(scenario.state, at: .milliseconds(19_200)) == .failover(to: west, .forced))
        scenario.state.beginSwitch(to: west, .forced, at: .milliseconds(19_200))
        scenario.state.switchEnded(at: .seconds(20))
        #expect(
            long.step(scenario.state, at: .seconds(20)) == .wait("all of east is started again in 4.0 s"))
        #expect(long.step(scenario.state, at: .seconds(24)) == .start(peer: 1))
        for peer in 1...3 { scenario.state.started(.prodha(peer), pid: 5000, at: .seconds(24)) }
        #expect(
            long.step(scenario.state, at: .seconds(24))
                == .wait("east learns that it is no longer the active region"))
        #expect(
            long.step(scenario.state, at: .seconds(44)) == .giveUp("east is back and does not become standby"))
        let superseded = Scenario.production(.standby, epoch: 2, isSuperseded: true)
        for peer in 1...3 { scenario.answer(peer, role: .follower, region: superseded, at: .seconds(25)) }
        #expect(long.step(scenario.state, at: .seconds(25)) == .askForLoss(east))
    }

    @Test func aRepeatedlyRefusedSwitchEndsTheDemo() {
        var scenario = Scenario.afterTakeover()
        scenario.state.started(.prodha(2), pid: 5002, at: .milliseconds(16_400))
        scenario.answer(2, role: .follower, term: 3, at: .milliseconds(17_000))
        for _ in 1...DemoScript.maxFailedSwitches {
            scenario.state.beginSwitch(to: DemoRegion.pair[1], .planned, at: .seconds(18))
            scenario.state.switchFailed(at: .seconds(18))
        }
        let long = DemoScript(killEvery: .seconds(8), duration: .seconds(60))
        #expect(long.step(scenario.state, at: .seconds(19)) == .giveUp("the switch to west is refused"))
    }

    @Test func aSingleRunEndsAfterAllScenes() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...17, by: 2, term: 2)
        let once = DemoScript(killEvery: .seconds(8), duration: nil, isOnce: true)
        for act in DemoScript.acts(DemoRegion.pair) {
            #expect(once.step(scenario.state, at: .seconds(9)) != .finish, "\(act)")
            scenario.state.beginSwitch(to: DemoRegion.pair[1], .planned, at: .seconds(8))
            scenario.state.switchEnded(at: .seconds(9))
        }
        #expect(once.step(scenario.state, at: .seconds(9)) == .finish)
        scenario.state.ended(.prodha(3), .signal(SIGKILL), at: .seconds(9))
        #expect(once.step(scenario.state, at: .seconds(10)) != .finish, "a peer is down")
    }

    @Test func withoutKillsTheDemoRunsUntilInterrupted() {
        var scenario = Scenario()
        scenario.startAll()
        scenario.commit(slots: 2...200, by: 2, term: 2)
        let calm = DemoScript(killEvery: nil, duration: nil)
        #expect(calm.step(scenario.state, at: .milliseconds(100_100)) == .wait("nothing, until ^C"))
    }
}

struct GridTests {
    @Test func slotsBeginAtMultiplesOfTheWallClock() {
        let grid = SlotGrid(intervalMS: 500, unixMillisecondsAtStart: 1_700_000_000_123)
        #expect(grid.slot(at: .zero) == 0)
        #expect(grid.slot(at: .milliseconds(376)) == 0)
        #expect(grid.slot(at: .milliseconds(377)) == 1)
        #expect(grid.start(of: 1) == .milliseconds(377))
        #expect(grid.timestamp(of: 1)?.unixMilliseconds == 1_700_000_000_500)
    }

    @Test func numbersAreWrittenWithTheirDecimals() {
        #expect(Duration.milliseconds(794).hundredths == "0.79 s")
        #expect(Duration.milliseconds(12_045).tenths == "12.0 s")
        #expect(Duration.milliseconds(-60).tenths == "0.0 s")
        #expect(decimal(0.996, 2) == "1.00")
        #expect(peerNames([1, 2, 3]) == "peers 1, 2 and 3")
        #expect([Duration.seconds(3), .seconds(1), .seconds(2)].median == .seconds(2))
        #expect([Duration.seconds(3), .seconds(1)].median == .seconds(2))
        #expect([Duration]().median == nil)
    }
}
