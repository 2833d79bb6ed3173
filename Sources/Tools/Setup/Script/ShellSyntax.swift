// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Splits a shell script, or a command of a systemd unit, into statements and words. It replaces no variable.
struct ShellSyntax {
    enum Part: Hashable {
        case text(String)
        /// The value of one that `splits` becomes several words at its blanks.
        case variable(String, splits: Bool)
        /// What only running the script would show, as it is written.
        case unknown(String)
        /// Ends an element of an array.
        case separator
    }

    struct Word {
        var parts: [Part] = []
        var line: Int

        /// Nil unless the word is plain text.
        var literal: String? { if parts.count == 1, case .text(let text) = parts[0] { text } else { nil } }

        /// The parts of `NAME=value`. `NAME+=value` is read as `NAME=${NAME}value`.
        var assignment: (name: String, value: [Part])? {
            guard case .text(let text)? = parts.first else { return nil }
            let name = String(text.prefix(while: ShellSyntax.isOfAName))
            let rest = text.dropFirst(name.count)
            guard !name.isEmpty, rest.hasPrefix("=") || rest.hasPrefix("+=") else { return nil }
            let start = String(rest.drop { $0 != "=" }.dropFirst())
            var value: [Part] = rest.hasPrefix("+") ? [.variable(name, splits: false)] : []
            if !start.isEmpty { value.append(.text(start)) }
            return (name, value + parts.dropFirst())
        }
    }

    struct Command {
        var words: [Word] = []
        /// It follows `&&` or `||`, so it may not run.
        var isConditional = false
        var isInBackground = false
        /// It follows `|`.
        var readsPipe = false
    }

    enum Block { case branches, loop, group, subshell }

    enum Statement {
        case command(Command)
        /// The block that follows is the body of this function.
        case function(String)
        case open(Block)
        /// Begins a further branch. `arguments` are its patterns in a `case` about the script's first argument.
        case branch(isLast: Bool, isFirst: Bool = false, arguments: [String] = [])
        case close
    }

    /// Stands for the usual ways in which a script finds its own folder.
    static let scriptFolder = "(dirname $0)"

    /// In statements. It keeps the time for a script linear.
    private static let longestBackgroundBlock = 100

    private static let blocks: [String: Block] = [
        "if": .branches, "for": .loop, "select": .loop, "while": .loop, "until": .loop, "{": .group,
    ]

    private(set) var statements: [Statement] = []
    private var rest: ArraySlice<Character>
    private var line: Int
    private let isUnit: Bool
    private var command = Command()
    private var word: Word?
    private var isInArray = false
    private var redirection: Redirection?
    /// The line that ends the here-document that begins below the current line.
    private var documentEnd: String?
    /// For each open `case`, whether it is about the script's first argument.
    private var cases: [Bool] = []
    private var expectedPattern: Pattern?

    private enum Redirection { case file, document }
    private enum Pattern { case first, further }

    init(_ text: String, line: Int = 1, isUnit: Bool = false) {
        rest = text.trimmingPrefix("\u{FEFF}").map { $0.isNewline ? "\n" : $0 }[...]
        (self.line, self.isUnit) = (line, isUnit)
        while let character = next() { read(character) }
        endCommand()
    }

    // MARK: - Characters

    private mutating func next() -> Character? {
        if rest.first == "\n" { line += 1 }
        return rest.popFirst()
    }

    private mutating func skip(_ character: Character) -> Bool { rest.first == character && next() != nil }

    private mutating func take(until end: Character, nesting start: Character? = nil) -> String {
        var (text, depth) = ("", 0)
        while let character = next(), character != end || depth > 0 {
            if character == start { depth += 1 }
            if character == end { depth -= 1 }
            text.append(character)
        }
        return text
    }

    private mutating func read(_ character: Character) {
        switch character {
        case "\\": if let next = next(), next != "\n" { append(.text(String(next))) }
        case "'" where !isUnit: append(.text(take(until: "'")))
        case "\"", "'": readQuoted(until: character)
        case "$", "`", "%": readReplacement(after: character, splits: true)
        case _ where isInArray && character.isWhitespace: append(.separator)
        case " ", "\t": endWord()
        case _ where isUnit: append(.text(String(character)))
        case "~" where word == nil || word?.assignment?.value == []:
            append(rest.first?.isLetter == true ? .unknown("~") : .variable("HOME", splits: false))
        case "#" where word == nil || word?.parts.last == .separator: rest = rest.drop { $0 != "\n" }
        case "&" where rest.first == ">", ">", "<": readRedirection(after: character)
        case "(", ")": readParenthesis(character)
        case "\n", ";", "&", "|": readEnd(character)
        default: append(.text(String(character)))
        }
    }

    private mutating func readQuoted(until quote: Character) {
        append(.text(""))
        while let character = next(), character != quote {
            if character == "\\", let escaped = rest.first, "\"\\$`\n".contains(escaped) {
                if next() != "\n" { append(.text(String(escaped))) }
            } else if "$`%".contains(character) {
                readReplacement(after: character, splits: false)
            } else {
                append(.text(String(character)))
            }
        }
    }

    private mutating func readReplacement(after sign: Character, splits: Bool) {
        if sign == "%" {
            guard isUnit, let letter = next(), letter != "%" else { return append(.text("%")) }
            return append(.variable("%\(letter)", splits: false))
        }
        if sign == "`" { return append(Self.output(of: take(until: "`"))) }
        if skip("(") { return append(Self.output(of: take(until: ")", nesting: "("))) }
        if skip("@") || skip("*") { return append(.variable("@", splits: splits)) }
        if skip("{") {
            let name = take(until: "}", nesting: "{").replacing("[@]", with: "").replacing("[*]", with: "")
            return append(.variable(name == "0%/*" ? Self.scriptFolder : name, splits: splits && !isUnit))
        }
        let name = String(rest.prefix(while: Self.isOfAName))
        rest = rest.dropFirst(name.count)
        append(name.isEmpty ? .text("$") : .variable(name, splits: splits))
    }

