// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ReplicatedState
import Testing
import Vocabulary

@testable import Transactions

/// Packed blocks by height. Block n is stamped n seconds after the chain's epoch, unless it is given another time.
private struct Blocks {
    static let start = UInt32(BlockTimestamp.epochUnixMilliseconds / 1000)
    private(set) var packed: [UInt32: [UInt8]] = [:]
    private(set) var head = BlockID(number: 9, digest: .zero)

    subscript(number: UInt32) -> BlockID { (try? SignedBlock(parsing: packed[number] ?? []).id) ?? .zero }

    mutating func add(by producer: String, at second: UInt32? = nil, _ transactions: [[UInt8]] = []) throws {
        let number = head.blockNumber + 1
        var builder = BlockBuilder(
            previous: head, timestamp: BlockTimestamp(slot: 2 * (second ?? number)), producer: try Name(producer))
        builder.transactions = transactions
        packed[number] = try builder.build()
        head = self[number]
    }

    mutating func fill(to number: UInt32, by producer: String) throws {
        while head.blockNumber < number { try add(by: producer) }
    }

    /// `alice@active` calls `token::transfer`.
    func transaction(_ mark: UInt8, expiring second: UInt32, on reference: UInt32 = 10) throws -> [UInt8] {
        func bytes(_ value: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: value.littleEndian) { Array($0) } }
        func names(_ texts: String...) throws -> [UInt8] { try texts.flatMap { bytes(try Name($0).rawValue) } }
        let block = UnpackedTransaction.ReferenceBlock(self[reference])
        let parts: [[UInt8]] = [
            bytes(Self.start + second), bytes(block.number), bytes(block.prefix), [0, 0, 0, 0, 1],
            try names("token", "transfer"), [1], try names("alice", "active"), [1, mark, 0],
        ]
        return parts.flatMap { $0 }
    }

    /// The record that east makes from its log, which has its own blocks only.
    func record(base: BlockID, isSole: Bool = true, limits: LossRecord.Limits = .init()) throws -> LossRecord {
        let superseded = LossDocument.Superseded(by: "west", epoch: 100, base: BlockReference(base))
        var record = LossRecord(superseded, lostFrom: 0, isOfSoleProducer: isSole)
        for (number, bytes) in packed.sorted(by: { $0.key > $1.key })
        where try SignedBlock(parsing: bytes).header.producer == Name("east") {
            let block = try #require(LossRecord.Block(packed: bytes, entry: UInt64(number)))
            guard record.add(block, within: limits) else { break }
        }
        return record
    }

    /// Gives the record all blocks that it asks for, and returns their heights.
    @discardableResult
    func show(to record: inout LossRecord, final: UInt32? = nil, epoch: Epoch = 100) throws -> [UInt32] {
        let chain = ContinuedChain(
            version: .init(activatedEpoch: epoch, epoch: epoch), finalHeight: final ?? head.blockNumber,
            isWhole: final == nil)
        var asked: [UInt32] = []
        while let height = record.nextHeight(of: chain) {
            try #require(asked.count < 1000)
            asked.append(height)
            let block = try #require(packed[height].flatMap { ContinuedChain.Block(packed: $0) })
            try record.compare(with: block, of: chain)
        }
        return asked
    }
}

extension LossRecord {
    fileprivate var orphaned: [UInt32] { blocks.reversed().filter(\.isLost).map(\.number) }
    fileprivate var open: [UInt32] { blocks.reversed().filter { !$0.isLost }.map(\.number) }
    fileprivate var states: [OrphanedTransaction.State] { blocks.reversed().flatMap(\.transactions).map(state) }
}

@Suite struct LossRecordTests {
    /// Blocks 10 to 19, which both regions have.
    private var shared = Blocks()

    init() throws { try shared.fill(to: 19, by: "east") }

