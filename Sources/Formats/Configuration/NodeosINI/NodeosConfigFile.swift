// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// nodeos reads its config.ini with boost::program_options: `#` begins a comment anywhere in a line, blanks and CR
// around names and values are dropped, and quotes are a part of the value.

/// The options of a `config.ini`.
package struct NodeosConfigFile: Sendable {
    package struct Entry: Hashable, Sendable {
        package var name: String
        /// Without secrets, so that messages can quote it. Without quotes around it, even where nodeos keeps them.
        package var value: String
        /// As nodeos reads it, secrets included. No message may quote it.
        package var verbatim: String
        var position: Position

        package var line: Int { position.line }
    }

    /// In the order of the file.
    package var entries: [Entry] = []

    /// Reads as much as possible. `NodeosConfigCheck` reports what nodeos would refuse.
    package static func options(in text: String) -> NodeosConfigFile {
        NodeosConfigReader.read(Array(text.utf8), findings: Findings(file: "")) ?? NodeosConfigFile()
    }

    /// The content of a `config.ini` or of a start script. Throws if it cannot be read or is not text.
    package static func text(of file: String) throws(Diagnostic) -> String {
        let bytes: [UInt8]
        do { bytes = try FileAccess.read(file) } catch { throw error.diagnostic(for: file) }
        let findings = Findings(file: file)
        if NodeosConfigReader.read(bytes, findings: findings) == nil, let problem = findings.sorted.first {
            throw problem
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Every line for this option.
    package subscript(name: String) -> [Entry] { entries.filter { $0.name == name } }

    /// The effective line of a single-valued option.
    package func last(_ name: String) -> Entry? { entries.last { $0.name == name } }

    /// The effective value of a numeric option. Nil if it is not a number.
    package func number(_ name: String, default fallback: Int) -> Int? { last(name).map { Int($0.value) } ?? fallback }

    /// The effective value of a boolean option, whose default in nodeos is `missing`.
    package func flag(_ name: String, missing: Bool = false) -> Bool {
        last(name).flatMap { NodeosOptions.flag($0.value) } ?? missing
    }

    /// The plugins that the file names, without `eosio::`.
    package var plugins: Set<String> {
        let names = self["plugin"].flatMap { $0.value.split { ", \t".contains($0) } }
        return Set(names.map { String($0.trimmingPrefix("eosio::")) })
    }

    /// The suggestion to replace an existing line.
    static func write(_ name: String, _ value: String) -> String { "write: \(line(name, value))" }

    /// The suggestion to add this line.
    static func add(_ name: String, _ value: String) -> String { "add: \(line(name, value))" }

    private static func line(_ name: String, _ value: String) -> String {
        // A longer suggestion would be of no use.
        "\(name.shortened) = \(value.shortened(to: 300))"
    }
}

/// Parses a `config.ini` and reports the syntax errors that would stop nodeos.
struct NodeosConfigReader {
    private static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

    private let findings: Findings
    private var result = NodeosConfigFile()
    /// The last `[section]`, until an option follows it.
    private var section: (name: String, position: Position)?

    /// Returns nil if the file is too large or is not text.
    static func read(_ bytes: [UInt8], findings: Findings) -> NodeosConfigFile? {
        guard bytes.count <= DocumentReader.maximumBytes else {
            findings.error(
                .start, nil, "the file has more than \(DocumentReader.maximumBytes) bytes", "is this the right file?")
            return nil
        }
        guard !bytes.contains(0), !bytes.starts(with: [0xFF, 0xFE]), !bytes.starts(with: [0xFE, 0xFF]) else {
            findings.error(.start, nil, "the file is not UTF-8, and nodeos cannot read it", "save it as UTF-8")
            return nil
        }
        var reader = NodeosConfigReader(findings: findings)
        reader.read(bytes)
        return reader.result
    }

    private mutating func read(_ bytes: [UInt8]) {
        var bytes = bytes[...]
        if bytes.starts(with: Self.byteOrderMark) {
            bytes = bytes.dropFirst(Self.byteOrderMark.count)
            findings.error(
                .start, nil, "the file begins with a byte order mark, which nodeos takes for a part of the first line",
                "save it as UTF-8 without one")
        }
        var lineEnd = UInt8(ascii: "\n")
        if !bytes.contains(lineEnd), bytes.dropLast().contains(UInt8(ascii: "\r")) {
            lineEnd = UInt8(ascii: "\r")
            findings.error(
                .start, nil, "the lines end in CR alone, and nodeos takes the whole file for one line",
                "save it with Unix line ends")
        }
        for (index, line) in bytes.split(separator: lineEnd, omittingEmptySubsequences: false).enumerated() {
            read(line: line.prefix { $0 != UInt8(ascii: "#") }, number: index + 1)
        }
    }

    private mutating func read(line: ArraySlice<UInt8>, number: Int) {
        let start = line.prefix { Self.isBlank($0) }
        let text = Self.trimmed(line)
        guard !text.isEmpty else { return }
        let position = Position(line: number, column: start.count + 1)
        if text.first == UInt8(ascii: "["), text.last == UInt8(ascii: "]") {
            section = (Self.text(text.dropFirst().dropLast()), position)
            return
        }
        if let section {
            findings.error(
                section.position, nil,
                "nodeos has no sections, and does not start with options after [\(section.name.shortened)]",
                "remove this line")
            self.section = nil
        }
        guard let (name, bytes) = assignment(text, position) else { return }
        result.entries.append(
            .init(
                name: name, value: unquoted(value(bytes, of: name), of: name, position),
                verbatim: String(decoding: Self.trimmed(bytes), as: UTF8.self), position: position))
    }

    /// The option and its value. A missing `=` is reported, and the line is read as if it were there.
    private func assignment(_ text: ArraySlice<UInt8>, _ position: Position) -> (
        name: String, value: ArraySlice<UInt8>
    )? {
        if text.starts(with: ";".utf8) || text.starts(with: "//".utf8) {
            findings.error(position, nil, "nodeos knows no such comment, and does not start", "begin a comment with #")
            return nil
        }
        if let equals = text.firstIndex(of: UInt8(ascii: "=")) {
            let name = Self.text(Self.trimmed(text[..<equals]))
            if !name.contains(where: { $0 == " " || $0 == "\t" || $0 == ":" }) {
                return (name, text[(equals + 1)...])
            }
        }
        let word = text.prefix { !Self.isBlank($0) && $0 != UInt8(ascii: ":") }
        let name = Self.text(word)
        guard let kind = NodeosOptions.known[name] else {
            findings.error(
                position, nil, "nodeos cannot read \(Self.text(text).quoted), and does not start",
                "write an option as: NAME = VALUE")
            return nil
        }
        let bytes = text[word.endIndex...].drop { Self.isBlank($0) || $0 == UInt8(ascii: ":") }
        let value = value(bytes, of: name)
        findings.error(
            position, name, "there is no '=' after \(name), and nodeos does not start",
            NodeosConfigFile.write(name, value.isEmpty && kind == .flag ? "true" : value))
        return (name, bytes)
    }

    private func value(_ bytes: ArraySlice<UInt8>, of name: String) -> String {
        let value = Self.text(Self.trimmed(bytes))
        return name.hasSuffix("private-key") && !value.isEmpty ? String.hidden : value
    }

    /// For nodeos, quotes are a part of the value, except around a path.
    private func unquoted(_ value: String, of name: String, _ position: Position) -> String {
        let kind = NodeosOptions.known[name]
        guard kind != .anyText, kind != .jsonList, value.utf8.count >= 2, let quote = value.first,
            quote == "\"" || quote == "'",
            value.last == quote
        else {
            if kind == .path, value.contains(" ") {
                findings.error(
                    position, name, "nodeos takes no path with blanks for \(name) unless it is quoted",
                    NodeosConfigFile.write(name, "\"\(value)\""))
            }
            return value
        }
        let inner = String(value.dropFirst().dropLast())
        if kind != .path || quote == "'" {
            findings.error(
                position, name, "nodeos takes the quotes for a part of the value of \(name.shortened)",
                NodeosConfigFile.write(name, inner))
        }
        return inner
    }

    // MARK: - Bytes

    private static func isBlank(_ byte: UInt8) -> Bool { " \t\r\n".utf8.contains(byte) }

    private static func trimmed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let start = bytes.drop { isBlank($0) }
        return start.lastIndex { !isBlank($0) }.map { start[...$0] } ?? []
    }

    /// nodeos accepts bytes that are not UTF-8.
    private static func text(_ bytes: ArraySlice<UInt8>) -> String {
        let text = String(decoding: bytes, as: UTF8.self).withoutSecrets
        // Whatever follows the signing call's path is a secret, however it is written.
        guard let route = text.firstRange(of: "sign_digest/"), route.upperBound < text.endIndex else { return text }
        return text[..<route.upperBound] + String.hidden
    }
}
