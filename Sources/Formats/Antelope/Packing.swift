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
}
