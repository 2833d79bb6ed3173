// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import FoundationEssentials

/// Parses and describes the subcommands of `prodha` for a session.
struct CommandTable: Sendable {
    enum Parsed {
        /// `words` is the complete command line, without `prodha`.
        case command(any SessionCommand, words: [String])
        case help(String)
    }

    let root: any (ParsableCommand & SendableMetatype).Type

    /// The commands without their options and arguments.
    var names: [Grammar.Command] {
        root.configuration.subcommands.filter { $0 is any SessionCommand.Type }
            .map { Grammar.Command(name: $0.configuration.commandName ?? "", help: $0.configuration.abstract) }
    }

    /// The commands that a session cannot run.
    var namesForShell: [String] {
        root.configuration.subcommands.filter { !($0 is any SessionCommand.Type) }.compactMap {
            $0.configuration.commandName
        }
    }

    func parse(_ words: [String]) throws(CommandError) -> Parsed {
        let parsed = try parseAny(words)
        if case .command(let command, _) = parsed, command.needsShell {
            throw .needsShell("prodha \(words[0])").followed(by: "From here, name the peer, as in: \(words[0]) 2")
        }
        return parsed
    }

    private func parseAny(_ words: [String]) throws(CommandError) -> Parsed {
        if let mistake = root.unknownCommand(in: words) { throw mistake }
        do {
            var parsed = try root.parseAsRoot(words)
            if let command = parsed as? any SessionCommand { return .command(command, words: words) }
            // The parser's own commands throw a help text when they run.
            if !root.configuration.subcommands.contains(where: { $0 == type(of: parsed) }) { try parsed.run() }
        } catch {
            let code = root.exitCode(for: error)
            if code == .success { return .help(root.fullMessage(for: error)) }
            throw CommandError(root.message(for: error), cause: .reported("usage"), exitCode: code.rawValue)
        }
        throw .usage("\(words.first ?? "") cannot be used in a session")
    }

    /// The JSON of `--experimental-dump-help`, which describes all commands.
    private struct Dump: Decodable {
        struct Command: Decodable {
            var commandName: String
            var abstract: String?
            var arguments: [Argument]?
            var subcommands: [Command]?
        }

        struct Argument: Decodable {
            struct Name: Decodable {
                var kind: String
                var name: String
            }

            var kind: String
            var abstract: String?
            var names: [Name]?
            var valueName: String?
            var isRepeating: Bool?
            var shouldDisplay: Bool?
            var allValues: [String]?
            var completionKind: [String: JSONValue]?

            var optionNames: [String] { (names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name } }
        }

        var command: Command
    }

    /// The commands with their options and arguments. This takes about 50 ms.
    func described() -> [Grammar.Command] {
        guard let dump = try? JSONDecoder().decode(Dump.self, from: Data(root._dumpHelp().utf8)) else { return names }
        let described = (dump.command.subcommands ?? []).map { command($0, below: []) }
        return names.map { named in described.first { $0.name == named.name } ?? named }
    }

    private func value(of argument: Dump.Argument, named name: String, in path: [String]) -> Grammar.Value {
        if let words = argument.allValues { return .words(words) }
        let completion: [String: JSONValue] = argument.completionKind ?? [:]
        if completion["file"] != nil || completion["directory"] != nil { return .file }
        return switch completion["custom"] == nil ? nil : ListedValue.kind(of: name, in: path, of: root) {
        case .peer: .peer
        case .region: .region
        case .site: .site
        case .api: .api
        case .index: .index
        case nil: .text
        }
    }

    private func command(_ dumped: Dump.Command, below parents: [String]) -> Grammar.Command {
        let path: [String] = parents + [dumped.commandName]
        let shown = (dumped.arguments ?? []).filter { $0.shouldDisplay != false && $0.valueName != "version" }
        let options = shown.filter { $0.kind != "positional" }.map { argument in
            Grammar.Option(
                names: argument.optionNames, help: argument.abstract ?? "",
                value: argument.kind == "flag" ? nil : value(of: argument, named: argument.optionNames[0], in: path))
        }
        let arguments = shown.filter { $0.kind == "positional" }.enumerated().map { place, argument in
            Grammar.Argument(
                name: (argument.valueName ?? "value").uppercased(), help: argument.abstract ?? "",
                value: value(of: argument, named: "positional@\(place)", in: path),
                isRepeating: argument.isRepeating ?? false)
        }
        var command = Grammar.Command(
            name: dumped.commandName, help: dumped.abstract ?? "", options: options, arguments: arguments)
        let inner = (dumped.subcommands ?? []).filter { $0.commandName != "help" }.map { self.command($0, below: path) }
        if inner.isEmpty { return command }
        // Abbreviated options are expanded with those of all subcommands together.
        command.options = inner.flatMap(\.options).uniqued(by: \.names)
        command.subcommands = inner
        return command
    }
}
