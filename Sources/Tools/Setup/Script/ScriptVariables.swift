// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes

/// Every value that each variable may have at one point of a script, whichever way the script has taken.
struct ScriptVariables {
    /// It has no `.variable`.
    typealias Value = [ShellSyntax.Part]

    /// A variable that would give a command more forms is unknown. This allows six independent conditions.
    private static let mostForms = 64
    /// In bytes. Enough for hundreds of options, and a script that doubles a variable in each line cannot exhaust the memory.
    private static let longestValue = 64 << 10

    private var values: [String: [Value]] = [:]
    /// A file that could not be read may have set any variable.
    private var hasUnseenSource = false

    var count: Int { values.count }

    subscript(name: String) -> [Value]? {
        get { values[name] }
        set { values[name] = newValue?.uniqued() }
    }

    mutating func set(_ name: String, to text: String?) {
        values[name] = [text.map { [.text($0)] } ?? Self.unknown(name)]
    }

    /// Nil unless the variable has one known value.
    func text(of name: String) -> String? {
        guard let all = values[name], all.count == 1, case .text(let text)? = all[0].first, all[0].count == 1 else {
            return nil
        }
        return text
    }

    /// Each value that PATH may have. `$PATH` stands for the one with which the script was started.
    var searchPaths: [String] {
        let texts = (values["PATH"] ?? [[]]).map {
            ScriptWord.words(of: $0, at: SourcePlace(file: "")).first?.text ?? "$PATH"
        }
        return texts + (hasUnseenSource ? ["$(source)"] : [])
    }

    mutating func noteUnseenSource() {
        values = values.filter { ["PWD", "HOME"].contains($0.key) || !$0.key.allSatisfy(ShellSyntax.isOfAName) }
        hasUnseenSource = true
    }

    /// Adds the values of another way through the script. A variable that only one way sets is empty on the other.
    mutating func merge(_ other: Self) {
        for name in Set(values.keys).union(other.values.keys) where values[name] != other.values[name] {
            let all = [self, other].flatMap { $0.values[name] ?? [$0.hasUnseenSource ? Self.unknown(name) : []] }
                .uniqued()
            values[name] = all.count <= Self.mostForms ? all : [Self.unknown(name)]
        }
        hasUnseenSource = hasUnseenSource || other.hasUnseenSource
    }

    /// The words with their variables replaced, once for each combination of their values.
    func forms(of words: [[ShellSyntax.Part]], splitting: Bool) -> [[Value]] {
        let names = words.joined().compactMap { if case .variable(let name, _) = $0 { name } else { nil } }
        var choices: [[String: Value]] = [[:]]
        for name in names.uniqued() {
            guard let all = alternatives(of: name), all.count * choices.count <= Self.mostForms else { continue }
            choices = choices.flatMap { choice in all.map { choice.merging([name: $0]) { $1 } } }
        }
        return choices.map { choice in
            var room = Self.longestValue
            return words.map { word in
                word.flatMap { part -> Value in
                    guard case .variable(let name, let splits) = part else { return [part] }
                    guard let value = choice[name], room > 0 else { return Self.unknown(name) }
                    room -= Self.size(of: value)
                    return splits && splitting ? value.flatMap(Self.split) : value
                }
            }
        }
    }

    /// `NAME:-`, as scripts with `set -u` write it, has the values of `NAME`. `NAME:+WORDS` is nothing or those words.
    private func alternatives(of name: String) -> [Value]? {
        if case let rest = name.drop(while: ShellSyntax.isOfAName), rest.hasPrefix(":+") {
            let statements = ShellSyntax(String(rest.dropFirst(2))).statements
            guard statements.count == 1, case .command(let command) = statements[0] else { return nil }
            let parts = command.words.map(\.parts).joined(separator: [.text(" ")])
            return [
                [],
                parts.flatMap { part -> Value in
                    if case .variable(let name, _) = part { Self.unknown(name) } else { [part] }
                },
            ]
        }
        return values[name.hasSuffix(":-") ? String(name.dropLast(2)) : name]
    }

    static func size(of value: Value) -> Int {
        value.reduce(0) { sum, part in
            switch part {
            case .text(let text), .unknown(let text): sum + 1 + text.utf8.count
            case .variable, .separator: sum + 1
            }
        }
    }

    private static func split(_ part: ShellSyntax.Part) -> Value {
        guard case .text(let text) = part else { return [part] }
        let pieces = text.split(omittingEmptySubsequences: false, whereSeparator: \.isWhitespace)
        return Array(
            pieces.map { piece -> Value in piece.isEmpty ? [] : [.text(String(piece))] }.joined(separator: [.separator])
        )
    }

    /// Read as a script again, the text is still unknown.
    private static func unknown(_ name: String) -> Value {
        [.unknown(name == "@" || name.allSatisfy(ShellSyntax.isOfAName) ? "$\(name)" : "${\(name)}")]
    }
}
