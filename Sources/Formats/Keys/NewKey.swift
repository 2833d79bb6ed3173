// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A new K1 key as text, to be written into files.
public struct NewKey: Hashable, Sendable {
    public let publicKey: PublicKey
    /// `PVT_K1_...`
    public let privateText: String

    public init() {
        while true {
            let bytes = (0..<PrivateKey.size).map { _ in UInt8.random(in: .min ... .max) }
            let text = CheckedText.encode("PVT_K1_", bytes, salt: Curve.k1.letters)
            // About one number in 2^128 is no key.
            guard let key = try? PrivateKey(text: text) else { continue }
            publicKey = key.publicKey
            privateText = text
            return
        }
    }
}
