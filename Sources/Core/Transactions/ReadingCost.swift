// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// An estimate of the time in which nodeos reads a request's body. It does that on the thread that makes blocks, without a
/// deadline, and before it has checked a signature.
public struct ReadingCost: Sendable {
    /// Enough for the longest body, or for the longest signature that nodeos accepts by default. On a busy machine, twice
    /// as much can make a block overdue.
    public static let limit = Duration.milliseconds(70)
    private static let perByte = Duration.nanoseconds(30)
    /// Decoding base 58 takes quadratic time (libfc's `base58.cpp`, `DecodeBase58`).
    private static let squaredDigitsPerNanosecond = 8

    public let total: Duration
    /// The part for keys and signatures.
    public let base58: Duration

    /// The length of a body without signatures that costs as much.
    var bytes: Int { Int((total / Self.perByte).rounded()) }

    /// nodeos also accepts bodies that are no JSON, so this reads none. It counts the digits after each `_` of `SIG_K1_` and its
    /// kin, and after each `O` of `EOS`. Hex follows a quote, and does not count.
    public init(of body: [UInt8]) {
        var (squares, digits, followsPrefix) = (0, 0, false)
        for byte in body {
            if byte == UInt8(ascii: "_") || byte == UInt8(ascii: "O") {
                (digits, followsPrefix) = (0, true)
            } else if followsPrefix, Self.mayContinueNumber(byte) {
                squares += 2 * digits + 1
                digits += 1
            } else {
                followsPrefix = false
            }
        }
        base58 = .nanoseconds(squares / Self.squaredDigitsPerNanosecond)
        total = base58 + Self.perByte * body.count
    }

    /// nodeos skips leading white space, and the backslash before a digit.
    private static func mayContinueNumber(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "I", "l": false
        case "1"..."9", "A"..."Z", "a"..."z", "\\", " ", "\t"..."\r": true
        default: false
        }
    }
}
