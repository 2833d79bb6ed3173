// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CYAML

// The syntax tree of a JSON or YAML file, and the entry point for parsing one.

/// A position in the file: line and column from 1, the column counted in Unicode scalars.
struct Position: Hashable, Sendable, CustomStringConvertible {
    static let start = Position(line: 1, column: 1)

    var line = 1
    var column = 1

    var description: String { "\(line):\(column)" }

    /// Moves past `scalar`. CR LF is one line end, and so is a CR alone.
    mutating func advance(past scalar: Unicode.Scalar, before next: Unicode.Scalar?) {
        if scalar == "\n" || (scalar == "\r" && next != "\n") {
            line += 1
            column = 1
        } else {
            column += 1
        }
    }
}

/// A value of a JSON or YAML file with its position.
struct DocumentNode: Equatable, Sendable {
    enum Value: Equatable, Sendable {
        case null
        case bool(Bool)
        /// The literal as written in the file.
        case number(String)
        case string(String)
        case list([DocumentNode])
        /// Members in the order of the file; a key given twice is there twice.
        case object([Member])
    }

    struct Member: Equatable, Sendable {
        var key: String
        var keyPosition: Position
        var value: DocumentNode

        static func == (left: Self, right: Self) -> Bool { left.key == right.key && left.value == right.value }
    }

    var value: Value
    var position: Position

    /// Positions are not compared.
    static func == (left: Self, right: Self) -> Bool { left.value == right.value }

    /// Describes the value in a message: `the text "abc"`.
    var summary: String {
        switch value {
        case .null: "nothing"
        case .bool(let flag): "\(flag)"
        case .number(let literal): "the number \(literal.shortened)"
        case .string(let text): "the text \(text.quoted)"
        case .list: "a list"
        case .object: "an object"
        }
    }
}

/// Why a file cannot be read.
struct SyntaxError: Error, Hashable {
    var position: Position
    var message: String
    var suggestion: String?

    init(_ position: Position, _ message: String, _ suggestion: String? = nil) {
        self.position = position
        self.message = message
        self.suggestion = suggestion
    }
}

enum DocumentReader {
    /// The largest file that is read. A group's file has a few kilobytes.
    static let maximumBytes = 1 << 20
    /// How deep objects and lists may nest. The deepest known key is at level 5.
    static let maximumDepth = 64

    enum Format: String {
        case json = "JSON"
        case yaml = "YAML"
    }

    /// Returns the tree, and warnings about mistakes that leave no doubt about the meaning.
    static func read(_ bytes: [UInt8], file: String) throws(SyntaxError) -> (
        root: DocumentNode, warnings: [SyntaxError]
    ) {
        guard bytes.count <= maximumBytes else {
            throw SyntaxError(
                .start, "the file has \(bytes.count) bytes, \(maximumBytes) are read at most", "is this the right file?"
            )
        }
        let scalars = try decodeUTF8(bytes)
        let end = end(of: scalars[...])
        switch format(of: file, scalars) {
        case .json:
            let json = try JSONAdapter(scalars)
            let root = try YAMLReader.read(json.yaml, as: .json) { mark in
                mark.line == 0 && mark.column < json.origins.count ? json.origins[mark.column] : end
            }
            return (root, json.warnings)
        case .yaml:
            try YAMLReader.checkCharacters(of: scalars)
            // libyaml counts from 0. If the last line has no newline, it marks a line that does not exist.
            let root = try YAMLReader.read(scalars.flatMap(\.utf8), as: .yaml) { mark in
                mark.line < end.line ? Position(line: mark.line + 1, column: mark.column + 1) : end
            }
            return (root, [])
        }
    }

    /// The file name's extension decides. Without a known one, a document that begins with `{` is JSON.
    static func format(of file: String, _ scalars: [Unicode.Scalar]) -> Format {
        let name = file.lowercased()
        if name.hasSuffix(".json") { return .json }
        if name.hasSuffix(".yaml") || name.hasSuffix(".yml") { return .yaml }
        let first = scalars.first { !$0.properties.isWhitespace }
        return first == "{" ? .json : .yaml
    }

    /// The text without its byte order mark.
    private static func decodeUTF8(_ bytes: [UInt8]) throws(SyntaxError) -> [Unicode.Scalar] {
        var scalars: [Unicode.Scalar] = []
        let input = bytes.trimmingPrefix("\u{FEFF}".utf8).makeIterator()
        let hasFailed = transcode(input, from: UTF8.self, to: UTF32.self, stoppingOnError: true) {
            scalars.append(UTF32.decode(CollectionOfOne($0)))
        }
        if hasFailed { throw SyntaxError(end(of: scalars[...]), "these bytes are not UTF-8", "save the file as UTF-8") }
        return scalars
    }

    /// The position after the last scalar.
    static func end(of scalars: ArraySlice<Unicode.Scalar>) -> Position {
        var position = Position.start
        var rest = scalars
        while let scalar = rest.popFirst() { position.advance(past: scalar, before: rest.first) }
        return position
    }
}

extension String {
    /// Whether the text is a number by JSON's grammar, which is stricter than that of `Double`.
    var isJSONNumber: Bool {
        let parts = trimmingPrefix("-").prefix { $0 != "e" && $0 != "E" }.split(
            separator: ".", omittingEmptySubsequences: false)
        let isDecimal = parts.allSatisfy { !$0.isEmpty && $0.allSatisfy(\.isNumber) }
        return isDecimal && (parts[0] == "0" || parts[0].first != "0") && !contains("\0") && Double(self) != nil
    }
}
