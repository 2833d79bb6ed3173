// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Vocabulary

// How messages quote the text of a file: short, without control characters and without secrets.

extension String {
    /// The text, truncated to fit into a message.
    var shortened: String { shortened(to: 60) }

    /// Removes secrets, truncates the text, and replaces characters that a terminal might interpret with their code
    /// points.
    func shortened(to length: Int) -> String {
        var result = ""
        for (count, scalar) in Scrubber.quotable(self).unicodeScalars.enumerated() {
            if count == length { return result + "..." }
            result += scalar.isPrintable ? String(scalar) : scalar.codePoint
        }
        return result
    }

    /// The advice to close the file at this path to other users.
    var adviceToMakePrivate: String { "run: " + shell("chmod 600 \(Scrubber.quotable(self))") }

    /// In double quotes, shortened.
    var quoted: String { "\"\(shortened)\"" }
}

extension Unicode.Scalar {
    /// `U+000A`
    var codePoint: String { "U+" + padded(value, 4, radix: 16).uppercased() }
}

extension String {
    /// Replaces a secret.
    static let hidden = "***"
    /// Private keys have at least 51 characters and, unlike long option and host names, contain capitals.
    private static let longestWord = 39

    /// Masks private keys and URL passwords, but not public keys. Matching by form also finds a misplaced key.
    var withoutSecrets: String {
        var result = ""
        var word = ""
        func endWord() {
            let isLong = word.utf8.count > Self.longestWord && word.contains(where: \.isUppercase)
            let isPublic = word.hasPrefix("PUB_") || word.hasPrefix("EOS")
            result += word.hasPrefix("PVT_") || isLong && !isPublic ? Self.hidden : word
            word = ""
        }
        for scalar in withoutPasswords.withoutKeyData.unicodeScalars {
            switch scalar {
            case "a"..."z", "A"..."Z", "0"..."9", "_", "-": word.unicodeScalars.append(scalar)
            default:
                endWord()
                result.unicodeScalars.append(scalar)
            }
        }
        endWord()
        return result
    }

    /// In a signature provider, whatever follows `KEY:` is the private key.
    private var withoutKeyData: String {
        let mark = utf8.ranges(of: "KEY:".utf8).first { range in
            // After a letter, it is the end of a host name.
            !(UInt8(ascii: "A")...UInt8(ascii: "z")).contains(utf8[..<range.lowerBound].last ?? 0)
        }
        return mark.map { self[..<$0.upperBound] + Self.hidden } ?? self
    }

    /// `amqp://user:password@host` becomes `amqp://***@host`.
    private var withoutPasswords: String {
        guard let at = utf8.lastIndex(of: UInt8(ascii: "@")), let scheme = utf8[..<at].firstRange(of: "://".utf8)
        else { return self }
        return self[..<scheme.upperBound] + Self.hidden + self[at...]
    }
}
