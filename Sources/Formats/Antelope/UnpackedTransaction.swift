// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The id of a transaction, and the two ends of its life (`transaction.hpp`).
public struct UnpackedTransaction: Hashable, Sendable {
    /// The part of a block's id that a transaction names (`ref_block_num` and `ref_block_prefix`). Only descendants of
    /// such a block can contain the transaction (`controller.cpp`, `validate_tapos`).
    public struct ReferenceBlock: Codable, Hashable, Sendable {
        /// The low 16 bits of the block's number.
        public let number: UInt16
        public let prefix: UInt32

        init(number: UInt16, prefix: UInt32) { (self.number, self.prefix) = (number, prefix) }

        /// `transaction.cpp`, `set_reference_block`.
        public init(_ id: BlockID) {
            number = UInt16(truncatingIfNeeded: id.blockNumber)
            prefix = id.checksum.bytes[8..<12].reversed().reduce(0) { $0 << 8 | UInt32($1) }
        }
    }

    /// The digest of the transaction as nodeos packs it. A wallet's bytes may differ, because nodeos ignores bytes
    /// after the transaction and accepts numbers that are longer than necessary.
    public let id: TransactionID
    /// The last second, since 1970, of a block that may contain the transaction.
    public let expiration: UInt32
    public let referenceBlock: ReferenceBlock

    public init(id: TransactionID, expiration: UInt32, referenceBlock: ReferenceBlock) {
        self.id = id
        self.expiration = expiration
        self.referenceBlock = referenceBlock
    }

    /// Reads an uncompressed packed transaction. Nil if the bytes end too early or exceed nodeos's limits.
    public init?(unpacking bytes: ArraySlice<UInt8>) {
        var packer = Repacker(reader: ByteReader(bytes))
        guard let (expiration, referenceBlock) = try? packer.transaction() else { return nil }
        self.init(id: .sha256(packer.packed), expiration: expiration, referenceBlock: referenceBlock)
    }
}

/// An action of a transaction, without its data (`action.hpp`).
public struct TransactionAction: Hashable, Sendable {
    public struct Permission: Hashable, Sendable {
        public let actor: Name
        public let permission: Name
    }

    /// The contract.
    public let account: Name
    public let name: Name
    public let authorization: [Permission]

    /// The actions of an uncompressed packed transaction, the context-free ones first. Empty if it cannot be read.
    public static func all(in bytes: ArraySlice<UInt8>) -> [TransactionAction] {
        var packer = Repacker(reader: ByteReader(bytes), listed: [])
        return (try? packer.transaction()) == nil ? [] : packer.listed ?? []
    }

    /// Both arguments are pairs of packed names.
    fileprivate init(names: ArraySlice<UInt8>, authorization levels: ArraySlice<UInt8>) {
        func read(_ bytes: ArraySlice<UInt8>, _ start: Int) -> Name {
            Name(rawValue: bytes.dropFirst(start).prefix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) })
        }
        (account, name) = (read(names, 0), read(names, 8))
        authorization = stride(from: 0, to: levels.count, by: 16).map {
            Permission(actor: read(levels, $0), permission: read(levels, $0 + 8))
        }
    }
}

/// Reads a transaction and packs it again in nodeos's form.
private struct Repacker {
    var reader: ByteReader
    var packed: [UInt8] = []
    /// Collects the actions, unless it is nil.
    var listed: [TransactionAction]?

    mutating func transaction() throws -> (expiration: UInt32, UnpackedTransaction.ReferenceBlock) {
        let expiration = try reader.integer(UInt32.self, "expiration of a transaction")
        let reference = UnpackedTransaction.ReferenceBlock(
            number: try reader.integer(UInt16.self, "reference block of a transaction"),
            prefix: try reader.integer(UInt32.self, "reference block of a transaction"))
        packed += reader.bytesRead(since: 0)
        _ = try number()  // max_net_usage_words
        try copy(1)  // max_cpu_usage_ms
        _ = try number()  // delay_sec
        try actions()  // context_free_actions
        try actions()
        for _ in 0..<(try number(atMost: ChainLimits.listCount)) {  // transaction_extensions
            try copy(2)
            try copy(number(atMost: ChainLimits.byteStringSize))
        }
        return (expiration, reference)
    }

    private mutating func actions() throws {
        for _ in 0..<(try number(atMost: ChainLimits.listCount)) {
            let names = try copy(8 + 8)  // account, name
            let authorization = try copy(number(atMost: ChainLimits.listCount) * (8 + 8))
            listed?.append(TransactionAction(names: names, authorization: authorization))
            try copy(number(atMost: ChainLimits.byteStringSize))  // data
        }
    }

    @discardableResult
    private mutating func copy(_ count: Int) throws -> ArraySlice<UInt8> {
        let bytes = try reader.take(count, "transaction")
        packed += bytes
        return bytes
    }

    /// A varuint32 as fc reads it: up to five bytes, and bits above 32 are lost.
    private mutating func number(atMost limit: UInt32 = .max) throws -> Int {
        var value: UInt32 = 0
        var shift: UInt32 = 0
        var byte: UInt8
        repeat {
            byte = try reader.integer(UInt8.self, "number in a transaction")
            value |= UInt32(byte & 0x7f) << shift
            shift += 7
        } while byte & 0x80 != 0 && shift < 32
        guard value <= limit else { throw reader.malformed("count in a transaction", .outOfRange(value, limit: limit)) }
        packed.append(varuint32: value)
        return Int(value)
    }
}
