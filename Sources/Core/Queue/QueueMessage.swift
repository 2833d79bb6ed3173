// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
// Transactions from a message queue, processed in order. Each message is acknowledged only when its guarantee is met.
// This does for messages what the module Transactions does for HTTP clients, and follows EOSIO-Taurus's
// amqp_trx_plugin.
//
// Read in this order: QueueMessage, OrderedQueue, QueueRefusals, QueueReply, CostlyAttempts, QueueFeed.

import Antelope
import Keys
import Transactions
import Vocabulary

/// A message with a transaction, in the form for nodeos.
struct QueueMessage: Hashable, Sendable {
    /// Longest message in bytes. nodeos accepts 2 MiB over HTTP, where each byte takes two digits.
    static let longest = 1_000_000
    /// The limit for all WebAuthn signatures of a message, which usually have a few hundred bytes each. Converting a
    /// signature to text takes quadratic time.
    static let maxWebAuthnBytes = 8192

    let transaction: UnpackedTransaction
    /// The body of `send_transaction`.
    let body: [UInt8]

    /// Why a message is not a transaction.
    enum Malformed: Error, Hashable, CustomStringConvertible {
        case bytes(MalformedBlock)
        case unreadableTransaction
        case tooLong
        case tooLongForNodeos
        case signaturesTooLong

        var description: String {
            switch self {
            case .bytes(let error): "\(error)"
            case .unreadableTransaction: "the transaction in it cannot be read"
            case .tooLong: "it has more than \(QueueMessage.longest) bytes"
            case .tooLongForNodeos: "as a request to nodeos it has more than \(TransactionCall.longestBody) bytes"
            case .signaturesTooLong: "its WebAuthn signatures have more than \(QueueMessage.maxWebAuthnBytes) bytes"
            }
        }
    }

    /// - Parameter bytes: nil if the message was too long to be read.
    init(_ bytes: [UInt8]?) throws(Malformed) {
        guard let bytes, bytes.count <= Self.longest else { throw .tooLong }
        var message: TransactionMessage
        do { message = try TransactionMessage(parsing: bytes) } catch { throw .bytes(error) }
        let webAuthn = message.signatures.filter { $0.kind == .webAuthn }.flatMap(\.bytes)
        guard webAuthn.count <= Self.maxWebAuthnBytes else { throw .signaturesTooLong }
        let data: [UInt8]
        switch message.contextFreeData {
        case .packed(let bytes): data = bytes
        case .segments(let segments):
            // Segments are never compressed, but nodeos has only one flag for both.
            if message.compression == .zlib {
                guard let inflated = Inflate.inflate(message.transaction[...]) else { throw .unreadableTransaction }
                message.compression = .none
                message.transaction = inflated
            }
            data = .varuint32(segments.count) + segments.flatMap { [UInt8].counted($0) }
        }
        guard let transaction = UnpackedTransaction(message.transaction[...], message.compression) else {
            throw .unreadableTransaction
        }
        self.transaction = transaction
        let signatures = message.signatures.map { "\"\($0.text)\"" }.joined(separator: ",")
        let json = """
            {"signatures":[\(signatures)],"compression":"\(message.compression)",\
            "packed_context_free_data":"\(Hex.encode(data))","packed_trx":"\(Hex.encode(message.transaction))"}
            """
        // nodeos would close the connection without an answer, and the broker would deliver the message again for ever.
        guard json.utf8.count <= TransactionCall.longestBody else { throw .tooLongForNodeos }
        body = Array(json.utf8)
    }
}
