// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Vocabulary

/// The options on nodeos's command line, read as boost::program_options reads them. They override those of the
/// `config.ini`, so the ones that a file can have move into it.
struct NodeosCommandLine: Sendable, Codable {
    private(set) var options: [NodeosOption] = []
    /// Words that are neither an option nor a value. nodeos does not start with them.
    private(set) var strays: [String] = []

    var moved: [NodeosOption] { options.filter(Self.fitsIntoFile) }
    var staying: [NodeosOption] { options.filter { !Self.fitsIntoFile($0) } }

    private static let shortNames: [Character: String] = [
        "c": "config", "d": "data-dir", "e": "enable-stale-production", "l": "logconf", "p": "producer-name",
        "x": "pause-on-startup",
    ]
    /// Options that only a command line can have, without and with a value.
    private static let ownFlags: Set = [
        "delete-all-blocks", "delete-state-history", "disable-replay-opts", "force-all-checks",
        "hard-replay-blockchain",
        "replay-blockchain",
    ]
    static let ownNames = ownFlags.union([
        "config", "config-dir", "data-dir", "genesis-json", "genesis-timestamp", "logconf", "snapshot",
        "terminate-at-block", "truncate-at-block",
    ])
    private static let allNames = ownNames.union(NodeosOptions.known.keys)
    /// The command line's values of these lists replace the file's. Those of all other lists add to them.
    private static let replacingLists: Set = [
        "allowed-connection", "http-category-address", "p2p-listen-endpoint", "p2p-server-address",
    ]

    /// Options for a single start, with what they do at a restart.
    private static let hazards = [
        "delete-all-blocks": "deletes the chain at every start",
        "snapshot": "does not start again while it has a state",
        "replay-blockchain": "replays the whole chain at every start",
        "hard-replay-blockchain": "replays the whole chain at every start",
        "terminate-at-block": "ends at that block, also after a restart",
        "max-irreversible-block-age": "may never produce again after a standstill",
    ]

    /// Those of them that only a command line has.
    static let singleStartNames = ownNames.intersection(hazards.keys)

    /// - Parameter arguments: without the program.
    init(_ arguments: some Sequence<String>) {
        var rest: ArraySlice<String> = Array(arguments)[...]
        while let word = rest.popFirst() {
            guard let (name, attached) = Self.option(word, rest: &rest) else {
                if !word.isEmpty { strays.append(word) }
                continue
            }
            let kind: NodeosOptions.Kind? = NodeosOptions.known[name]
            var values: [String] = attached.map { [$0] } ?? []
            while let next = rest.first, values.isEmpty || kind?.isList == true,
                !next.hasPrefix("-") || Int(next) != nil,
                !next.isEmpty || values.isEmpty && kind != .flag && !Self.ownFlags.contains(name)
            {
                values.append(rest.removeFirst())
            }
            let texts: [String] = values.isEmpty ? ["true"] : kind == .jsonList ? Self.asJSON(values) : values
            options += texts.map { NodeosOption(name: name, value: $0) }
        }
    }

    /// The full name of the option that `word` begins, and the value that is attached to it.
    private static func option(_ word: String, rest: inout ArraySlice<String>) -> (name: String, value: String?)? {
        if word.hasPrefix("--"), case let given = String(word.dropFirst(2).prefix { $0 != "=" }) {
            let value = word.contains("=") ? String(word.dropFirst(given.count + 3)) : nil
            let longer = allNames.contains(given) ? [] : allNames.filter { $0.hasPrefix(given) }
            return (longer.count == 1 ? longer.first ?? given : given, value)
        }
        guard word.hasPrefix("-"), let name = word.dropFirst().first.flatMap({ shortNames[$0] }) else { return nil }
        let tail = String(word.dropFirst(2))
        guard NodeosOptions.known[name] == .flag, !tail.isEmpty else { return (name, tail.isEmpty ? nil : tail) }
        // `-ep eosio` is `-e -p eosio`.
        rest.insert("-\(tail)", at: rest.startIndex)
        return (name, nil)
    }

