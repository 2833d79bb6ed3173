// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A line, split into words as shells do it: at blanks that are not within '...' or "...". Outside '...' a backslash
/// quotes the next character.
package struct ShellWords: Equatable {
    /// Words that are followed by a blank.
    package var complete: [String] = []
    /// The word at the end of the line, without its quotes. Nil if there is none.
    package var last: String?
    /// The quote that is open at the end.
    package var openQuote: Character?

    /// The first unquoted `|`, `&`, `<` or `>` at the start of a word, which a shell would interpret.
    package var shellOperator: Character?

    /// Whether the last character was a backslash that quotes the next one.
    private var isEscaped = false

    /// Splits a line that may still be incomplete.
    /// - Parameter isOneWord: only removes quotes and backslashes, from a word that a shell has already split off.
    package init(partOf line: some StringProtocol, isOneWord: Bool = false) {
        for character in line {
            if isEscaped {
                last = (last ?? "") + String(character)
                isEscaped = false
            } else if character == "\\", openQuote != "'" {
                isEscaped = true
            } else if character == openQuote {
                openQuote = nil
            } else if openQuote == nil, character == "'" || character == "\"" {
                openQuote = character
                // An empty pair of quotes is a word.
                last = last ?? ""
            } else if openQuote == nil, character.isWhitespace, !isOneWord {
                if let word = last.take() { complete.append(word) }
            } else {
                if last == nil, "|&<>".contains(character) { shellOperator = shellOperator ?? character }
                last = (last ?? "") + String(character)
            }
        }
    }

    /// For a command that was not understood: what a word processor or a chat has put into its words. Nil if nothing.
    package static func hintAtPasting(_ words: [String]) -> String? {
        let quotes: Set<Character> = ["\u{2018}", "\u{2019}", "\u{201c}", "\u{201d}", "\u{201e}"]
        let ends = words.flatMap { [$0.first, $0.last].compactMap(\.self) }
        let hasDash = words.contains { word in
            word.prefix(2).contains { ("\u{2010}"..."\u{2015}").contains($0) || $0 == "\u{2212}" }
        }
        let remedies = [
            hasDash ? "type -- or - in place of the long dash" : nil,
            ends.contains(where: quotes.contains) ? "type straight quotes in place of the curly ones" : nil,
            ends.contains("`") ? "leave out the backticks" : nil,
        ].compactMap(\.self)
        return remedies.isEmpty ? nil : "if this was pasted, \(remedies.joined(separator: ", and "))"
    }

    /// Splits a complete line.
    package static func all(of line: some StringProtocol) throws(CommandError) -> [String] {
        let words = ShellWords(partOf: line)
        if let quote = words.openQuote { throw .usage("the quote \(quote) has no end") }
        if words.isEscaped { throw .usage("the line ends with a backslash") }
        return words.complete + [words.last].compactMap { $0 }
    }
}
