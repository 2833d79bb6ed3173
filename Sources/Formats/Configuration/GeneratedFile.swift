// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import FoundationEssentials
import Keys

/// `group.generated.json` beside `group.yaml`: what prodha's commands have changed on this machine. The loader lays it over
/// the operator's file, which prodha never edits.
///
/// It holds differences and not whole lists, so that a key which the operator later writes into `group.yaml` counts, too.
public struct GeneratedFile: Codable, Hashable, Sendable {
    private enum CodingKeys: String, CodingKey {
        case addedKeys = "added_signing_keys"
        case removedKeys = "removed_signing_keys"
        case defaults
    }

    /// The members of `nodeos.signer` that describe its first key.
    private static let namesOfKey: [String] = ["public_key", "key_file", "keosd_url"]
    private static let signerPath: [String] = ["nodeos", "signer"]

    /// Each in the form of an entry of `nodeos.signer.keys`.
    private var addedKeys: [[String: String]]?
    /// Public keys whose entries in the operator's file are ignored.
    private var removedKeys: [String]?
    /// By keys such as `api.listen`. Each counts only if the operator's file lacks that key.
    private var defaults: [String: JSONValue]?

    public init() {}

    /// Nil if the bytes are damaged.
    package init?(bytes: [UInt8]) {
        guard let decoded = try? JSONDecoder().decode(Self.self, from: Data(bytes)) else { return nil }
        self = decoded
    }

    package static func path(beside file: String) -> String {
        let ending: String = [".yaml", ".yml", ".json"].first(where: file.hasSuffix) ?? ""
        return "\(file.dropLast(ending.count)).generated.json"
    }

    /// Empty if there is none. One that cannot be read is an error, because a pruned key would return without it.
    static func read(beside file: String) throws(FileProblem) -> Self {
        let path: String = path(beside: file)
        if FileAccess.isMissing(path) { return Self() }
        guard let generated = Self(bytes: try FileAccess.read(path)) else {
            throw FileProblem(reason: "it is damaged, or was not written by prodha")
        }
        return generated
    }

    // MARK: - Changes

    /// - Parameter old: the keys that the peer has with this file as it is.
    package mutating func changeKeys(from old: [NodeosSettings.Signer.Key], to new: [NodeosSettings.Signer.Key]) {
        for key in old where !new.contains(key) {
            addedKeys = addedKeys?.filter { $0["public_key"] != "\(key.publicKey)" }
            removedKeys = (removedKeys ?? []).filter { $0 != "\(key.publicKey)" } + ["\(key.publicKey)"]
        }
        for key in new where !old.contains(key) {
            var entry: [String: String] = ["public_key": "\(key.publicKey)"]
            switch key.source {
            case .file(let path): entry["key_file"] = path
            case .keosd(let url): entry["keosd_url"] = "\(url)"
            }
            addedKeys = (addedKeys ?? []) + [entry]
        }
    }

    /// Makes the values that another YAML file has for these keys the defaults.
    package mutating func takeDefaults(for keys: [String], fromYAML bytes: [UInt8]) {
        let document: DocumentNode? = try? DocumentReader.read(bytes, file: ".yaml").root
        for key in keys {
            guard let node = document?[SharedSettings.path(key)] else { continue }
            defaults = (defaults ?? [:]).merging([key: JSONValue(node)]) { $1 }
        }
    }

    // MARK: - Loading

    func laid(over document: DocumentNode) -> DocumentNode {
        (defaults ?? [:]).sorted { $0.key < $1.key }.reduce(withKeys(document)) { result, setting in
            result.setting(
                SharedSettings.path(setting.key), to: DocumentNode(setting.value, at: .start), replacing: false)
        }
    }

    /// A section in a wrong form stays as it is, so that it gets its error.
    private func withKeys(_ document: DocumentNode) -> DocumentNode {
        guard addedKeys != nil || removedKeys != nil, let signer = document[Self.signerPath],
            case .object(let members) = signer.value, case .list(let others) = signer[["keys"]]?.value ?? .list([])
        else { return document }
        func node(_ value: DocumentNode.Value) -> DocumentNode { DocumentNode(value: value, position: signer.position) }
        let first: [DocumentNode.Member] = members.filter { Self.namesOfKey.contains($0.key) }
        let removed: [PublicKey] = (removedKeys ?? []).compactMap { try? PublicKey(text: $0) }
        var entries: [DocumentNode] = ((first.isEmpty ? [] : [node(.object(first))]) + others).filter {
            Self.publicKey(of: $0).map(removed.contains) != true
        }
        for added in addedKeys ?? [] {
            let entry: DocumentNode = DocumentNode(.object(added.mapValues(JSONValue.string)), at: signer.position)
            if !entries.map(Self.publicKey).contains(Self.publicKey(of: entry)) { entries.append(entry) }
        }
        guard case .object(let newFirst) = entries.first?.value ?? .object([]) else { return document }
        let rest: [DocumentNode.Member] = members.filter { !(Self.namesOfKey + ["keys"]).contains($0.key) }
        let section: DocumentNode = node(.object(rest + newFirst))
            .setting(["keys"], to: node(.list(Array(entries.dropFirst()))), replacing: true)
        return document.setting(Self.signerPath, to: section, replacing: true)
    }

    private static func publicKey(of entry: DocumentNode) -> PublicKey? {
        guard case .string(let text)? = entry[["public_key"]]?.value else { return nil }
        return try? PublicKey(text: text)
    }
}

extension DocumentNode {
    fileprivate init(_ json: JSONValue, at position: Position) {
        let value: Value =
            switch json {
            case .null: .null
            case .bool(let flag): .bool(flag)
            case .integer(let number): .number("\(number)")
            case .number(let number): .number("\(number)")
            case .string(let text): .string(text)
            case .array(let items): .list(items.map { DocumentNode($0, at: position) })
            case .object(let members):
                .object(
                    members.sorted { $0.key < $1.key }.map {
                        Member(key: $0.key, keyPosition: position, value: DocumentNode($0.value, at: position))
                    })
            }
        self.init(value: value, position: position)
    }
}