    /// `ps` shows the keys of `peer-key` and `peer-private-key` in their JSON, whose quotes a shell's reading removes.
    private static func asJSON(_ words: [String]) -> [String] {
        func keys(_ text: some StringProtocol) -> [String] {
            String(text).split { "[\", ".contains($0) }.map { "\"\($0)\"" }
        }
        let text = words.joined(separator: " ")
        guard text.hasPrefix("[") else { return keys(text) }
        return text.split(separator: "]").map { "[\(keys($0).joined(separator: ","))]" }
    }

    /// A path may differ from machine to machine, and `#` would begin a comment.
    private static func fitsIntoFile(_ option: NodeosOption) -> Bool {
        NodeosOptions.isOption(option.name) && !ownNames.contains(option.name)
            && NodeosOptions.known[option.name] != .path && !option.value.contains { $0 == "#" || $0.isNewline }
    }

    private static func overridesFile(_ name: String) -> Bool {
        NodeosOptions.known[name]?.isList != true || replacingLists.contains(name)
    }

    func value(of name: String) -> String? { options.last { $0.name == name }?.value }

    /// For a further start. A key must not be shown, and setup has moved it into the new files.
    func words(without excluded: [NodeosOption]) -> ShellCommand {
        let dropped: [String] = Array(Self.hazards.keys) + ["signature-provider", "private-key", "peer-private-key"]
        return options.filter { !excluded.contains($0) && !dropped.contains($0.name) }.reduce("") { words, option in
            let isSwitch: Bool =
                Self.ownFlags.contains(option.name)
                || NodeosOptions.known[option.name] == .flag && option.value == "true"
            return "\(words) --\(isSwitch ? option.name : "\(option.name)=\(option.value)")"
        }
    }

    /// Moves the options into the file, and says which must be removed from the command line.
    func merge(into ini: inout EditedINI) {
        let (names, place): (Set<String>, SourcePlace) = (Set(moved.map(\.name)), ini.placeOfCommandLine)
        let overridden = ini.options.entries.filter { names.contains($0.name) && Self.overridesFile($0.name) }
        for entry in overridden { ini.note(at: entry, "--\(entry.name) on the command line overrides this line") }
        ini.remove(overridden)
        if !moved.isEmpty {
            ini.addComment("# From nodeos's command line:")
            for option in moved { ini.add(option.name, option.value, from: place) }
            ini.note(at: place, "remove \(Self.list(moved)) from nodeos's command line: the new files take their place")
        }
        for option in staying {
            guard let harm = Self.hazards[option.name] else { continue }
            ini.warn(at: place, "with --\(option.name), nodeos \(harm); remove it before you restart nodeos")
        }
        let kept: [NodeosOption] = staying.filter { Self.hazards[$0.name] == nil }
        if !kept.isEmpty { ini.note(at: place, "keep \(Self.list(kept)) on nodeos's command line") }
    }

    /// The options with which nodeos would sign or publish past the gates.
    func bypasses(of settings: NodeosSettings) -> [NodeosOption] {
        options.filter { option in
            switch option.name {
            case "signature-provider":
                guard let gate = settings.signer?.listen else { return false }
                return ProviderLines("\(option.name) = \(option.value)").url(ofGate: gate) == nil
                    && NodeosSignatureProvider(option.value)?.isFinalizer != true
            case "p2p-peer-address", "p2p-listen-endpoint", "p2p-auto-bp-peer":
                let own = [settings.p2p?.node, settings.p2p?.localListen].compactMap { $0?.description }
                return settings.p2p != nil && !own.contains(option.value)
            default: return false
            }
        }
    }

    /// The options that nodeos must lose before it is restarted with this file: those, any that would override a line of the
    /// file with another value, and the one that would delete the chain.
    func conflicts(with file: String, _ settings: NodeosSettings) -> [NodeosOption] {
        let written: NodeosConfigFile = .options(in: file)
        let overriding: [NodeosOption] = moved.filter { option in
            Self.overridesFile(option.name) && !written[option.name].isEmpty
                && !written[option.name].contains { $0.verbatim == option.value }
        }
        return bypasses(of: settings) + overriding + options.filter { $0.name == "delete-all-blocks" }
    }

    static func list(_ options: [NodeosOption]) -> String {
        Set(options.map(\.name)).sorted().map { "--\(Scrubber().scrubbed($0))" }.joined(separator: ", ")
    }
}

extension EditedINI {
    fileprivate var placeOfCommandLine: SourcePlace { SourcePlace(file: "the command line of \(file)") }
}
