// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Transactions

/// In each test, block 1 is known and block 2 becomes irreversible.
@Suite final class ChainReaderTests {
    private typealias Reader = ChainReader<String>

    private let first = BlockID(number: 1, digest: .zero)
    private let second = BlockID(number: 2, digest: .zero)
    private let slot = BlockTimestamp(slot: 2)
    private var reader = Reader()

    init() { _ = step(report(first)) }

    private var block: CommittedBlock {
        CommittedBlock(reference: .init(number: 2, id: second, slot: slot), previous: first, receipts: [])
    }

    private func report(_ head: BlockID, isTrusted: Bool = true, ageMS: Int64 = 0) -> Reader.Event {
        .nodeos(
            NodeosChain(
                isTrusted: isTrusted, head: head, headTime: slot, irreversible: head,
                wallClock: slot.unixMilliseconds + ageMS))
    }

    private func step(_ event: Reader.Event, atMS time: Int64 = 0) -> [Reader.Action] {
        reader.step(event, at: Instant(nanoseconds: time * 1_000_000, wallAhead: 0))
    }

    @Test(arguments: [true, false]) func nodeosIsAskedOnlyIfTheGatesCopyIsNotProved(isProved: Bool) {
        #expect(step(.offered("copy", id: second, size: 4)).isEmpty)
        #expect(step(report(second)) == [.check("copy", second)])
        #expect(step(report(second)).isEmpty)
        #expect(step(.checked(second, isProved ? block : nil)) == [isProved ? .pass(.block(block)) : .fetch(second)])
    }

    @Test(arguments: [false, true]) func aJumpOfFinalityIsPassedOnOneBlockAtATime(isReset: Bool) {
        let blocks = (2...4).map { (number: UInt32) in
            CommittedBlock(
                reference: .init(number: number, id: BlockID(number: number, digest: .zero), slot: slot),
                previous: BlockID(number: number - 1, digest: .zero), receipts: [])
        }
        for block in blocks { #expect(step(.committed(block)).isEmpty) }
        #expect(step(report(blocks[2].reference.id)) == [.pass(.block(blocks[0])), .pause])
        // A rebase must know of the blocks that are still to come.
        #expect(reader.lastRead == blocks[2].reference.id)
        #expect(step(isReset ? .reset : report(blocks[2].reference.id)).isEmpty)
        #expect(step(.resumed) == (isReset ? [] : [.pass(.block(blocks[1])), .pause]))
        #expect(step(.resumed) == (isReset ? [] : [.pass(.block(blocks[2]))]))
    }

    @Test func anAnswerAfterNodeosWasLostIsAskedForAgainAfterAPause() {
        #expect(step(report(second)) == [.fetch(second)])
        #expect(step(report(second, isTrusted: false)).isEmpty && step(report(second)).isEmpty)
        #expect(step(.fetched(second, .block(block))).isEmpty)
        #expect(step(report(second), atMS: 249).isEmpty)
        #expect(step(report(second), atMS: 250) == [.fetch(second)])
        #expect(step(.fetched(second, .block(block)), atMS: 251) == [.pass(.block(block))])
    }

    /// Block 2 is still reversible at first, and nodeos does not answer while it writes that block.
    @Test(arguments: [BlockReading.later, .failed("too late"), .unavailable("too long")], [false, true])
    func nodeosIsAskedOnlyTwiceForABlockThatTakesItLong(result: BlockReading, isLost: Bool) {
        var (time, calls): (Int64, Int) = (0, 0)
        for number in UInt32(3)...9 {
            let slot = BlockTimestamp(slot: number)
            let child = CommittedBlock(
                reference: .init(number: 3, id: BlockID(number: 3, digest: .zero), slot: slot), previous: second,
                receipts: [])
            let chain = NodeosChain(
                isTrusted: true, head: number.isMultiple(of: 2) ? second : child.reference.id, headTime: slot,
                irreversible: first, wallClock: slot.unixMilliseconds)
            time += 1000
            let actions = step(.committed(child), atMS: time - 999) + step(.nodeos(chain), atMS: time)
            guard actions.contains(.fetch(second)) else { continue }
            calls += 1
            if isLost { _ = step(report(second, isTrusted: false), atMS: time) }
            time += 6000
            _ = step(.fetched(second, result), atMS: time)
        }
        #expect(calls == 2)
        #expect(step(report(second), atMS: time) == [.pass(.gap)])
    }

    @Test func aNodeosThatCatchesUpIsLeftAlone() { #expect(step(report(second, ageMS: 600_000)).isEmpty) }

    @Test func aBlockThatNodeosLacksIsAGap() {
        _ = step(report(second))
        #expect(step(.fetched(second, .unavailable("no"))) == [.cannotRead(second, why: "no"), .pass(.gap)])
    }
}
