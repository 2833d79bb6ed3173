// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Checks for what nodeos itself rejects: unknown options and plugins, and values that it cannot parse.

/// The rules for one `config.ini`. The other files of this folder add rules by topic.
struct NodeosConfigRules {
    let config: NodeosConfigFile
    let findings: Findings
    /// The configuration of the prodha beside this nodeos. If it is nil, ports and keys are not compared.
    let peer: Configuration?

    typealias Entry = NodeosConfigFile.Entry

    func report(
        _ entry: Entry, as severity: Diagnostic.Severity = .error, _ message: String,
        _ suggestion: String = "remove this line"
    ) {
        findings.report(severity, entry.position, entry.name, message, suggestion)
    }

    func report(_ entry: Entry, as severity: Diagnostic.Severity = .error, _ message: String, write value: String) {
        report(entry, as: severity, message, NodeosConfigFile.write(entry.name, value))
    }

    /// Reports an option that is wrong or missing, and the value that it should have. A missing one is reported at the
    /// first option of `near` that the file has, otherwise at its beginning.
    func require(
        _ name: String, _ value: String, near: [String], as severity: Diagnostic.Severity = .error, _ message: String
    ) {
        guard let entry = config.last(name) else { return add(name, value, near: near, as: severity, message) }
        report(entry, as: severity, message, write: value)
    }

    func add(
        _ name: String, _ value: String, near: [String], as severity: Diagnostic.Severity = .error, _ message: String
    ) {
        let place = near.lazy.compactMap { config.last($0)?.position }.first ?? .start
        findings.report(severity, place, name, message, NodeosConfigFile.add(name, value))
    }

    /// Nil if it is not a number, which `checkOptions` reports.
    func number(_ name: String, default fallback: Int) -> Int? { config.number(name, default: fallback) }

    func flag(_ name: String, missing: Bool = false) -> Bool { config.flag(name, missing: missing) }

    /// Whether only Spring starts with this file. Other files may be for Leap 4 or 5.
    var isForSpring: Bool {
        config.entries.contains {
            NodeosOptions.sinceSpring.contains($0.name)
                || $0.name == "signature-provider" && NodeosSignatureProvider($0.value)?.isFinalizer == true
        }
    }

    // MARK: - Options

    func checkOptions() {
        let isForSpring = isForSpring
        var first: [String: Position] = [:]
        for entry in config.entries {
            guard let kind = NodeosOptions.known[entry.name] else {
                unknown(entry, isForSpring: isForSpring)
                continue
            }
            checkValue(entry, kind)
            guard !kind.isList else { continue }
            if let earlier = first.add(entry.position, for: entry.name) {
                report(
                    entry, "\(entry.name) is already set in line \(earlier.line), and nodeos takes it only once",
                    "keep one")
            }
        }
        checkValuesOfAProducer()
    }

    private func unknown(_ entry: Entry, isForSpring: Bool) {
        let name = entry.name.shortened
        if let refused = NodeosOptions.refused[entry.name] {
            let message =
                "Spring does not start with \(name); \(refused.last.rawValue) was the last version that accepted it"
            let instead = refused.instead.map { ", and use \($0)" } ?? ""
            let isForLeap = refused.isTakenByLeap && !isForSpring
            report(
                entry, as: isForLeap ? .warning : .error, message,
                "\(isForLeap ? "for Spring, " : "")remove this line\(instead)")
        } else if let nearest = likelyWord(for: entry.name, among: NodeosOptions.known.keys.sorted()) {
            findings.error(
                entry.position, name, "nodeos does not know \(name.quoted), and does not start",
                NodeosConfigFile.write(nearest, entry.value))
        } else {
            // A later version may have it.
            findings.warn(
                entry.position, name, "Spring 1.2 does not know \(name.quoted), and a nodeos without it does not start",
                "remove this line, unless `nodeos --help` lists the option")
        }
    }

    // MARK: - Plugins

    func checkPlugins() {
        var loaded: Set<String> = []
        for entry in config["plugin"] {
            // nodeos splits at each of these, so two in a row leave a plugin without a name.
            let names = entry.value.split(omittingEmptySubsequences: false) { $0 == "," || $0 == " " || $0 == "\t" }
                .map(String.init)
            if names.contains("") {
                report(
                    entry, "nodeos finds a plugin without a name here, and does not start",
                    write: names.filter { !$0.isEmpty }.joined(separator: ","))
            }
            for name in names where !name.isEmpty { loaded.insert(checkPlugin(name, entry)) }
        }
        for (plugin, purpose) in [
            ("chain_api_plugin", "ask nodeos for its head"), ("producer_api_plugin", "pause and resume nodeos"),
        ] where !loaded.contains(plugin) {
            add(
                "plugin", "eosio::\(plugin)", near: ["plugin"],
                "eosio::\(plugin) is not loaded, and no other plugin loads it: prodha cannot \(purpose)")
        }
    }

    /// Returns the name of the plugin that was probably meant, without `eosio::`.
    private func checkPlugin(_ name: String, _ entry: Entry) -> String {
        let prefix = "eosio::"
        let bare = name.hasPrefix(prefix) ? String(name.dropFirst(prefix.count)) : name
        let isKnown = NodeosOptions.plugins.contains(bare)
        if isKnown, name != bare { return bare }
        if let last = NodeosOptions.refusedPlugins[bare] {
            let instead =
                switch bare {
                case "producer_ha_plugin": "; prodha does its work"
                case "amqp_trx_plugin": "; `amqp` in prodha's file does its work"
                default: ""
                }
            report(
                entry,
                "Spring has no plugin \(name.quoted) and does not start; \(last) was the last version that had it",
                "remove this line\(instead)")
            return bare
        }
        guard let nearest = isKnown ? bare : likelyWord(for: bare, among: NodeosOptions.plugins) else {
            report(
                entry, as: .warning, "Spring has no plugin \(name.quoted), and a nodeos without it does not start",
                "remove this line, unless your nodeos was built with it")
            return bare
        }
        report(entry, "nodeos has no plugin \(name.quoted), and does not start", write: prefix + nearest)
        return nearest
    }
}
