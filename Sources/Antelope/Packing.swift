// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Values as the chain packs them (`fc/io/raw.hpp`). `ByteReader` reads them.

extension [UInt8] {
    package static func littleEndian(_ value: some FixedWidthInteger) -> [UInt8] {
        Swift.withUnsafeBytes(of: value.littleEndian) { Array($0) }
    }

    package static func varuint32(_ value: some BinaryInteger) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(varuint32: UInt32(clamping: value))
        return bytes
    }

    /// The length, then the bytes.
    package static func counted(_ bytes: some Collection<UInt8>) -> [UInt8] { varuint32(bytes.count) + bytes }

    package mutating func append(littleEndian value: some FixedWidthInteger) {
        Swift.withUnsafeBytes(of: value.littleEndian) { append(contentsOf: $0) }
    }

    /// Seven bits in each byte, the lowest first; the top bit is set in all bytes but the last.
    package mutating func append(varuint32 value: UInt32) {
        var rest = value
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(truncatingIfNeeded: rest))
    }

    /// Decodes pairs of ASCII hexadecimal digits of either case; nil for anything else.
    package init?(hexDigits digits: ArraySlice<UInt8>) {
        guard digits.count.isMultiple(of: 2) else { return nil }
        self.init()
        reserveCapacity(digits.count / 2)
        for index in stride(from: digits.startIndex, to: digits.endIndex, by: 2) {
            guard let high = digits[index].asHexDigit, let low = digits[index + 1].asHexDigit else { return nil }
            append(high << 4 | low)
        }
    }

    /// Two lower-case hexadecimal digits for each byte.
    package var hexDigits: String {
        let alphabet = Array("0123456789abcdef".utf8)
        var digits: [UInt8] = []
        for byte in self {
            digits.append(alphabet[Int(byte >> 4)])
            digits.append(alphabet[Int(byte & 15)])
        }
        return String(decoding: digits, as: UTF8.self)
    }
}

extension UInt8 {
    /// The value of an ASCII hexadecimal digit of either case.
    var asHexDigit: UInt8? {
        switch self {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): self - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): self - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): self - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}
