// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Vocabulary

/// The options on nodeos's command line, read as boost::program_options reads them. They override those of the
/// `config.ini`, so the ones that a file can have move into it.
package struct NodeosCommandLine: Sendable {
    struct Option: Sendable {
        var name: String
        var value: String
        var isKnown = true
        var place: SourcePlace
    }

    private(set) var moved: [Option] = []
    /// The options that stay on the command line, in any of its forms.
    private(set) var staying: [Option] = []
    var options: [Option] { moved + staying }
    /// The names of the options that are not the same in all forms.
    private var varying: Set<String> = []
    /// The names of the options that all forms have.
    private var constant: Set<String> = []
    /// Where the script passes its own arguments on to nodeos.
    private var passedArguments: SourcePlace?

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

    /// - Parameter forms: the arguments, once for each way in which the script may start nodeos.
    init(forms: [[ScriptWord]]) throws(SetupNote) {
        var all: [[Option]] = []
        for words in forms { all.append(try read(words)) }
        for (name, options) in Array(all.joined()).grouped(by: \.name) {
            let values = Set(all.map { $0.filter { $0.name == name }.map(\.value) })
            if values.count > 1 { varying.insert(name) }
            if !values.contains([]) { constant.insert(name) }
            // In a file, `#` would begin a comment.
            let unfit = options.first { !$0.isKnown || $0.value.contains { $0 == "#" || $0.isNewline } }
            if Self.concernsTheGates(name), let unfit {
                let shown = name.contains("key") || name == "signature-provider" ? "" : ", \(Self.shown(unfit.value))"
                throw Self.unclear(unfit.place, "setup needs the value of --\(name), which is not plain text\(shown)")
            }
            if Self.concernsTheGates(name), values.count > 1 {
                throw Self.unclear(
                    options[0].place, "setup needs --\(name), which depends on a condition of the script")
            }
            // A path may differ from machine to machine.
            let isOfAFile =
                NodeosOptions.isOption(name) && !Self.ownNames.contains(name) && NodeosOptions.known[name] != .path
            if isOfAFile, unfit == nil, values.count == 1 {
                moved += all[0].filter { $0.name == name }
            } else {
                staying += options
            }
        }
    }

    private mutating func read(_ words: [ScriptWord]) throws(SetupNote) -> [Option] {
        var (rest, options) = (words[...], [Option]())
        while let word = rest.popFirst() {
            if word.isScriptArgument { passedArguments = word.place }
            guard !word.isScriptArgument, !word.text.isEmpty else { continue }
            let (name, attached) = try Self.option(word, rest: &rest)
            var values = attached.map { [word.with(text: $0)] } ?? []
            let takesSeveral = NodeosOptions.known[name]?.isList == true
            while let next = rest.first, values.isEmpty || takesSeveral,
                Self.isValue(next, isFirst: values.isEmpty, of: name)
            {
                values.append(rest.removeFirst())
            }
            let kind = NodeosOptions.known[name]
            if values.isEmpty, kind != nil, kind != .flag, Self.concernsTheGates(name) {
                throw Self.unclear(word.place, "setup needs the value of --\(name), which may be missing")
            }
            let texts = values.isEmpty ? ["true"] : values.map(\.text)
            options += (kind == .jsonList ? Self.asJSON(texts) : texts).map {
                Option(name: name, value: $0, isKnown: values.allSatisfy(\.isKnown), place: word.place)
            }
        }
        return options
    }

    private static func isValue(_ word: ScriptWord, isFirst: Bool, of name: String) -> Bool {
        // A variable after a complete option may hold further options.
        let needsValue = isFirst && NodeosOptions.known[name] != .flag && !ownFlags.contains(name)
        guard needsValue || word.isKnown && !word.text.isEmpty else { return false }
        return !word.text.hasPrefix("-") || Int(word.text) != nil
    }

    /// The full name of the option that `word` begins, and the value that is attached to it.
    private static func option(_ word: ScriptWord, rest: inout ArraySlice<ScriptWord>) throws(SetupNote) -> (
        name: String, value: String?
    ) {
        if word.text.hasPrefix("--"), case let given = String(word.text.dropFirst(2).prefix { $0 != "=" }),
            !given.contains("$")
        {
            let value = word.text.contains("=") ? String(word.text.dropFirst(given.count + 3)) : nil
            let longer = allNames.contains(given) ? [] : allNames.filter { $0.hasPrefix(given) }
            return (longer.count == 1 ? longer.first ?? given : given, value)
        }
        guard word.text.hasPrefix("-"), let name = word.text.dropFirst().first.flatMap({ shortNames[$0] }) else {
            let problem =
                word.isKnown
                ? "stands where an option of nodeos is expected" : "is unknown, and may give nodeos peers or keys"
            throw unclear(word.place, "\(shown(word.text)) \(problem)")
        }
        let tail = String(word.text.dropFirst(2))
        guard NodeosOptions.known[name] == .flag, !tail.isEmpty else { return (name, tail.isEmpty ? nil : tail) }
        // `-ep eosio` is `-e -p eosio`.
        rest.insert(word.with(text: "-\(tail)"), at: rest.startIndex)
        return (name, nil)
    }

    private static let allNames = ownNames.union(NodeosOptions.known.keys)

    private static func shown(_ text: String) -> String { printable(Scrubber().scrubbed(text), limit: 60) }

    /// The value of an option that stays, or `missing` without the option. Nil if it is not known.
    func value(of name: String, missing: String? = nil) -> String? {
        guard let option = staying.last(where: { $0.name == name }) else { return missing }
        return option.isKnown && !varying.contains(name) ? option.value : nil
    }

    /// The file that nodeos reads, which may be relative to its working directory. Nil if it is not known.
    func configFile(home: String?) -> String? {
        guard let name = value(of: "config", missing: "config.ini") else { return nil }
        let usual = home.map { "\($0)/.local/share/eosio/nodeos/config" }
        return name.hasPrefix("/") ? name : value(of: "config-dir", missing: usual).map { "\($0)/\(name)" }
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
            "allowed-connection", "enable-stale", "http-category", "http-server", "keosd-", "max-clients",
            "p2p-auto-bp",
            "p2p-bp-gossip", "p2p-listen", "p2p-max-nodes", "p2p-peer", "p2p-server", "pause-", "peer-key",
            "peer-private",
            "plugin", "private-key", "producer-name", "prometheus-", "signature-provider", "state-history-endpoint",
            "unix-socket",
        ].contains(where: name.hasPrefix)
    }

    static func unclear(_ place: SourcePlace, _ reason: String) -> SetupNote {
        SetupNote(
            .error, at: place, "\(reason); give --nodeos-arguments the arguments as `ps -o args= -C nodeos` shows them")
    }

    /// Moves the options into the file, and says which must be removed from the command line.
    func merge(into ini: inout EditedINI) {
        let names = Set(moved.map(\.name))
        let overridden = ini.options.entries.filter {
            names.contains($0.name)
                && (NodeosOptions.known[$0.name]?.isList != true || Self.replacingLists.contains($0.name))
        }
        for entry in overridden { ini.note(at: entry, "--\(entry.name) on the command line overrides this line") }
        ini.remove(overridden)
        if let first = moved.first {
            ini.addComment("# From nodeos's command line:")
            for option in moved { ini.add(option.name, option.value, from: option.place) }
            ini.note(
                at: first.place, "remove \(Self.list(moved)) from nodeos's command line: the new files take their place"
            )
        }
        var kept: [Option] = []
        for option in staying {
            guard constant.contains(option.name), let harm = Self.hazards[option.name] else {
                kept.append(option)
                continue
            }
            ini.warn(at: option.place, "with --\(option.name), nodeos \(harm); remove it before you restart nodeos")
        }
        if let first = kept.first { ini.note(at: first.place, "keep \(Self.list(kept)) on nodeos's command line") }
        if let passedArguments {
            ini.note(at: passedArguments, "the script passes its own arguments to nodeos, and setup cannot see those")
        }
    }

    static func list(_ options: [Option]) -> String {
        Set(options.map(\.name)).sorted().map { "--\(Scrubber().scrubbed($0))" }.joined(separator: ", ")
    }
}
