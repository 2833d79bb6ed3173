// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The commands of a shell script or a systemd unit, found without running anything. Variables are replaced where the
/// script gives them one plain value, whichever way it runs.
struct StartScript {
    struct Word: Hashable {
        var text = ""
        /// False if it depends on something that only running the script would show. `text` has that part unreplaced.
        var isKnown = true
    }

    private(set) var commands: [[Word]] = []
    private var rest: ArraySlice<Character>
    private var variables: [String: Word] = [:]
    private var command: [Word] = []
    private var word: Word?
    /// The next word is the target of a redirection.
    private var dropsNextWord = false
    /// The command follows `&&` or `||`, so it may not run.
    private var isConditional = false
    /// The command has an assignment, which is no word of it.
    private var hasAssigned = false
    /// The open conditions, loops, functions and subshells, each with the word that ends it and the variables that have
    /// their value only inside it.
    private var blocks: [(end: String, assigned: Set<String>)] = []
    private let isUnit: Bool

    private static let blockEnds = [
        "if": "fi", "case": "esac", "for": "done", "select": "done", "while": "done", "until": "done", "{": "}",
    ]

    init(_ text: String) {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let unit = SystemdUnit(lines: lines)
        isUnit = unit != nil
        rest = Array(unit?.script ?? lines.joined(separator: "\n"))[...]
        while let character = rest.popFirst() { read(character) }
        endCommand()
    }

    /// The arguments of each command that starts nodeos.
    var nodeosCalls: [[Word]] {
        commands.compactMap { words in Self.program(in: words).map { Array(words[($0 + 1)...]) } }
    }

    /// Whether nodeos runs in a container that does not share the machine's network.
    var isolatesNodeos: Bool {
        commands.contains { words in
            guard let program = Self.program(in: words), Self.startsAContainer(words[..<program]) else { return false }
            let options = words[..<program].flatMap { $0.text.split(separator: "=") }
            return !zip(options, options.dropFirst()).contains { ["--net", "--network"].contains($0) && $1 == "host" }
        }
    }

    /// The word that is the program nodeos. A user, a container or a folder may have that name, too.
    private static func program(in words: [Word]) -> Int? {
        guard !["echo", "printf"].contains(words[0].text) else { return nil }
        var naming: Set = ["-u", "--user", "-g", "--group", "--unit"]
        if words.contains(where: { $0.text.hasSuffix("screen") }) { naming.formUnion(["-S", "-dmS"]) }
        let isInAContainer = startsAContainer(words[...])
        return words.indices.dropLast().first { index in
            let (previous, next) = (index == 0 ? "" : words[index - 1].text, words[index + 1])
            let isAValue =
                naming.contains(previous)
                || isInAContainer && (previous.hasPrefix("-") || words[index].text.hasPrefix("-"))
            // Commands such as `killall nodeos` name it, too.
            return isNodeos(words[index]) && !isAValue && (next.text.hasPrefix("-") || !next.isKnown)
        }
    }

    private static func startsAContainer(_ words: ArraySlice<Word>) -> Bool {
        words.contains { ["docker", "podman"].contains($0.text.split(separator: "/").last) }
            && words.contains { ["run", "create"].contains($0.text) }
    }

    private static func isNodeos(_ word: Word) -> Bool {
        let name = word.text.split(separator: "/").last ?? ""
        return name == "nodeos" || ["$NODEOS", "$NODEOS_BIN"].contains(name)
    }

    // MARK: - Reading

    private mutating func read(_ character: Character) {
        switch character {
        case "\\": if let next = rest.popFirst(), next != "\n" { append(String(next)) }
        case "'" where !isUnit: append(take(until: "'"))
        case "\"", "'": readQuoted(until: character)
        case "%" where isUnit: readSpecifier()
        case _ where isUnit && "#<>;&|()".contains(character): append(String(character))
        case "$", "`": expand(after: character, splitsWords: !isInAssignment)
        case "#" where word == nil: rest = rest.drop { $0 != "\n" }
        case " ", "\t": endWord()
        case ">", "<":
            // A number before it is a file descriptor.
            if word?.text.allSatisfy(\.isNumber) == true { word = nil }
            endWord()
            rest = rest.drop { ">&<".contains($0) }
            dropsNextWord = true
        case "&" where rest.first == "&", "|" where rest.first == "|":
            rest.removeFirst()
            endCommand()
            isConditional = true
        case "(":
            endCommand()
            openBlock(until: ")")
        case ")":
            endCommand()
            // Without a `(` it ends a pattern of `case`.
            if blocks.last?.end == ")" { closeBlock() } else { endBranch() }
        case "\n", ";", "&", "|": endCommand()
        default: append(String(character))
        }
    }

    /// `%i` and the like, which systemd replaces.
    private mutating func readSpecifier() {
        let isPercentSign = rest.first == "%"
        if isPercentSign { rest.removeFirst() }
        append("%", isKnown: isPercentSign)
    }

    private mutating func readQuoted(until quote: Character) {
        append("")
        while let character = rest.popFirst(), character != quote {
            if character == "\\", let next = rest.first, "\"\\$`\n".contains(next) {
                rest.removeFirst()
                if next != "\n" { append(String(next)) }
            } else if character == "$" || character == "`" {
                expand(after: character, splitsWords: false)
            } else if character == "%", isUnit {
                readSpecifier()
            } else {
                append(String(character))
            }
        }
    }

