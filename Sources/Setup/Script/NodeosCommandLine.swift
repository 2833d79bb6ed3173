// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Configuration
import Operations

/// The options on nodeos's command line, read as boost::program_options reads them. They override those of the
/// `config.ini`, so the ones that a file can have move into it.
struct NodeosCommandLine: Hashable, Sendable {
    struct Option: Hashable, Sendable {
        var name: String
        var value: String
    }

    /// The script, or the option of `prodha setup`.
    let source: String
    private(set) var moved: [Option] = []
    /// The names of the options that stay on the command line.
    private(set) var staying: [String] = []
    /// The script passes its own arguments on to nodeos.
    private(set) var passesArguments = false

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
    private static let ownNames = ownFlags.union([
        "config", "config-dir", "data-dir", "genesis-json", "genesis-timestamp", "logconf", "snapshot",
        "terminate-at-block", "truncate-at-block",
    ])
    /// The command line's values of these lists replace the file's. Those of all other lists add to them.
    private static let replacingLists: Set = [
        "allowed-connection", "http-category-address", "p2p-listen-endpoint", "p2p-server-address",
    ]

    /// The arguments alone, as a shell would split them.
    init(arguments: String) throws(CommandError) {
        let script = StartScript(arguments)
        guard script.commands.count(where: { $0.contains { $0.text.hasPrefix("--") } }) <= 1 else {
            throw .badConfiguration(
                "--nodeos-arguments: this is more than one command; put values with ; & | ( or ) in single quotes")
        }
        try self.init(script.nodeosCalls.first ?? script.commands.first ?? [], source: "--nodeos-arguments")
    }

    init(script: String, file: String) throws(CommandError) {
        var calls: [Self] = []
        let script = StartScript(script)
        guard !script.isolatesNodeos else {
            throw .badConfiguration(
                "\(file): nodeos runs in a container with a network of its own, where prodha cannot reach it and its "
                    + "addresses mean something else; start it with --network host")
        }
        for words in script.nodeosCalls { calls.append(try Self(words, source: file)) }
        guard let first = calls.first else { throw Self.unclear(file, "it has no command that starts nodeos") }
        guard calls.allSatisfy({ $0.moved == first.moved }) else {
            throw Self.unclear(file, "it starts nodeos in several ways")
        }
        self = first
    }

    private init(_ words: [StartScript.Word], source: String) throws(CommandError) {
        self.source = source
        var rest = words[...]
        while let word = rest.popFirst() {
            if ["$@", "$*"].contains(word.text) {
                passesArguments = true
                continue
            }
            let (name, attached) = try option(word, rest: &rest)
            var values = attached.map { [StartScript.Word(text: $0, isKnown: word.isKnown)] } ?? []
            let takesSeveral = NodeosOptions.known[name]?.isList == true
            while let next = rest.first, values.isEmpty || takesSeveral,
                Self.isValue(next, isFirst: values.isEmpty, of: name)
            {
                values.append(rest.removeFirst())
            }
            try take(name, values.isEmpty ? [StartScript.Word(text: "true")] : values)
        }
    }

    private static func isValue(_ word: StartScript.Word, isFirst: Bool, of name: String) -> Bool {
        guard !["$@", "$*"].contains(word.text) else { return false }
        // A variable after a complete option may hold further options.
        let needsValue = isFirst && NodeosOptions.known[name] != .flag && !ownFlags.contains(name)
        guard word.isKnown || needsValue else { return false }
        return !word.text.hasPrefix("-") || Int(word.text) != nil
    }

    /// The full name of the option that `word` begins, and the value that is attached to it.
    private func option(
        _ word: StartScript.Word, rest: inout ArraySlice<StartScript.Word>
    ) throws(CommandError) -> (name: String, value: String?) {
        if word.text.hasPrefix("--") {
            let given = String(word.text.dropFirst(2).prefix { $0 != "=" })
            guard !given.contains("$") else { throw Self.unclear(source, "the name of an option is in a variable") }
            let value = word.text.contains("=") ? String(word.text.dropFirst(given.count + 3)) : nil
            let longer = Self.ownNames.union(NodeosOptions.known.keys).filter { $0.hasPrefix(given) }
            return (longer.count == 1 ? longer.first ?? given : given, value)
        }
        guard word.text.hasPrefix("-"), let name = word.text.dropFirst().first.flatMap({ Self.shortNames[$0] }) else {
            let shown = printable(Scrubber().scrubbed(word.text), limit: 60)
            throw Self.unclear(source, "\(shown) stands where an option of nodeos is expected")
        }
        let tail = String(word.text.dropFirst(2))
        guard NodeosOptions.known[name] == .flag, !tail.isEmpty else { return (name, tail.isEmpty ? nil : tail) }
        // `-ep eosio` is `-e -p eosio`.
        rest.insert(StartScript.Word(text: "-\(tail)", isKnown: word.isKnown), at: rest.startIndex)
        return (name, nil)
    }

    private mutating func take(_ name: String, _ values: [StartScript.Word]) throws(CommandError) {
        // In a file, `#` would begin a comment.
        let fitsIntoAFile = values.allSatisfy { $0.isKnown && !$0.text.contains { $0 == "#" || $0.isNewline } }
        if !fitsIntoAFile, Self.concernsTheGates(name) {
            throw Self.unclear(source, "the value of --\(name) is not plain text")
        }
        // A path may differ from machine to machine.
        let isOfAFile =
            NodeosOptions.isOption(name) && !Self.ownNames.contains(name) && NodeosOptions.known[name] != .path
        if isOfAFile, fitsIntoAFile {
            let texts = values.map(\.text)
            moved += (NodeosOptions.known[name] == .jsonList ? Self.asJSON(texts) : texts).map {
                Option(name: name, value: $0)
            }
        } else {
            staying.append(name)
        }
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

    private static func concernsTheGates(_ name: String) -> Bool {
        [
            "allowed-connection", "enable-stale", "http-alias", "http-category", "http-server", "keosd-", "max-clients",
            "p2p-", "pause-", "peer-key", "peer-private", "plugin", "producer-name", "prometheus-",
            "signature-provider",
            "state-history-endpoint", "unix-socket",
        ].contains(where: name.hasPrefix)
    }

    private static func unclear(_ source: String, _ reason: String) -> CommandError {
        .badConfiguration(
            "\(source): \(reason); give --nodeos-arguments the arguments as `ps -o args= -C nodeos` shows them")
    }

    /// Moves the options into the file, and says which must be removed from the command line.
    func merge(into ini: inout EditedINI) {
        let place = SourcePlace(file: source)
        let names = Set(moved.map(\.name))
        let overridden = ini.options.entries.filter {
            names.contains($0.name)
                && (NodeosOptions.known[$0.name]?.isList != true || Self.replacingLists.contains($0.name))
        }
        for entry in overridden { ini.note(at: entry, "--\(entry.name) on the command line overrides this line") }
        ini.remove(overridden)
        if !moved.isEmpty {
            ini.addComment("# From nodeos's command line:")
            for option in moved { ini.add(option.name, option.value, from: place) }
            ini.note(at: place, "remove \(Self.list(names)) from nodeos's command line: the new files take their place")
        }
        if !staying.isEmpty { ini.note(at: place, "keep \(Self.list(Set(staying))) on nodeos's command line") }
        if passesArguments {
            ini.note(at: place, "the script passes its own arguments to nodeos, and setup cannot see those")
        }
    }

    private static func list(_ names: Set<String>) -> String {
        names.sorted().map { "--\(Scrubber().scrubbed($0))" }.joined(separator: ", ")
    }
}
