// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

/// A key that has different values in some configurations, each in the form of `Configuration.shown`.
public struct SettingDifference: Hashable, Sendable {
    public struct Variant: Hashable, Sendable {
        public var text: String
        /// The indices of the configurations that have it.
        public var holders: [Int]
    }

    /// Like `nodeos.p2p.peers`.
    public var key: String
    public var variants: [Variant]
    private let isGivenByAll: Bool

    /// Whether each machine may have a value of its own: its addresses, paths, disks and keys.
    public var isOfMachine: Bool {
        Self.keysOfMachine.contains(key) || key.hasPrefix("nodeos.signer.")
            // A file may have any name, but it matters whether there is one.
            || key.hasSuffix("_file") && isGivenByAll
    }

    static let keysOfMachine: Set = [
        "self", "joins", "data_dir", "api.listen", "api.host_names", "api.unix_socket", "api.unix_socket_mode",
        "nodeos.http", "nodeos.producer_http", "nodeos.data_dirs", "nodeos.disk_threshold", "nodeos.disk_reserve_gb",
        "nodeos.kept_snapshots_dir", "nodeos.p2p.node",
        "nodeos.p2p.local_listen", "nodeos.p2p.listen", "nodeos.p2p.group_listen", "nodeos.finalizer.finalizer_key",
    ]

    /// Has every key with a default. A configuration that lacks one is of a version without that key.
    private static let defaults: JSONValue = {
        var all = Configuration()
        (all.nodeos.p2p, all.nodeos.signer, all.nodeos.finalizer, all.amqp) = (.init(), .init(), .init(), .init())
        return .object(all.shown)
    }()

    /// In the order of the keys. The order of a list does not count. An object that some lack is one difference.
    /// - Parameter isExempt: whether the configuration of this index has no use for a key.
    public static func all(
        among configurations: [[String: JSONValue]], isExempt: (Int, String) -> Bool = { _, _ in false }
    )
        -> [Self]
    {
        func compare(_ objects: [(index: Int, members: [String: JSONValue])], at path: String, _ defaults: JSONValue?)
            -> [Self]
        {
            Set(objects.flatMap(\.members.keys)).sorted().flatMap { name -> [Self] in
                let (key, usual) = (path + name, defaults?.members?[name])
                let isAlwaysShown = usual != nil && usual?.members == nil
                let values = objects.map { (index: $0.index, value: $0.members[name]) }.filter {
                    !isExempt($0.index, key) && ($0.value != nil || !isAlwaysShown)
                }
                let inner = values.compactMap { index, value in value?.members.map { (index, $0) } }
                return [Self(key, values)].compactMap(\.self) + compare(inner, at: key + ".", usual)
            }
        }
        return compare(configurations.enumerated().map { ($0, $1) }, at: "", defaults)
    }

    private init?(_ key: String, _ values: [(index: Int, value: JSONValue?)]) {
        let common = values.first?.value?.items?.filter { item in
            values.allSatisfy { $0.value?.items?.contains(item) == true }
        }
        func text(_ value: JSONValue?) -> String {
            guard let value else { return "not given" }
            guard let items = value.items, let common else { return value.members == nil ? value.inline : "given" }
            let own = items.filter { !common.contains($0) }.map(\.inline).sorted()
            if common.isEmpty { return own.isEmpty ? "none" : enumeration(own) }
            return own.isEmpty ? "no further entry" : "also \(enumeration(own))"
        }
        (self.key, isGivenByAll) = (key, values.allSatisfy { $0.value != nil })
        variants = Dictionary(grouping: values) { text($0.value) }.map { Variant(text: $0, holders: $1.map(\.index)) }
            .sorted { $0.holders[0] < $1.holders[0] }
        guard variants.count > 1 else { return nil }
    }
}

extension JSONValue {
    package var members: [String: JSONValue]? { if case .object(let members) = self { members } else { nil } }
    package var items: [JSONValue]? { if case .array(let items) = self { items } else { nil } }

    /// As YAML writes it in one line.
    fileprivate var inline: String {
        if let items { return "[\(items.map(\.inline).joined(separator: ", "))]" }
        // JSON does not tell 0.0 from 0.
        if case .number(let number) = self, let whole = Int64(exactly: number) { return "\(whole)" }
        guard let members else { return plainText }
        return "{\(members.map { "\($0): \($1.inline)" }.sorted().joined(separator: ", "))}"
    }
}
