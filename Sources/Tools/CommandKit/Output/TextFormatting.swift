// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// Helpers that format numbers, lists and paragraphs for command output.

/// The fields of a TSV line. Nil is an empty field.
package typealias TSVRow = [(any CustomStringConvertible)?]

/// Tabs and line breaks within a field are replaced, because they would end it.
package func tsvRow(_ fields: TSVRow) -> String {
    fields.map { printable($0?.description ?? "", limit: .max) }.joined(separator: "\t") + "\n"
}

package func tsvTable(_ header: [String], _ rows: [TSVRow]) -> String { tsvRow(header) + rows.map(tsvRow).joined() }

/// Joins texts as sentences. A peer's message may bring its own full stop.
package func paragraph(_ sentences: [String]) -> String {
    (sentences.dropLast().map { $0.hasSuffix(".") ? $0 : "\($0)." } + sentences.suffix(1)).joined(separator: " ")
}

/// Splits text at its spaces, except within the quotes of a `ShellCommand`. An apostrophe begins no quotes. Like a shell,
/// this sees a quote also where it forms one character with its neighbour.
private func shellWords(_ text: String) -> [String] {
    var (words, rest) = ([""], text.unicodeScalars[...])
    while let character = rest.popFirst() {
        var isApostrophe: Bool {
            words.last?.last.map { $0.unicodeScalars.last != "'" && ($0.isLetter || $0.isNumber) } ?? false
        }
        var kept = rest.prefix(0)
        if character == "'", !isApostrophe, let end = rest.firstIndex(of: "'") { kept = rest[...end] }
        if character == "\\" { kept = rest.prefix(1) }
        if character == " " { words.append("") } else { words[words.count - 1] += "\(character)\(String(kept))" }
        rest = rest[kept.endIndex...]
    }
    return words.filter { !$0.isEmpty }
}

/// The number of words in the prodha command that begins these. Two plain words in a row are prose again.
private func lengthOfCommand(_ words: ArraySlice<String>) -> Int {
    guard words.first?.drop(while: { $0 == "(" }) == "prodha" else { return 1 }
    var (length, previous) = (1, "")
    for (place, word) in words.enumerated().dropFirst() {
        let isPlain = word.first != "-" && word.allSatisfy { $0.isLowercase || ";,.:)".contains($0) }
        if place == 1 || !isPlain || previous.first == "-" { length = place + 1 } else if place > length { break }
        if word.last.map(";,.:)".contains) == true { break }
        previous = word
    }
    return length
}

/// The parts of a text that a line break must not split. Half of a pasted command may be a command, too: without its last
/// words, `prodha resume --region west` acts on another region. So a command that fits no line continues with backslashes.
private func unbreakableParts(_ text: String, room: Int) -> [(text: String, endsLine: Bool)] {
    var (parts, rest) = ([(text: String, endsLine: Bool)](), shellWords(text)[...])
    while let first = rest.first {
        let words = rest.prefix(lengthOfCommand(rest))
        rest = rest.dropFirst(words.count)
        var part = first
        for index in words.indices.dropFirst() {
            let fits = part.count + 1 + words[index].count + (index == words.indices.last ? 0 : 2) <= room
            if !fits { parts.append((part + " \\", true)) }
            part = fits ? part + " " + words[index] : words[index]
        }
        parts.append((part, false))
    }
    return parts
}

/// Breaks text between words into lines of at most `width` characters. A longer word has a line of its own, and stays whole:
/// the operator may copy it into a shell. What is not printable is masked, line breaks too.
package func wrapped(_ text: String, width: Int, indent: Int = 0) -> [String] {
    var lines: [String] = []
    var isFull = true
    for (word, endsLine) in unbreakableParts(printable(text, limit: .max), room: width - indent) {
        if !isFull, let line = lines.last, line.count + 1 + word.count <= width {
            lines[lines.count - 1] += " " + word
        } else {
            lines.append(lines.isEmpty ? word : indented(word, by: indent, within: width))
        }
        isFull = endsLine
    }
    return lines.isEmpty ? [""] : lines
}

/// Indents less where the terminal would otherwise break a word.
private func indented(_ line: String, by indent: Int, within width: Int) -> String {
    let text = line.drop { $0 == " " }
    let wanted = indent + line.count - text.count
    return spaces(text.count <= width ? min(wanted, width - text.count) : wanted) + text
}

/// Breaks one line for a terminal, and ends it with a line break. A line that fits stays as it is. Any other keeps its
/// indentation, and continues two columns further in.
package func folded(_ line: String, width: Int) -> String {
    guard line.count > width else { return [line].printedLines }
    let margin = String(line.prefix { $0 == " " })
    return hanging(margin, wrapped(line, width: max(10, width - margin.count), indent: 2), within: width).printedLines
}

/// Puts `head` before the first line, and indents the other lines by its width.
/// - Parameter width: a line that would not fit begins further left, and below `head`.
package func hanging(_ head: String, _ lines: [String], within width: Int = .max) -> [String] {
    let shifted = lines.map { indented($0, by: head.count, within: width) }
    guard let first = lines.first, !head.allSatisfy(\.isWhitespace) else { return shifted }
    guard shifted[0].count < head.count + first.count else { return [head + first] + shifted.dropFirst() }
    return [String(head.reversed().drop { $0 == " " }.reversed())] + shifted
}

package func spaces(_ count: Int) -> String { String(repeating: " ", count: max(0, count)) }

extension [String] {
    /// The elements as lines, each ending in a line break. Text for the operator takes `printedLines` instead.
    public var joinedLines: String { map { $0 + "\n" }.joined() }
}

extension StringProtocol {
    package var trimmed: String {
        let start = drop(while: \.isWhitespace)
        return start.lastIndex { !$0.isWhitespace }.map { String(start[...$0]) } ?? ""
    }
}

extension String {
    /// The same path in a form that Foundation reads as the system does. It would expand a leading `~`.
    package var literalPath: String { hasPrefix("~") ? "./" + self : self }
}
