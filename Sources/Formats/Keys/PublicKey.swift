// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Crypto

/// A public key, a point of its curve (`fc/crypto/public_key.hpp`).
public struct PublicKey: Hashable, Sendable {
    public let curve: Curve
    /// The compressed point: 33 bytes, the first of which is 2 or 3.
    public let bytes: [UInt8]

    static let size = 33

    /// Checks that `bytes` are a point of the curve.
    public init(_ curve: Curve, _ bytes: [UInt8]) throws(InvalidKey) {
        guard bytes.count == Self.size else { throw .wrongLength }
        switch curve {
        case .k1:
            guard Secp256k1.shared.isPublicKey(bytes) else { throw .invalidForCurve }
        case .r1:
            guard (try? P256.Signing.PublicKey(compressedRepresentation: bytes)) != nil else { throw .invalidForCurve }
        }
        self.init(unchecked: curve, bytes)
    }

    init(unchecked curve: Curve, _ bytes: [UInt8]) {
        self.curve = curve
        self.bytes = bytes
    }

    /// Reads `EOS...` (K1), `PUB_K1_...` or `PUB_R1_...`.
    public init(text: some StringProtocol) throws(InvalidKey) {
        guard !text.utf8.starts(with: "PUB_WA_".utf8) else { throw .unsupported("PUB_WA_") }
        let legacy = try CheckedText.decode(text.utf8, prefix: "EOS", count: Self.size, salt: "") { Array($0) }
        let named = try CheckedText.decode(text.utf8, kind: "PUB", count: Self.size) { (curve: $0, bytes: Array($1)) }
        guard let bytes = named?.bytes ?? legacy else { throw .unknownForm(wanted: "EOS, PUB_K1_ or PUB_R1_") }
        try self.init(named?.curve ?? .k1, bytes)
    }

    /// The key's form in a producer schedule.
    public var packed: [UInt8] {
        [curve.rawValue] + bytes
    }

    /// `PUB_K1_...` or `PUB_R1_...`.
    public var text: String {
        CheckedText.encode("PUB_\(curve.letters)_", bytes, salt: curve.letters)
    }
}

extension PublicKey: CustomStringConvertible {
    /// The key as nodeos writes it in its settings and signing requests: `EOS...`, or `PUB_R1_...` (`public_key.cpp`,
    /// `to_string`).
    public var description: String {
        switch curve {
        case .k1: CheckedText.encode("EOS", bytes, salt: "")
        case .r1: text
        }
    }
}
