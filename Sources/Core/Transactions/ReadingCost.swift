// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// An estimate of the time in which nodeos reads a request's body. It does that on the thread that makes blocks, without a
/// deadline, and before it has checked a signature.
public struct ReadingCost: Sendable {
    /// For `beyondLength`. It allows a WebAuthn signature of 8 KiB, as the queue does, and makes no block overdue even at
    /// `worstSlowdown`.
    public static let limit = Duration.milliseconds(20)
    private static let perByte = Duration.nanoseconds(30)
    /// nodeos builds every value of the JSON, also those that it has no use for. It needs no commas between them, but each
    /// has a punctuation mark or a space.
    private static let perMark: Duration = .nanoseconds(250)
    /// Decoding base 58 takes quadratic time (libfc's `base58.cpp`, `DecodeBase58`).
    private static let squaredDigitsPerNanosecond = 8
    /// On slow cores that a flood keeps busy, nodeos takes so many times as long as estimated (`Benchmarks/floods.py`).
    private static let worstSlowdown: Int = 10

    public let total: Duration
    /// The part for keys, signatures and the values of the JSON.
    public let beyondLength: Duration

    /// For how long this body may keep a healthy nodeos from making a block.
    public var worstTime: Duration { total * Self.worstSlowdown }

    /// What a rate limit counts. A peer reads each byte itself, so a busy machine slows both alike. It does none of the other work,
    /// and must assume the worst of that.
    public var charge: Duration { total - beyondLength + beyondLength * Self.worstSlowdown }

    /// The length of a string of hex that costs as much.
    var bytes: Int { Int((total / Self.perByte).rounded()) }

    /// For a body that is mostly hex.
    public init(length: Int) { (total, beyondLength) = (Self.perByte * length, .zero) }

    /// nodeos also accepts bodies that are no JSON, so this reads none. It counts the digits after each `_` of `SIG_K1_` and its
    /// kin, and after each `O` of `EOS`. Hex follows a quote, and does not count.
    public init(of body: [UInt8]) {
        var (squares, digits, followsPrefix) = (0, 0, false)
        var marks: Int = 0
        let marksOfByte: [Int] = Self.marksOfByte
        for byte in body {
            marks += marksOfByte[Int(byte)]
            if byte == UInt8(ascii: "_") || byte == UInt8(ascii: "O") {
                (digits, followsPrefix) = (0, true)
            } else if followsPrefix, Self.mayContinueNumber(byte) {
                squares += 2 * digits + 1
                digits += 1
            } else {
                followsPrefix = false
            }
        }
        beyondLength = .nanoseconds(squares / Self.squaredDigitsPerNanosecond) + Self.perMark * marks
        total = beyondLength + Self.perByte * body.count
    }

    /// In hex, digits and letters alternate at random, so a branch on them would take most of the time.
    private static let marksOfByte: [Int] = (UInt8.min...UInt8.max).map { isMark($0) ? 1 : 0 }

    private static func isMark(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "0"..."9", "A"..."Z", "a"..."z": false
        case " "..."~", "\t"..."\r": true
        default: false
        }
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
