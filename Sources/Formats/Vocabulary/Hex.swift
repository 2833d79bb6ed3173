// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Converts between bytes and hex. It writes lowercase digits, and reads both cases.
public enum Hex {
    public static func encode(_ bytes: [UInt8]) -> String {
        let digits = Array("0123456789abcdef".utf8)
        return String(unsafeUninitializedCapacity: 2 * bytes.count) { text in
            for index in bytes.indices {
                text[2 * index] = digits[Int(bytes[index] >> 4)]
                text[2 * index + 1] = digits[Int(bytes[index] & 15)]
            }
            return 2 * bytes.count
        }
    }

    public static func decode(_ text: String) throws(HexError) -> [UInt8] { try decode(ascii: Array(text.utf8)) }

    public static func decode(ascii text: [UInt8]) throws(HexError) -> [UInt8] {
        guard text.count % 2 == 0 else { throw .oddLength(text.count) }
        let values = values
        var bytes = [UInt8](repeating: 0, count: text.count / 2)
        for index in bytes.indices {
            let high = values[Int(text[2 * index])]
            let low = values[Int(text[2 * index + 1])]
            if high == notADigit { throw .notHex(position: 2 * index, byte: text[2 * index]) }
            if low == notADigit { throw .notHex(position: 2 * index + 1, byte: text[2 * index + 1]) }
            bytes[index] = high << 4 | low
        }
        return bytes
    }

    private static let notADigit: UInt8 = 0xff
    /// The value of each ASCII character as a digit.
    private static let values: [UInt8] = (0...UInt8.max).map {
        UInt8(String(Unicode.Scalar($0)), radix: 16) ?? notADigit
    }
}

/// Text that is not hex.
public enum HexError: Error, Hashable, Sendable, CustomStringConvertible {
    case oddLength(Int)
    /// Position in bytes, from 0.
    case notHex(position: Int, byte: UInt8)

    public var description: String {
        switch self {
        case .oddLength(let count): "the hex has \(count) digits, which is no whole number of bytes"
        case .notHex(let position, let byte):
            (0x20...0x7e).contains(byte)
                ? "'\(Unicode.Scalar(byte))' at position \(position) is not a hex digit"
                : "byte \(byte) at position \(position) is not a hex digit"
        }
    }
}

/// Bytes that JSON carries as hex.
public struct HexBytes: Codable, Hashable, Sendable {
    public var bytes: [UInt8]

    public init(_ bytes: [UInt8]) { self.bytes = bytes }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        do {
            bytes = try Hex.decode(try container.decode(String.self))
        } catch let error as HexError {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: error.description)
        }
    }

    public func encode(to encoder: any Encoder) throws { try Hex.encode(bytes).encode(to: encoder) }
}
