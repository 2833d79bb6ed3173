// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Reads JSON (RFC 8259) sequentially, value by value. Stores only what is asked for, so a large document needs no
/// additional memory. Never traps.
package struct JSONScanner {
    /// Deepest nesting of objects and arrays.
    package static let greatestDepth = 64

    private let bytes: [UInt8]
    package private(set) var offset = 0
    private var depth = 0

    package init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// Reads an object, and calls `member` for each member with its name. `member` must read or skip the value. A
    /// repeated name is an error.
    /// - Parameter hasPlainNames: for an unauthenticated request to nodeos. Long names are costly, and nodeos reads
    ///   `\u0078` as `u0078`.
    package mutating func object(
        hasPlainNames: Bool = false, _ member: (inout JSONScanner, String) throws(InvalidJSON) -> Void
    ) throws(InvalidJSON) {
        var seen: Set<String> = []
        try container("{", "}", "an object") { scanner, _ throws(InvalidJSON) in
            let name = try hasPlainNames ? scanner.word() : scanner.string()
            // No document of nodeos has more members.
            guard seen.count < 256, seen.insert(name).inserted else { throw scanner.invalid("a new member") }
            try scanner.expect(":", "a colon")
            try member(&scanner, name)
        }
    }

    /// Reads one member of an object, and skips the others.
    package mutating func member(_ wanted: String, _ read: (inout JSONScanner) throws(InvalidJSON) -> Void)
        throws(InvalidJSON)
    {
        try members([wanted]) { scanner, _ throws(InvalidJSON) in try read(&scanner) }
    }

    /// Reads some members of an object, each at most once, and skips the others without making strings of their names.
    package mutating func members(_ wanted: [String], _ read: (inout JSONScanner, String) throws(InvalidJSON) -> Void)
        throws(InvalidJSON)
    {
        precondition(wanted.count <= UInt64.bitWidth)
        var seen: UInt64 = 0
        try container("{", "}", "an object") { scanner, _ throws(InvalidJSON) in
            let name: ArraySlice<UInt8> = try scanner.stringBytes()
            try scanner.expect(":", "a colon")
            guard
                let place: Int = wanted.firstIndex(where: { $0.utf8.count == name.count && name.elementsEqual($0.utf8) }
                )
            else { return try scanner.skip() }
            guard seen & 1 << place == 0 else { throw scanner.invalid("a new member") }
            seen |= 1 << place
            try read(&scanner, wanted[place])
        }
    }

    /// Reads an array, and calls `element` for each element with its position. `element` must read or skip it.
    package mutating func array(
        _ element: (inout JSONScanner, Int) throws(InvalidJSON) -> Void
    ) throws(InvalidJSON) {
        try container("[", "]", "an array", element)
    }

    /// Reads a string and resolves its escapes. Invalid Unicode is replaced, and excess combining marks are left out.
    package mutating func string() throws(InvalidJSON) -> String {
        String(decoding: try stringBytes(), as: UTF8.self).withoutExcessMarks
    }

    /// Reads a string that is to be passed on, and resolves its escapes.
    package mutating func stringBytes() throws(InvalidJSON) -> ArraySlice<UInt8> {
        let (text, hasEscapes) = try rawString()
        return hasEscapes ? try unescaped(text)[...] : text
    }

    /// Reads a string of up to 64 bytes without escapes.
    package mutating func word() throws(InvalidJSON) -> String {
        let bytes = try plainString()
        guard bytes.count <= 64 else { throw invalid("a short text") }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Reads the bytes of a string that must not contain escapes.
    package mutating func plainString() throws(InvalidJSON) -> ArraySlice<UInt8> {
        let (text, hasEscapes) = try rawString()
        guard !hasEscapes else { throw invalid("a text without escapes") }
        return text
    }

    /// Reads a text of hexadecimal digits of either case.
    package mutating func hexBytes() throws(InvalidJSON) -> [UInt8] {
        let digits = try plainString()
        guard digits.count.isMultiple(of: 2) else { throw invalid("an even number of hex digits") }
        guard let bytes = try? Hex.decode(ascii: Array(digits)) else { throw invalid("hex digits") }
        return bytes
    }

    /// Reads an unsigned integer. nodeos writes large ones as strings.
    package mutating func integer<Value: FixedWidthInteger & UnsignedInteger>(
        _: Value.Type = Value.self
    ) throws(InvalidJSON) -> Value {
        let isText = take("\"")
        let start = offset
        while offset < bytes.count, (0x30...0x39).contains(bytes[offset]) { offset += 1 }
        guard offset > start, offset == start + 1 || bytes[start] != 0x30 else { throw invalid("a whole number") }
        guard let value = Value(String(decoding: bytes[start..<offset], as: UTF8.self)) else {
            throw invalid("a number up to \(Value.max)")
        }
        if isText {
            guard take("\"") else { throw invalid("the end of a number") }
        } else if offset < bytes.count, [0x2e, 0x45, 0x65].contains(bytes[offset]) {
            throw invalid("a whole number")
        }
        return value
    }

    package mutating func signedInteger() throws(InvalidJSON) -> Int64 {
        skipSpace()
        let isText = offset + 1 < bytes.count && bytes[offset] == UInt8(ascii: "\"")
        guard bytes.dropFirst(isText ? offset + 1 : offset).first == UInt8(ascii: "-") else {
            guard let value = Int64(exactly: try integer(UInt64.self)) else {
                throw invalid("a number up to \(Int64.max)")
            }
            return value
        }
        if isText {
            guard let value = Int64(String(decoding: try plainString(), as: UTF8.self)) else {
                throw invalid("a whole number")
            }
            return value
        }
        offset += 1
        guard let value = Int64(exactly: try integer(UInt64.self)) else { throw invalid("a number from \(Int64.min)") }
        return -value
    }

    package mutating func bool() throws(InvalidJSON) -> Bool {
        if takeWord("true") { return true }
        guard takeWord("false") else { throw invalid("true or false") }
        return false
    }

    /// Consumes the next value if it is null, and returns whether it was.
    package mutating func null() -> Bool { takeWord("null") }

    /// Skips the next value.
    package mutating func skip() throws(InvalidJSON) {
        skipSpace()
        guard offset < bytes.count else { throw invalid("a value") }
        switch bytes[offset] {
        case UInt8(ascii: "{"):
            // Names may be repeated here, because no member is used.
            try container("{", "}", "an object") { scanner, _ throws(InvalidJSON) in
                _ = try scanner.skipString()
                try scanner.expect(":", "a colon")
                try scanner.skip()
            }
        case UInt8(ascii: "["): try array { scanner, _ throws(InvalidJSON) in try scanner.skip() }
        case UInt8(ascii: "\""): _ = try skipString()
        case UInt8(ascii: "t") where takeWord("true"): break
        case UInt8(ascii: "f") where takeWord("false"): break
        case UInt8(ascii: "n") where takeWord("null"): break
        default:
            let start = offset
            while offset < bytes.count, Self.isPartOfNumber(bytes[offset]) { offset += 1 }
            guard offset > start, bytes[start..<offset].contains(where: { (0x30...0x39).contains($0) }) else {
                throw invalid("a value")
            }
        }
    }

    /// Throws unless only white space is left.
    package mutating func end() throws(InvalidJSON) {
        skipSpace()
        guard offset == bytes.count else { throw invalid("the end") }
    }

    package func invalid(_ wanted: String) -> InvalidJSON { InvalidJSON(wanted: wanted, offset: offset) }

    package static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 || byte == 0x0a || byte == 0x0d }

    private static func isPartOfNumber(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "0"..."9", "+", "-", ".", "E", "e": true
        default: false
        }
    }

    /// Reads items that are separated by commas and enclosed in brackets.
    private mutating func container(
        _ open: Unicode.Scalar, _ close: Unicode.Scalar, _ what: String,
        _ item: (inout JSONScanner, Int) throws(InvalidJSON) -> Void
    ) throws(InvalidJSON) {
        try expect(open, what)
        depth += 1
        defer { depth -= 1 }
        guard depth <= Self.greatestDepth else { throw invalid("no more than \(Self.greatestDepth) levels") }
        if take(close) { return }
        var position = 0
        repeat {
            try item(&self, position)
            position += 1
        } while take(",")
        guard take(close) else { throw invalid("the end of \(what)") }
    }

    private mutating func expect(_ byte: Unicode.Scalar, _ what: String) throws(InvalidJSON) {
        guard take(byte) else { throw invalid(what) }
    }

    private mutating func take(_ byte: Unicode.Scalar) -> Bool {
        skipSpace()
        guard offset < bytes.count, bytes[offset] == UInt8(ascii: byte) else { return false }
        offset += 1
        return true
    }

    private mutating func takeWord(_ word: StaticString) -> Bool {
        skipSpace()
        guard word.withUTF8Buffer({ bytes[offset...].starts(with: $0) }) else { return false }
        offset += word.utf8CodeUnitCount
        return true
    }

    private mutating func skipSpace() {
        while offset < bytes.count, Self.isSpace(bytes[offset]) { offset += 1 }
    }

    /// The bytes between the quotes of a text.
    private mutating func rawString() throws(InvalidJSON) -> (text: ArraySlice<UInt8>, hasEscapes: Bool) {
        let (text, hasEscapes): (Range<Int>, Bool) = try skipString()
        return (bytes[text], hasEscapes)
    }

    private mutating func skipString() throws(InvalidJSON) -> (text: Range<Int>, hasEscapes: Bool) {
        try expect("\"", "a text")
        let start: Int = offset
        var hasEscapes: Bool = false
        while true {
            offset = endOfPlainText(from: offset)
            guard offset < bytes.count else { throw invalid("the end of a text") }
            guard bytes[offset] >= 0x20 else { throw invalid("a text without control characters") }
            offset += 1
            if bytes[offset - 1] == UInt8(ascii: "\"") { return (start..<offset - 1, hasEscapes) }
            hasEscapes = true
            offset = min(offset + 1, bytes.count)
        }
    }

    /// The place of the next quote, backslash or control character. Most bytes of transactions and traces are long runs of hex digits,
    /// so it looks at eight at a time (Anderson, "Bit Twiddling Hacks": whether a word has a byte less than n).
    private func endOfPlainText(from start: Int) -> Int {
        let ones: UInt64 = 0x0101_0101_0101_0101
        func marks(in word: UInt64, below limit: UInt64) -> UInt64 { (word &- ones &* limit) & ~word & (ones &* 0x80) }
        return bytes.withUnsafeBytes { bytes in
            var place: Int = start
            while place + 8 <= bytes.count {
                let word: UInt64 = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: place, as: UInt64.self))
                let found: UInt64 =
                    marks(in: word, below: 0x20) | marks(in: word ^ (ones &* 0x22), below: 1)
                    | marks(in: word ^ (ones &* 0x5c), below: 1)
                if found != 0 { return place + found.trailingZeroBitCount / 8 }
                place += 8
            }
            return bytes[place...].firstIndex { $0 < 0x20 || $0 == 0x22 || $0 == 0x5c } ?? bytes.count
        }
    }

    private func unescaped(_ text: ArraySlice<UInt8>) throws(InvalidJSON) -> [UInt8] {
        var units: [UInt8] = []
        var rest = text
        func unit(_ digits: ArraySlice<UInt8>) throws(InvalidJSON) -> UInt16 {
            guard digits.count == 4, let pair = try? Hex.decode(ascii: Array(digits)) else {
                throw invalid("four hexadecimal digits")
            }
            return UInt16(pair[0]) << 8 | UInt16(pair[1])
        }
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "\\"), let escape = rest.popFirst() else {
                units.append(byte)
                continue
            }
            switch escape {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): units.append(escape)
            case UInt8(ascii: "b"): units.append(0x08)
            case UInt8(ascii: "f"): units.append(0x0c)
            case UInt8(ascii: "n"): units.append(0x0a)
            case UInt8(ascii: "r"): units.append(0x0d)
            case UInt8(ascii: "t"): units.append(0x09)
            case UInt8(ascii: "u"):
                var pair = [try unit(rest.prefix(4))]
                rest = rest.dropFirst(4)
                if UTF16.isLeadSurrogate(pair[0]), rest.starts(with: "\\u".utf8) {
                    pair.append(try unit(rest.dropFirst(2).prefix(4)))
                    rest = rest.dropFirst(6)
                }
                units += Array(String(decoding: pair, as: UTF16.self).utf8)
            default: throw invalid("an escape that JSON has")
            }
        }
        return units
    }
}

/// Why bytes are not the expected JSON.
package struct InvalidJSON: Error, Hashable, Sendable, CustomStringConvertible {
    /// What was expected.
    package let wanted: String
    /// The position in bytes from the start.
    package let offset: Int

    package var description: String { "byte \(offset): \(wanted) is missing" }
}
