// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A packed signature of a block or a transaction (`signature.hpp`).
public struct Signature: Hashable, Sendable {
    public enum Kind: UInt8, Hashable, Sendable, CaseIterable {
        case k1 = 0
        case r1 = 1
        case webAuthn = 2
    }

    public let kind: Kind
    /// The bytes after the kind. K1 and R1: 65 bytes. WebAuthn: 65 bytes, then authenticator data and client JSON, each
    /// after its length.
    public let bytes: [UInt8]

    /// 65 zero bytes, which no key can have made.
    public static let zero = Signature(kind: .k1, bytes: [UInt8](repeating: 0, count: 65))

    /// A K1 signature in the chain's compact form: recovery id + 31, then r and s. Nil unless there are 65 bytes.
    public init?(k1 bytes: [UInt8]) {
        guard bytes.count == 65 else { return nil }
        self.init(kind: .k1, bytes: bytes)
    }

    /// The packed signature at the beginning of `bytes`; nil if there is none.
    public init?(parsingPrefixOf bytes: some Collection<UInt8>) {
        var reader = ByteReader(bytes.prefix(Self.longestParsed))
        try? self.init(from: &reader, "signature")
    }

    /// Reads a packed signature, its kind first; nil if anything follows it.
    package init?(packed bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        guard let signature = try? Signature(from: &reader, "signature"), signature.packed == bytes else { return nil }
        self = signature
    }

    /// Longest signature that `parsingPrefixOf` reads, in bytes. It is for the signatures of blocks, not of transactions.
    private static let longestParsed = 4096

    /// The form in a block: the kind, then `bytes`.
    public var packed: [UInt8] {
        [kind.rawValue] + bytes
    }

    private init(kind: Kind, bytes: [UInt8]) {
        self.kind = kind
        self.bytes = bytes
    }

    init(from reader: inout ByteReader, _ what: StaticString) throws(MalformedBlock) {
        kind = Kind.allCases[try reader.varuint32(what, atMost: UInt32(Kind.allCases.count - 1))]
        let start = reader.offset
        try reader.take(65, what)
        if kind == .webAuthn {
            try reader.byteString(what)
            try reader.byteString(what)
        }
        bytes = Array(reader.bytesRead(since: start))
    }
}

extension ByteReader {
    mutating func transactionSignatures() throws(MalformedBlock) -> [Signature] {
        try list("count of a transaction's signatures", elementSize: 1 + 65) { reader throws(MalformedBlock) in
            try Signature(from: &reader, "signature of a transaction")
        }
    }
}
