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
        if case .command(let command, _) = parsed, command.needsShell { throw .needsShell("prodha \(words[0])") }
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
            throw CommandError(root.message(for: error), name: "usage", exitCode: code.rawValue)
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

            var value: Grammar.Value {
                if let words = allValues { return .words(words) }
                if completionKind?["file"] != nil || completionKind?["directory"] != nil { return .file }
                // The dump does not say which list a custom completion has, so the value's name tells them apart.
                let isListed: Bool = completionKind?["custom"] != nil
                switch valueName {
                case "peer" where isListed: return .peer
                case "region" where isListed: return .region
                case "site" where isListed: return .site
                case "host:port" where isListed: return .api
                case "index": return .index
                default: return .text
                }
            }
        }

        var command: Command
    }

    /// The commands with their options and arguments. This takes about 50 ms.
    func described() -> [Grammar.Command] {
        guard let dump = try? JSONDecoder().decode(Dump.self, from: Data(root._dumpHelp().utf8)) else { return names }
        let described = (dump.command.subcommands ?? []).map(Self.command)
        return names.map { named in described.first { $0.name == named.name } ?? named }
    }

    private static func command(_ dumped: Dump.Command) -> Grammar.Command {
        let shown = (dumped.arguments ?? []).filter { $0.shouldDisplay != false && $0.valueName != "version" }
        let options = shown.filter { $0.kind != "positional" }.map { argument in
            Grammar.Option(
                names: (argument.names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name },
                help: argument.abstract ?? "", value: argument.kind == "flag" ? nil : argument.value)
        }
        let arguments = shown.filter { $0.kind == "positional" }.map { argument in
            Grammar.Argument(
                name: (argument.valueName ?? "value").uppercased(), help: argument.abstract ?? "",
                value: argument.value, isRepeating: argument.isRepeating ?? false)
        }
        var command = Grammar.Command(
            name: dumped.commandName, help: dumped.abstract ?? "", options: options, arguments: arguments)
        let inner = (dumped.subcommands ?? []).filter { $0.commandName != "help" }.map(Self.command)
        if inner.isEmpty { return command }
        // Abbreviated options are expanded with those of all subcommands together.
        command.options = inner.flatMap(\.options).uniqued(by: \.names)
        command.subcommands = inner
        return command
    }
}
