// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Foundation
import Repository
import Testing

@testable import Configuration

/// Files that follow from the declarations of the keys. PRODHA_UPDATE_SNAPSHOTS=1 writes them again.
@Suite struct ManualTests {
    private static let root = Repository.root

    private func expect(_ file: String, section: String? = nil, _ lines: [String]) throws {
        let isUpToDate = try Repository.isUpToDate(file, section: section, lines: lines)
        #expect(isUpToDate, "\(file) is not up to date; PRODHA_UPDATE_SNAPSHOTS=1 writes it anew")
    }

    @Test func theReferenceHasEveryKey() throws {
        var lines = ["## Top level", ""] + Entry.top.table
        for object in Entry.top.withMembers where object.key.isObject {
            let level = object.path.contains(".") ? "###" : "##"
            lines += ["\(level) `\(object.path)`", "", object.markdownHelp, ""] + object.members.table
        }
        let ofTaurus = Entry.top.withMembers.filter(\.key.isTaurus).map { "`\($0.path)`" }
        lines += ["## Keys of EOSIO-Taurus", "", ofTaurus.joined(separator: ", ") + "."]
        try expect("Documentation/reference/configuration.md", section: "keys", lines)
    }

    /// Man/generate makes the entries of prodha(5) from it.
    @Test func theManualHasEveryKey() throws {
        try expect(
            "Man/Templates/configuration-keys",
            Entry.top.withMembers.map { entry in
                let object = String(entry.path.prefix { $0 != "." })
                let group = entry.key.isTaurus ? "taurus" : ["nodeos", "amqp"].contains(object) ? object : "other"
                return [entry.path, group, entry.summary, entry.key.help].joined(separator: "\t")
            })
        let page = try String(contentsOf: Self.root.appending(path: "Man/prodha.5"), encoding: .utf8)
        for (path, _) in KnownKeys.all {
            #expect(page.contains(".It Ic \(path) Pq "), "\(path) is not in Man/prodha.5: run `make man`")
        }
    }

    @Test func theFuzzTargetsKnowEveryKey() throws {
        let syntax = ["null", "true", "false", "http://", "https://", "[::1]:", "<<: ", "- ", "? ", "|\\x0a", "\\\\u"]
        let names = Set(KnownKeys.objects.flatMap { $0.1.names }).sorted()
        try expect("Fuzz/Dictionaries/configuration.txt", (names + syntax).map { #""\#($0)""# })
    }
}

/// A key at its place in the file.
private struct Entry {
    let path: String
    let key: KnownKey
    /// A reload applies the key itself, or an object or list that contains it.
    let isReloaded: Bool

    static var top: [Entry] {
        Configuration.keys.map(\.known).map { Entry(path: $0.name, key: $0, isReloaded: $0.isReloaded) }
    }

    var members: [Entry] {
        key.members.map {
            Entry(path: "\(path)\(key.isList ? "[]" : "").\($0.name)", key: $0, isReloaded: isReloaded || $0.isReloaded)
        }
    }

    /// What prodha(5) has in parentheses after the key, as plain text.
    var summary: String {
        let absence =
            switch key.absence {
            case .required(let setting): "required" + (setting.map { " with \($0)" } ?? "")
            case .value(let text), .described(let text): "default: \(text)"
            }
        let parts =
            [key.type] + (isPlainObject ? [] : [absence]) + (isReloaded ? ["reloaded"] : [])
            + (key.isShared ? ["shared"] : [])
        return parts.joined(separator: "; ").replacing("`", with: "")
    }

    var markdownHelp: String {
        key.help.replacing(/`Documentation\/([a-z]+\/([a-z-]+\.md))`/) { "[\($0.2)](../\($0.1))" }
    }

    /// The cells of the reference. An object is described under its own heading.
    var row: [String] {
        let absence =
            switch key.absence {
            case .required(let setting): "*required*" + (setting.map { " with `\($0)`" } ?? "")
            case .value(let text): "`\(text)`"
            case .described(let text): text
            }
        let anchor = path.filter { !".[]".contains($0) }
        let meaning = key.isObject ? "See [`\(path)`](#\(anchor))." : markdownHelp
        return [
            "`\(path)`", key.type, isPlainObject ? "" : absence, isReloaded ? "yes" : "", key.isShared ? "yes" : "",
            meaning,
        ]
    }

    /// Such an object has no default of its own; its keys have.
    private var isPlainObject: Bool { key.isObject && !key.isList }
}

extension [Entry] {
    /// Each entry, followed by all that it contains.
    fileprivate var withMembers: [Entry] { flatMap { [$0] + $0.members.withMembers } }

    fileprivate var table: [String] {
        markdownTable(["key", "type", "default", "reload", "shared", "meaning"], map(\.row)) + [""]
    }
}
