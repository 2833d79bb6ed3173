// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// Transactions that wait until a committed block contains them. Only then does the client get its response. If the
// leader changes, they are given to the new one again; the chain refuses duplicates.
//
// Read in this order: TransactionCall, ReadingCost, NodeosVerdict, NodeosErrors, CommittedTransactions, TrackerEvents,
// TransactionTracker, TrackerAttempts, TrackerCommits, IrreversibleBlocks, BlockShelf, ForwardingFormat.

import Antelope

/// nodeos's calls that accept a transaction.
public enum TransactionCall: String, Hashable, Sendable, CaseIterable {
    case pushTransaction = "push_transaction"
    case sendTransaction = "send_transaction"
    case sendTransaction2 = "send_transaction2"

    /// Literals, because each request is compared with them.
    public var path: String {
        switch self {
        case .pushTransaction: "/v1/chain/push_transaction"
        case .sendTransaction: "/v1/chain/send_transaction"
        case .sendTransaction2: "/v1/chain/send_transaction2"
        }
    }

    /// Largest body in bytes: nodeos's default for `max-body-size`.
    public static let longestBody = 2 << 20

    /// Reads the transaction from a request body. Nil if the body is not in the packed form or cannot be read. Such a
    /// body is sent to nodeos all the same, and the id is taken from its response.
    /// - Parameter limit: the most bytes that are decompressed.
    public func transaction(in body: [UInt8], limit: Int = Inflate.maxSize) -> UnpackedTransaction? {
        (try? packed(in: body)).flatMap { UnpackedTransaction($0.bytes[...], $0.compression, limit: limit) }
    }

    private typealias Packed = (compression: PackedTransaction.Compression, bytes: [UInt8])

    private func packed(in body: [UInt8]) throws(InvalidJSON) -> Packed? {
        var scanner = JSONScanner(body)
        var packed: Packed?
        switch self {
        case .pushTransaction, .sendTransaction: packed = try Self.members(&scanner)
        case .sendTransaction2:
            try scanner.object(hasPlainNames: true) { scanner, name throws(InvalidJSON) in
                if name == "transaction" { packed = try Self.members(&scanner) } else { try scanner.skip() }
            }
        }
        try scanner.end()
        return packed
    }

    private static func members(_ scanner: inout JSONScanner) throws(InvalidJSON) -> Packed {
        var compression: PackedTransaction.Compression?
        var bytes: [UInt8]?
        try scanner.object(hasPlainNames: true) { scanner, name throws(InvalidJSON) in
            switch name {
            case "compression": compression = try self.compression(&scanner)
            case "packed_trx": bytes = try scanner.hexBytes()
            default: try scanner.skip()
            }
        }
        guard let compression, let bytes else { throw scanner.invalid("a packed transaction") }
        return (compression, bytes)
    }

    /// Accepts the compression's name or its number.
    private static func compression(
        _ scanner: inout JSONScanner
    ) throws(InvalidJSON) -> PackedTransaction.Compression {
        var asText = scanner
        if let word = try? asText.word(), word == "none" || word == "zlib" {
            scanner = asText
            return word == "none" ? .none : .zlib
        }
        guard let compression = PackedTransaction.Compression(rawValue: try scanner.integer(UInt8.self)) else {
            throw scanner.invalid("a compression")
        }
        return compression
    }
}
