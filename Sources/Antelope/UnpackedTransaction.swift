// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The id and expiration of a transaction (`transaction.hpp`).
public struct UnpackedTransaction: Hashable, Sendable {
    /// The digest of the transaction as nodeos packs it. A wallet's bytes may differ, because nodeos ignores bytes
    /// after the transaction and accepts numbers that are longer than necessary.
    public let id: TransactionID
    /// The last second, since 1970, of a block that may contain the transaction.
    public let expiration: UInt32

    public init(id: TransactionID, expiration: UInt32) {
        self.id = id
        self.expiration = expiration
    }

    /// Reads an uncompressed packed transaction. Nil if the bytes end too early or exceed nodeos's limits.
    public init?(unpacking bytes: ArraySlice<UInt8>) {
        var packer = Repacker(reader: ByteReader(bytes))
        guard let expiration = try? packer.transaction() else { return nil }
        self.init(id: .sha256(packer.packed), expiration: expiration)
    }
}

/// Reads a transaction and packs it again in nodeos's form.
private struct Repacker {
    var reader: ByteReader
    var packed: [UInt8] = []

    /// Returns the expiration.
    mutating func transaction() throws -> UInt32 {
        let expiration = try reader.integer(UInt32.self, "expiration of a transaction")
        packed.append(littleEndian: expiration)
        try copy(2 + 4)  // ref_block_num, ref_block_prefix
        _ = try number()  // max_net_usage_words
        try copy(1)  // max_cpu_usage_ms
        _ = try number()  // delay_sec
        try actions()  // context_free_actions
        try actions()
        for _ in 0..<(try number(atMost: ChainLimits.listCount)) {  // transaction_extensions
            try copy(2)
            try copy(number(atMost: ChainLimits.byteStringSize))
        }
        return expiration
    }

    private mutating func actions() throws {
        for _ in 0..<(try number(atMost: ChainLimits.listCount)) {
            try copy(8 + 8)  // account, name
            try copy(number(atMost: ChainLimits.listCount) * (8 + 8))  // authorization
            try copy(number(atMost: ChainLimits.byteStringSize))  // data
        }
    }

    private mutating func copy(_ count: Int) throws { packed += try reader.take(count, "transaction") }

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
