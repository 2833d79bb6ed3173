// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Reads JSON (RFC 8259) with positions and duplicate keys.
///
/// As EOSIO-Taurus's reader does, it accepts errors that leave no doubt about the meaning: too many commas, a missing comma
/// before a key, and text behind the document. It remarks on them.
struct JSONReader {
    /// Further remarks are dropped.
    private static let mostRemarks = 100

    private let scalars: [Unicode.Scalar]
    private var index = 0
    private var position = Position.start
    private var remarks: [SyntaxError] = []

    static func read(
        _ scalars: [Unicode.Scalar]
    ) throws(SyntaxError) -> (root: DocumentNode, remarks: [SyntaxError]) {
        var reader = JSONReader(scalars: scalars)
        reader.skipBlanks()
        let root = try reader.value(depth: 0, expected: "a value")
        reader.skipBlanks()
        if reader.current != nil {
            let error = reader.unexpected("the end of the file", "one file holds one object")
            // Keys behind the end were meant to count.
            guard !scalars[reader.index...].contains(":") else { throw error }
            reader.remark(error)
        }
        return (root, reader.remarks)
    }

    /// Whether a text is a number, as JSON writes it.
    static func isNumber(_ text: String) -> Bool {
        var reader = JSONReader(scalars: Array(text.unicodeScalars))
        return (try? reader.number()) == text
    }

    private init(scalars: [Unicode.Scalar]) { self.scalars = scalars }

    private mutating func remark(_ error: SyntaxError) {
        if remarks.count < Self.mostRemarks { remarks.append(error) }
    }

    // MARK: - Values

    private mutating func value(depth: Int, expected: String) throws(SyntaxError) -> DocumentNode {
        let start = position
        let value: DocumentNode.Value
        guard let first = current else { throw unexpected(expected) }
        switch first {
        case "{":
            var members: [DocumentNode.Member] = []
            try items(until: "}", depth, "a key in double quotes") { reader, opening throws(SyntaxError) in
                members.append(try reader.member(depth, opening, isFirst: members.isEmpty))
            }
            value = .object(members)
        case "[":
            var items: [DocumentNode] = []
            try self.items(until: "]", depth, "a value") { reader, _ throws(SyntaxError) in
                items.append(try reader.value(depth: depth + 1, expected: "a value"))
            }
            value = .list(items)
        case "\"": value = .string(try string())
        case "-", "0"..."9": value = .number(try number())
        case "a"..."z", "A"..."Z", "_": value = try word(expected: expected)
        case "}", "]", ",": throw unexpected(expected, "a value is missing before it")
        default: throw unexpected(expected)
        }
        return DocumentNode(value: value, position: start)
    }

    /// Reads what stands between brackets, with commas between the items.
    private mutating func items(
        until closing: Unicode.Scalar, _ depth: Int, _ expected: String,
        read: (inout JSONReader, _ opening: Position) throws(SyntaxError) -> Void
    ) throws(SyntaxError) {
        guard depth < DocumentReader.maximumDepth else { throw .tooDeep(position) }
        let opening = position
        advance()
        skipBlanks()
        if take(closing) { return }
        while true {
            if current == "," || current == closing {
                remark(unexpected(expected, current == "," ? "remove this comma" : "remove the comma before it"))
                if take(closing) { return }
                advance()
                skipBlanks()
                continue
            }
            try read(&self, opening)
            skipBlanks()
            if take(closing) { return }
            if !take(",") {
                let isKey = closing == "}" && current == "\""
                let error = unexpected("',' or '\(closing)'", isKey ? "put a comma before this key" : nil, opening)
                guard isKey else { throw error }
                remark(error)
            }
            skipBlanks()
        }
    }

    private mutating func member(
        _ depth: Int, _ opening: Position, isFirst: Bool
    ) throws(SyntaxError) -> DocumentNode.Member {
        let start = position
        guard current == "\"" else {
            throw unexpected(
                "a key in double quotes\(isFirst ? " or '}'" : "")",
                current.map(Self.isWord) == true ? "put the key in double quotes" : nil, opening)
        }
        let key = try string()
        skipBlanks()
        guard take(":") else { throw unexpected("':' after the key \(key.quoted)", nil, opening) }
        skipBlanks()
        return DocumentNode.Member(
            key: key, keyPosition: start, value: try value(depth: depth + 1, expected: "a value for \(key.quoted)"))
    }

    private mutating func word(expected: String) throws(SyntaxError) -> DocumentNode.Value {
        let (start, first) = (position, index)
        while let next = current, Self.isWord(next) { advance() }
        let text = String(String.UnicodeScalarView(scalars[first..<index]))
        switch text {
        case "true": return .bool(true)
        case "false": return .bool(false)
        case "null": return .null
        default: break
        }
        let suggestion =
            switch text.lowercased() {
            case "true", "yes", "on": "write true"
            case "false", "no", "off": "write false"
            case "null", "nil", "none": "write null, or leave the key out"
            default: "text stands in double quotes"
            }
        throw SyntaxError(
            position: start, message: "expected \(expected), found \(text.shortened)", suggestion: suggestion)
    }

    private static func isWord(_ scalar: Unicode.Scalar) -> Bool {
        scalar.isASCII && scalar.properties.isAlphabetic || isDigit(scalar) || scalar == "_"
    }

