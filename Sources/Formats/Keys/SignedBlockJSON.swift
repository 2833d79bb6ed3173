// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Vocabulary

extension SignedBlock {
    /// The longest JSON that is read, in bytes: the longest block in hexadecimal digits, and the text around it.
    public static let longestJSON = 2 * ChainLimits.blockSize + (4 << 20)

    /// Reads a response of nodeos's `/v1/chain/get_raw_block`. Members without a place in the packed form are an error,
    /// so that nothing is lost unnoticed.
    public init(json: [UInt8]) throws(PlainError) {
        guard json.count <= Self.longestJSON else {
            throw PlainError("a block as JSON of \(json.count) bytes; \(Self.longestJSON) are the most")
        }
        do {
            var scanner = JSONScanner(json)
            let packed = try BlockJSON.block(&scanner)
            try scanner.end()
            try self.init(parsing: packed)
        } catch {
            throw PlainError(error is InvalidJSON ? "not a block as nodeos writes it: \(error)" : "\(error)")
        }
    }
}

/// The parts of a block in their packed order.
private enum BlockJSON {
    static func block(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        try scanner.packedObject([
            .init("timestamp", timestamp),
            .init("producer", JSONScanner.name),
            .init("confirmed", JSONScanner.integer(UInt16.self)),
            .init("previous", JSONScanner.checksum),
            .init("transaction_mroot", JSONScanner.checksum),
            .init("action_mroot", JSONScanner.checksum),
            .init("schedule_version", JSONScanner.integer(UInt32.self)),
            .init("new_producers", missing: [0], schedule),
            .init("header_extensions", extensions),
            .init("producer_signature", signature),
            .init("transactions") { scanner throws(InvalidJSON) in try scanner.packedList(receipt) },
            .init("block_extensions", extensions),
        ])
    }

    private static func timestamp(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        guard let timestamp = BlockTimestamp(try scanner.string()) else { throw scanner.invalid("a slot's time") }
        return .littleEndian(timestamp.slot)
    }

    private static func schedule(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        if scanner.null() { return [0] }
        return [1]
            + (try scanner.packedObject([
                .init("version", JSONScanner.integer(UInt32.self)),
                .init("producers") { scanner throws(InvalidJSON) in try scanner.packedList(producer) },
            ]))
    }

    private static func producer(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        try scanner.packedObject([
            .init("producer_name", JSONScanner.name),
            .init("block_signing_key") { scanner throws(InvalidJSON) in
                let text = try scanner.string()
                guard let key = try? PublicKey(text: text) else { throw scanner.invalid("a public key") }
                return key.packed
            },
        ])
    }

    private static func extensions(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        try scanner.packedList { scanner throws(InvalidJSON) in
            try scanner.packedTuple([JSONScanner.integer(UInt16.self), JSONScanner.hex])
        }
    }

    private static func signature(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        guard let signature = Signature(inBlock: try scanner.string()) else { throw scanner.invalid("a signature") }
        return signature.packed
    }

    private static func receipt(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        try scanner.packedObject([
            .init("status") { scanner throws(InvalidJSON) in
                let word = try scanner.string()
                guard let status = TransactionReceipt.Status.allCases.first(where: { $0.jsonName == word }) else {
                    throw scanner.invalid("a transaction's status")
                }
                return [status.rawValue]
            },
            .init("cpu_usage_us", JSONScanner.integer(UInt32.self)),
            .init("net_usage_words", JSONScanner.varuint32),
            .init("trx", transaction),
        ])
    }

    /// `[0, id]` or `[1, transaction]`.
    private static func transaction(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        var kind: UInt8?
        var body: [UInt8]?
        try scanner.array { scanner, position throws(InvalidJSON) in
            switch (position, kind) {
            case (0, _): kind = try scanner.integer(UInt8.self)
            case (1, 0): body = try scanner.checksum().bytes
            case (1, 1): body = try packedTransaction(&scanner)
            default: throw scanner.invalid("a transaction or its id")
            }
        }
        guard let kind, let body else { throw scanner.invalid("a transaction or its id") }
        return [kind] + body
    }

    private static func packedTransaction(_ scanner: inout JSONScanner) throws(InvalidJSON) -> [UInt8] {
        try scanner.packedObject([
            .init("signatures") { scanner throws(InvalidJSON) in try scanner.packedList(signature) },
            .init("compression") { scanner throws(InvalidJSON) in
                let word = try scanner.string()
                guard let compression = PackedTransaction.Compression.allCases.first(where: { "\($0)" == word }) else {
                    throw scanner.invalid("a compression")
                }
                return [compression.rawValue]
            },
            .init("packed_context_free_data", JSONScanner.hex),
            .init("packed_trx", JSONScanner.hex),
        ])
    }
}
