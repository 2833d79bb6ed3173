// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Builds packed blocks for demonstrations, benchmarks and tests. They are well-formed and linked, and their
/// transaction root is right. Unless a real signature is given, they are not signed.
public struct BlockBuilder: Sendable {
    public var previous: BlockID
    public var timestamp: BlockTimestamp
    public var producer: Name
    public var confirmed: UInt16 = 0
    public var scheduleVersion: UInt32 = 0
    public var signature = Signature.zero
    /// Packed transactions, uncompressed; any bytes are accepted. Each becomes an executed receipt without signatures.
    public var transactions: [[UInt8]] = []

    /// A block that follows `previous`.
    public init(previous: BlockID, timestamp: BlockTimestamp, producer: Name) {
        self.previous = previous
        self.timestamp = timestamp
        self.producer = producer
    }

    /// The first block of a chain that starts at `number`, 1 or more. Its predecessor has an id of zeros.
    public init(startingAt number: UInt32, timestamp: BlockTimestamp, producer: Name) throws(UnbuildableBlock) {
        guard number > 0 else { throw .noSuchNumber }
        self.init(previous: BlockID(number: number - 1, digest: .zero), timestamp: timestamp, producer: producer)
    }

    public func build() throws(UnbuildableBlock) -> [UInt8] {
        try pack(transactions.map { Receipt(transaction: $0) })
    }

    /// Builds a block with exactly `size` bytes, by adding a receipt whose transaction consists of zeros.
    public func build(paddedTo size: Int) throws(UnbuildableBlock) -> [UInt8] {
        guard size <= ChainLimits.blockSize else { throw .tooLong(size) }
        let receipts = transactions.map { Receipt(transaction: $0) }
        let smallest = try pack(receipts + [Receipt(transaction: [])]).count
        guard smallest <= size else { throw .tooShort(size, smallest: smallest) }
        // Some lengths take one more byte to write. Reduce the transaction by that, and fill the missing byte or two
        // with context-free data.
        let room = size - smallest
        var transactionSize = room
        while Receipt.growth(transactionSize) > room {
            transactionSize = max(0, transactionSize - (Receipt.growth(transactionSize) - room))
        }
        let padding = Receipt(
            transaction: [UInt8](repeating: 0, count: transactionSize),
            contextFreeData: [UInt8](repeating: 0, count: room - Receipt.growth(transactionSize))
        )
        return try pack(receipts + [padding])
    }

    private func pack(_ receipts: [Receipt]) throws(UnbuildableBlock) -> [UInt8] {
        guard previous.blockNumber < UInt32.max else { throw .noSuchNumber }
        guard let count = UInt32(exactly: receipts.count), count <= ChainLimits.listCount else {
            throw .tooManyTransactions(receipts.count)
        }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(256 + receipts.reduce(0) { $0 + $1.bytes.count })
        bytes.append(littleEndian: timestamp.slot)
        bytes.append(littleEndian: producer.rawValue)
        bytes.append(littleEndian: confirmed)
        bytes += previous.checksum.bytes
        bytes += SignedBlock.root(of: receipts.map(\.digest)).bytes
        bytes += Checksum256.zero.bytes
        bytes.append(littleEndian: scheduleVersion)
        bytes += [0, 0]  // no new producers, no header extensions
        bytes += signature.packed
        bytes.append(varuint32: count)
        for receipt in receipts {
            bytes += receipt.bytes
        }
        bytes.append(0)  // no block extensions
        guard bytes.count <= ChainLimits.blockSize else { throw .tooLong(bytes.count) }
        return bytes
    }

    /// A packed receipt of an executed transaction.
    private struct Receipt {
        var bytes: [UInt8] = []
        let digest: Checksum256

        init(transaction: [UInt8], contextFreeData: [UInt8] = []) {
            bytes.append(TransactionReceipt.Status.executed.rawValue)
            bytes.append(littleEndian: UInt32(100))
            bytes.append(varuint32: Self.words(transaction.count))
            let head = bytes
            let signatures: [UInt8] = [0]
            let compression = [PackedTransaction.Compression.none.rawValue]
            let free = [UInt8].counted(contextFreeData)
            let packed = [UInt8].counted(transaction)
            bytes.append(1)  // a packed transaction follows, not an id
            bytes += signatures + compression + free + packed
            let prunable = Checksum256.sha256(signatures + free)
            digest = .sha256(head + Checksum256.sha256(compression + packed + prunable.bytes).bytes)
        }

        /// How much longer a receipt becomes if its empty transaction is replaced by one with `size` bytes.
        static func growth(_ size: Int) -> Int {
            size + [UInt8].varuint32(size).count - 1 + [UInt8].varuint32(words(size)).count - 1
        }

        private static func words(_ size: Int) -> UInt32 {
            UInt32(clamping: (size + 7) / 8)
        }
    }
}

/// Why a block cannot be built.
public enum UnbuildableBlock: Error, Hashable, Sendable, CustomStringConvertible {
    /// Blocks are numbered from 1 to 4294967295.
    case noSuchNumber
    case tooManyTransactions(Int)
    /// In bytes.
    case tooLong(Int)
    /// In bytes: the requested size, and the smallest one that padding can reach.
    case tooShort(Int, smallest: Int)

    public var description: String {
        switch self {
        case .noSuchNumber: "no block has that number; they go from 1 to \(UInt32.max)"
        case .tooManyTransactions(let count): "\(count) transactions; \(ChainLimits.listCount) are the most in a block"
        case .tooLong(let size): "a block of \(size) bytes; \(ChainLimits.blockSize) are the most"
        case .tooShort(let size, let smallest): "a block of \(size) bytes; \(smallest) are the least with padding"
        }
    }
}
