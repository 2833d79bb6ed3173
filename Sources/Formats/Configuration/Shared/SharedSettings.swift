// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import FoundationEssentials
import Vocabulary

/// The keys that `prodha config` sets for all peers. The group's values are laid under a peer's file, and the result is
/// read as one file, so every default and rule applies as it does in `prodha validate`.
public enum SharedSettings {
    /// Like `amqp.queue_size`, in the order of the reference.
    public static let keys: [String] = KnownKeys.all.filter(\.key.isShared).map(\.path)
    /// Unlike the other keys, the group's list wins over a file's, which is only where a peer starts. The gate combines
    /// it with the members' gates.
    public static let outsideNodesKey: String = "nodeos.p2p.peers"

    static func path(_ key: String) -> [String] { key.split(separator: ".").map(String.init) }

    /// The form in which the shared configuration keeps a value.
    public static func text(of value: JSONValue) -> String {
        String(decoding: (try? JSONEncoder.ofDocuments().encode(value)) ?? Data(), as: UTF8.self)
    }

    public static func value(in text: String) -> JSONValue? { node(text).map(JSONValue.init) }

    static func node(_ text: String) -> DocumentNode? { try? DocumentReader.read(Array(text.utf8), file: ".json").root }

    /// Reads a value as an operator types it: in YAML, or for a list with commas between its items.
    public static func value(of key: String, typed text: String) throws(PlainError) -> JSONValue {
        if key == outsideNodesKey, !text.hasSuffix("]") {
            return .array(text.split { $0 == "," || $0.isWhitespace }.map { .string(String($0)) })
        }
        guard !text.allSatisfy(\.isWhitespace) else { throw PlainError("the value is empty; use unset to remove one") }
        return JSONValue(try yaml(text))
    }

    /// Reads the lines of `prodha config edit`. Keys may be nested, or written with dots.
    public static func values(inYAML text: String) throws(PlainError) -> [String: JSONValue] {
        var values: [String: JSONValue] = [:]
        func collect(_ node: DocumentNode, at path: [String]) throws(PlainError) {
            if case .object(let members) = node.value {
                for member in members { try collect(member.value, at: path + [member.key]) }
            } else if path.isEmpty {
                throw PlainError("write one line for each setting, like: logging_level: 4")
            } else if node.value != .null, values.add(JSONValue(node), for: path.joined(separator: ".")) != nil {
                throw PlainError("line \(node.position.line): \(path.joined(separator: ".")) is given twice")
            }
        }
        let isEmpty: Bool = text.split(whereSeparator: \.isNewline).allSatisfy {
            $0.first { !$0.isWhitespace } ?? "#" == "#"
        }
        if !isEmpty { try collect(yaml(text), at: []) }
        return values
    }

    private static func yaml(_ text: String) throws(PlainError) -> DocumentNode {
        do { return try DocumentReader.read(Array(text.utf8), file: ".yaml").root } catch {
            throw PlainError("line \(error.position.line): \(error.message)")
        }
    }

    /// Why no peer could take this value, whatever its file has. With nil, only the key is checked.
    public static func problem(of key: String, _ value: JSONValue?) -> String? {
        guard keys.contains(key) else {
            if KnownKeys.all.contains(where: { $0.path == key }) {
                return
                    "\(key) is not a shared setting: it stays in each machine's file; prodha config show lists the others"
            }
            let nearest: String? = Nearest.candidate(to: key, among: keys).flatMap { $0.isLikely ? $0.word : nil }
            return "unknown key \(key.quoted); "
                + (nearest.map { "did you mean \($0.quoted)?" } ?? "prodha config show lists the keys")
        }
        guard let value else { return nil }
        guard value != .null, text(of: value).utf8.count <= SharedConfiguration.longestValue,
            let node = node(text(of: value))
        else { return "\(key) needs a value of at most \(SharedConfiguration.longestValue) bytes" }
        let findings: Findings = Findings(file: "")
        let empty: DocumentNode = DocumentNode(value: .null, position: .start)
        var configuration: Configuration = Configuration()
        Field(node: empty.setting(path(key), to: node, replacing: true), path: "", findings: findings)
            .read(Configuration.keys, into: &configuration)
        return findings.sorted.first { $0.severity == .error && $0.key?.hasPrefix(key) == true }?.sentence
    }

    /// The nodes of `outsideNodesKey`; nil unless the group has set them.
    public static func outsideNodes(in settings: [String: String]) -> [P2PEndpoint]? {
        settings[outsideNodesKey].flatMap(value)?.items?.compactMap { item in
            if case .string(let text) = item { try? P2PEndpoint(parsing: text) } else { nil }
        }
    }
}

