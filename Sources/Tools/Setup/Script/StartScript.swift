// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import POSIX

/// The commands that a shell script or a systemd unit may run, found without running anything. A command whose variables
/// depend on a condition is there once for each of its forms.
struct StartScript {
    /// Returns the content of a file that the script names, if that is at hand.
    typealias FileReader = (_ path: String) -> InputFile?

    private struct Block {
        var kind: ShellSyntax.Block
        var before: ScriptVariables
        /// The variables after each branch that has ended, unless it ends the script.
        var outcomes: [ScriptVariables] = []
        var coversAllCases = false
        var hasExited = false
        /// The first arguments of the script that lead into the current branch.
        var arguments: [String] = []
    }

    /// Of functions, files and `sh -c` within each other.
    private static let deepestNesting = 8
    /// Roughly in bytes that are read or produced. Real scripts need a few thousand.
    private static let mostWork = 2 << 20

    private(set) var commands: [ScriptCommand] = []
    /// The files that were read because the script names them.
    private(set) var otherFiles: [String] = []
    let unit: SystemdUnit?
    var isComplete: Bool { work <= Self.mostWork }

    private var variables = ScriptVariables()
    private var blocks: [Block] = []
    private var functions: [String: (body: ArraySlice<ShellSyntax.Statement>, file: String, isCalled: Bool)] = [:]
    private var locals: [String] = []
    /// The command that runs the current statements, such as `su eos -c`.
    private var outer = ScriptCommand()
    private var (depth, work) = (0, 0)
    private let read: FileReader

    /// - Parameter path: the script's absolute path, if it has one.
    init(_ script: InputFile, at path: String? = nil, read: @escaping FileReader = { _ in nil }) {
        self.read = read
        unit = SystemdUnit(script)
        if let unit {
            run(unit, file: script.name)
        } else {
            variables.set("HOME", to: script.name.homeFolder)
            for name in ["PWD", ShellSyntax.scriptFolder] { variables.set(name, to: path?.parentFolder) }
            run(ShellSyntax(script.text).statements[...], file: script.name)
        }
        // A script may call the function that its argument names.
        for name in functions.keys.sorted() where functions[name]?.isCalled == false {
            blocks = [Block(kind: .group, before: variables, arguments: [name])]
            call(name, with: ScriptCommand())
        }
    }

    private mutating func run(_ unit: SystemdUnit, file: String) {
        for (name, value) in unit.specifiers { variables.set(name, to: value) }
        func syntax(_ setting: SystemdUnit.Setting, after start: String = "") -> ArraySlice<ShellSyntax.Statement> {
            ShellSyntax(start + setting.value.drop { "-@+!:".contains($0) }, line: setting.line, isUnit: true)
                .statements[...]
        }
        variables.set("PWD", to: unit.workingFolder)
        for setting in unit["Environment"] { run(syntax(setting, after: "export "), file: file) }
        for setting in unit["EnvironmentFile"] {
            guard let other = open(unit.expanded(String(setting.value.trimmingPrefix("-")))) else {
                variables.noteUnseenSource()
                continue
            }
            for variable in SystemdUnit.settings(in: other.text) {
                variables.set(variable.name, to: variable.unquoted.replacing("\\\n", with: ""))
            }
        }
        for setting in unit.commands { run(syntax(setting), file: file) }
    }

    private mutating func open(_ path: String?) -> InputFile? {
        guard let path = path?.resolved(in: variables.text(of: "PWD")), let file = read(path) else { return nil }
        work += file.text.utf8.count
        otherFiles.append(file.name)
        return file
    }

    // MARK: - Statements

    private mutating func run(_ statements: ArraySlice<ShellSyntax.Statement>, file: String) {
        guard depth < Self.deepestNesting else { return variables.noteUnseenSource() }
        depth += 1
        defer { depth -= 1 }
        var rest = statements
        while isComplete, let statement = rest.popFirst() {
            work += 1 + variables.count + blocks.count
            switch statement {
            case .command(let command):
                let before = variables
                run(command, file: file)
                if command.isConditional { variables.merge(before) }
            case .function(let name): functions[name] = (Self.takeBlock(&rest), file, false)
            case .open(let kind): blocks.append(Block(kind: kind, before: variables))
            case .branch(let isLast, let isFirst, let arguments):
                guard var block = blocks.popLast() else { continue }
                if !isFirst, !block.hasExited { block.outcomes.append(variables) }
                (block.coversAllCases, block.hasExited, block.arguments) = (isLast, false, arguments)
                variables = block.before
                blocks.append(block)
            case .close: closeBlock()
            }
        }
    }

    private mutating func closeBlock() {
        guard var block = blocks.popLast() else { return }
        if !block.hasExited, block.kind != .subshell { block.outcomes.append(variables) }
        if !block.coversAllCases { block.outcomes.append(block.before) }
        variables = block.outcomes.first ?? block.before
        for outcome in block.outcomes.dropFirst() { variables.merge(outcome) }
    }

    /// Takes one block, and returns what is inside it.
    private static func takeBlock(_ rest: inout ArraySlice<ShellSyntax.Statement>) -> ArraySlice<ShellSyntax.Statement>
    {
        var depth = 0
        let block = rest.prefix { statement in
            if case .open = statement { depth += 1 }
            if case .close = statement { depth -= 1 }
            return depth > 0
        }
        rest = rest.dropFirst(block.count + 1)
        return block.dropFirst()
    }

