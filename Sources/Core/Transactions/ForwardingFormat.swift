// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

// How a transaction's call and its outcome travel between peers, inside `Transport.PeerCall`.

extension TransactionCall {
    public init?(code: UInt8) {
        guard let call = Self.allCases.first(where: { $0.code == code }) else { return nil }
        self = call
    }

    public var code: UInt8 {
        switch self {
        case .pushTransaction: 1
        case .sendTransaction: 2
        case .sendTransaction2: 3
        }
    }
}

/// The response to a transaction. The first byte is its kind.
extension TransactionTracker.Outcome {
    private static let notTakenCode: UInt8 = 1
    private static let unknownCode: UInt8 = 2
    /// Two bytes for nodeos's status, little-endian, then its body.
    private static let answeredCode: UInt8 = 3

    public func encoded() -> [UInt8] {
        switch self {
        case .notTaken(let why): [Self.notTakenCode] + why.utf8
        case .unknown(let why): [Self.unknownCode] + why.utf8
        case .answered(let reply):
            [Self.answeredCode] + .littleEndian(UInt16(truncatingIfNeeded: reply.status)) + reply.body
        }
    }

    /// Nil if it is invalid. The reason is cut to 1024 bytes.
    public init?(encoded: [UInt8], readSlot: (String) -> BlockTimestamp? = { BlockTimestamp($0) }) {
        let text = { String(decoding: encoded.dropFirst().prefix(1024), as: UTF8.self) }
        switch encoded.first {
        case Self.notTakenCode: self = .notTaken(text())
        case Self.unknownCode: self = .unknown(text())
        case Self.answeredCode where encoded.count >= 3:
            let status = Int(encoded[1]) | Int(encoded[2]) << 8
            guard (100...599).contains(status) else { return nil }
            self = .answered(NodeosReply(status: status, body: Array(encoded[3...]), readSlot: readSlot))
        default: return nil
        }
    }
}
