// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import Vocabulary

/// The shared settings as the peers of all regions have them.
public struct GroupSettingsView: Sendable {
    /// A value that a key has on some peers.
    struct Row: Hashable {
        var setting: SettingsDocument.Setting
        /// Like `east/1`.
        var peers: [String]
    }

    let documents: [SettingsDocument]
    /// The peers that gave none.
    var missing: [String] = []

    /// In the order of the keys. A key has several rows if the peers differ.
    var rows: [Row] {
        SharedSettings.keys.flatMap { key in
            documents.compactMap { document in document.settings.first { $0.key == key }.map { ($0, document.name) } }
                .grouped(by: \.0).map { Row(setting: $0.key, peers: $0.elements.map(\.1)) }
        }
    }

    /// The keys that the group has set, by the first peer, which is a leader if there is one.
    var groupValues: [(key: String, value: JSONValue)] {
        (documents.first?.settings ?? []).compactMap { setting in setting.groupValue.map { (setting.key, $0) } }
    }

    /// A file as its peer would run it.
    public func applied(to file: Configuration) -> Configuration {
        file.effective(with: Dictionary(groupValues.map { ($0.key, SharedSettings.text(of: $0.value)) }) { $1 })
    }

    /// The lines that `prodha config edit` shows.
    public var editableText: String {
        let set: [String] = groupValues.map { "\($0.key): \(SharedSettings.text(of: $0.value))" }
        let others: [String] = rows.map(\.setting).filter { $0.groupValue == nil }.uniqued(by: \.key).map {
            "# \($0.key): \(SharedSettings.text(of: $0.value))"
        }
        return (["# The settings of all peers in all regions. Remove a line to unset its key."] + set + [""] + others)
            .joinedLines
    }

    /// What the operator has changed in `editableText`.
    public func changes(in edited: String) throws(PlainError) -> [SettingsRequest.Setting] {
        let new: [String: JSONValue] = try SharedSettings.values(inYAML: edited)
        let old: [String: JSONValue] = Dictionary(groupValues) { $1 }
        return Set(old.keys).union(new.keys).sorted().filter { old[$0] != new[$0] }.map {
            .init(key: $0, value: new[$0])
        }
    }

    /// "east/1 and east/2", with a region's name in place of all its peers, or "all peers".
    func text(ofPeers peers: [String]) -> String {
        guard peers.count < documents.count || !missing.isEmpty else { return "all peers" }
        let all: [String] = documents.map(\.name) + missing
        let parts: [String] = peers.grouped { $0.prefix { $0 != "/" } }.flatMap { region, own in
            own.count == all.count { $0.hasPrefix("\(region)/") } ? [String(region)] : own
        }
        return printable(enumeration(parts), limit: 300)
    }
}

extension SettingsDocument {
    fileprivate var name: String { "\(region)/\(peer)" }
}

extension JSONValue {
    /// As an operator would type it.
    var settingText: String {
        switch self {
        case .null, .array([]): "none"
        case .string(let text): printable(text, limit: 300)
        case .array(let items): items.map(\.settingText).joined(separator: ", ")
        case .bool, .integer, .number, .object: printable(SharedSettings.text(of: self), limit: 300)
        }
    }
}

extension ClusterClient {
    /// Blocks like `wait(for:)`.
    public func groupSettings() throws(CommandError) -> GroupSettingsView { try groupSettings(in: clusterView()) }

    func groupSettings(in view: ClusterView) throws(CommandError) -> GroupSettingsView {
        let answers: [(peer: PeerTarget, document: SettingsDocument)] = try documents(Endpoints.settings, in: view)
        let missing: [PeerTarget] = view.regions.flatMap(\.peers).map(\.report.target).filter { target in
            !answers.contains { $0.peer == target }
        }
        return GroupSettingsView(documents: answers.map(\.document), missing: missing.map(\.label))
    }
}

extension Report<GroupSettingsView> {
    public func text(_ view: GroupSettingsView) -> String {
        format.text(table: table(view), document: document(view), tsv: tsv(view))
    }

    private func table(_ view: GroupSettingsView) -> String {
        let all: [GroupSettingsView.Row] = view.rows
        let rows: [[String]] = all.map { row in
            let setting: SettingsDocument.Setting = row.setting
            let differs: Bool = all.count { $0.setting.key == setting.key } > 1
            let remarks: [String?] = [
                differs ? "on \(view.text(ofPeers: row.peers))" : nil,
                setting.source == .group ? nil : setting.groupValue.map { "the group has \($0.settingText)" },
                setting.needsRestart ? "after a restart" : nil,
            ]
            return [
                printable(setting.key), printable(setting.source.rawValue),
                ([setting.value.settingText] + remarks.compactMap(\.self)).joined(separator: "; "),
            ]
        }
        let missing: [String] =
            view.missing.isEmpty
            ? [] : warningLines("no answer from \(printable(enumeration(view.missing), limit: 300))")
        return (Listing(titles: ["key", "from", "value"], rows: rows, width: width).lines(style) + missing).printedLines
    }

    private func document(_ view: GroupSettingsView) -> Tree {
        let settings: [Tree] = view.rows.map { row in
            [
                "key": row.setting.key, "value": Tree(encoding: row.setting.value),
                "source": row.setting.source.rawValue,
                "group_value": Tree(encoding: row.setting.groupValue ?? .null),
                "needs_restart": row.setting.needsRestart,
                "peers": row.peers,
            ]
        }
        return ["schema_version": 1, "settings": settings, "no_answer": view.missing]
    }

    private func tsv(_ view: GroupSettingsView) -> String {
        let rows: [TSVRow] = view.rows.map { row in
            [
                row.setting.key, row.setting.value.settingText, row.setting.source.rawValue, row.setting.needsRestart,
                row.peers.joined(separator: ","),
            ]
        }
        return tsvTable(["key", "value", "source", "needs_restart", "peers"], rows)
    }
}