    private static func output(of command: String) -> Part {
        // This is the way to write a comment within a continued line.
        if command.drop(while: \.isWhitespace).first == "#", !command.contains("\n") { return .separator }
        let words = command.split { " \"'$(){}[]&;>`".contains($0) }.filter { !$0.hasPrefix("-") }
        let neutral: Set<Substring> = ["cd", "pwd", "readlink", "realpath", "/dev/null"]
        switch Array(words.filter { !neutral.contains($0) }.reversed().drop { $0 == "1" || $0 == "2" }.reversed()) {
        case ["dirname", "0"], ["dirname", "BASH_SOURCE"], ["dirname", "BASH_SOURCE", "0"]:
            return .variable(scriptFolder, splits: false)
        case let rest where rest.count == 2 && ["which", "command"].contains(rest[0]) && !command.contains("$"):
            guard rest[0] == "which" || command.split(separator: " ").contains("-v") else { fallthrough }
            return .text(String(rest[1]))
        default: return words == ["pwd"] ? .variable("PWD", splits: false) : .unknown("$(\(command))")
        }
    }

    private mutating func readRedirection(after sign: Character) {
        // A number before it is a file descriptor.
        if word?.literal?.allSatisfy(\.isNumber) == true { word = nil }
        endWord()
        let more = rest.prefix { ">&<".contains($0) }
        rest = rest.dropFirst(more.count)
        redirection = sign == "<" && more == ["<"] ? .document : .file
        if redirection == .document { _ = skip("-") }
    }

    private mutating func readParenthesis(_ sign: Character) {
        if isInArray || sign == "(" && word?.literal?.last == "=" {
            isInArray = sign == "("
            return append(.separator)
        }
        endWord()
        if expectedPattern != nil {
            if sign == ")" { endPattern() }
        } else if sign == "(", skip(")") {
            if let name = command.words.last?.literal { statements.append(.function(name)) }
            command = Command()
        } else {
            endCommand()
            begin(sign == "(" ? .open(.subshell) : .close)
        }
    }

    private mutating func readEnd(_ sign: Character) {
        endWord()
        guard expectedPattern == nil else { return }
        let isDouble = sign != "\n" && skip(sign)
        endCommand()
        if sign == "&", !isDouble, !command.readsPipe { moveToBackground() }
        if sign == "|", !isDouble { command.readsPipe = true }
        if isDouble, sign == ";" { expectedPattern = .further } else if isDouble { command.isConditional = true }
        guard sign == "\n", let end = documentEnd.take() else { return }
        while !rest.isEmpty, take(until: "\n").drop(while: \.isWhitespace) != end {}
    }

    /// Applies to a whole pipeline or block.
    private mutating func moveToBackground() {
        var depth = 0
        for index in statements.indices.reversed().prefix(Self.longestBackgroundBlock) {
            switch statements[index] {
            case .close: depth += 1
            case .open: depth -= 1
            case .command(var last):
                last.isInBackground = true
                statements[index] = .command(last)
                if last.readsPipe { continue }
            case .branch, .function: break
            }
            if depth <= 0 { return }
        }
    }

    // MARK: - Words and statements

    private mutating func append(_ part: Part) {
        var longer = word.take() ?? Word(line: line)
        if case .text(let more) = part, case .text(var text)? = longer.parts.last {
            longer.parts.removeLast()
            text += more
            longer.parts.append(.text(text))
        } else {
            longer.parts.append(part)
        }
        word = longer
    }

    private mutating func endWord() {
        guard let ended = word.take() else { return }
        switch redirection.take() {
        case .document: documentEnd = ended.literal
        case .file: break
        case nil: if isUnit || !takeReservedWord(ended.literal ?? "") { command.words.append(ended) }
        }
    }

    /// Returns true if `text` is of the shell's structure, and no word of a command.
    private mutating func takeReservedWord(_ text: String) -> Bool {
        switch command.words.first?.literal {
        case "function": begin(.function(text))
        case "case" where text == "in" && command.words.count == 2:
            cases.append(
                command.words[1].parts.contains {
                    if case .variable(let name, _) = $0 { name.first == "1" } else { false }
                })
            expectedPattern = .first
            begin(.open(.branches))
        default: return command.words.isEmpty && takeFirstWord(text)
        }
        return true
    }

    private mutating func takeFirstWord(_ text: String) -> Bool {
        if let block = Self.blocks[text] {
            begin(.open(block))
            // These stay, because they set a variable.
            return !["for", "select"].contains(text)
        }
        switch text {
        case "elif", "else": begin(.branch(isLast: text == "else"))
        case "esac":
            (_, expectedPattern) = (cases.popLast(), nil)
            begin(.close)
        case "fi", "done", "}": begin(.close)
        default: return ["then", "do", "!"].contains(text)
        }
        return true
    }

    private mutating func endPattern() {
        let patterns = command.words.compactMap(\.literal)
        let isFirst = expectedPattern.take() == .first
        begin(.branch(isLast: patterns.contains("*"), isFirst: isFirst, arguments: cases.last == true ? patterns : []))
    }

    private mutating func begin(_ statement: Statement) {
        statements.append(statement)
        command = Command()
    }

    private mutating func endCommand() {
        endWord()
        // A line may end after `&&`, so an empty command keeps its condition.
        if !command.words.isEmpty { begin(.command(command)) }
    }

    static func isOfAName(_ character: Character) -> Bool {
        character.isASCII && (character.isLetter || character.isNumber) || character == "_"
    }
}
