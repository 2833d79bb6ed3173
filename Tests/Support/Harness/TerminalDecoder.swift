// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Parses terminal output byte by byte into UTF-8 characters, controls and escape sequences (ECMA-48). Control strings,
/// such as a window title, are skipped.
struct TerminalDecoder: Sendable {
    /// `CSI mark numbers final`.
    struct Sequence: Hashable, Sendable, CustomStringConvertible {
        /// The prefix of a private sequence, `?` or `>`. Empty for other sequences.
        var mark: String
        var numbers: [Int?]
        var final: Character

        subscript(index: Int) -> Int? { index < numbers.count ? numbers[index] : nil }

        var description: String {
            mark + numbers.map { $0.map(String.init) ?? "" }.joined(separator: ";") + String(final)
        }
    }

    enum Item: Hashable, Sendable {
        case character(Unicode.Scalar)
        case control(UInt8)
        /// The text after ESC: one character, or two if the first selects a character set.
        case escape(String)
        case sequence(Sequence)
    }

    private enum State: Sendable {
        case ground
        case escape
        case escapeIntermediate(UInt8)
        case sequence
        case string(endsWithEscape: Bool)
    }

    private var state = State.ground
    private var bytes: [UInt8] = []
    private var missing = 0

    /// Longer sequences are truncated.
    private static let longestSequence = 64

    /// Returns the item that `byte` completes, if any.
    mutating func take(_ byte: UInt8) -> Item? {
        switch state {
        case .string(let endsWithEscape):
            if byte == 0x07 || endsWithEscape && byte == 0x5c {
                state = .ground
            } else {
                state = .string(endsWithEscape: byte == 0x1b)
            }
            return nil
        case .ground, .escape, .escapeIntermediate, .sequence: break
        }
        if byte == 0x1b {
            (state, bytes, missing) = (.escape, [], 0)
            return nil
        }
        // A control character within a sequence takes effect, and the sequence continues.
        if byte < 0x20 || byte == 0x7f { return .control(byte) }
        switch state {
        case .ground: return character(byte)
        case .escape: return escape(byte)
        case .escapeIntermediate(let first):
            state = .ground
            return .escape(String(decoding: [first, byte], as: UTF8.self))
        case .sequence: return sequence(byte)
        case .string: return nil
        }
    }

    private mutating func escape(_ byte: UInt8) -> Item? {
        switch byte {
        case 0x5b: state = .sequence
        // DCS, OSC, SOS, PM, APC.
        case 0x50, 0x5d, 0x58, 0x5e, 0x5f: state = .string(endsWithEscape: false)
        case 0x20...0x2f: state = .escapeIntermediate(byte)
        default:
            state = .ground
            return .escape(String(decoding: [byte], as: UTF8.self))
        }
        return nil
    }

    private mutating func sequence(_ byte: UInt8) -> Item? {
        guard (0x40...0x7e).contains(byte) else {
            if bytes.count < Self.longestSequence { bytes.append(byte) }
            return nil
        }
        let text = String(decoding: bytes, as: UTF8.self)
        (state, bytes) = (.ground, [])
        let mark = text.prefix { "?><=".contains($0) }
        let numbers = text.dropFirst(mark.count).split(separator: ";", omittingEmptySubsequences: false)
        return .sequence(
            Sequence(
                mark: String(mark), numbers: numbers.map { Int($0) }, final: Character(Unicode.Scalar(byte))))
    }

    private mutating func character(_ byte: UInt8) -> Item? {
        if missing > 0, byte & 0xc0 == 0x80 {
            bytes.append(byte)
            missing -= 1
            guard missing == 0 else { return nil }
            defer { bytes = [] }
            let text = String(decoding: bytes, as: UTF8.self)
            return .character(text.unicodeScalars.count == 1 ? text.unicodeScalars.first ?? "\u{fffd}" : "\u{fffd}")
        }
        (bytes, missing) = ([], 0)
        switch byte {
        case ..<0x80: return .character(Unicode.Scalar(byte))
        case 0xc2...0xdf: missing = 1
        case 0xe0...0xef: missing = 2
        case 0xf0...0xf4: missing = 3
        default: return .character("\u{fffd}")
        }
        bytes = [byte]
        return nil
    }
}
