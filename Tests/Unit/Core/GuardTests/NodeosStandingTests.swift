// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard

@Suite struct NodeosStandingTests {
    private static func block(_ number: UInt32, slot: UInt32, branch: UInt8 = 1) -> NodeosStanding.Block {
        let digest = Checksum256(Array(repeating: branch, count: 32)) ?? .zero
        return .init(id: BlockID(number: number, digest: digest), slot: BlockTimestamp(slot: slot))
    }

    /// The group's last block is number 100, in slot 500.
    private func standing(_ head: NodeosStanding.Block, isGuarded: Bool, clock: UInt32) -> NodeosStanding {
        NodeosStanding(
            head: head, isGuarded: isGuarded, committed: Self.block(100, slot: 500),
            wallClock: BlockTimestamp(slot: clock).unixMilliseconds)
    }

    @Test func aLaterBlockOfAnotherProducerCountsAsFollowingTheChain() {
        #expect(standing(Self.block(100, slot: 500), isGuarded: true, clock: 0) == .atGroupHead)
        #expect(standing(Self.block(101, slot: 501), isGuarded: false, clock: 501) == .followsChain)
        #expect(standing(Self.block(9_000_000, slot: 9_100_000), isGuarded: false, clock: 0) == .followsChain)
        // A fork has replaced the group's block.
        #expect(standing(Self.block(100, slot: 501, branch: 2), isGuarded: false, clock: 501) == .followsChain)
    }

    @Test func aUsedHeightIsNotSignedAgain() {
        for isGuarded in [true, false] {
            #expect(standing(Self.block(99, slot: 900, branch: 2), isGuarded: isGuarded, clock: 900) == .behind)
        }
    }

    /// The previous producer's last blocks came late, and the group's block was early.
    @Test func aUsedSlotIsNotSignedAgain() {
        let late = Self.block(102, slot: 495, branch: 2)
        #expect(standing(late, isGuarded: false, clock: 499) == .behind)
        #expect(standing(late, isGuarded: false, clock: 500) == .followsChain)
    }

    @Test func nothingIsBuiltOnAnOwnBlockThatTheGroupLacks() {
        #expect(standing(Self.block(101, slot: 501), isGuarded: true, clock: 501) == .uncommittedHead)
        #expect(standing(Self.block(100, slot: 501, branch: 2), isGuarded: true, clock: 501) == .orphanedHead)
        #expect(standing(Self.block(103, slot: 500, branch: 2), isGuarded: true, clock: 501) == .orphanedHead)
    }

    /// The log takes a block only with a greater height and a later slot than its head.
    @Test func nodeosMayProduceExactlyWhenTheLogWouldTakeItsNextBlock() {
        for number in UInt32(98)...102 {
            for slot in UInt32(497)...503 {
                for clock in UInt32(497)...503 {
                    let head = Self.block(number, slot: slot, branch: 2)
                    let isTaken = number + 1 > 100 && max(slot, clock) + 1 > 500
                    #expect(standing(head, isGuarded: false, clock: clock).mayProduce == isTaken)
                    #expect(!standing(head, isGuarded: true, clock: clock).mayProduce)
                }
            }
        }
    }
}

@Suite struct NodeosClockWatchTests {
    private func offset(ofHeadAhead slots: UInt32, isGuarded: Bool = true) -> Int64? {
        var watch = NodeosClockWatch()
        watch.observe(
            head: isGuarded ? BlockTimestamp(slot: 1000 + slots) : nil, isNewBlock: isGuarded,
            wallClock: BlockTimestamp(slot: 1000).unixMilliseconds, at: Instant(nanoseconds: 0))
        return watch.offset
    }

    @Test(arguments: [false, true]) func oldBlocksShowALateClockOnlyIfTheGateHasSignedThem(areSigned: Bool) {
        var (now, slot) = (Instant(nanoseconds: 0), UInt32(1000))
        var control = NodeosControl(at: now)
        control.production = .resumed
        for number in UInt32(5)...9 {
            (now, slot) = (now + .milliseconds(500), slot + 1)
            let head = BlockID(number: number, digest: .zero)
            if areSigned { control.sawSigning(.signed, now) }
            control.infoReceived(
                NodeosInfo(chainID: .zero, head: head, headTime: BlockTimestamp(slot: slot), irreversible: head),
                UInt64(number), now, BlockTimestamp(slot: slot).unixMilliseconds + 19_000, now)
        }
        #expect(control.clock.offset == (areSigned ? -19_000 : nil))
    }

    @Test func aWholeTurnMadeAtOnceIsNoWrongClock() {
        #expect(offset(ofHeadAhead: 12) == nil)
        #expect(offset(ofHeadAhead: 13) == nil)
        #expect(offset(ofHeadAhead: 14) == 7000)
    }
}

@Suite struct GateAmongOthersTests {
    @Test func nodeosGetsTheProducersBlocksUnlessItWouldLoseThem() {
        #expect(P2PGateRule.incomingAmongOthers(production: .paused, nodeosHasIt: false) == .pass)
        #expect(P2PGateRule.incomingAmongOthers(production: .leading, nodeosHasIt: false) == .pass)
        #expect(P2PGateRule.incomingAmongOthers(production: .possible, nodeosHasIt: false) == .drop(.nodeosNotPaused))
    }
}
