// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import ReplicatedState
import Vocabulary

// How a `LossRecord` is compared with the continued chain.
//
// Heights prove nothing. West may report block 19 as its base, and then adopt east's block 20 from one of its nodeos.
// So a block is orphaned only if the chain has a final block with another id at its height, or at that of an ancestor.
//
// An orphaned block does not prove that its transactions are lost. nodeos applies those of an orphaned branch again, and
// clients send theirs again. Whoever signs such a transaction anew has it executed twice. So a transaction needs a new
// signature only if no block of the chain has it, from the first that could to the first after its expiration.

/// The chain as one peer shows it.
public struct ContinuedChain: Hashable, Sendable {
    /// The epochs of the region that was activated last. Any change of them may be a forced switch or a rebase, which
    /// replaces final blocks.
    public struct Version: Codable, Hashable, Comparable, Sendable {
        var activatedEpoch: Epoch
        var epoch: Epoch

        public init(activatedEpoch: Epoch, epoch: Epoch) {
            self.activatedEpoch = activatedEpoch
            self.epoch = epoch
        }

        public static func < (one: Self, other: Self) -> Bool {
            (one.activatedEpoch, one.epoch) < (other.activatedEpoch, other.epoch)
        }
    }

    public struct Block: Hashable, Sendable {
        public var id: BlockID
        public var previous: BlockID
        public var time: UTCInstant
        /// Nil if some of them cannot be read.
        public var transactions: [TransactionID]?
    }

    public var version: Version
    /// The height of the last committed block of a sole producer, or else of the last irreversible one.
    public var finalHeight: UInt32
    /// The chain ends there. Otherwise the peer may know only a part of it.
    public var isWhole: Bool

    public init(version: Version, finalHeight: UInt32, isWhole: Bool) {
        self.version = version
        self.finalHeight = finalHeight
        self.isWhole = isWhole
    }
}

extension ContinuedChain.Block {
    public init?(packed bytes: [UInt8]) {
        guard let block = CommittedBlock(packed: bytes) else { return nil }
        self.init(
            id: block.reference.id, previous: block.previous, time: block.reference.slot.instant,
            transactions: block.isWhole ? block.receipts.map(\.id) : nil)
    }

    public init?(_ outline: BlockOutlineDocument) {
        let transactions = outline.transactions?.compactMap { TransactionID(hex: $0) }
        guard let id = BlockID(hex: outline.blockID), let previous = BlockID(hex: outline.previous),
            transactions?.count == outline.transactions?.count
        else { return nil }
        self.init(id: id, previous: previous, time: outline.time, transactions: transactions)
    }

    public var outline: BlockOutlineDocument {
        .init(blockID: id.hex, previous: previous.hex, time: time, transactions: transactions?.map(\.description))
    }
}

extension LossRecord {
    /// What one version of the chain has shown, besides `Block.isLost`.
    struct Verdicts: Codable, Hashable, Sendable {
        var version: ContinuedChain.Version?
        /// The highest block of the chain that was read. While the chain has it, all verdicts hold.
        var anchor: BlockID?
        /// The chain's block on which the oldest orphaned one was built.
        var fork: BlockID?
        var continuedAt: UTCInstant?
        /// It begins when all blocks are decided.
        var search: Search?
    }

    /// The search for the transactions in consecutive blocks of the chain.
    struct Search: Codable, Hashable, Sendable {
        var next: UInt32
        var last: BlockID?
        var lastTime: UTCInstant?
        /// The expirations of the transactions that the chain could accept, and that were not found yet.
        var missing: [TransactionID: UInt32]
        /// The latest of those.
        var lastExpiration: UInt32?
        /// The heights of those that were found.
        var found: [TransactionID: UInt32] = [:]

        /// A block may have a transaction that expires at the block's own time.
        func hasPassed(_ expiration: UInt32) -> Bool { lastTime.map { $0 > UTCInstant(seconds: expiration) } ?? false }

        var isOver: Bool { lastExpiration.map(hasPassed) ?? true }
    }

    /// Whether each block is known to be orphaned.
    public var isDecided: Bool { blocks.allSatisfy(\.isLost) }

    /// A sole producer's last block that is not orphaned, as far as the comparison has come. Nil while that is unknown.
    public var lastSharedBlock: BlockID? {
        guard isOfSoleProducer, !isTruncated else { return nil }
        return blocks.last?.previous ?? superseded.head.flatMap { BlockID(hex: $0.blockID) }
    }

    /// Whether only another version of the chain can change a verdict.
    public var isSettled: Bool { blocks.isEmpty || verdicts.search?.isOver == true }

    public func needsComparison(with version: ContinuedChain.Version) -> Bool {
        guard let compared = verdicts.version, compared >= version else { return !blocks.isEmpty }
        return compared == version && !isSettled
    }

    /// The height of the block that `compare` needs next. Nil if it needs none, or if the chain has to grow first.
    public mutating func nextHeight(of chain: ContinuedChain) -> UInt32? {
        guard needsComparison(with: chain.version) else { return nil }
        if verdicts.version != chain.version {
            if let anchor = verdicts.anchor {
                if anchor.blockNumber <= chain.finalHeight { return anchor.blockNumber }
                guard chain.isWhole else { return nil }
            }
            beginAgain(with: chain.version)
        }
        guard let search = verdicts.search else {
            return blocks.first { !$0.isLost && $0.number <= chain.finalHeight }?.number
        }
        return search.next <= chain.finalHeight ? search.next : nil
    }

