// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard

/// Blocks that lose against the group's own. The producer has every second turn, beginning at slot 2400.
@Suite struct RivalBlocksTests {
    private let peer: GuardRig
    private let producer = Name(rawValue: 1)

    init() throws {
        peer = try GuardRig(producers: .only([producer]))
        let other = Name(rawValue: 2)
        let schedule = ActiveSchedule(
            turns: ProducerSchedule([producer, other]), keys: [producer: ["a"], other: ["b"]])
        _ = peer.value.scheduleWasRead(schedule, at: peer.facts.now)
    }

    /// - Parameter isForged: nodeos has that header with another signature than the one that has arrived.
    private func verifyRival(in slot: UInt32, isForged: Bool = false) throws {
        let signatures = try [31, 32].map { try #require(Signature(k1: [UInt8](repeating: $0, count: 65))) }
        let (id, time) = (BlockID(number: slot, digest: .zero), BlockTimestamp(slot: slot))
        peer.value.publicBlocks.received(.init(id: id, previous: .zero), signature: signatures[isForged ? 1 : 0])
        let header = NodeosHeader(id: id, previous: .zero, producer: producer, signature: signatures[0], slot: time)
        peer.value.rivalWasRead(.success(.header(header)))
    }

    private var yields: Bool { peer.value.arrivingBlock(from: .unknown, peer.facts) != nil }

    @Test(arguments: [(2411, false), (2424, true), (2435, true), (2448, false)] as [(UInt32, Bool)])
    func onlyARivalInTheVeryNextTurnMakesTheWinnerYield(second: UInt32, expected: Bool) throws {
        for slot in [2400, second] { try verifyRival(in: slot) }
        #expect(yields == expected)
    }

    @Test func aPredictedHeaderIsNoRival() throws {
        for slot in [2400, 2424] as [UInt32] { try verifyRival(in: slot, isForged: true) }
        #expect(!yields)
    }

    @Test func theChainEndsTheWaitAndTheClockDoesNot() throws {
        for slot in [2400, 2424] as [UInt32] { try verifyRival(in: slot) }
        peer.facts.wallClock = BlockTimestamp(slot: 99_000).unixMilliseconds
        let waits = [2459, 2460].map { (slot: UInt32) in
            peer.nodeosStatus.headTime = BlockTimestamp(slot: slot)
            return yields
        }
        #expect(waits == [true, false])
    }

    @Test(arguments: [(.stopped, true), (.thief, false)] as [(OtherSigner, Bool)])
    func onlyTheWordForAThiefCoversLaterTurns(signer: OtherSigner, yieldsAgain: Bool) throws {
        for slot in [2400, 2424] as [UInt32] { try verifyRival(in: slot) }
        peer.facts.wallClock = BlockTimestamp(slot: 2440).unixMilliseconds
        peer.value.accept(OperatorWord(signer), isForced: false, peer.facts)
        #expect(!yields)
        for slot in [2448, 2472] as [UInt32] { try verifyRival(in: slot) }
        #expect(yields == yieldsAgain)
    }
}
