// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// An error or a warning about a configuration file.
///
/// Encodes to JSON with the property names below; `key` and `suggestion` are left out when there is none.
public struct Diagnostic: Error, Hashable, Sendable, Codable, CustomStringConvertible {
    public enum Severity: String, Sendable, Codable {
        /// The file cannot be used.
        case error
        /// The file is used, and the operator should know.
        case warning
    }

    public var severity: Severity
    /// The path of the file as it was given to the loader.
    public var file: String
    /// Line, from 1.
    public var line: Int
    /// Column, from 1, counted in characters (Unicode scalars), not bytes.
    public var column: Int
    /// Where in the document: `peers[1].address`. Nil for a finding about the file as a whole.
    public var key: String?
    /// What is wrong, with the value that was found.
    public var message: String
    /// What to write or do instead.
    public var suggestion: String?

    /// Removes private keys, whichever rule has put them into the text.
    init(
        severity: Severity, file: String, line: Int, column: Int, key: String? = nil, message: String,
        suggestion: String? = nil
    ) {
        (self.severity, self.line, self.column) = (severity, line, column)
        self.file = Scrubber.withoutKeys(file)
        self.key = key.map(Scrubber.withoutKeys)
        self.message = Scrubber.withoutKeys(message)
        self.suggestion = suggestion.map(Scrubber.withoutKeys)
    }

    /// `file:line:column: error: message; suggestion`, one line. A message that does not name its key gets it in front.
    public var description: String { printable("\(file):\(line):\(column): ", limit: .max) + textWithoutPlace }

    public var textWithoutPlace: String {
        let name = key.flatMap { $0.split(separator: ".").last }
        let subject = name.map { message.contains($0) } ?? true ? "" : "\(key ?? ""): "
        let head = "\(severity.rawValue): \(subject)\(message)"
        return printable(suggestion.map { "\(head); \($0)" } ?? head, limit: .max)
    }
}

extension Diagnostic {
    /// An error about a file as a whole.
    public init(file: String, error: String, suggestion: String? = nil) {
        self.init(severity: .error, file: file, line: 1, column: 1, message: error, suggestion: suggestion)
    }
}

/// Collects the diagnostics for one file, and the positions of its keys.
final class Findings {
    /// Further findings are counted, not kept.
    static let maximumCount = 1000

    let file: String
    /// In an EOSIO-Taurus file, a value that breaks only one of prodha's own rules gets a warning, not an error.
    var isTaurusFile = false
    /// Whether referenced files must be readable. False for tools, which may run on any machine.
    var checksFiles = false
    /// The keys whose values are the group's, and not the file's.
    var keysOfGroup: Set<String> = []
    private(set) var hasErrors = false
    private var diagnostics: [Diagnostic] = []
    private var leftOut = 0
    private var positions: [String: Position] = [:]
    /// Where a missing key is probably misspelt. Its errors then follow the one that says so.
    var misspellings: [String: Position] = [:]
    /// Keys with errors, and the objects and lists around them.
    private var invalid: Set<String> = []

    init(file: String) {
        self.file = file
    }

    /// Forgets what was found in a section that turns out to be ignored.
    func discard(section: String) {
        diagnostics.removeAll { $0.key?.split(separator: ".").first == section[...] }
        hasErrors = leftOut > 0 && hasErrors || diagnostics.contains { $0.severity == .error }
    }

    func error(_ position: Position, _ key: String?, _ message: String, _ suggestion: String? = nil) {
        report(.error, position, key, message, suggestion)
    }

    func warn(_ position: Position, _ key: String?, _ message: String, _ suggestion: String? = nil) {
        report(.warning, position, key, message, suggestion)
    }

    func report(
        _ severity: Diagnostic.Severity, _ position: Position, _ key: String?, _ message: String,
        _ suggestion: String? = nil
    ) {
        if severity == .error {
            hasErrors = true
            var path = key
            while let inner = path, invalid.insert(inner).inserted { path = Self.container(of: inner) }
        }
        guard diagnostics.count < Findings.maximumCount else {
            leftOut += 1
            return
        }
        diagnostics.append(
            Diagnostic(
                severity: severity, file: file, line: position.line, column: position.column, key: key,
                message: message, suggestion: suggestion))
    }

    /// All findings, by position; findings at one position keep the order in which they were made.
    var sorted: [Diagnostic] {
        var result = diagnostics.sorted { ($0.line, $0.column) < ($1.line, $1.column) }
        if leftOut > 0, let last = result.last {
            result.append(
                Diagnostic(
                    severity: hasErrors ? .error : .warning, file: file, line: last.line, column: last.column,
                    message: "\(leftOut) more findings are not shown"))
        }
        return result
    }
}

/// Reporting by key path, such as `peers[1].address`. A missing key is reported at the enclosing object.
extension Findings {
    func note(_ path: String, at position: Position) { positions[path] = position }

    /// Whether the key is present, valid or not.
    func has(_ path: String) -> Bool { positions[path] != nil }

    /// Whether these keys have no errors. Rules check this first, so that one mistake produces one error.
    func isValid(_ paths: String...) -> Bool { invalid.isDisjoint(with: paths) }

    /// Whether the key is present and valid.
    func hasValid(_ path: String) -> Bool { has(path) && isValid(path) }

    func position(of path: String) -> Position {
        positions[path] ?? misspellings[path] ?? Self.container(of: path).map(position(of:)) ?? positions[""] ?? .start
    }

    func error(_ path: String, _ message: String, _ suggestion: String? = nil) {
        report(.error, position(of: path), path, message, suggestion)
    }

    func warn(_ path: String, _ message: String, _ suggestion: String? = nil) {
        report(.warning, position(of: path), path, message, suggestion)
    }

    /// Reports a value that EOSIO-Taurus would run with: a warning in a file of Taurus, otherwise an error.
    func errorUnlessTaurus(_ path: String, _ message: String, _ suggestion: String? = nil) {
        report(isTaurusFile ? .warning : .error, position(of: path), path, message, suggestion)
    }

    /// Reports a value that an earlier key already uses.
    func requireUnique<Value: Hashable>(
        _ value: Value, _ name: String, at path: String, in paths: inout [Value: String], unlessTaurus: Bool = false
    ) {
        guard hasValid(path), let first = paths.add(path, for: value) else { return }
        let message = "\(name) is taken, at \(position(of: first))"
        report(unlessTaurus && isTaurusFile ? .warning : .error, position(of: path), path, message, "write another one")
    }

    /// `peers[1]` for `peers[1].address`, `peers` for `peers[1]`.
    private static func container(of path: String) -> String? {
        path.lastIndex { $0 == "." || $0 == "[" }.map { String(path[..<$0]) }
    }
}