    /// Takes the block that `nextHeight` has asked for. Fails if it would have to rule out a transaction, and cannot.
    public mutating func compare(with block: ContinuedChain.Block, of chain: ContinuedChain) throws {
        guard verdicts.version == chain.version else {
            if block.id == verdicts.anchor { verdicts.version = chain.version } else { beginAgain(with: chain.version) }
            return
        }
        if block.id.blockNumber > verdicts.anchor?.blockNumber ?? 0 { verdicts.anchor = block.id }
        guard verdicts.search == nil else { return try search(in: block, of: chain) }
        decide(by: block)
        if isDecided { verdicts.search = newSearch() }
    }

    private mutating func beginAgain(with version: ContinuedChain.Version) {
        verdicts = Verdicts(version: version)
        for place in blocks.indices { blocks[place].isLost = false }
    }

    /// Among other producers, the chain may have dropped blocks below one that it has. That happens in any fork, no
    /// client was told that they were committed, and they are no part of this loss.
    private mutating func decide(by rival: ContinuedChain.Block) {
        guard let place = blocks.firstIndex(where: { $0.number == rival.id.blockNumber }) else { return }
        guard blocks[place].id != rival.id else { return removeBlocks(from: place) }
        blocks[place].isLost = true
        for child in (0..<place).reversed() {
            guard blocks[child].previous == blocks[child + 1].id else { break }
            blocks[child].isLost = true
        }
        if blocks[place].previous == rival.previous {
            (verdicts.fork, verdicts.continuedAt) = (rival.previous, rival.time)
            removeBlocks(from: place + 1)
        } else if isOfSoleProducer, place == blocks.count - 1 {
            // The chain lacks its parent, too.
            isTruncated = true
        }
    }

    private mutating func removeBlocks(from place: Int) {
        blocks.removeSubrange(place...)
        isTruncated = false
    }

    /// No block repeats a transaction of its ancestors, so the search begins after the fork. Where unknown blocks lie
    /// between the chain and an orphaned one, it begins after the reference block of each transaction.
    private func newSearch() -> Search {
        let orphaned = Set(blocks.map { UnpackedTransaction.ReferenceBlock($0.id) })
        var search = Search(next: .max, missing: [:])
        var linked = verdicts.fork
        for block in blocks.reversed() {
            let fork = block.previous == linked ? verdicts.fork : nil
            linked = fork == nil ? nil : block.id
            for transaction in block.transactions {
                guard let reference = transaction.reference, !orphaned.contains(reference) else { continue }
                search.missing[transaction.id] = transaction.expiration
                let before = fork?.blockNumber ?? reference.height(atMost: block.previous.blockNumber)
                search.next = min(search.next, before + 1)
            }
        }
        search.lastExpiration = search.missing.values.max()
        return search
    }

    private mutating func search(in block: ContinuedChain.Block, of chain: ContinuedChain) throws {
        guard let transactions = block.transactions else {
            throw PlainError("block \(block.id.blockNumber) has a transaction that cannot be read")
        }
        guard var search = verdicts.search.take() else { return }
        guard search.last ?? block.previous == block.previous else { return beginAgain(with: chain.version) }
        let missed = search.missing.count
        for id in transactions where search.missing.removeValue(forKey: id) != nil {
            search.found[id] = block.id.blockNumber
        }
        if search.missing.count < missed { search.lastExpiration = search.missing.values.max() }
        (search.next, search.last, search.lastTime) = (block.id.blockNumber &+ 1, block.id, block.time)
        verdicts.search = search
    }

    /// What has become of a transaction of this record.
    public func fate(of transaction: Transaction) -> OrphanedTransaction {
        OrphanedTransaction(
            id: transaction.id.description, state: state(of: transaction),
            expiration: transaction.expiration.map(UTCInstant.init(seconds:)),
            inBlock: verdicts.search?.found[transaction.id])
    }

    public func state(of transaction: Transaction) -> OrphanedTransaction.State {
        guard let expiration = transaction.expiration else { return .deferred }
        guard let search = verdicts.search else { return .pending }
        if search.found[transaction.id] != nil { return .inChain }
        if search.missing[transaction.id] == nil { return .invalid }
        return search.hasPassed(expiration) ? .expired : .pending
    }

    /// Nil until the search for them has begun.
    public var lostTransactions: LostTransactions? {
        guard let search = verdicts.search else { return nil }
        let all: Int = blocks.reduce(0) { $0 + $1.transactions.count }
        return LostTransactions(epoch: superseded.epoch, count: all - search.found.count)
    }

    public func summary(isSaved: Bool, problems: [String]) -> LossRecordDocument {
        LossRecordDocument(
            superseded: superseded, blockCount: blocks.count, decided: isDecided, truncated: isTruncated,
            fork: verdicts.fork.map { BlockReference($0) }, continuedAt: verdicts.continuedAt,
            searchedThrough: verdicts.search?.last?.blockNumber, saved: isSaved, problems: problems)
    }
}

extension UnpackedTransaction.ReferenceBlock {
    /// The highest height that it can name. Like nodeos, this relies on the prefix to rule out the earlier ones.
    fileprivate func height(atMost limit: UInt32) -> UInt32 {
        limit - min(limit, UInt32(UInt16(truncatingIfNeeded: limit) &- number))
    }
}