    // MARK: - Commands

    private mutating func run(_ command: ShellSyntax.Command, file: String) {
        let first = command.words[0].literal
        let isDeclaration = ["export", "local", "readonly", "declare", "typeset"].contains(first)
        let assignments = isDeclaration ? command.words[...] : command.words.prefix { $0.assignment != nil }
        if first == "local" { locals += assignments.compactMap { $0.assignment?.name ?? $0.literal } }
        for (name, value) in assignments.compactMap(\.assignment) {
            variables[name] = forms(of: [value], splitting: false).map { $0[0] }
        }
        let words = command.words.dropFirst(assignments.count)
        if first == "exit", !command.isConditional, !blocks.isEmpty { blocks[blocks.count - 1].hasExited = true }
        let before = variables
        var after: ScriptVariables?
        for form in forms(of: words.map(\.parts), splitting: true) where isComplete {
            variables = before
            let own = zip(words, form).flatMap { ScriptWord.words(of: $1, at: SourcePlace(file: file, line: $0.line)) }
            run(
                ScriptCommand(
                    outer: outer.outer + outer.words, words: own, folder: variables.text(of: "PWD"),
                    isInBackground: command.isInBackground || outer.isInBackground,
                    scriptArguments: blocks.first { !$0.arguments.isEmpty }?.arguments ?? [],
                    isInLoop: blocks.contains { $0.kind == .loop }, searchPaths: variables.searchPaths))
            if let after { variables.merge(after) }
            after = variables
        }
    }

    private mutating func forms(of words: [[ShellSyntax.Part]], splitting: Bool) -> [[ScriptVariables.Value]] {
        let forms = variables.forms(of: words, splitting: splitting)
        work += forms.joined().reduce(0) { $0 + ScriptVariables.size(of: $1) }
        return forms
    }

    private mutating func run(_ command: ScriptCommand) {
        guard let program = command.words.first?.text else { return }
        let arguments = command.words.dropFirst()
        switch program {
        case _ where functions[program] != nil: call(program, with: command)
        case ".", "source":
            guard let other = open(arguments.first?.known) else { return variables.noteUnseenSource() }
            run(ShellSyntax(other.text).statements[...], file: other.name)
        case "eval":
            guard let place = arguments.first?.place else { return }
            run(
                ShellSyntax(arguments.map(\.text).joined(separator: " "), line: place.line ?? 1).statements[...],
                file: place.file)
            if !arguments.allSatisfy(\.isKnown) { variables.noteUnseenSource() }
        case "cd", "pushd", "popd": variables.set("PWD", to: arguments.last?.known?.resolved(in: command.folder))
        case "for", "select", "read", "unset", "getopts", "mapfile", "readarray":
            for name in arguments.prefix(while: { $0.text != "in" }) { variables.set(name.text, to: nil) }
        case "set" where arguments.first?.text == "--": setArguments(arguments.dropFirst())
        case "shift" where variables["@"] != nil:
            for name in Self.argumentNames { variables[name] = [[.unknown("$(shift)")]] }
        default:
            commands.append(command)
            if command.nodeos == nil { follow(command) }
        }
    }

    /// Reads the script that a command hands to a shell, as text or as a file.
    private mutating func follow(_ command: ScriptCommand) {
        let saved = (variables, outer, blocks)
        defer { (variables, outer, blocks) = saved }
        outer = command
        if let index = command.inlineScript {
            let word = command.words[index]
            outer.words.remove(at: index)
            run(ShellSyntax(word.text, line: word.place.line ?? 1).statements[...], file: word.place.file)
        } else if let index = command.scriptFile, let other = open(command.words[index].known) {
            outer.words.removeSubrange(index...)
            variables.set(
                ShellSyntax.scriptFolder, to: command.words[index].text.resolved(in: command.folder)?.parentFolder)
            setArguments(command.words[(index + 1)...])
            run(ShellSyntax(other.text).statements[...], file: other.name)
        }
    }

    private mutating func call(_ name: String, with command: ScriptCommand) {
        guard let function = functions[name] else { return }
        functions[name]?.isCalled = true
        let (before, saved) = (variables, (locals, outer))
        defer { (locals, outer) = saved }
        (locals, outer.isInBackground) = (Self.argumentNames, command.isInBackground)
        setArguments(command.words.dropFirst())
        run(function.body, file: function.file)
        for name in locals { variables[name] = before[name] }
        let mayEndEarly = function.body.dropLast().contains {
            if case .command(let command) = $0 { command.words[0].literal == "return" } else { false }
        }
        if mayEndEarly { variables.merge(before) }
    }

    private static let argumentNames = ["@"] + (1...9).map(String.init)

    private mutating func setArguments(_ words: ArraySlice<ScriptWord>) {
        let parts = words.map { word -> ShellSyntax.Part in word.isKnown ? .text(word.text) : .unknown(word.text) }
        variables["@"] = [[.separator] + parts.flatMap { [$0, .separator] }]
        for number in 1...9 {
            let isCertain = !words.prefix(number).contains(where: \.isScriptArgument)
            variables["\(number)"] = isCertain ? [Array(parts.dropFirst(number - 1).prefix(1))] : nil
        }
    }
}
