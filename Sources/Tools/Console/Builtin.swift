// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import CommandKit
import NIOConcurrencyHelpers
import Operations

/// The commands that exist only in the console.
enum Builtin: String, CaseIterable {
    case connect, peers, watch, follow, attach, enable, disable, output, timing, lines, clear, help, quit, exit

    static let enabledMinutes = 1...120
    static let defaultMinutes = 10

    static let commands = allCases.map(\.command)

    var command: Grammar.Command {
        func command(_ help: String, _ arguments: Grammar.Argument...) -> Grammar.Command {
            .init(name: rawValue, help: help, arguments: arguments)
        }
        return switch self {
        case .connect:
            command(
                "Use another peer for the prompt and its region.",
                .init(name: "PEER", help: "2, west/2, west-2 or an address.", value: .anyPeer))
        case .peers: command("List the known peers.")
        case .watch:
            command(
                "Repeat a command: watch [SECONDS] COMMAND [until CONDITION].",
                .init(name: "COMMAND", help: "A read-only command.", value: .command))
        case .follow: command("Show events as they happen, until ^C.")
        case .attach: command("Follow the running switch between regions, or show the last one.")
        case .enable:
            command(
                "Allow changes, until no command was used for MINUTES (10).",
                .init(name: "MINUTES", help: "From 1 to 120.", value: .text))
        case .disable: command("Allow no changes.")
        case .output:
            command(
                "Set the format of results.",
                .init(
                    name: "FORMAT", help: "Without it, the present one is shown.",
                    value: .words(OutputFormat.allCases.map(\.rawValue))))
        case .timing:
            command(
                "Show how long each command took, or stop that.",
                .init(name: "STATE", help: "Without it, the present one is shown.", value: .words(["on", "off"])))
        case .lines: command("Show the lines that were typed.")
        case .clear: command("Clear the screen.")
        case .help:
            command(
                "List all commands, or explain one.",
                .init(name: "COMMAND", help: "The command to explain.", value: .command))
        case .quit: command("End the session. A running switch continues.")
        case .exit: command("End the session.")
        }
    }
}

extension Session {
    func execute(_ builtin: Builtin, _ words: [String]) throws(CommandError) -> Int32 {
        let most = builtin == .watch ? Int.max : builtin.command.arguments.count
        guard words.count <= most else {
            throw .usage("\(builtin.rawValue) takes \(most == 0 ? "nothing" : "one word"), not \(words.count)")
        }
        switch builtin {
        case .connect: try connect(words.first.map { PeerName($0) })
        case .peers: try listPeers()
        case .watch: return displayBuiltin(isPaged: false) { () throws(CommandError) in try watch(words) }
        case .follow: return displayBuiltin(isPaged: false) { () throws(CommandError) in try follow() }
        case .attach: return display(isPaged: false) { report { () throws(CommandError) in try attach() } }
        case .enable: try enable(words.first)
        case .disable: state.withLockedValue { $0.enabled = nil }
        case .output: try setOutput(words.first)
        case .timing: try setTiming(words.first)
        case .lines:
            let lines = state.withLockedValue { $0.history.lines }
            return displayBuiltin(isPaged: true) { () throws(CommandError) in
                try print(lines.printedLines, json: ["schema_version": 1, "lines": lines])
            }
        case .clear:
            if Invocation.current.terminal.kind == .full { try print(TerminalText.clearScreen) }
        case .help: return displayBuiltin(isPaged: true) { () throws(CommandError) in try help(words.first) }
        case .quit, .exit: state.withLockedValue { $0.isOver = true }
        }
        return 0
    }

    // MARK: - Settings

    private func enable(_ word: String?) throws(CommandError) {
        guard let minutes = word.map({ Int($0) }) ?? Builtin.defaultMinutes, Builtin.enabledMinutes.contains(minutes)
        else { throw .usage("enable takes minutes from 1 to 120") }
        try client(options.source).requireOperator()
        state.withLockedValue { $0.enabled = (minutes, .now + .seconds(60 * minutes)) }
        if isInteractive {
            try print("changes are allowed, until no command was used for \(minutes) min; disable ends it\n")
        }
    }

    private func setOutput(_ word: String?) throws(CommandError) {
        guard let word else {
            let format = Invocation.current.defaultFormat.rawValue
            return try print(format + "\n", json: ["schema_version": 1, "output": format])
        }
        let found = OutputFormat.allCases.filter { $0.rawValue.hasPrefix(word) }
        guard found.count == 1, let format = found.first else {
            throw .usage("output takes \(OutputFormat.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        state.withLockedValue { $0.format = format }
    }

    private func setTiming(_ word: String?) throws(CommandError) {
        guard let word else {
            let text = state.withLockedValue { $0.isTiming } ? "on" : "off"
            return try print(text + "\n", json: ["schema_version": 1, "timing": text])
        }
        guard ["on", "off"].contains(word) else { throw .usage("timing takes on or off") }
        state.withLockedValue { $0.isTiming = word == "on" }
    }

    private func help(_ word: String?) throws(CommandError) {
        let width = Invocation.current.terminal.width
        if let word, grammar.namesForShell.contains(word),
            case .help(let text) = try options.table.parse([word, "--help"])
        {
            return try show(word, text)
        }
        if let word {
            let command = try grammar.command(word)
            guard Builtin(rawValue: command.name) == nil,
                case .help(let text) = try? options.table.parse([command.name, "--help"])
            else { return try show(command.name, isJSON ? command.help : folded(command.help, width: width)) }
            return try show(command.name, text)
        }
        func list(_ commands: [Grammar.Command]) -> String {
            commands.flatMap { command in
                let head = "  \(command.name)\(spaces(12 - command.name.count)) "
                return hanging(head, wrapped(command.help, width: max(10, width - head.count)), within: width)
            }.joinedLines
        }
        let commands = grammar.commands
        try print(
            folded("As on the command line (help COMMAND explains one):", width: width)
                + list(commands.filter { Builtin(rawValue: $0.name) == nil }) + "\nOnly in a session:\n"
                + list(commands.filter { Builtin(rawValue: $0.name) != nil })
                + "\n" + folded("Only in a shell: \(grammar.namesForShell.joined(separator: ", ")).", width: width)
                + folded("A unique beginning is enough. ? shows what can come next, TAB completes.", width: width),
            json: ["schema_version": 1, "commands": commands.map { ["name": $0.name, "help": $0.help] as Tree }])
    }
}
