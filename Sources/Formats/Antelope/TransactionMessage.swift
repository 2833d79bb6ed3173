// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A transaction in a message queue: EOSIO-Taurus's `transaction_msg` (`amqp_trx_plugin`), a number for the kind and
/// the transaction in the format of that kind (`transaction.hpp`).
public struct TransactionMessage: Hashable, Sendable {
    public enum ContextFreeData: Hashable, Sendable {
        /// Packed, and compressed like the transaction.
        case packed([UInt8])
        /// Neither packed nor compressed; not empty.
        case segments([[UInt8]])
    }

    public var signatures: [Signature]
    public var compression: PackedTransaction.Compression
    public var contextFreeData: ContextFreeData
    /// Packed, and compressed according to `compression`.
    public var transaction: [UInt8]

    /// The digest of `transaction`, which identifies this packed form.
    public var packedDigest: Checksum256 { .sha256(transaction) }
}

extension TransactionMessage {
    /// Reads a message. Like Taurus, it ignores bytes after the transaction.
    public init(parsing bytes: [UInt8]) throws(MalformedBlock) {
        var reader = ByteReader(bytes)
        var hasSegments = false
        if try reader.varuint32("kind of a message", atMost: 1) == 0 {
            // `packed_transaction_v0`.
            signatures = try reader.transactionSignatures()
            compression = try reader.oneOf(PackedTransaction.Compression.allCases, "compression of a transaction")
        } else {
            // `packed_transaction`. Kinds 1 and 2 have pruned signatures or context-free data and cannot be executed.
            compression = try reader.oneOf(PackedTransaction.Compression.allCases, "compression of a transaction")
            let start = reader.offset
            let kind = UInt32(try reader.varuint32("kind of a transaction's prunable data", atMost: 3))
            guard kind == 0 || kind == 3 else {
                throw reader.malformed("kind of a transaction's prunable data", .outOfRange(kind, limit: 0), at: start)
            }
            hasSegments = kind == 3
            signatures = try reader.transactionSignatures()
        }
        if hasSegments {
            let segments = try reader.list("count of a transaction's context-free data", elementSize: 1) {
                reader throws(MalformedBlock) in Array(try reader.byteString("context-free data of a transaction"))
            }
            contextFreeData = segments.isEmpty ? .packed([]) : .segments(segments)
        } else {
            contextFreeData = .packed(Array(try reader.byteString("context-free data of a transaction")))
        }
        transaction = Array(try reader.byteString("packed transaction"))
    }
}
