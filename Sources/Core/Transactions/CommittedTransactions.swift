// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import DequeModule

/// The part of a committed block that matters for transactions: its identity and its receipts.
public struct CommittedBlock: Hashable, Sendable {
    public struct Reference: Hashable, Sendable {
        public var number: UInt32
        public var id: BlockID
        public var slot: BlockTimestamp

        /// Neither this block nor a later one can contain a transaction with this expiration, in seconds since 1970.
        public func isAfter(_ expiration: UInt32) -> Bool { slot.unixMilliseconds > Int64(expiration) * 1000 }
    }

    public struct Receipt: Hashable, Sendable {
        public var id: TransactionID
        public var status: TransactionReceipt.Status
        /// In microseconds.
        public var cpuUsage: UInt32
        /// In words of 8 bytes.
        public var netUsage: UInt32
    }

    public var reference: Reference
    public var previous: BlockID
    public var receipts: [Receipt] = []
    /// False if the ids of some transactions could not be read.
    public var isWhole = true

    /// Its transactions, in order.
    public var transactions: [CommittedTransaction] { receipts.map { .init(block: reference, receipt: $0) } }
}

extension CommittedBlock {
    /// Reads a block from the group's log, or one that nodeos has applied. Nil if its header cannot be read.
    public init?(packed bytes: [UInt8]) {
        let block = try? SignedBlock(parsing: bytes)
        guard let header = block?.header ?? (try? BlockHeader(parsingPrefixOf: bytes)) else { return nil }
        self.init(header, block)
    }

    /// Like `init(packed:)`, with work in proportion to the bytes. Nil if the block has a compressed transaction.
    public init?(withoutInflating bytes: [UInt8]) {
        guard let block = try? SignedBlock(parsing: bytes) else { return nil }
        for receipt in block.receipts {
            if case .packed(let packed) = receipt.transaction, packed.compression != .none { return nil }
        }
        self.init(block.header, block)
    }

    /// The most receipts of a copy that is checked. It bounds the hashing with which an unlisted node can delay the
    /// question to nodeos. A block with the default limits has at most 2000.
    static let mostReceiptsOfCopy = 8192

    /// Reads bytes from anybody. Nil unless the id, which must come from nodeos, proves that they have the block's
    /// receipts.
    public init?(copy bytes: [UInt8], of id: BlockID) {
        guard let block = try? SignedBlock(parsing: bytes), block.id == id,
            block.receipts.count <= Self.mostReceiptsOfCopy, block.areReceiptsDeterminedByID
        else { return nil }
        self.init(block.header, block)
    }

    /// - Parameter block: nil if only the header can be read.
    private init(_ header: BlockHeader, _ block: SignedBlock?) {
        reference = Reference(number: header.number, id: header.id, slot: header.timestamp)
        previous = header.previous
        // The block has no transactions.
        if header.transactionRoot == .zero { return }
        guard let block else {
            isWhole = false
            return
        }
        for receipt in block.receipts {
            guard let id = Self.id(of: receipt, in: block) else {
                isWhole = false
                continue
            }
            receipts.append(
                Receipt(
                    id: id, status: receipt.status, cpuUsage: receipt.cpuUsageMicroseconds,
                    netUsage: receipt.netUsageWords))
        }
    }

    private static func id(of receipt: TransactionReceipt, in block: SignedBlock) -> TransactionID? {
        switch receipt.transaction {
        case .id(let id): return id
        case .packed(let packed):
            // The chain has accepted it. If it could not be read, its sender would make every peer miss the block.
            return UnpackedTransaction(accepted: block.bytes[packed.transaction], packed.compression)?.id
        }
    }
}

/// A transaction's receipt, and the committed block that contains it.
public struct CommittedTransaction: Hashable, Sendable {
    public var block: CommittedBlock.Reference
    public var receipt: CommittedBlock.Receipt
}

/// The transactions of the latest committed blocks by id. It covers all blocks from `first` on, without gaps, and no
/// others.
public struct CommittedTransactions: Sendable {
    /// How many transactions and blocks are kept. The oldest blocks are removed first.
    private let limit: Int
    private let blockLimit: Int

