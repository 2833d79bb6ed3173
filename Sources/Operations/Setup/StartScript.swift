// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// The commands of a shell script or a systemd unit, found without running anything. Variables are replaced where the
/// script gives them one plain value.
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

    init(_ text: String) {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map { line in
            line.hasPrefix("Environment=")
                ? "export " + line.dropFirst("Environment=".count) : line.trimmingPrefix("ExecStart=")
        }
        rest = Array(lines.joined(separator: "\n"))[...]
        while let character = rest.popFirst() { read(character) }
        endCommand()
    }

    /// The arguments of each command that starts nodeos.
    var nodeosCalls: [[Word]] {
        commands.compactMap { words in
            guard let program = words.firstIndex(where: Self.isNodeos) else { return nil }
            let arguments = Array(words[(program + 1)...])
            // Commands such as `killall nodeos` name it, too.
            guard let first = arguments.first, first.text.hasPrefix("-") || !first.isKnown else { return nil }
            return ["echo", "printf"].contains(words[0].text) ? nil : arguments
        }
    }

    private static func isNodeos(_ word: Word) -> Bool {
        let name = word.text.split(separator: "/").last ?? ""
        return name == "nodeos" || ["$NODEOS", "$NODEOS_BIN"].contains(name)
    }

    // MARK: - Reading

    private mutating func read(_ character: Character) {
        switch character {
        case "\\": if let next = rest.popFirst(), next != "\n" { append(String(next)) }
        case "'": append(take(until: "'"))
        case "\"": readQuoted()
        case "$", "`": expand(after: character, splitsWords: !isInAssignment)
        case "#" where word == nil: rest = rest.drop { $0 != "\n" }
        case " ", "\t": endWord()
        case ">", "<":
            // A number before it is a file descriptor.
            if word?.text.allSatisfy(\.isNumber) == true { word = nil }
            endWord()
            rest = rest.drop { ">&<".contains($0) }
            dropsNextWord = true
        case "\n", ";", "&", "|", "(", ")": endCommand()
        default: append(String(character))
        }
    }

    private mutating func readQuoted() {
        append("")
        while let character = rest.popFirst(), character != "\"" {
            if character == "\\", let next = rest.first, "\"\\$`\n".contains(next) {
                rest.removeFirst()
                if next != "\n" { append(String(next)) }
            } else if character == "$" || character == "`" {
                expand(after: character, splitsWords: false)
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
            var value = Word(text: String(ended.text.drop { $0 != "=" }.dropFirst()), isKnown: ended.isKnown)
            // Which of several assignments counts may depend on a condition. An array looks empty here.
            if value.text.isEmpty || variables[name].map({ $0 != value }) == true {
                value = Word(text: "$\(name)", isKnown: false)
            }
            variables[name] = value
        } else {
            command.append(ended)
        }
    }

    private mutating func endCommand() {
        endWord()
        if !command.isEmpty { commands.append(command) }
        command = []
    }

    private var isAtCommandStart: Bool {
        command.allSatisfy { ["export", "local", "readonly", "then", "else", "do"].contains($0.text) }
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