    private mutating func number() throws(SyntaxError) -> String {
        let start = index
        take("-")
        if take("0") {
            if let next = current, Self.isDigit(next) { throw unexpected("no digit after a leading 0", "remove the 0") }
        } else {
            try digits("a digit")
        }
        if take(".") { try digits("a digit after the decimal point") }
        if take("e") || take("E") {
            if !take("+") { take("-") }
            try digits("a digit in the exponent")
        }
        return String(String.UnicodeScalarView(scalars[start..<index]))
    }

    private mutating func digits(_ expected: String) throws(SyntaxError) {
        guard let first = current, Self.isDigit(first) else { throw unexpected(expected) }
        while let next = current, Self.isDigit(next) { advance() }
    }

    private static func isDigit(_ scalar: Unicode.Scalar) -> Bool { ("0"..."9").contains(scalar) }

    // MARK: - Texts

    private mutating func string() throws(SyntaxError) -> String {
        let opening = position
        advance()
        var text = String.UnicodeScalarView()
        while let next = current {
            let start = position
            if next == "\n" || next == "\r" {
                throw SyntaxError(
                    position: start, message: "the text that begins at \(opening.spelled) has no closing quote",
                    suggestion: "write a line end inside text as \\n")
            }
            if next.value < 0x20 {
                throw SyntaxError(
                    position: start, message: "control character \(next.codePoint) inside text",
                    suggestion: "remove it, or write \\u\(next.codePoint.dropFirst(2))")
            }
            advance()
            if next == "\"" { return String(text) }
            text.append(next == "\\" ? try escape(at: start) : next)
        }
        throw SyntaxError(
            position: position,
            message: "the file ends inside the text that begins at \(opening.spelled); expected a closing quote")
    }

    /// Reads what follows a backslash.
    private mutating func escape(at start: Position) throws(SyntaxError) -> Unicode.Scalar {
        guard let letter = current else { throw unexpected("a character after the backslash") }
        advance()
        switch letter {
        case "\"", "\\", "/": return letter
        case "b": return "\u{8}"
        case "f": return "\u{C}"
        case "n": return "\n"
        case "r": return "\r"
        case "t": return "\t"
        case "u": break
        default:
            throw SyntaxError(
                position: start, message: "\\\(String(letter).shortened) is no escape of JSON",
                suggestion: "write a backslash as \\\\")
        }
        let unit = try fourHexDigits()
        if let scalar = Unicode.Scalar(unit) { return scalar }
        // Characters above U+FFFF are written as a pair of surrogates.
        if unit < 0xDC00, take("\\"), take("u") {
            let low = try fourHexDigits()
            if (0xDC00...0xDFFF).contains(low),
                let scalar = Unicode.Scalar(0x10000 + ((unit - 0xD800) << 10) + (low - 0xDC00))
            {
                return scalar
            }
        }
        throw SyntaxError(
            position: start, message: "\\u\(String(unit, radix: 16)) is half of a surrogate pair and stands alone",
            suggestion: "write both halves, or the character itself")
    }

    private mutating func fourHexDigits() throws(SyntaxError) -> UInt32 {
        let start = index
        while index < start + 4, let next = current, next.properties.isASCIIHexDigit { advance() }
        let digits = String(String.UnicodeScalarView(scalars[start..<index]))
        guard index == start + 4, let unit = UInt32(digits, radix: 16) else {
            throw unexpected("four hexadecimal digits after \\u")
        }
        return unit
    }

    // MARK: - Moving on

    private var current: Unicode.Scalar? { index < scalars.count ? scalars[index] : nil }

    private mutating func advance() {
        guard index < scalars.count else { return }
        position.advance(past: scalars[index], before: index + 1 < scalars.count ? scalars[index + 1] : nil)
        index += 1
    }

    @discardableResult
    private mutating func take(_ scalar: Unicode.Scalar) -> Bool {
        guard current == scalar else { return false }
        advance()
        return true
    }

    private mutating func skipBlanks() {
        while let next = current, next == " " || next == "\n" || next == "\r" || next == "\t" { advance() }
    }

    // MARK: - Errors

    /// - Parameter opening: where the object or list around it begins.
    private func unexpected(_ expected: String, _ suggestion: String? = nil, _ opening: Position? = nil) -> SyntaxError
    {
        guard let found = current else {
            let origin = opening.map { " (what is open begins at \($0.spelled))" } ?? ""
            return SyntaxError(position: position, message: "the file ends here; expected \(expected)\(origin)")
        }
        let hint: String? =
            switch found {
            case "'", "\u{2018}", "\u{2019}", "\u{201C}", "\u{201D}": "JSON quotes text with \" only"
            case "/", "#": "JSON has no comments; a YAML file may have them"
            case "+": "write the number without +"
            case ".": "write a digit before the decimal point"
            default: nil
            }
        let text = String(found).shortened
        let shown = found == "'" ? "a single quote" : text.hasPrefix("U+") ? text : "'\(text)'"
        return SyntaxError(
            position: position, message: "expected \(expected), found \(shown)", suggestion: suggestion ?? hint)
    }
}

extension Position {
    /// `3:14`
    var spelled: String { "\(line):\(column)" }
}
