// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Describes a key for the manual and for messages about unknown keys.
struct KnownKey: Sendable {
    /// What holds if a file leaves the key out.
    enum Absence: Sendable {
        /// - Parameter with: the setting that demands the key, or nil if it is always required.
        case required(with: String?)
        case value(String)
        /// A default that the manual describes in words.
        case described(String)
    }

    let name: String
    let isTaurus: Bool
    let isReloaded: Bool
    let isShared: Bool
    /// The kind of value, with its bounds.
    let type: String
    let absence: Absence
    let help: String
    let isList: Bool
    /// The keys of its object, or of each object in its list.
    let members: [KnownKey]
    var isObject: Bool { !members.isEmpty }
}

/// The keys of one kind of object.
struct KnownKeys: Sendable {
    /// The keys of EOSIO-Taurus come first.
    private let keys: [KnownKey]

    init(_ keys: [KnownKey]) { self.keys = keys.filter(\.isTaurus) + keys.filter { !$0.isTaurus } }

    var names: [String] { keys.map(\.name) }

    static let root = KnownKeys(Configuration.keys.map(\.known))

    /// Keys that a machine's file may still have, by path, each with what holds in its place. They are ignored with a warning.
    static let retired: [String: String] = [
        "nodeos.production_test": "a spare nodeos is always tested"
    ]

    /// All objects with their paths, to recognize a known key in the wrong object.
    static let objects = [("", root)] + root.inner(below: "")

    /// The path of every key but those of objects, such as `peers[].address`.
    static let all: [(path: String, key: KnownKey)] = objects.flatMap { place, keys in
        keys.keys.filter { $0.isList || !$0.isObject }.map {
            (place.isEmpty ? $0.name : "\(place).\($0.name)", $0)
        }
    }

    private func inner(below path: String) -> [(path: String, keys: KnownKeys)] {
        keys.filter(\.isObject).flatMap { key in
            let inside = path + key.name + (key.isList ? "[]" : "")
            let members = KnownKeys(key.members)
            return [(inside, members)] + members.inner(below: "\(inside).")
        }
    }

    /// Whether an unknown key can be ignored as a note. EOSIO-Taurus ignores all unknown keys. prodha does so only in
    /// objects that Taurus also has, and only if the key looks neither misspelled nor misplaced.
    /// - Parameter present: the known keys that the object already has, which a misspelling cannot mean.
    func isNote(_ member: DocumentNode.Member, beside present: Set<String>) -> Bool {
        guard keys.contains(where: \.isTaurus) else { return false }
        let isPlain =
            switch member.value.value {
            case .null, .bool, .number, .string: true
            case .list, .object: false
            }
        let objects = Self.root.keys.filter(\.isObject).map(\.name)
        let candidates = names.filter { !present.contains($0) && !(isPlain && objects.contains($0)) }
        if Nearest.candidate(to: member.key, among: candidates)?.isLikely == true { return false }
        // `name` or `node` may well be a note; `token_file` is not.
        let isElsewhere = Self.objects.contains { $0.1.keys.contains { !$0.isTaurus && $0.name == member.key } }
        return !isElsewhere || isPlain && !member.key.contains("_")
    }

    /// What to do about a key that is not known here.
    func suggestion(for unknown: String) -> String? {
        guard let nearest = Nearest.candidate(to: unknown, among: names) else { return nil }
        if nearest.isLikely { return "did you mean \(nearest.word.quoted)?" }
        let elsewhere = Self.objects.filter { $0.1.names.contains(unknown) }.map {
            $0.0.isEmpty ? "the top level" : $0.0
        }
        let nearestText = "the nearest known key is \(nearest.word.quoted)"
        return elsewhere.isEmpty ? nearestText : "it belongs in \(elsewhere.joined(separator: " or ")); \(nearestText)"
    }

    /// Whether a document has none of prodha's own keys: an EOSIO-Taurus file, which must run unchanged.
    static func isTaurusFile(_ document: DocumentNode) -> Bool {
        guard case .object(let members) = document.value else { return false }
        return members.allSatisfy { member in
            guard let key = root.keys.first(where: { $0.name == member.key }) else { return true }
            guard key.isTaurus, case .list(let items) = member.value.value else { return key.isTaurus }
            let own = key.members.filter { !$0.isTaurus }.map(\.name)
            return !items.contains {
                if case .object(let fields) = $0.value { fields.contains { own.contains($0.key) } } else { false }
            }
        }
    }
}
