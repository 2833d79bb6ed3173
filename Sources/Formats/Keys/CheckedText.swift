// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The elliptic curve of a key. The raw value is the first byte of a packed key or signature.
public enum Curve: UInt8, Hashable, Sendable, CaseIterable {
    /// secp256k1.
    case k1 = 0
    /// NIST P-256, also called prime256v1.
    case r1 = 1

    /// The curve's name in the text of a key.
    var letters: String {
        switch self {
        case .k1: "K1"
        case .r1: "R1"
        }
    }
}

/// Texts that consist of a prefix and, in base 58, some bytes and the first four bytes of their RIPEMD-160 digest. The
/// digest also covers a salt: the curve's name, or nothing in the legacy form (`fc/crypto/common.hpp`).
enum CheckedText {
    static let checksumSize = 4
    /// Longest text of a key or signature, in characters.
    static let longest = 120

    static func encode(_ prefix: String, _ bytes: [UInt8], salt: String) -> String {
        prefix + Base58.encode(bytes + checksum(of: bytes, salt: salt))
    }

    static func checksum(of bytes: [UInt8], salt: String) -> ArraySlice<UInt8> {
        RIPEMD160.hash(bytes + Array(salt.utf8)).prefix(checksumSize)
    }

    /// Calls `body` with the `count` bytes that `text` encodes after `prefix`, and wipes them afterwards. Returns nil
    /// if `text` has another prefix.
    static func decode<Result>(
        _ text: some Collection<UInt8>, prefix: String, count: Int, salt: String,
        _ body: (UnsafeRawBufferPointer) throws(InvalidKey) -> Result
    ) throws(InvalidKey) -> Result? {
        guard text.starts(with: prefix.utf8) else { return nil }
        let text = text.dropFirst(prefix.utf8.count)
        guard text.count <= longest else { throw .wrongLength }
        return try withWipedMemory(byteCount: count + checksumSize) { memory throws(InvalidKey) in
            try Base58.decode(text, into: memory)
            let bytes = UnsafeRawBufferPointer(rebasing: memory[..<count])
            let digest = Array(salt.utf8).withUnsafeBytes { RIPEMD160.hash(bytes, $0) }
            guard memory[count...].elementsEqual(digest.prefix(checksumSize)) else { throw .wrongChecksum }
            return try body(bytes)
        }
    }

    /// The same for `KIND_K1_...` and `KIND_R1_...`, where `kind` is `PUB`, `PVT` or `SIG`.
    static func decode<Result>(
        _ text: some Collection<UInt8>, kind: String, count: Int,
        _ body: (Curve, UnsafeRawBufferPointer) throws(InvalidKey) -> Result
    ) throws(InvalidKey) -> Result? {
        let curve: Curve = text.starts(with: "\(kind)_R1_".utf8) ? .r1 : .k1
        return try decode(text, prefix: "\(kind)_\(curve.letters)_", count: count, salt: curve.letters) {
            bytes throws(InvalidKey) in try body(curve, bytes)
        }
    }
}

/// Why a text is not a key or signature. Never contains the text, which may be a secret.
public enum InvalidKey: Error, Hashable, Sendable, CustomStringConvertible {
    /// The beginning is unknown; `wanted` lists the known ones.
    case unknownForm(wanted: String)
    /// A kind of key or signature that prodha does not support, by its prefix.
    case unsupported(String)
    /// `position` counts characters from 0, after the prefix.
    case badCharacter(position: Int)
    case wrongLength
    case wrongChecksum
    /// The number is not a point of the curve, or not a private key.
    case invalidForCurve

    public var description: String {
        switch self {
        case .unknownForm(let wanted): "it does not begin with \(wanted)"
        case .unsupported(let prefix): "what begins with \(prefix) is not supported; use a K1 key"
        case .badCharacter(let position):
            "character \(position + 1) after its prefix is not a Base58 character (1-9, A-Z, a-z, without I, O, l)"
        case .wrongLength: "it is too long or too short; was all of it copied?"
        case .wrongChecksum: "its checksum is wrong; was it copied correctly?"
        case .invalidForCurve:
            "its checksum is right, but its value is not a valid key on its elliptic curve; create a new key"
        }
    }
}
