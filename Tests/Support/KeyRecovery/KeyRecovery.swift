// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import CSecp256k1
import Keys

/// Reads keys and recovers them from signatures, as the chain does.
extension PublicKey {
    /// Reads a key from a producer schedule: the curve's number, then 33 bytes.
    public init(packed: some Collection<UInt8>) throws(InvalidKey) {
        guard let first = packed.first, let curve = Curve(rawValue: first) else {
            throw .unknownForm(wanted: "0 (K1) or 1 (R1)")
        }
        try self.init(curve, Array(packed.dropFirst()))
    }

    /// The key that made `signature` of `digest`. Every well-formed K1 signature has such a key, so compare it with the
    /// expected one.
    public init(recoveredFrom signature: Signature, of digest: Checksum256) throws {
        guard signature.kind == .k1 else { throw InvalidSignature.unsupported(signature.kind) }
        let context: OpaquePointer = secp256k1_context_create(UInt32(SECP256K1_CONTEXT_VERIFY))
        defer { secp256k1_context_destroy(context) }
        let compact = signature.bytes
        var recoverable = secp256k1_ecdsa_recoverable_signature()
        var key = secp256k1_pubkey()
        guard compact.count == 65, (31...34).contains(compact[0]),
            secp256k1_ecdsa_recoverable_signature_parse_compact(
                context, &recoverable, Array(compact.dropFirst()), Int32(compact[0]) - 31) == 1,
            secp256k1_ecdsa_recover(context, &key, &recoverable, digest.bytes) == 1
        else { throw InvalidSignature.unrecoverable }
        var bytes = [UInt8](repeating: 0, count: 33)
        var count = bytes.count
        _ = secp256k1_ec_pubkey_serialize(context, &bytes, &count, &key, UInt32(SECP256K1_EC_COMPRESSED))
        try self.init(.k1, bytes)
    }
}

/// Why a signature has no public key.
public enum InvalidSignature: Error, Hashable {
    case unsupported(Signature.Kind)
    /// No key can have made these numbers from this digest.
    case unrecoverable
}
