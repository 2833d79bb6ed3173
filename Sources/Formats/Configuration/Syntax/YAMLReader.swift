// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CYAML

/// Builds the syntax tree from libyaml's events. Types follow YAML 1.2's core schema, with JSON's numbers.
///
/// Aliases are rejected, so the size of the file bounds the size of the tree.
struct YAMLReader {
    private enum Event {
        case scalar(String, isPlain: Bool)
        case listStart, objectStart
        /// The start of the stream or of a document.
        case start
        /// The end of the stream, a document, a list or an object.
        case end
    }

    private static let emptyFile = SyntaxError(.start, "the file is empty", "see the sample files")
    private static let noMemory = SyntaxError(.start, "no memory is left to read the file")

    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private let format: DocumentReader.Format
    /// Converts a position in libyaml's input to one in the file.
    private let position: (yaml_mark_t) -> Position

    static func read(_ bytes: [UInt8], as format: DocumentReader.Format, position: @escaping (yaml_mark_t) -> Position)
        throws(SyntaxError) -> DocumentNode
    {
        guard !bytes.isEmpty else { throw emptyFile }
        return try bytes.withUnsafeBufferPointer { (input) throws(SyntaxError) -> DocumentNode in
            // libyaml's parser holds its own address and that of its input: neither may move.
            let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
            defer { parser.deallocate() }
            guard yaml_parser_initialize(parser) == 1 else { throw noMemory }
            defer { yaml_parser_delete(parser) }
            yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
            yaml_parser_set_input_string(parser, input.baseAddress, input.count)
            return try YAMLReader(parser: parser, format: format, position: position).document()
        }
    }

    /// Rejects characters that YAML forbids, and those that end a line only in YAML 1.1 (U+0085, U+2028, U+2029).
    static func checkCharacters(of scalars: [Unicode.Scalar]) throws(SyntaxError) {
        for (index, scalar) in scalars.enumerated() {
            switch scalar {
            case "\t", "\n", "\r", "\u{20}"..."\u{7E}", "\u{A0}"..."\u{2027}", "\u{202A}"..."\u{D7FF}",
                "\u{E000}"..."\u{FEFE}", "\u{FF00}"..."\u{FFFD}", "\u{10000}"..."\u{10FFFF}":
                break
            default:
                throw SyntaxError(
                    DocumentReader.end(of: scalars[..<index]),
                    "the character \(scalar.codePoint) cannot stand in a YAML file", "remove it")
            }
        }
    }

    private func document() throws(SyntaxError) -> DocumentNode {
        _ = try next()  // the start of the stream
        guard case .start = try next().event, let root = try node(depth: 0) else { throw Self.emptyFile }
        _ = try next()  // the end of the document
        let (event, position) = try next()
        guard case .end = event else {
            throw SyntaxError(position, "a second document begins here", "one file holds one object")
        }
        return root
    }

    /// The next value; nil when the list or object ends instead.
    private func node(depth: Int) throws(SyntaxError) -> DocumentNode? {
        let (event, position) = try next()
        let isDeepest = depth == DocumentReader.maximumDepth
        switch event {
        case .listStart where isDeepest, .objectStart where isDeepest:
            throw SyntaxError(position, "objects and lists nest deeper than \(depth) levels")
        // YAML reads a missing value as null, and literals without a comma between them as text.
        case .scalar("", true) where format == .json:
            throw SyntaxError(position, "a value is missing", #"write "key": value"#)
        case .scalar(let text, true) where format == .json && text.contains(" "):
            throw SyntaxError(position, "\(text.quoted) is more than one value", "put commas between values")
        case .scalar(let text, let isPlain):
            return DocumentNode(value: isPlain ? plain(text) : .string(text), position: position)
        case .listStart:
            var items: [DocumentNode] = []
            while let item = try node(depth: depth + 1) { items.append(item) }
            return DocumentNode(value: .list(items), position: position)
        case .objectStart:
            var members: [DocumentNode.Member] = []
            while let (key, keyPosition) = try key(), let value = try node(depth: depth + 1) {
                members.append(.init(key: key, keyPosition: keyPosition, value: value))
            }
            return DocumentNode(value: .object(members), position: position)
        case .start, .end:
            return nil
        }
    }

    /// The next key; nil when the object ends instead.
    private func key() throws(SyntaxError) -> (String, Position)? {
        let (event, position) = try next()
        switch event {
        case .scalar("<<", _) where format == .yaml:
            throw SyntaxError(position, "merge keys (<<) are not read", "write the keys out")
        case .scalar(let text, true) where format == .json:
            throw SyntaxError(position, "\(text.quoted) is not a key", "check the quotes and commas here")
        case .scalar(let text, _):
            return (text, position)
        case .start, .listStart, .objectStart:
            throw SyntaxError(
                position, "a key must be text, not a list or an object", "check the brackets and braces from here on")
        case .end:
            return nil
        }
    }

    private func plain(_ text: String) -> DocumentNode.Value {
        switch text {
        case "", "~", "null", "Null", "NULL": .null
        case "true", "True", "TRUE": .bool(true)
        case "false", "False", "FALSE": .bool(false)
        // The other number forms of YAML 1.1 (010, 0x1F, 1_000, 1:30) are text, so that both formats agree.
        default: text.isJSONNumber ? .number(text) : .string(text)
        }
    }

    private func next() throws(SyntaxError) -> (event: Event, position: Position) {
        var event = yaml_event_t()
        defer { yaml_event_delete(&event) }
        guard yaml_parser_parse(parser, &event) == 1 else { throw parserError }
        let position = position(event.start_mark)
        switch event.type {
        case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT:
            return (.start, position)
        case YAML_SEQUENCE_START_EVENT:
            try refuse(tag: event.data.sequence_start.tag, anchor: event.data.sequence_start.anchor, at: position)
            return (.listStart, position)
        case YAML_MAPPING_START_EVENT:
            try refuse(tag: event.data.mapping_start.tag, anchor: event.data.mapping_start.anchor, at: position)
            return (.objectStart, position)
        case YAML_SCALAR_EVENT:
            let scalar = event.data.scalar
            try refuse(tag: scalar.tag, anchor: scalar.anchor, at: position)
            let text = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
            return (.scalar(text, isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE), position)
        case YAML_ALIAS_EVENT:
            throw anchorError(at: position)
        default:
            return (.end, position)
        }
    }

    private func refuse(
        tag: UnsafeMutablePointer<yaml_char_t>?, anchor: UnsafeMutablePointer<yaml_char_t>?, at position: Position
    ) throws(SyntaxError) {
        guard tag == nil else {
            throw SyntaxError(position, "tags (!) are not read", "leave the tag out; quotes make text")
        }
        guard anchor == nil else { throw anchorError(at: position) }
    }

    private func anchorError(at position: Position) -> SyntaxError {
        SyntaxError(position, "anchors and aliases (& and *) are not read", "write the value out")
    }

    private var parserError: SyntaxError {
        guard let problem = parser.pointee.problem.map({ String(cString: $0) }) else { return Self.noMemory }
        let context = parser.pointee.context.map {
            " (\(String(cString: $0)) that begins at \(position(parser.pointee.context_mark)))"
        }
        let suggestion =
            format == .json
            ? "check the commas, colons and brackets up to here"
            : "indent with blanks, and put text with special characters in quotes"
        return SyntaxError(
            position(parser.pointee.problem_mark), "not \(format.rawValue): \(problem)\(context ?? "")", suggestion)
    }
}
