// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Crypto
import Vocabulary

/// 32 bytes, usually a SHA-256 digest: the chain's `checksum256_type`.
public struct Checksum256: Hashable, Sendable, CustomStringConvertible {
    // The bytes as four big-endian words, so that a value needs no heap memory.
    var word0: UInt64
    private let word1: UInt64
    private let word2: UInt64
    private let word3: UInt64

    /// The id before the first block, and the root without transactions.
    public static let zero = [UInt8](repeating: 0, count: 32).withUnsafeBytes { Checksum256(loading: $0) }

    init(loading bytes: UnsafeRawBufferPointer) {
        precondition(bytes.count == 32)
        word0 = UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 0, as: UInt64.self))
        word1 = UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self))
        word2 = UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 16, as: UInt64.self))
        word3 = UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 24, as: UInt64.self))
    }

    /// Nil unless there are exactly 32 bytes.
    public init?(_ bytes: some Collection<UInt8>) {
        guard bytes.count == 32 else { return nil }
        self = Array(bytes).withUnsafeBytes { Checksum256(loading: $0) }
    }

    /// Nil unless `hex` has exactly 64 hexadecimal digits of either case.
    public init?(hex: some StringProtocol) {
        guard hex.utf8.count == 64, let bytes = try? Hex.decode(String(hex)) else { return nil }
        self.init(bytes)
    }

    /// The SHA-256 digest of all parts together.
    static func sha256(parts: ArraySlice<UInt8>...) -> Checksum256 { sha256(joining: parts) }

    static func sha256(joining parts: [ArraySlice<UInt8>]) -> Checksum256 {
        var hash = SHA256()
        for part in parts { part.withUnsafeBytes { hash.update(bufferPointer: $0) } }
        return hash.finalize().withUnsafeBytes { Checksum256(loading: $0) }
    }

    package static func sha256(_ bytes: [UInt8]) -> Checksum256 { sha256(parts: bytes[...]) }

    public var bytes: [UInt8] {
        withUnsafeBytes(of: (word0.bigEndian, word1.bigEndian, word2.bigEndian, word3.bigEndian)) { Array($0) }
    }

    /// 64 lower-case hexadecimal digits.
    public var description: String { Hex.encode(bytes) }
}

/// The digest of a transaction without its signatures (`transaction.cpp`, `transaction::id`).
public typealias TransactionID = Checksum256

/// The digest of a block's packed header, with the first four bytes replaced by the block's number, big-endian
/// (`block_header.cpp`, `calculate_id`).
public struct BlockID: Hashable, Sendable, CustomStringConvertible {
    public private(set) var checksum: Checksum256

    public init(_ checksum: Checksum256) {
        self.checksum = checksum
    }

    /// The previous id of block 1.
    public static let zero = BlockID(.zero)

    /// Nil unless `hex` has exactly 64 hexadecimal digits of either case.
    public init?(hex: some StringProtocol) {
        guard let checksum = Checksum256(hex: hex) else { return nil }
        self.checksum = checksum
    }

    /// The id of block `number` whose packed header has this digest.
    public init(number: UInt32, digest: Checksum256) {
        checksum = digest
        checksum.word0 = UInt64(number) << 32 | digest.word0 & 0xffff_ffff
    }

    /// The first four bytes (`block_header.cpp`, `num_from_id`).
    public var blockNumber: UInt32 {
        UInt32(checksum.word0 >> 32)
    }

    /// 64 lower-case hexadecimal digits.
    public var hex: String {
        checksum.description
    }

    public var description: String {
        hex
    }
}

/// In JSON, a checksum is its hexadecimal digits.
extension Checksum256: Codable {
    public init(from decoder: any Decoder) throws {
        guard let checksum = Checksum256(hex: try String(from: decoder)) else {
            throw DecodingError.dataCorrupted(
                .init(codingPath: decoder.codingPath, debugDescription: "not 64 hex digits"))
        }
        self = checksum
    }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}

extension BlockID: Codable {
    public init(from decoder: any Decoder) throws { self.init(try Checksum256(from: decoder)) }

    public func encode(to encoder: any Encoder) throws { try checksum.encode(to: encoder) }
}
