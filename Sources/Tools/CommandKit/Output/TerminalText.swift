// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// Keeps prodha's own escape sequences apart from those in the text of nodeos, a peer, a file or an argument.
///
/// Everything that a command prints goes through `rendered`, which lets no control character pass but tabs and line
/// breaks. Until then, prodha's own sequences are spelled in printable characters, with a random word that never leaves the
/// process. So no other text can imitate them, and a caller that forgets to mask a value does no harm to the terminal.
public enum TerminalText {
    /// Moves to the start of the line, and erases it.
    public static let clearLine = own("\r\u{1b}[K")
    /// Moves to the top of the screen, and erases it. The terminal's scrollback stays.
    public static let clearScreen = own("\u{1b}[H\u{1b}[2J")

    private static let secret = padded(UInt64.random(in: 0 ... .max), 16, radix: 16).unicodeScalars
    /// Unicode's pictures of the C0 controls are at this distance from them.
    private static let pictures: UInt32 = 0x2400

    /// Spells a sequence so that `rendered` restores it. It must not contain text from outside.
    public static func own(_ sequence: String) -> String {
        var result = String.UnicodeScalarView()
        for scalar in sequence.unicodeScalars {
            if scalar.value < 0x20, let picture = Unicode.Scalar(pictures + scalar.value) {
                result.append(picture)
                result += secret
            } else {
                result.append(scalar)
            }
        }
        return String(result)
    }

    /// What the terminal gets.
    public static func rendered(_ text: String) -> String {
        var result = String.UnicodeScalarView()
        var rest = text.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            if (pictures..<pictures + 0x20).contains(scalar.value), rest.starts(with: secret) {
                result.append(Unicode.Scalar(UInt8(scalar.value - pictures)))
                rest = rest.dropFirst(secret.count)
            } else {
                result.append(scalar.isPrintable || scalar == "\n" || scalar == "\t" ? scalar : "?")
            }
        }
        return String(result)
    }

    /// Like `rendered`, without prodha's own sequences.
    public static func plain(_ text: String) -> String {
        var result = String.UnicodeScalarView()
        var rest = rendered(text).unicodeScalars[...]
        while let scalar = rest.popFirst() {
            switch scalar {
            case "\u{1b}": rest = rest.dropFirst().drop { !("@"..."~").contains($0) }.dropFirst()
            case "\r": continue
            default: result.append(scalar)
            }
        }
        return String(result)
    }
}

extension [String] {
    /// The elements as lines for the operator. Each stays one line, so that no value in it can forge another.
    public var printedLines: String { map { printable($0, limit: .max) }.joinedLines }
}
