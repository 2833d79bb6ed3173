// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The kinds of p2p messages between nodeos nodes (`net_plugin/protocol.hpp`, `net_message`).
public enum P2PMessageType: Hashable, Sendable {
    case handshake, chainSize, goAway, time, notice, request, syncRequest, signedBlock, packedTransaction
    /// Since Spring 1.0.
    case vote
    /// Since Spring 1.2.
    case blockNack, blockNotice, producerGossip
    /// Since Spring 1.3.
    case transactionNotice
    /// A kind of a later version, 14 or more.
    case unknown(UInt32)

    private static let known: [P2PMessageType] = [
        .handshake, .chainSize, .goAway, .time, .notice, .request, .syncRequest, .signedBlock, .packedTransaction,
        .vote, .blockNack, .blockNotice, .producerGossip, .transactionNotice,
    ]

    public init(code: UInt32) {
        self = code < UInt32(Self.known.count) ? Self.known[Int(code)] : .unknown(code)
    }

    /// It serves the link itself. A node sends few of these, however busy the chain is.
    public var isUpkeep: Bool {
        switch self {
        case .handshake, .chainSize, .goAway, .time, .notice, .request, .syncRequest, .producerGossip: true
        case .signedBlock, .packedTransaction, .vote, .blockNack, .blockNotice, .transactionNotice, .unknown: false
        }
    }

    /// The number on the wire.
    public var code: UInt32 {
        if case .unknown(let code) = self { return code }
        return UInt32(Self.known.firstIndex(of: self) ?? 0)
    }
}

/// Why a p2p stream cannot be read any further. The frames before the error are valid.
public enum P2PStreamError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The message is too long; nodeos closes the link as well. `length` and `limit` are in bytes.
    case oversized(length: UInt32, limit: Int)
    /// The message is empty; nodeos closes the link as well.
    case empty
    /// The kind of the message is not a varuint32 in its shortest form, or is incomplete. nodeos accepts some of these,
    /// so a block could hide behind another spelling. Therefore this is an error and not an unknown kind.
    case malformedType
    /// The message ends before or after its frame. See `P2PMessageLayout`.
    case misframed(P2PMessageType)

    public var description: String {
        switch self {
        case .oversized(let length, let limit): "p2p: a message of \(length) bytes; \(limit) are the most"
        case .empty: "p2p: a message of no bytes"
        case .malformedType: "p2p: a message whose kind is not a number in its shortest form"
        case .misframed(let type): "p2p: a message of kind \(type.code) that does not end with its frame"
        }
    }
}
