// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import Vocabulary

/// The console's commands with their options and arguments, for completion and abbreviations.
struct Grammar: Sendable {
    /// The type of a value, which decides what completion offers.
    enum Value: Hashable, Sendable {
        /// A peer of the region on which the command acts.
        case peer
        case anyPeer, region, site, api, file
        /// An entry of the log.
        case index
        /// A command of this grammar.
        case command
        case words([String])
        case text
    }

    struct Option: Hashable, Sendable {
        /// The names include their hyphens.
        var names: [String]
        var help: String
        /// Nil for a flag.
        var value: Value?
    }

    struct Argument: Hashable, Sendable {
        var name: String
        var help: String
        var value: Value
        var isRepeating = false
    }

    struct Command: Hashable, Sendable {
        var name: String
        var help: String
        var options: [Option] = []
        var arguments: [Argument] = []
        var subcommands: [Command] = []
    }

    /// The subcommands of `prodha`, followed by the built-in commands.
    var commands: [Command]
    /// The subcommands of `prodha` that a session cannot run.
    var namesForShell: [String] = []

    /// The other programs that remedies name.
    private static let programs: Set = [
        "systemctl", "journalctl", "timedatectl", "cleos", "nodeos", "keosd", "curl", "ssh", "chmod", "chown", "tar",
    ]
    static let wayToShell = "^Z suspends this session, and fg returns to it"

    /// The words after what a pasted command begins with: `prodha`, `sudo prodha`, or the `$` of the manual's examples.
    static func withoutProgram(_ words: [String]) -> ArraySlice<String> {
        words.drop { ["$", "sudo"].contains($0) }.trimmingPrefix(["prodha"])
    }

    /// The command with which these words begin, and its arguments.
    func command(in words: [String]) throws(CommandError) -> (command: Command, arguments: [String]) {
        let words = Array(Self.withoutProgram(words))
        if words.count > 2, words[0] == "on", words[1].hasSuffix(":") || words[1].hasSuffix(",") {
            let host = printable(String(words[1].dropLast()), limit: 80)
            throw CommandError(.usage, cause: .needsShell, "this is for the machine \(host): do it in a shell there")
        }
        let first = words.first.flatMap { ["?", "-h", "--help"].contains($0) ? nil : $0 } ?? "help"
        return (try command(first), Array(words.dropFirst()))
    }

    /// Finds a command by its name or a unique prefix.
    func command(_ word: String) throws(CommandError) -> Command {
        if let exact = commands.first(where: { $0.name == word }) { return exact }
        if namesForShell.contains(word) || Self.programs.contains(word) {
            throw .needsShell(Self.programs.contains(word) ? word : "prodha \(word)")
        }
        let found = commands.filter { !word.isEmpty && $0.name.hasPrefix(word) }
        if found.isEmpty {
            throw .unknownCommand(
                word, among: commands.map(\.name) + namesForShell,
                otherwise: "help lists all, and other programs need a shell")
        }
        guard found.count == 1, let only = found.first else {
            throw .ambiguous(word, candidates: found.map(\.name))
        }
        return only
    }
}

extension Grammar.Command {
    /// Expands abbreviated long options.
    func expanded(_ words: [String]) throws(CommandError) -> [String] {
        let longNames = options.flatMap(\.names).filter { $0.hasPrefix("--") }
        var result = words
        for (index, word) in words.prefix(while: { $0 != "--" }).enumerated() where word.hasPrefix("--") {
            let name = String(word.prefix { $0 != "=" })
            let found = longNames.filter { $0.hasPrefix(name) }
            // The command itself rejects an unknown option.
            if found.isEmpty || found.contains(name) { continue }
            if found.count > 1 { throw .ambiguous(name, candidates: found) }
            result[index] = found[0] + word.dropFirst(name.count)
        }
        return result
    }

    func option(_ name: String) -> Grammar.Option? { options.first { $0.names.contains(name) } }
}

extension CommandError {
    static func needsShell(_ program: String) -> Self {
        Self(
            .usage, cause: .needsShell,
            "\(program) needs a shell on the machine that it is meant for; \(Grammar.wayToShell)")
    }

    fileprivate static func ambiguous(_ word: String, candidates: [String]) -> Self {
        .usage("\(printable(word, limit: 60)) can be \(candidates.joined(separator: ", "))")
    }
}
