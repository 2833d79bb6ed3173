// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import CSecp256k1

/// The required operations of libsecp256k1, with one context for the whole process.
final class Secp256k1: @unchecked Sendable {
    // Unchecked: the library lets many threads use a context that is not changed any more.
    static let shared = Secp256k1()

    /// Nonces that are tried for a canonical signature. About half of them give one.
    private static let attempts = 256

    private let context: OpaquePointer

    private init() {
        guard let context = secp256k1_context_create(UInt32(SECP256K1_CONTEXT_SIGN | SECP256K1_CONTEXT_VERIFY)) else {
            preconditionFailure("libsecp256k1 gave no context")
        }
        self.context = context
        // Protects against timing attacks.
        let seed = (0..<32).map { _ in UInt8.random(in: .min ... .max) }
        guard secp256k1_context_randomize(context, seed) == 1 else {
            preconditionFailure("libsecp256k1 did not take its random seed")
        }
    }

    /// `bytes`: the compressed point, 33 bytes.
    func isPublicKey(_ bytes: [UInt8]) -> Bool {
        var key = secp256k1_pubkey()
        return secp256k1_ec_pubkey_parse(context, &key, bytes, bytes.count) == 1
    }

    /// The compressed point of a private key with 32 bytes; nil if it is not a valid key.
    func publicKey(of secret: UnsafeRawBufferPointer) -> [UInt8]? {
        var key = secp256k1_pubkey()
        guard secret.count == 32, let number = secret.bindMemory(to: UInt8.self).baseAddress,
            secp256k1_ec_pubkey_create(context, &key, number) == 1
        else { return nil }
        var bytes = [UInt8](repeating: 0, count: PublicKey.size)
        var count = bytes.count
        _ = secp256k1_ec_pubkey_serialize(context, &bytes, &count, &key, UInt32(SECP256K1_EC_COMPRESSED))
        return bytes
    }

    /// A canonical signature in the chain's compact form: the recovery id + 31, then r and s. It is identical to
    /// nodeos's: the nonces follow RFC 6979, from its second one on, until the signature is canonical
    /// (`elliptic_secp256k1.cpp`, `sign_compact` and `extended_nonce_function`).
    func sign(_ digest: Checksum256, with secret: UnsafeRawBufferPointer) throws(SigningError) -> Signature {
        guard secret.count == 32, let key = secret.bindMemory(to: UInt8.self).baseAddress else {
            throw .invalidForCurve
        }
        let digest = digest.bytes
        var counter: UInt32 = 0
        for _ in 0..<Self.attempts {
            var recoverable = secp256k1_ecdsa_recoverable_signature()
            let signed = withUnsafeMutablePointer(to: &counter) { counter in
                secp256k1_ecdsa_sign_recoverable(context, &recoverable, digest, key, Self.nonce, counter)
            }
            guard signed == 1 else { throw .invalidForCurve }
            var numbers = [UInt8](repeating: 0, count: 64)
            var recovery: Int32 = 0
            _ = secp256k1_ecdsa_recoverable_signature_serialize_compact(context, &numbers, &recovery, &recoverable)
            if let signature = Signature(k1: [UInt8(recovery) + 31] + numbers), signature.isCanonical {
                return signature
            }
        }
        throw .notCanonical
    }

    /// `data` points to a counter that replaces the library's own.
    private static let nonce:
        @convention(c) (
            UnsafeMutablePointer<UInt8>?, UnsafePointer<UInt8>?, UnsafePointer<UInt8>?, UnsafePointer<UInt8>?,
            UnsafeMutableRawPointer?, UInt32
        ) -> Int32 = { nonce, digest, key, algorithm, data, _ in
            guard let counter = data?.assumingMemoryBound(to: UInt32.self) else { return 0 }
            counter.pointee += 1
            return secp256k1_nonce_function_default(nonce, digest, key, algorithm, nil, counter.pointee)
        }
}
