// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Prepares the text of a JSON file for libyaml, which parses it.
///
/// JSON is nearly a subset of YAML. The adapter handles the differences:
/// - It rewrites what libyaml would reject or alter: surrogate pairs, some Unicode characters, tabs and long keys.
/// - It rejects what only YAML allows, such as comments and unquoted text.
/// - It repairs, with a warning, the mistakes that EOSIO-Taurus tolerates: extra commas, a missing comma before a key,
///   and text after the document.
struct JSONAdapter {
    /// The document as one line of ASCII.
    private(set) var yaml: [UInt8] = []
    /// For each byte of `yaml`, its position in the file.
    private(set) var origins: [Position] = []
    private(set) var warnings: [SyntaxError] = []

    private static let maximumWarnings = 100
    private static let blanks = Set(" \t\r\n".unicodeScalars)
    private static let delimiters = blanks.union("{}[],:\"".unicodeScalars)

    private var rest: ArraySlice<Unicode.Scalar>
    private var position = Position.start
    private var openBrackets: [String] = []
    private var previousToken = ""

    init(_ text: [Unicode.Scalar]) throws(SyntaxError) {
        rest = text[...]
        skipBlanks()
        while !rest.isEmpty, yaml.isEmpty || !openBrackets.isEmpty { try copyToken() }
        guard let extra = rest.first else { return }
        let error = SyntaxError(
            position, "expected the end of the file, found '\(String(extra).shortened)'", "one file holds one object")
        // A colon means that keys follow, and those must not be ignored.
        if rest.contains(":") { throw error }
        warn(error)
    }

    private mutating func copyToken() throws(SyntaxError) {
        let start = position
        let token = try readToken()
        skipBlanks()
        let isItemExpected = ["{", "[", ","].contains(previousToken)
        switch token {
        case "{", "[":
            openBrackets.append(token)
        case "}", "]":
            if previousToken == "," { warn(SyntaxError(start, "unexpected '\(token)'", "remove the comma before it")) }
            _ = openBrackets.popLast()
        case "," where isItemExpected:
            return warn(SyntaxError(start, "unexpected ','", "remove this comma"))
        case ":" where openBrackets.last != "{" || !previousToken.hasPrefix("\""):
            throw SyntaxError(start, "unexpected ':'", "check the quotes and brackets before it")
        case _ where token.hasPrefix("\"") && rest.first == ":" && openBrackets.last == "{":
            if !isItemExpected {
                warn(SyntaxError(start, "expected ',' or '}'", "put a comma before this key"))
                emit(",", at: start)
            }
            // Without this indicator, YAML limits a key to 1024 characters.
            emit("?", at: start)
        default: break
        }
        emit(token, at: start)
    }

    /// Reads a punctuation mark, a string or a literal.
    private mutating func readToken() throws(SyntaxError) -> String {
        if rest.first == "\"" { return try readString() }
        let start = position
        let word = take(rest.prefix { !Self.delimiters.contains($0) }.count)
        if word.isEmpty { return take(1) }
        if ["true", "false", "null"].contains(word) || word.isJSONNumber { return word }
        let suggestion =
            switch (word.lowercased(), word.first) {
            case ("true", _), ("yes", _), ("on", _): "write true"
            case ("false", _), ("no", _), ("off", _): "write false"
            case ("null", _), ("nil", _), ("none", _): "write null, or leave the key out"
            case (_, "/"), (_, "#"): "JSON has no comments; a YAML file may have them"
            case (_, "0") where Int(word) != nil: "remove the 0"
            case _ where Double(word) != nil: "write a number like 3 or 0.01"
            default: "JSON quotes text with \", and keys too"
            }
        throw SyntaxError(start, "\(word.quoted) is not JSON", suggestion)
    }

    private mutating func readString() throws(SyntaxError) -> String {
        let start = position
        var string = take(1)
        while let next = rest.first, next != "\n", next != "\r" {
            switch next {
            case "\"": return string + take(1)
            case "\\": string += try readEscape()
            case " "..."~": string += take(1)
            case ..<" ":
                throw SyntaxError(position, "control character \(next.codePoint) inside text", "remove or escape it")
            default: string += Self.escaped(take(1))
            }
        }
        throw SyntaxError(position, "the text that begins at \(start) has no closing quote", "end it with \"")
    }

    private mutating func readEscape() throws(SyntaxError) -> String {
        if let letter = rest.dropFirst().first, #""\/bfnrt"#.unicodeScalars.contains(letter) { return take(2) }
        let start = position
        var units: [UInt16] = []
        repeat {
            let digits = rest.starts(with: ["\\", "u"]) ? take(6).dropFirst(2) : ""
            guard digits.count(where: \.isHexDigit) == 4, let unit = UInt16(digits, radix: 16) else {
                throw SyntaxError(start, "this is not a JSON escape sequence", "write a backslash as \\\\")
            }
            units.append(unit)
        } while rest.starts(with: ["\\", "u"])
        guard let text = String(validating: units, as: UTF16.self) else {
            throw SyntaxError(start, "half of a surrogate pair is missing", "write the character itself")
        }
        return Self.escaped(text)
    }

    private static func escaped(_ text: String) -> String {
        text.unicodeScalars.map { "\\U" + padded($0.value, 8, radix: 16) }.joined()
    }

    private mutating func take(_ count: Int) -> String {
        let taken = rest.prefix(count)
        for _ in taken { position.advance(past: rest.removeFirst(), before: rest.first) }
        return String(String.UnicodeScalarView(taken))
    }

    private mutating func skipBlanks() { _ = take(rest.prefix(while: Self.blanks.contains).count) }

    private mutating func emit(_ token: String, at origin: Position) {
        yaml += "\(token) ".utf8
        origins += repeatElement(origin, count: yaml.count - origins.count)
        previousToken = token
    }

    private mutating func warn(_ warning: SyntaxError) {
        if warnings.count < Self.maximumWarnings { warnings.append(warning) }
    }
}