    private mutating func expand(after sign: Character, splitsWords: Bool) {
        if sign == "`" { return append("`\(take(until: "`"))`", isKnown: false) }
        let name: String
        switch rest.first {
        case "(": return append("$\(takeParentheses())", isKnown: false)
        case "{": name = String(take(until: "}").dropFirst())
        case "@", "*": name = String(rest.removeFirst())
        default:
            name = String(rest.prefix(while: Self.isOfAName))
            rest = rest.dropFirst(name.count)
        }
        guard !name.isEmpty else { return append("$") }
        guard let value = variables[name] else { return append("$\(name)", isKnown: false) }
        guard splitsWords else { return append(value.text, isKnown: value.isKnown) }
        for character in value.text {
            if character.isWhitespace { endWord() } else { append(String(character), isKnown: value.isKnown) }
        }
    }

    private mutating func take(until end: Character) -> String {
        let text = rest.prefix { $0 != end }
        rest = rest.dropFirst(text.count + 1)
        return String(text)
    }

    /// Takes `(...)` with all pairs inside it.
    private mutating func takeParentheses() -> String {
        var text = ""
        var depth = 0
        while let character = rest.popFirst() {
            text.append(character)
            if character == "(" { depth += 1 }
            if character == ")" { depth -= 1 }
            if depth == 0 { break }
        }
        return text
    }

    private mutating func append(_ text: String, isKnown: Bool = true) {
        var longer = word.take() ?? Word()
        // A script that doubles a variable in each line must not exhaust the memory.
        let fits = longer.text.utf8.count + text.utf8.count <= Self.longestWord
        if fits { longer.text += text }
        longer.isKnown = longer.isKnown && isKnown && fits
        word = longer
    }

    /// In bytes. Enough for a variable that holds hundreds of options.
    private static let longestWord = 64 << 10

    private mutating func endWord() {
        guard let ended = word.take() else { return }
        if dropsNextWord {
            dropsNextWord = false
        } else if isAtCommandStart, let name = Self.assignedName(in: ended.text) {
            assign(ended, to: name)
            hasAssigned = true
        } else if !followStructure(ended.text) {
            command.append(ended)
        }
    }

    private mutating func endCommand() {
        endWord()
        // A line may end after `&&`.
        if hasAssigned || !command.isEmpty { isConditional = false }
        hasAssigned = false
        guard let program = command.first?.text else { return }
        if [".", "source", "eval"].contains(program) { forget(Array(variables.keys)) }
        if ["for", "select", "read", "unset", "getopts", "mapfile", "declare", "typeset"].contains(program) {
            forget(command.dropFirst().map { Self.assignedName(in: $0.text) ?? $0.text })
        }
        commands.append(command)
        command = []
    }

    // MARK: - Variables

    private mutating func assign(_ assignment: Word, to name: String) {
        let value = Word(text: String(assignment.text.drop { $0 != "=" }.dropFirst()), isKnown: assignment.isKnown)
        let appends = assignment.text.hasPrefix("\(name)+")
        guard variables[name] != value || appends else { return }
        // Which of several assignments counts may depend on a condition. An array looks empty here.
        if variables[name] != nil || value.text.isEmpty || appends || isConditional {
            forget([name])
        } else {
            variables[name] = value
            if !blocks.isEmpty { blocks[blocks.count - 1].assigned.insert(name) }
        }
    }

    private mutating func forget(_ names: some Sequence<String>) {
        for name in names { variables[name] = Word(text: "$\(name)", isKnown: false) }
    }

    /// Follows the shell's reserved words. Returns true if `text` is one and is no part of a command.
    private mutating func followStructure(_ text: String) -> Bool {
        guard !isUnit, command.isEmpty || command[0].text == "function" && text == "{" else { return false }
        if let end = Self.blockEnds[text] {
            command = []
            openBlock(until: end)
            return !["case", "for", "select"].contains(text)
        }
        switch text {
        case "elif", "else": endBranch()
        case blocks.last?.end: closeBlock()
        case "then", "do", "!": break
        default: return false
        }
        return true
    }

    private mutating func openBlock(until end: String) {
        blocks.append((end, []))
        isConditional = false
    }

    private mutating func endBranch() {
        guard let assigned = blocks.last?.assigned else { return }
        forget(assigned)
        blocks[blocks.count - 1].assigned = []
    }

    private mutating func closeBlock() {
        endBranch()
        blocks.removeLast()
    }

    private var isAtCommandStart: Bool {
        command.allSatisfy { ["export", "local", "readonly"].contains($0.text) }
    }

    private var isInAssignment: Bool { isAtCommandStart && word.flatMap { Self.assignedName(in: $0.text) } != nil }

    /// `NAME` of `NAME=value` or `NAME+=value`.
    private static func assignedName(in text: String) -> String? {
        let name = text.prefix(while: isOfAName)
        let rest = text[name.endIndex...]
        return !name.isEmpty && (rest.hasPrefix("=") || rest.hasPrefix("+=")) ? String(name) : nil
    }

    private static func isOfAName(_ character: Character) -> Bool {
        character.isASCII && (character.isLetter || character.isNumber) || character == "_"
    }
}
