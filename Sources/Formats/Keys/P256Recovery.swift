// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Crypto

/// Converts ECDSA signatures on the curve P-256 to the chain's form for R1 (`elliptic_r1.cpp`, `signature_from_ecdsa`):
/// with the lower of the two possible `s`, and with the recovery id, which says whether the point of the nonce has an
/// odd y. Crypto provides neither.
///
/// Everything here becomes public with the signature, so the time it takes may depend on it.
enum P256Recovery {
    /// The recovery id + 31, then r and s.
    static func compact(
        _ signature: P256.Signing.ECDSASignature, of digest: Checksum256, by key: P256.Signing.PublicKey
    ) -> [UInt8] {
        let r = Scalar(signature.rawRepresentation.prefix(32))
        var s = Scalar(signature.rawRepresentation.suffix(32))
        if s.negated < s { s = s.negated }
        return [isNonceOdd(r, s, digest, key) ? 32 : 31] + r.bytes + s.bytes
    }

    /// With the nonce's point R, the key Q and the generator G, each signature satisfies s R = digest G + r Q. Hence
    /// Q = (s / r) R - (digest / r) G. That is what a verification computes if it is given R in place of the key, and
    /// r' = the x of Q, s' = r' r / s, digest' = - r' digest / s. With the other y of R the result has another x.
    private static func isNonceOdd(
        _ r: Scalar, _ s: Scalar, _ digest: Checksum256, _ key: P256.Signing.PublicKey
    ) -> Bool {
        let x = Scalar(key.rawRepresentation.prefix(32))
        let quotient = x * s.inverse
        let made = SignedDigest((quotient * Scalar(digest.bytes)).negated.bytes)
        guard
            let even = try? P256.Signing.PublicKey(compressedRepresentation: [2] + r.bytes),
            let signature = try? P256.Signing.ECDSASignature(rawRepresentation: x.bytes + (quotient * r).bytes)
        else { return false }
        return !even.isValidSignature(signature, for: made)
    }
}

/// A digest that has already been computed.
struct SignedDigest: Digest {
    static let byteCount = 32
    private let bytes: [UInt8]

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    func withUnsafeBytes<Result>(_ body: (UnsafeRawBufferPointer) throws -> Result) rethrows -> Result {
        try bytes.withUnsafeBytes(body)
    }
}

/// A number modulo the order of P-256 (SEC 2, 2.4.2). Slow and simple: a signature needs a few operations.
private struct Scalar {
    private static let order = Scalar(
        high: 0xffff_ffff_0000_0000_ffff_ffff_ffff_ffff, low: 0xbce6_faad_a717_9e84_f3b9_cac2_fc63_2551)

    let high: UInt128
    let low: UInt128
}

extension Scalar {
    /// Reads 32 bytes, the highest first.
    init(_ bytes: some Collection<UInt8>) {
        func number(_ bytes: some Sequence<UInt8>) -> UInt128 { bytes.reduce(0) { $0 << 8 | UInt128($1) } }
        self.init(high: number(bytes.prefix(16)), low: number(bytes.dropFirst(16)))
        if !(self < .order) { self = minus(.order) }
    }

    var bytes: [UInt8] {
        [high, low].flatMap { word in (0..<16).reversed().map { UInt8(truncatingIfNeeded: word >> UInt128(8 * $0)) } }
    }

    static func < (left: Scalar, right: Scalar) -> Bool { (left.high, left.low) < (right.high, right.low) }

    /// The highest bit comes first.
    private var bits: [Bool] { [high, low].flatMap { word in (0..<128).reversed().map { word >> $0 & 1 == 1 } } }

    /// Plain subtraction of a number that is not larger.
    private func minus(_ other: Scalar) -> Scalar {
        let (low, borrow) = low.subtractingReportingOverflow(other.low)
        return Scalar(high: high &- other.high &- (borrow ? 1 : 0), low: low)
    }

    /// For zero, the result is the order itself.
    var negated: Scalar { Self.order.minus(self) }

    /// Computed as left - (-right), which cannot overflow.
    static func + (left: Scalar, right: Scalar) -> Scalar {
        let subtrahend = right.negated
        return left < subtrahend ? subtrahend.minus(left).negated : left.minus(subtrahend)
    }

    /// Double and add.
    static func * (left: Scalar, right: Scalar) -> Scalar {
        right.bits.reduce(Scalar(high: 0, low: 0)) { sum, bit in bit ? sum + sum + left : sum + sum }
    }

    /// Square and multiply with the exponent order - 2, by Fermat's little theorem: the order is a prime.
    var inverse: Scalar {
        let exponent = Scalar(high: 0, low: 2).negated
        return exponent.bits.reduce(Scalar(high: 0, low: 1)) { power, bit in bit ? power * power * self : power * power
        }
    }
}