    private struct Place {
        /// The block's sequence number. Appending counts up, and prepending counts down.
        var block: Int
        var receipt: Int
    }

    private var blocks: Deque<CommittedBlock> = []
    /// The sequence number of `blocks.first`.
    private var firstPlace = 0
    private var places: [TransactionID: Place] = [:]
    private var receiptCount = 0

    public init(limit: Int = 250_000, blockLimit: Int = 20_000) {
        self.limit = limit
        self.blockLimit = blockLimit
    }

    /// The oldest block of the index.
    public var first: CommittedBlock.Reference? { blocks.first?.reference }
    public var last: CommittedBlock.Reference? { blocks.last?.reference }
    public var count: Int { places.count }

    public subscript(id: TransactionID) -> CommittedTransaction? {
        guard let place = places[id] else { return nil }
        let block = blocks[place.block - firstPlace]
        return CommittedTransaction(block: block.reference, receipt: block.receipts[place.receipt])
    }

    /// Whether no block before `first` can contain a transaction with this reference block: the index begins with the
    /// chain, or no later than directly after that block. The chain's `max_transaction_lifetime` plays no part, so it
    /// may have any value, and change.
    ///
    /// A reference repeats its number every 65536 blocks. Like nodeos, this relies on the prefix to tell those apart.
    /// The blocks must be consecutive.
    func reachesBack(to reference: UnpackedTransaction.ReferenceBlock) -> Bool {
        guard let first = blocks.first else { return false }
        // Block 1 has no transactions.
        if first.reference.number <= 2 { return true }
        let distance = Int(reference.number &- UInt16(truncatingIfNeeded: first.previous.blockNumber))
        guard distance <= blocks.count else { return false }
        let id = distance == 0 ? first.previous : blocks[distance - 1].reference.id
        return UnpackedTransaction.ReferenceBlock(id) == reference
    }

    /// The id of the block before `first`.
    var beforeFirst: BlockID? { blocks.first?.previous }

    /// Adds the block that was committed after `last`.
    public mutating func append(_ block: CommittedBlock) {
        guard block.isWhole else { return removeAll() }
        blocks.append(block)
        receiptCount += block.receipts.count
        let at = firstPlace + blocks.count - 1
        for (index, receipt) in block.receipts.enumerated() {
            // A deferred transaction appears a second time, with the block that executed it.
            places[receipt.id] = Place(block: at, receipt: index)
        }
        while receiptCount > limit || blocks.count > blockLimit, blocks.count > 1 { dropFirst() }
    }

    /// Adds the block that was committed before `first`. Returns false if it is incomplete or there is no room.
    @discardableResult
    public mutating func prepend(_ block: CommittedBlock) -> Bool {
        guard block.isWhole, receiptCount + block.receipts.count <= limit, blocks.count < blockLimit else {
            return false
        }
        blocks.prepend(block)
        firstPlace -= 1
        receiptCount += block.receipts.count
        for (index, receipt) in block.receipts.enumerated() where places[receipt.id] == nil {
            places[receipt.id] = Place(block: firstPlace, receipt: index)
        }
        return true
    }

    public mutating func removeAll() { self = Self(limit: limit, blockLimit: blockLimit) }

    private mutating func dropFirst() {
        let block = blocks.removeFirst()
        for receipt in block.receipts where places[receipt.id]?.block == firstPlace {
            places[receipt.id] = nil
        }
        firstPlace += 1
        receiptCount -= block.receipts.count
    }
}

extension CommittedTransaction {
    /// A response in nodeos's format, but without the trace, which this peer does not have.
    public var inNodeosForm: String {
        let time = block.slot.description.dropLast()
        return """
            {"transaction_id":"\(receipt.id)","processed":{"id":"\(receipt.id)","block_num":\(block.number),\
            "block_time":"\(time)","producer_block_id":"\(block.id.hex)","receipt":{"status":"\(receipt.status.jsonName)",\
            "cpu_usage_us":\(receipt.cpuUsage),"net_usage_words":\(receipt.netUsage)}},\
            "block_num":\(block.number),"block_id":"\(block.id.hex)"}
            """
    }
}
