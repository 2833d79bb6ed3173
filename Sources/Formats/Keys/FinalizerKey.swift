// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import FoundationEssentials

/// The public key of a finalizer, as nodeos writes it: `PUB_BLS_...` (Spring's `bls_public_key.cpp`).
public struct FinalizerKey: Hashable, Sendable, CustomStringConvertible {
    /// `FinalizerVote.keySize` bytes.
    public let bytes: [UInt8]

    public init?(bytes: [UInt8]) {
        guard bytes.count == FinalizerVote.keySize else { return nil }
        self.bytes = bytes
    }

    /// Reads `PUB_BLS_...`, with or without padding.
    public init?(text: String) {
        let digits = text.dropFirst(Self.prefix.count).prefix { $0 != "=" }
        let base64 = digits.replacing("-", with: "+").replacing("_", with: "/") + "=="
        guard let bytes = Data(base64Encoded: String(base64)) else { return nil }
        self.init(bytes: Array(bytes.dropLast(4)))
        // This compares the prefix and the checksum as well.
        guard text == description || text == description + "==" else { return nil }
    }

    /// Tells keys apart in eight bytes. Not a proof: anybody can name a key.
    public typealias Fingerprint = UInt64

    public var fingerprint: Fingerprint { bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }

    private static let prefix = "PUB_BLS_"

    /// The prefix, then the key and its checksum in base64url without padding.
    public var description: String {
        let base64 = Data(bytes + RIPEMD160.hash(bytes).prefix(4)).base64EncodedString()
        return Self.prefix + base64.replacing("+", with: "-").replacing("/", with: "_").prefix { $0 != "=" }
    }
}
