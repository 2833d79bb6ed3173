// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import ReplicatedState
import Vocabulary

/// The blocks of a region that may have been orphaned when another one took over, and what the continued chain says
/// about them. A value without clock or I/O: `LossComparison.swift` has its rules. A peer stores it as JSON, so the
/// names of its properties are a stored format.
public struct LossRecord: Document {
    /// The bounds of one record. It takes the newest blocks, because among other producers only those are orphaned.
    public struct Limits: Sendable {
        /// More than a log has by default.
        public var blocks = 20_000
        /// They take about 15 MB of memory.
        public var transactions = 100_000
        public var bytes = 256 << 20

        public init() {}
    }

    public struct Block: Codable, Hashable, Sendable {
        public let id: BlockID
        public let previous: BlockID
        /// Of the packed block, in bytes.
        public let size: Int
        /// The entry of the log that has it, or had it.
        public let entry: LogIndex
        public let transactions: [Transaction]
        /// The chain has another final block at its height, or at that of an ancestor.
        public internal(set) var isLost = false

        public var number: UInt32 { id.blockNumber }
    }

    public struct Transaction: Codable, Hashable, Sendable {
        public let id: TransactionID
        /// In seconds since 1970. Nil for a deferred transaction, as is `reference`.
        public let expiration: UInt32?
        let reference: UnpackedTransaction.ReferenceBlock?
    }

    public var schemaVersion = SchemaVersion.current
    public private(set) var superseded: LossDocument.Superseded
    /// The region was the chain's only producer, so each of its blocks follows the one before.
    public let isOfSoleProducer: Bool
    /// Newest first. Blocks that turn out to be in the chain leave at the end.
    public internal(set) var blocks: [Block] = []
    /// Older blocks than these may be orphaned, too.
    public internal(set) var isTruncated = true
    var verdicts = Verdicts()

    /// The height below which no block of the region is orphaned.
    private let lostFrom: UInt32
    private var byteCount = 0
    private var transactionCount = 0

    /// An empty record, for `add`.
    public init(_ superseded: LossDocument.Superseded, lostFrom: UInt32, isOfSoleProducer: Bool) {
        self.superseded = superseded
        self.lostFrom = lostFrom
        self.isOfSoleProducer = isOfSoleProducer
    }

    /// Takes the log's blocks from the newest to the oldest, and skips those of other branches.
    /// - Returns: whether the record wants an older block.
    public mutating func add(_ block: Block, within limits: Limits = Limits()) -> Bool {
        if let newer = blocks.last {
            guard isOfSoleProducer ? block.id == newer.previous : block.number < newer.number else { return true }
        } else if let head = superseded.head {
            guard block.id.hex == head.blockID else { return true }
        } else {
            superseded.head = BlockReference(block.id)
        }
        guard !isShared(block.id) else {
            isTruncated = false
            return false
        }
        guard blocks.count < limits.blocks, byteCount + block.size <= limits.bytes,
            transactionCount + block.transactions.count <= limits.transactions
        else { return false }
        blocks.append(block)
        byteCount += block.size
        transactionCount += block.transactions.count
        isTruncated = !isShared(block.previous)
        return isTruncated
    }

    /// Call this instead of `add` if the log has all of the group's entries, and no older block.
    public mutating func reachedFirstEntry() { if !blocks.isEmpty { isTruncated = false } }

    /// Other producers can still drop the block from which the new region continued, so only the chain vouches for it.
    private func isShared(_ id: BlockID) -> Bool {
        id.blockNumber < lostFrom || isOfSoleProducer && id.hex == superseded.base?.blockID
    }
}

extension LossRecord.Block {
    /// Nil if the bytes are not a block.
    public init?(packed bytes: [UInt8], entry: LogIndex) {
        guard let block = try? SignedBlock(parsing: bytes) else { return nil }
        let transactions = block.receipts.compactMap { LossRecord.Transaction($0, in: block) }
        self.init(id: block.id, previous: block.previous, size: bytes.count, entry: entry, transactions: transactions)
    }
}

extension LossRecord.Transaction {
    /// Nil for bytes that are no transaction, which no nodeos puts into a block.
    public init?(_ receipt: TransactionReceipt, in block: SignedBlock) {
        switch receipt.transaction {
        case .id(let id): self.init(id: id, expiration: nil, reference: nil)
        case .packed(let packed):
            guard let read = UnpackedTransaction(accepted: block.bytes[packed.transaction], packed.compression) else {
                return nil
            }
            self.init(id: read.id, expiration: read.expiration, reference: read.referenceBlock)
        }
    }
}
