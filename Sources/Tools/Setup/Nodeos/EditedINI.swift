// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Vocabulary

/// A `config.ini` that is being rewritten. It remembers where each line came from, and what was changed and why.
struct EditedINI: Sendable {
    typealias Entry = NodeosConfigFile.Entry

    /// Precedes the added lines, and marks a file as one that `prodha setup` wrote.
    static let heading = "# Behind prodha's gates:"

    private struct Line {
        /// Nil once it is removed, so that the other lines keep their numbers.
        var text: String?
        var place: SourcePlace
    }

    let file: String
    private var lines: [Line]
    /// Removed lines, with `-` in front, and new ones, with `+`. Without secrets.
    private(set) var changes: [String] = []
    var notes: [SetupNote] = []
    /// The options as they are now. The line of an entry is its index in `lines`, plus one.
    private(set) var options = NodeosConfigFile.options(in: "")

    init(_ text: String, file: String) {
        self.file = file
        // Split by bytes, because Swift treats CR LF as one character.
        let bytes = text.utf8.trimmingPrefix("\u{FEFF}".utf8)
        let end = UInt8(ascii: bytes.contains(UInt8(ascii: "\n")) ? "\n" : "\r")
        lines = bytes.split(separator: end, omittingEmptySubsequences: false).enumerated().map { index, raw in
            let text = String(decoding: raw.last == UInt8(ascii: "\r") ? raw.dropLast() : raw, as: UTF8.self)
            return Line(text: text, place: SourcePlace(file: file, line: index + 1))
        }
        while lines.last?.text == "" { lines.removeLast() }
        options = .options(in: self.text)
    }

    var text: String { lines.compactMap(\.text).joinedLines }
    var hasHeading: Bool { lines.contains { $0.text == Self.heading } }

    func place(of entry: Entry?) -> SourcePlace { entry.map { lines[$0.line - 1].place } ?? SourcePlace(file: file) }

    /// Where a line of `text` came from.
    func place(ofLine number: Int) -> SourcePlace {
        lines.lazy.filter { $0.text != nil }.dropFirst(number - 1).first?.place ?? SourcePlace(file: file)
    }

    // MARK: - Changes

    /// Starts a part of the file for the lines that follow.
    mutating func addComment(_ comment: String) {
        lines += ["", comment].map { Line(text: $0, place: SourcePlace(file: file)) }
    }

    mutating func add(_ name: String, _ value: String, from place: SourcePlace? = nil) {
        lines.append(Line(text: "\(name) = \(value)", place: place ?? SourcePlace(file: file)))
        // Only the new line is read. The empty ones before it give it its number.
        let padding = String(repeating: "\n", count: lines.count - 1)
        options.entries += NodeosConfigFile.options(in: "\(padding)\(name) = \(value)\n").entries
        if let entry = options.entries.last { changes.append("+ \(Self.shown(entry))") }
    }

    mutating func remove(_ entries: [Entry]) {
        for entry in entries {
            lines[entry.line - 1].text = nil
            let added = changes.lastIndex(of: "+ \(Self.shown(entry))")
            if let added { changes.remove(at: added) } else { changes.append("- \(Self.shown(entry))") }
        }
        let removed = Set(entries.map(\.line))
        options.entries.removeAll { removed.contains($0.line) }
    }

    mutating func replace(_ entry: Entry, with value: String) {
        guard entry.verbatim != value else { return }
        remove([entry])
        add(entry.name, value, from: place(of: entry))
    }

    /// Leaves one line for the option, with this value.
    mutating func set(_ name: String, _ value: String) {
        guard let last = options.last(name) else { return add(name, value) }
        remove(options[name].dropLast())
        replace(last, with: value)
    }

    /// Gives the plugin a line of its own, which `http-category-address` requires.
    mutating func load(plugin: String) {
        let name = "eosio::\(plugin)"
        if !options["plugin"].contains(where: { $0.value == name }) { add("plugin", name) }
    }

    mutating func note(at entry: Entry?, _ text: String, needs consent: SetupConsent? = nil) {
        note(at: place(of: entry), text, needs: consent)
    }

    mutating func note(at place: SourcePlace, _ text: String, needs consent: SetupConsent? = nil) {
        notes.append(SetupNote(consent == nil ? .note : .warning, at: place, text, consent: consent))
    }

    mutating func warn(at place: SourcePlace, _ text: String) { notes.append(SetupNote(.warning, at: place, text)) }

    var isRefused: Bool { notes.contains { $0.severity == .error } }

    private static func shown(_ entry: Entry) -> String { printable("\(entry.name) = \(entry.value)", limit: .max) }
}
