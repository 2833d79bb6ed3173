// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A command that is printed for the operator to run. It is written as a string literal, and every value in it is quoted,
/// so that the shell passes it on unchanged and as part of one word: `"chmod 600 \(path)"`.
///
/// No quotes keep a program from taking a value with a leading dash for an option. So such a value is joined to a long
/// option before it with `=`, and elsewhere gets `./` in front, which names the same file.
public struct ShellCommand: ExpressibleByStringInterpolation, CustomStringConvertible, Hashable, Sendable {
    public struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var text = ""

        public init(literalCapacity _: Int, interpolationCount _: Int) {}

        public mutating func appendLiteral(_ literal: String) { text += literal }

        /// Adds a part of a command, which is quoted already.
        public mutating func appendInterpolation(_ part: ShellCommand) { text += part.description }

        public mutating func appendInterpolation(_ value: some CustomStringConvertible) {
            var word = value.description
            if word.utf8.first == UInt8(ascii: "-"), text.isEmpty || text.hasSuffix(" ") {
                if let last = text.split(separator: " ").last, last.hasPrefix("--"), !last.contains("=") {
                    text = text.dropLast() + "="
                } else {
                    word = "./" + word
                }
            }
            text += ShellCommand.quoted(word)
        }
    }

    public let description: String

    public init(stringLiteral text: String) { description = text }
    public init(stringInterpolation: StringInterpolation) { description = stringInterpolation.text }

    /// Indented lines that stop at the first command that fails, also when they are pasted into an interactive shell.
    public static func lines(_ commands: [ShellCommand]) -> [String] {
        commands.enumerated().map { "  \($1)" + ($0 == commands.count - 1 ? "" : " && \\") }
    }

    private static func quoted(_ word: String) -> String {
        let scalars = word.unicodeScalars
        // zsh expands a word that begins with `=`.
        if let first = scalars.first, first != "=", scalars.allSatisfy(isPlain) { return word }
        guard word.isPrintable else {
            // A shell that lacks $'...' still finds no end of the quotes within.
            let parts = scalars.map { scalar in
                isPlain(scalar) ? String(scalar) : String(scalar).utf8.map { "\\" + padded($0, 3, radix: 8) }.joined()
            }
            return "$'\(parts.joined())'"
        }
        // fish interprets a backslash within single quotes, so it stands outside, like a quote.
        return "'" + scalars.map { $0 == "'" || $0 == "\\" ? "'\\\($0)'" : String($0) }.joined() + "'"
    }

    private static func isPlain(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar {
        case "a"..."z", "A"..."Z", "0"..."9", "_", "-", ".", "/", ":", ",", "@", "%", "+", "=": true
        default: !scalar.isASCII && scalar.isPrintable && !scalar.properties.isWhitespace
        }
    }
}

/// A command as a part of a sentence: `"run: " + shell("chmod 600 \(path)")`.
public func shell(_ command: ShellCommand) -> String { command.description }
