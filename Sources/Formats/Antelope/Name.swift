// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// An account's name: up to twelve characters of `.12345abcdefghijklmnopqrstuvwxyz` with five bits each, from the top,
/// and a thirteenth in the remaining four bits (`name.hpp`).
public struct Name: Hashable, Sendable {
    /// The packed form, by which names are sorted. 0 is the empty name, which no account has.
    public let rawValue: UInt64

    /// The chain accepts any 64 bits as a name.
    public init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// Reads a name as an operator writes it. As on the chain, it must be identical to its printed form (`name.cpp`,
    /// `name::set`). Unlike there, it must not be empty.
    public init(_ text: some StringProtocol) throws(InvalidName) {
        let count = text.count
        guard count > 0 else { throw .empty }
        guard count <= 13 else { throw .tooLong(text: String(text), count: count) }
        var value: UInt64 = 0
        for (position, character) in text.enumerated() {
            guard let symbol = Self.alphabet.firstIndex(of: character).map({ UInt64($0) }) else {
                throw .badCharacter(text: String(text), character: character, position: position)
            }
            if position < 12 {
                value |= symbol << UInt64(59 - 5 * position)
            } else if symbol < 16 {
                value |= symbol
            } else {
                throw .badThirteenth(text: String(text), character: character)
            }
        }
        guard text.last != "." else { throw .trailingDot(text: String(text)) }
        rawValue = value
    }

    private static let alphabet = Array(".12345abcdefghijklmnopqrstuvwxyz")
}

extension Name: Comparable {
    public static func < (one: Name, other: Name) -> Bool {
        one.rawValue < other.rawValue
    }
}

extension Name: CustomStringConvertible {
    /// The name as the chain prints it, without dots at the end.
    public var description: String {
        var characters = (0..<12).map { Self.alphabet[Int(rawValue >> UInt64(59 - 5 * $0)) & 31] }
        characters.append(Self.alphabet[Int(rawValue & 15)])
        while characters.last == "." {
            characters.removeLast()
        }
        return String(characters)
    }
}

/// Why a text is not an account name.
public enum InvalidName: Error, Hashable, Sendable, CustomStringConvertible {
    case empty
    case tooLong(text: String, count: Int)
    /// `position` counts characters from 0.
    case badCharacter(text: String, character: Character, position: Int)
    /// The last of thirteen characters has only four bits: `.`, `1` to `5`, `a` to `j`.
    case badThirteenth(text: String, character: Character)
    /// The chain removes dots at the end, which would change the name.
    case trailingDot(text: String)

    public var description: String {
        switch self {
        case .empty:
            "an account name is empty; write 1 to 13 characters of a-z, 1-5 and dots"
        case .tooLong(let text, let count):
            "account name \"\(text)\" has \(count) characters; 13 are the most"
        case .badCharacter(let text, let character, let position):
            "account name \"\(text)\" has \"\(character)\" as character \(position + 1); use a-z, 1-5 and dots"
        case .badThirteenth(let text, let character):
            "account name \"\(text)\" has \"\(character)\" as its 13th character, which must be one of a-j or 1-5"
        case .trailingDot(let text):
            "account name \"\(text)\" ends with a dot, which the chain would drop; leave it out"
        }
    }
}
