// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The result of a transaction, and which one it was (`block.hpp`). Ranges are positions in `SignedBlock.bytes`.
public struct TransactionReceipt: Hashable, Sendable {
    public enum Status: UInt8, Hashable, Sendable, CaseIterable {
        case executed = 0
        /// It failed, and its error handler ran instead.
        case softFail = 1
        /// It failed, and so did its error handler.
        case hardFail = 2
        /// It was postponed.
        case delayed = 3
        case expired = 4

        /// As nodeos writes it (`block.hpp`).
        public var jsonName: String {
            switch self {
            case .executed: "executed"
            case .softFail: "soft_fail"
            case .hardFail: "hard_fail"
            case .delayed: "delayed"
            case .expired: "expired"
            }
        }
    }

    public enum Transaction: Hashable, Sendable {
        /// Only the id, if an earlier block contains the transaction or a contract made it.
        case id(TransactionID)
        case packed(PackedTransaction)
    }

    public let status: Status
    /// Billed CPU time in microseconds.
    public let cpuUsageMicroseconds: UInt32
    /// Billed bandwidth in words of 8 bytes.
    public let netUsageWords: UInt32
    public let transaction: Transaction
    /// The position of status, CPU and bandwidth.
    private let head: Range<Int>

    init(from reader: inout ByteReader) throws(MalformedBlock) {
        let start = reader.offset
        status = try reader.oneOf(Status.allCases, "status of a transaction")
        cpuUsageMicroseconds = try reader.integer(UInt32.self, "CPU usage of a transaction")
        netUsageWords = try reader.varuint32("bandwidth of a transaction")
        head = start..<reader.offset
        switch try reader.varuint32("kind of a transaction", atMost: 1) {
        case 0: transaction = .id(try reader.checksum("transaction id"))
        default: transaction = .packed(try PackedTransaction(from: &reader))
        }
    }

    /// The receipt's leaf in the block's Merkle tree (`block.hpp`, `transaction_receipt::digest`).
    func digest(in block: [UInt8]) -> Checksum256 {
        switch transaction {
        case .id(let id): .sha256(parts: block[head], id.bytes[...])
        case .packed(let packed): .sha256(parts: block[head], packed.digest(in: block).bytes[...])
        }
    }

    /// Whether no other receipt has this one's digest.
    ///
    /// The digest leaves out the kind. So an id may stand for a packed transaction with that digest, and a packed
    /// transaction for an id, if the bytes that its digest is computed from are themselves a transaction.
    func isOnlyOneWithItsDigest(in block: [UInt8]) -> Bool {
        guard case .packed(let packed) = transaction else { return false }
        let hashed = packed.hashedParts(in: block).reduce(into: [UInt8]()) { $0 += $1 }
        return UnpackedTransaction(unpacking: hashed[...]).map { $0.id != .sha256(hashed) } ?? true
    }

    /// Status, CPU, bandwidth, kind, and the shortest packed transaction.
    static let smallestSize = 1 + 4 + 1 + 1 + PackedTransaction.smallestSize
}

/// A transaction as a wallet sent it (`transaction.hpp`). Ranges are positions in `SignedBlock.bytes`.
public struct PackedTransaction: Hashable, Sendable {
    public enum Compression: UInt8, Hashable, Sendable, CaseIterable {
        case none = 0
        case zlib = 1
    }

    public let compression: Compression
    /// The context-free data without their length, compressed according to `compression`.
    public let contextFreeData: Range<Int>
    /// The packed transaction without its length, compressed according to `compression`.
    public let transaction: Range<Int>
    /// The list of signatures with its count. The byte of `compression` follows it.
    let signatureList: Range<Int>

    init(from reader: inout ByteReader) throws(MalformedBlock) {
        let start = reader.offset
        _ = try reader.transactionSignatures()
        signatureList = start..<reader.offset
        compression = try reader.oneOf(Compression.allCases, "compression of a transaction")
        contextFreeData = try reader.byteString("context-free data of a transaction").indices
        transaction = try reader.byteString("packed transaction").indices
    }

    public func signatures(in block: SignedBlock) -> [Signature] {
        var reader = ByteReader(block.bytes[signatureList])
        return (try? reader.transactionSignatures()) ?? []
    }

    /// `transaction.cpp`, `packed_transaction::packed_digest`.
    func digest(in block: [UInt8]) -> Checksum256 { .sha256(joining: hashedParts(in: block)) }

    /// They cover both byte strings with their lengths, and the signatures. Joining them would copy most of a block
    /// on its way to the commit.
    fileprivate func hashedParts(in block: [UInt8]) -> [ArraySlice<UInt8>] {
        let countedData = block[signatureList.upperBound + 1..<contextFreeData.upperBound]
        let countedTransaction = block[contextFreeData.upperBound..<transaction.upperBound]
        let prunable = Checksum256.sha256(parts: block[signatureList], countedData)
        return [[compression.rawValue], countedTransaction, prunable.bytes[...]]
    }

    /// No signatures, the compression, two empty byte strings.
    static let smallestSize = 1 + 1 + 1 + 1
}
