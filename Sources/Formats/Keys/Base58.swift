// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Texts of public keys, private keys and signatures on EOSIO-style chains, and signing.
//
// K1 is secp256k1, through libsecp256k1. R1 is P-256, through Crypto; `P256Recovery` adds what the chain requires.
// Neither library has RIPEMD-160 or base 58.
//
// A private key's bytes are only in memory that is wiped (`SecretBytes`), and never in a description, an error or a
// log.

/// Base 58 as Bitcoin and the chain use it: the bytes are one big-endian number, and each leading zero byte is a `1`
/// (`fc/crypto/base58.cpp`).
enum Base58 {
    private static let alphabet = Array("123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".utf8)

    /// The value of each ASCII character; 255 if it is not a digit.
    private static let values = (UInt8.min ... .max).map { alphabet.firstIndex(of: $0) ?? 255 }

    /// So many digits, multiplied by a byte, fit into an `Int`.
    private static let digitsPerPass = 9
    /// 58 to the power of `digitsPerPass`.
    private static let groupBase: Int = 7_427_658_739_644_928

    /// Only for keys and signatures: the time grows with the square of the length.
    static func encode(_ bytes: [UInt8]) -> String {
        let zeros = bytes.prefix { $0 == 0 }.count
        // Each has `digitsPerPass` digits. The least significant comes first.
        var groups: [Int] = []
        groups.reserveCapacity(bytes.count / 6 + 1)
        for byte in bytes.dropFirst(zeros) {
            var carry: Int = Int(byte)
            for index in groups.indices {
                (carry, groups[index]) = (carry + groups[index] << 8).quotientAndRemainder(dividingBy: groupBase)
            }
            if carry > 0 { groups.append(carry) }
        }
        var text: [UInt8] = []
        text.reserveCapacity(groups.count * digitsPerPass + zeros)
        for var group in groups {
            for _ in 0..<digitsPerPass {
                text.append(alphabet[group % 58])
                group /= 58
            }
        }
        while text.last == alphabet[0] { text.removeLast() }
        text += repeatElement(alphabet[0], count: zeros)
        text.reverse()
        return String(decoding: text, as: UTF8.self)
    }

    /// Decodes `text` into `output`, which must have exactly the size of the result. After an error its content is
    /// undefined.
    ///
    /// Makes no other copy, so it can be used for secrets.
    static func decode(_ text: some Collection<UInt8>, into output: UnsafeMutableRawBufferPointer) throws(InvalidKey) {
        try convert(text, into: output)
        let zeros = output.prefix { $0 == 0 }.count
        guard text.prefix(while: { $0 == alphabet[0] }).count == zeros else { throw .wrongLength }
    }

    /// Decodes a text of any length; nil if it has other characters.
    static func decode(_ text: some Collection<UInt8>) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: text.count)
        guard (try? bytes.withUnsafeMutableBytes { try convert(text, into: $0) }) != nil else { return nil }
        return text.prefix { $0 == alphabet[0] }.map { _ in 0 } + bytes.drop { $0 == 0 }
    }

    private static func convert(
        _ text: some Collection<UInt8>, into output: UnsafeMutableRawBufferPointer
    ) throws(InvalidKey) {
        for index in output.indices { output[index] = 0 }
        let count = text.count
        var (carry, factor) = (0, 1)
        for (position, character) in text.enumerated() {
            let digit = values[Int(character)]
            guard digit < 58 else { throw .badCharacter(position: position) }
            (carry, factor) = (carry * 58 + digit, factor * 58)
            guard (position + 1).isMultiple(of: digitsPerPass) || position + 1 == count else { continue }
            // A digit has less than six bits, so the bytes before these stay zero.
            for index in output.indices.suffix(position * 6 / 8 + 2).reversed() {
                carry += Int(output[index]) * factor
                output[index] = UInt8(truncatingIfNeeded: carry)
                carry >>= 8
            }
            guard carry == 0 else { throw .wrongLength }
            factor = 1
        }
    }
}
