// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Crypto

/// A private key. Its bytes and its text cannot be read.
///
/// Copies share one piece of memory, which is wiped with the last of them. The libraries' copies on the stack are not
/// covered.
public struct PrivateKey: Sendable {
    public let publicKey: PublicKey
    private let secret: SecretBytes

    static let size = 32
    /// Bitcoin's K... and L... have another form: they stand for compressed public keys.
    private static let forms = "5, PVT_K1_ or PVT_R1_"

    /// Reads the legacy form `5...` (WIF, K1), `PVT_K1_...` or `PVT_R1_...`. Only for tests and tools, because the
    /// caller's string stays in memory; see `KeyFile`.
    public init(text: some StringProtocol) throws(InvalidKey) {
        try self.init(utf8: text.utf8)
    }

    /// Makes no copy of the text.
    init(utf8 text: some Collection<UInt8>) throws(InvalidKey) {
        let key = try CheckedText.decode(text, kind: "PVT", count: Self.size) { curve, bytes throws(InvalidKey) in
            try Self(curve, bytes)
        }
        if let key { self = key } else { self = try Self(wif: text) }
    }

    /// Base 58 of a byte 0x80, the key, and the first four bytes of the SHA-256 digest of both. The digest is computed
    /// twice, or once by old tools (`elliptic_common.cpp`, `wif_to_key`).
    private init(wif text: some Collection<UInt8>) throws(InvalidKey) {
        guard text.first == UInt8(ascii: "5") else { throw .unknownForm(wanted: Self.forms) }
        guard text.count <= CheckedText.longest else { throw .wrongLength }
        let end = 1 + Self.size
        self = try withWipedMemory(byteCount: end + CheckedText.checksumSize) { memory throws(InvalidKey) in
            try Base58.decode(text, into: memory)
            let checked = UnsafeRawBufferPointer(rebasing: memory[..<end])
            var hash = SHA256()
            hash.update(bufferPointer: checked)
            let once = hash.finalize()
            let checksum = memory[end...]
            guard
                checksum.elementsEqual(SHA256.hash(data: Array(once)).prefix(CheckedText.checksumSize))
                    || checksum.elementsEqual(once.prefix(CheckedText.checksumSize))
            else { throw .wrongChecksum }
            guard checked[0] == 0x80 else { throw .unknownForm(wanted: Self.forms) }
            return try Self(.k1, UnsafeRawBufferPointer(rebasing: memory[1..<end]))
        }
    }

    private init(_ curve: Curve, _ bytes: UnsafeRawBufferPointer) throws(InvalidKey) {
        switch curve {
        case .k1:
            guard let point = Secp256k1.shared.publicKey(of: bytes) else { throw .invalidForCurve }
            publicKey = PublicKey(unchecked: .k1, point)
        case .r1:
            guard let key = try? P256.Signing.PrivateKey(rawRepresentation: bytes) else { throw .invalidForCurve }
            publicKey = PublicKey(unchecked: .r1, Array(key.publicKey.compressedRepresentation))
        }
        secret = SecretBytes(copying: bytes)
    }

    /// Signs a digest. With a K1 key this takes some tens of microseconds, and the signature is always the same as
    /// nodeos's. With an R1 key each signature is different.
    public func sign(_ digest: Checksum256) throws(SigningError) -> Signature {
        switch publicKey.curve {
        case .k1:
            return try secret.withUnsafeBytes { secret throws(SigningError) in
                try Secp256k1.shared.sign(digest, with: secret)
            }
        case .r1:
            guard
                let key = try? secret.withUnsafeBytes({ try P256.Signing.PrivateKey(rawRepresentation: $0) }),
                let made = try? key.signature(for: SignedDigest(digest.bytes)),
                let signature = Signature(
                    packed: [Curve.r1.rawValue] + P256Recovery.compact(made, of: digest, by: key.publicKey))
            else { throw .invalidForCurve }
            return signature
        }
    }
}

extension PrivateKey: CustomStringConvertible, CustomReflectable {
    /// Contains only the public key.
    public var description: String {
        "the private key of \(publicKey)"
    }

    public var customMirror: Mirror {
        Mirror(self, children: ["publicKey": publicKey])
    }
}

/// Why there is no signature.
public enum SigningError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The key is invalid because its memory was damaged.
    case invalidForCurve
    /// No nonce gave a canonical signature, which is as unlikely as guessing a key.
    case notCanonical

    public var description: String {
        switch self {
        case .invalidForCurve: "the private key in memory is damaged; restart, and check this machine's memory"
        case .notCanonical: "no signature that the chain accepts was found; restart, and check this machine's memory"
        }
    }
}
