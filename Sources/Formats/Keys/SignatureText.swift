// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope

/// The text form of signatures.
extension Signature {
    static let compactSize = 65

    /// Reads `SIG_K1_...` or `SIG_R1_...`. It does not check whose signature it is.
    public init(text: some StringProtocol) throws(InvalidKey) {
        guard !text.utf8.starts(with: "SIG_WA_".utf8) else { throw .unsupported("SIG_WA_") }
        let packed = try CheckedText.decode(text.utf8, kind: "SIG", count: Self.compactSize) { [$0.rawValue] + $1 }
        guard let packed, let signature = Signature(packed: packed) else {
            throw .unknownForm(wanted: "SIG_K1_ or SIG_R1_")
        }
        self = signature
    }

    /// A signature of more characters is not read, because the time grows with the square of their number. By default,
    /// nodeos accepts WebAuthn signatures of 16 KiB (`maximum-variable-signature-length`), which are about 22,500.
    static let longestText = 128 << 10

    /// Reads a signature of any kind that blocks may have.
    init?(inBlock text: String) {
        if let signature = try? Signature(text: text) {
            self = signature
            return
        }
        guard text.hasPrefix("SIG_WA_"), text.utf8.count <= Self.longestText,
            let bytes = Base58.decode(text.utf8.dropFirst(7)), bytes.count > CheckedText.checksumSize,
            let signature = Signature(packed: [Kind.webAuthn.rawValue] + bytes.dropLast(CheckedText.checksumSize)),
            bytes.suffix(CheckedText.checksumSize) == CheckedText.checksum(of: signature.bytes, salt: "WA")
        else { return nil }
        self = signature
    }

    /// `SIG_K1_...`, `SIG_R1_...` or `SIG_WA_...`.
    public var text: String {
        switch kind {
        case .k1: CheckedText.encode("SIG_K1_", bytes, salt: "K1")
        case .r1: CheckedText.encode("SIG_R1_", bytes, salt: "R1")
        case .webAuthn: CheckedText.encode("SIG_WA_", bytes, salt: "WA")
        }
    }

    /// The chain's rule for K1 signatures: neither number has its top bit set or an unnecessary leading zero byte
    /// (`elliptic_common.cpp`, `is_canonical`). False for other kinds.
    public var isCanonical: Bool {
        kind == .k1 && [1, 33].allSatisfy { bytes[$0] < 0x80 && (bytes[$0] != 0 || bytes[$0 + 1] >= 0x80) }
    }
}
