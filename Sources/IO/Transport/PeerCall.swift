// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A call from one peer to another over their link. The first byte is the kind and must never change its meaning.
public enum PeerCall: Hashable, Sendable {
    /// A transaction for the other peer's nodeos, if that produces for the group. `call` is a `TransactionCall.code`.
    case transaction(call: UInt8, body: [UInt8])
    /// Asks for the peer's status, as in the HTTP API.
    case status
    /// Asks the leader to transfer leadership to the caller, and to log this record of who requested it.
    case handOver(record: [UInt8])
    /// An API call that this peer forwards: a `ForwardedCall`.
    case request([UInt8])
    /// Asks for the shared configuration, unless it has the caller's digest. The response is empty then.
    case configuration(digest: String)

    private static let transactionCode: UInt8 = 1
    private static let statusCode: UInt8 = 2
    private static let handOverCode: UInt8 = 3
    private static let requestCode: UInt8 = 4
    /// The first byte of the response to `request`.
    private static let answerCode: UInt8 = 6
    private static let configurationCode: UInt8 = 7

    public func encoded() -> [UInt8] {
        switch self {
        case .transaction(let call, let body): [Self.transactionCode, call] + body
        case .status: [Self.statusCode]
        case .handOver(let record): [Self.handOverCode] + record
        case .request(let call): [Self.requestCode] + call
        case .configuration(let digest): [Self.configurationCode] + digest.utf8
        }
    }

    /// Nil: this version does not know the call.
    public init?(encoded: [UInt8]) {
        switch encoded.first {
        case Self.transactionCode where encoded.count >= 2:
            self = .transaction(call: encoded[1], body: Array(encoded[2...]))
        case Self.statusCode where encoded.count == 1: self = .status
        case Self.handOverCode where encoded.count > 1: self = .handOver(record: Array(encoded.dropFirst()))
        case Self.requestCode: self = .request(Array(encoded.dropFirst()))
        case Self.configurationCode:
            self = .configuration(digest: String(decoding: encoded.dropFirst(), as: UTF8.self))
        default: return nil
        }
    }

    /// The response to a request: a `ForwardedAnswer`.
    public static func encodedAnswer(_ answer: [UInt8]) -> [UInt8] { [answerCode] + answer }

    /// Nil if the bytes are no such response.
    public static func answer(to encoded: [UInt8]) -> ArraySlice<UInt8>? {
        encoded.first == answerCode ? encoded.dropFirst() : nil
    }
}

/// The response to `PeerCall.handOver`.
public enum HandOverReply: Hashable, Sendable {
    case done
    case refused(String)

    private static let doneCode: UInt8 = 4
    private static let refusedCode: UInt8 = 5

    public func encoded() -> [UInt8] {
        switch self {
        case .done: [Self.doneCode]
        case .refused(let why): [Self.refusedCode] + why.utf8
        }
    }

    /// Nil if the bytes are no such response. The reason is cut to 1024 bytes.
    public init?(encoded: [UInt8]) {
        switch encoded.first {
        case Self.doneCode where encoded.count == 1: self = .done
        case Self.refusedCode:
            self = .refused(String(decoding: encoded.dropFirst().prefix(1024), as: UTF8.self))
        default: return nil
        }
    }
}
