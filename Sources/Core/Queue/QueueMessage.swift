// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
// Transactions from a message queue, processed in order. Each message is acknowledged only when its guarantee is met.
// This does for messages what the module Transactions does for HTTP clients, and follows EOSIO-Taurus's
// amqp_trx_plugin.
//
// Read in this order: QueueMessage, OrderedQueue, QueueItems, QueueRefusals, QueueReply, CostlyAttempts, QueueFeed.

import Antelope
import Keys
import Transactions
import Vocabulary

/// A message with a transaction.
public struct QueueMessage: Hashable, Sendable {
    /// Longest message in bytes. nodeos accepts 2 MiB over HTTP, where each byte takes two digits.
    static let longest = 1_000_000
    /// The limit for all WebAuthn signatures of a message, which usually have a few hundred bytes each. Converting a
    /// signature to text takes quadratic time.
    static let maxWebAuthnBytes = 8192

    let transaction: UnpackedTransaction
    /// As it was delivered. The form for nodeos is twice as long, or hundreds of times if the message is compressed.
    private let bytes: [UInt8]

    /// The length of `body`.
    public let bodyBytes: Int

    /// The body of `send_transaction`. Making it may take tens of milliseconds.
    public var body: [UInt8] {
        guard let form: NodeosForm = try? NodeosForm(bytes) else { preconditionFailure("`init` has read these bytes") }
        return form.json
    }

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
        let form: NodeosForm = try NodeosForm(bytes)
        guard let transaction = UnpackedTransaction(form.message.transaction[...], form.message.compression)
        else {
            throw .unreadableTransaction
        }
        bodyBytes = form.json.count
        // nodeos would close the connection without an answer, and the broker would deliver the message again for ever.
        guard bodyBytes <= TransactionCall.longestBody else { throw .tooLongForNodeos }
        (self.transaction, self.bytes) = (transaction, bytes)
    }
}

/// The parts of a message as nodeos wants them.
private struct NodeosForm {
    private(set) var message: TransactionMessage
    private let data: [UInt8]

    init(_ bytes: [UInt8]) throws(QueueMessage.Malformed) {
        do { message = try TransactionMessage(parsing: bytes) } catch { throw .bytes(error) }
        let webAuthn = message.signatures.filter { $0.kind == .webAuthn }.flatMap(\.bytes)
        guard webAuthn.count <= QueueMessage.maxWebAuthnBytes else { throw .signaturesTooLong }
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
    }

    var json: [UInt8] {
        let signatures = message.signatures.map { "\"\($0.text)\"" }.joined(separator: ",")
        let compression: String =
            switch message.compression {
            case .none: "none"
            case .zlib: "zlib"
            }
        let json = """
            {"signatures":[\(signatures)],"compression":"\(compression)",\
            "packed_context_free_data":"\(Hex.encode(data))","packed_trx":"\(Hex.encode(message.transaction))"}
            """
        return Array(json.utf8)
    }
}