    @Test func aBlockThatTheChainHasIsNotOrphanedWhateverBaseWasReported() throws {
        var east = shared
        try east.add(by: "east", [east.transaction(1, expiring: 25)])
        var west = east
        try east.fill(to: 22, by: "east")
        var record = try east.record(base: shared.head)
        #expect(record.open == [20, 21, 22] && record.orphaned.isEmpty && record.states == [.pending])
        try shared.show(to: &record)
        #expect(record.open == [20, 21, 22], "west may still adopt them")
        #expect(record.lastSharedBlock == east[19])
        try west.show(to: &record)
        #expect(record.open == [21, 22] && !record.isDecided && record.lastSharedBlock == east[20])
        try west.add(by: "west", at: 40)
        try west.show(to: &record)
        #expect(record.orphaned == [21, 22] && record.isSettled && !record.isTruncated && record.states.isEmpty)
        let summary = record.summary(isSaved: true, problems: [])
        #expect(
            summary.fork == BlockReference(west[20]) && summary.continuedAt == UTCInstant(seconds: Blocks.start + 40))
    }

    @Test func nothingIsOrphanedIfTheRegionContinuedFromTheLastBlock() throws {
        let record = try shared.record(base: shared.head)
        #expect(record.blocks.isEmpty && !record.isTruncated && record.isSettled)
        #expect(record.lastSharedBlock == shared.head)
    }

    @Test func aTransactionNeedsANewSignatureOnlyWhenTheChainCanNeverHaveIt() throws {
        var (east, west) = (shared, shared)
        let (first, again) = (try east.transaction(1, expiring: 20), try east.transaction(2, expiring: 30))
        try east.add(by: "east")
        try east.add(by: "east", at: 20, [first, again, east.transaction(3, expiring: 30)])
        try east.add(by: "east", [east.transaction(4, expiring: 60, on: 20)])
        var record = try east.record(base: shared.head)
        #expect(record.lostTransactions == nil)
        try west.add(by: "west", [first])
        try west.fill(to: 29, by: "west")
        try west.show(to: &record)
        #expect(record.states == [.inChain, .pending, .pending, .invalid])
        try west.add(by: "west", [again])
        try west.show(to: &record)
        #expect(record.states == [.inChain, .inChain, .pending, .invalid], "a block at the expiration may have it")
        try west.fill(to: 40, by: "west")
        #expect(try west.show(to: &record) == [31])
        #expect(record.states == [.inChain, .inChain, .expired, .invalid] && record.isSettled)
        #expect(record.lostTransactions?.count == 2)
        #expect(record.blocks[1].transactions.map { record.fate(of: $0).inBlock } == [20, 30, nil])
        #expect(try LossRecord(json: record.json()) == record)
    }

    @Test func aBlockWithAnUnreadableTransactionRulesNothingOut() throws {
        var (east, west) = (shared, shared)
        try east.add(by: "east", [east.transaction(1, expiring: 20)])
        try west.add(by: "west", at: 50, [[1, 2, 3]])
        var record = try east.record(base: shared.head)
        #expect(throws: PlainError.self) { try west.show(to: &record) }
        #expect(record.orphaned == [20] && record.states == [.pending])
    }

    @Test func amongOtherProducersOnlyIrreversibleBlocksDecide() throws {
        var chain = shared
        try chain.fill(to: 30, by: "other")
        try chain.add(by: "east")
        var east = chain
        try east.fill(to: 33, by: "east")
        try chain.fill(to: 50, by: "other")
        var record = try east.record(base: chain[45], isSole: false)
        try chain.show(to: &record, final: 25)
        #expect(record.open == [31, 32, 33] && !record.isTruncated)
        #expect(try chain.show(to: &record, final: 50) == [33, 32])
        #expect(record.orphaned == [32, 33] && record.isSettled)
    }

    @Test func otherProducersMayDropTheReportedBase() throws {
        var (east, chain) = (shared, shared)
        try east.add(by: "east")
        try chain.fill(to: 25, by: "other")
        var record = try east.record(base: east.head, isSole: false)
        try chain.show(to: &record, final: 25)
        #expect(record.orphaned == [20])
    }

    /// East has built on blocks of another producer that the chain has dropped, too.
    @Test func aTransactionIsFoundBelowTheHeightOfItsOrphanedBlock() throws {
        var (east, chain) = (shared, shared)
        let transaction = try east.transaction(1, expiring: 26, on: 19)
        try east.fill(to: 23, by: "cut.off")
        try east.add(by: "east", [transaction])
        try chain.add(by: "other", [transaction])
        try chain.fill(to: 40, by: "other")
        var record = try east.record(base: chain.head, isSole: false)
        try chain.show(to: &record, final: 40)
        #expect(record.orphaned == [24] && record.states == [.inChain])
    }

    @Test(arguments: [false, true])
    func aForcedSwitchBackToTheOrphanedBlocksTakesTheVerdictsBack(isLonger: Bool) throws {
        var (east, west) = (shared, shared)
        try east.add(by: "east", [east.transaction(1, expiring: 22)])
        try west.fill(to: 25, by: "west")
        var record = try east.record(base: shared.head)
        try west.show(to: &record)
        #expect(try west.show(to: &record, epoch: 101) == [23], "one block confirms the verdicts")
        #expect(record.states == [.expired])
        if isLonger { try east.fill(to: 30, by: "east") }
        #expect(try east.show(to: &record, epoch: 100).isEmpty, "an earlier version decides nothing")
        try east.show(to: &record, epoch: 200)
        #expect(record.blocks.isEmpty)
    }

    @Test func theSearchBeginsAgainIfTheChainDoesNotContinueIt() throws {
        var (east, one, other) = (shared, shared, shared)
        let transaction = try east.transaction(1, expiring: 24)
        try east.add(by: "east", [transaction])
        try one.fill(to: 22, by: "west")
        try other.add(by: "north", [transaction])
        try other.fill(to: 30, by: "north")
        var record = try east.record(base: shared.head)
        try one.show(to: &record)
        try other.show(to: &record)
        #expect(record.states == [.inChain])
    }

    @Test(arguments: 0..<3)
    func aRecordAtItsLimitKeepsTheNewestBlocksAndSaysSo(limit: Int) throws {
        var (east, west) = (shared, shared)
        for mark: UInt8 in 0..<4 { try east.add(by: "east", [east.transaction(mark, expiring: 25)]) }
        var limits = LossRecord.Limits()
        switch limit {
        case 0: limits.blocks = 2
        case 1: limits.transactions = 2
        default: limits.bytes = 2 * (east.packed[20]?.count ?? 0)
        }
        var record = try east.record(base: shared.head, limits: limits)
        try west.add(by: "west", [east.transaction(3, expiring: 25)])
        try west.fill(to: 30, by: "west")
        try west.show(to: &record)
        #expect(record.orphaned == [22, 23] && record.isTruncated && record.states == [.expired, .inChain])
    }

    @Test func aRebaseBelowTheReportedBaseIsReported() throws {
        var (east, west) = (shared, Blocks())
        try east.add(by: "east")
        try west.fill(to: 25, by: "west")
        var record = try east.record(base: shared.head)
        #expect(!record.isTruncated)
        try west.show(to: &record)
        #expect(record.orphaned == [20] && record.isTruncated)
    }

    @Test func theActionsOfATransactionAreRead() throws {
        let actions = TransactionAction.all(in: try shared.transaction(1, expiring: 1)[...])
        #expect(actions.map { "\($0.account) \($0.name)" } == ["token transfer"])
        #expect(actions.flatMap(\.authorization).map { "\($0.actor) \($0.permission)" } == ["alice active"])
        #expect(TransactionAction.all(in: try shared.transaction(1, expiring: 1).dropLast()).isEmpty)
    }
}