extension Configuration {
    /// What the configuration was read from. It is no setting, so two configurations never differ in it.
    struct Source: Hashable, Sendable {
        var document: DocumentNode?
        var environment: [String: String] = [:]

        static func == (_: Self, _: Self) -> Bool { true }
        func hash(into _: inout Hasher) {}
    }

    /// This file with the group's values for the keys that it leaves out. Reads no file.
    /// - Throws: the first error, if the values do not fit the file.
    public func applying(_ settings: [String: String]) throws(PlainError) -> Configuration {
        let laidUnder: [String: String] = settings.filter { $0.key != SharedSettings.outsideNodesKey }
        guard !laidUnder.isEmpty, let result = read(with: laidUnder, asTaurusFile: isTaurusFile) else { return self }
        guard var combined = result.configuration else {
            throw PlainError(result.diagnostics.first { $0.severity == .error }?.sentence ?? "")
        }
        (combined.source, combined.linkToDataDirectory) = (source, linkToDataDirectory)
        // Only a peer's own reading adds the password of `amqp.password_file`.
        if let addresses = amqp?.addresses { combined.amqp?.addresses = addresses }
        return combined
    }

    /// This file as its peer runs it. A peer ignores the group's values if they do not fit, and `status` reports that.
    public func effective(with settings: [String: String]) -> Configuration { (try? applying(settings)) ?? self }

    /// What `prodha validate` would newly report of this file if the group's settings changed. The mistakes that a Taurus
    /// file may have are errors here.
    public func findings(changing old: [String: String], to new: [String: String]) -> [Diagnostic] {
        let known: [String] = read(with: old, asTaurusFile: false)?.diagnostics.map(\.sentence) ?? []
        return (read(with: new, asTaurusFile: false)?.diagnostics ?? []).filter { !known.contains($0.sentence) }
    }

    /// Each shared key as it is with this file.
    /// - Parameter running: the settings that are in force.
    public func describe(_ settings: [String: String], running: Configuration) -> [SettingsDocument.Setting] {
        let combined: Configuration? = try? applying(settings)
        let written: Configuration = combined ?? self
        let shown: [JSONValue] = [written, running.reloaded(from: written)].map { .object($0.shown) }
        return SharedSettings.keys.compactMap { key in
            let path: [String] = SharedSettings.path(key)
            let ofGroup: JSONValue? = settings[key].flatMap(SharedSettings.value)
            let values: [JSONValue] = shown.map { all in path.reduce(all) { $0.members?[$1] ?? .null } }
            guard source.document?[path.dropLast()] != nil else {
                return ofGroup.map { .init(key: key, value: $0, source: .group, groupValue: $0, needsRestart: false) }
            }
            if key == SharedSettings.outsideNodesKey, let ofGroup {
                return .init(key: key, value: ofGroup, source: .group, groupValue: ofGroup, needsRestart: false)
            }
            let isOfGroup: Bool = ofGroup != nil && combined != nil
            return .init(
                key: key, value: values[0],
                source: source.document?[path] != nil ? .file : isOfGroup ? .group : .builtIn,
                groupValue: ofGroup, needsRestart: values[0] != values[1])
        }
    }

    /// A key of a section that the file lacks, such as `amqp` on a witness, is left out. So is one that only a later
    /// version shares.
    func read(with settings: [String: String], asTaurusFile: Bool) -> LoadResult? {
        guard var document = source.document else { return nil }
        for key in SharedSettings.keys {
            let path: [String] = SharedSettings.path(key)
            guard let value = settings[key].flatMap(SharedSettings.node), document[path.dropLast()] != nil else {
                continue
            }
            document = document.setting(path, to: value, replacing: key == SharedSettings.outsideNodesKey)
        }
        let findings: Findings = Findings(file: file)
        findings.isTaurusFile = asTaurusFile
        findings.keysOfGroup = Set(settings.keys.filter { source.document?[SharedSettings.path($0)] == nil })
        return ConfigurationLoader.load(
            document, findings: findings, overrides: .init(selfID: selfID, dataDirectory: dataDirectory),
            environment: source.environment)
    }
}

extension Diagnostic {
    /// Without the place and the severity, for a value that is in no file.
    public var sentence: String { String(textWithoutPlace.trimmingPrefix("\(severity.rawValue): ")) }
}

extension JSONValue {
    init(_ node: DocumentNode) {
        self =
            switch node.value {
            case .null: .null
            case .bool(let flag): .bool(flag)
            case .number(let literal):
                Int64(literal).map(Self.integer) ?? Double(literal).flatMap { $0.isFinite ? .number($0) : nil }
                    ?? .string(literal)
            case .string(let text): .string(text)
            case .list(let items): .array(items.map(Self.init))
            case .object(let members): .object(Dictionary(members.map { ($0.key, Self($0.value)) }) { $1 })
            }
    }
}
