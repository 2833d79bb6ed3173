// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Secrets that an operator typed where something else belongs, such as a private key in place of its file's path.
// `Scrubber.scrubbed` removes too much for messages that people must read: it takes "no token: 16 to 512 letters" for a
// name and its value.

extension Scrubber {
    /// The placeholder in examples of URLs.
    private static let exampleCredentials = "://user:password@"
    /// Shorter words cannot be told from names.
    private static let shortestRandomWord = 16

    /// Removes private keys and the passwords of URLs from a whole message, and changes nothing else. Every diagnostic,
    /// log line and error message passes through here.
    public static func withoutKeys(_ message: String) -> String {
        if message.utf8.firstRange(of: "PRIVATE KEY-----".utf8) != nil { return Scrubber().scrubbed(message) }
        return replacingWords(in: message, madeOf: isVisible) { word in
            let mayHoldKey = word.utf8.count >= shortestWIF || word.utf8.firstRange(of: "PVT_".utf8) != nil
            guard mayHoldKey || word.utf8.contains(UInt8(ascii: "@")) else { return word }
            let bare = word.replacing(exampleCredentials, with: "://")
            return Scrubber().scrubbed(bare) == bare ? word : Scrubber().scrubbed(word)
        }
    }

    /// Makes a value that an operator typed safe to quote. It also removes what looks like a token or a mistyped key.
    /// Call it before the value is shortened, because half a secret cannot be recognized.
    public static func quotable(_ value: String) -> String {
        var clean = Scrubber().scrubbed(value)
        // `user:password@host`, without a scheme.
        if !clean.contains("://"), let at = clean.lastIndex(of: "@"), let colon = clean[..<at].firstIndex(of: ":") {
            clean = clean[...colon] + mark + clean[at...]
        }
        if isPath(clean) { return clean }
        return replacingWords(in: clean, madeOf: isTokenByte) { looksRandom($0) ? mark : $0 }
    }

    /// For the path of a file that holds a secret and cannot be read. A password may look like anything, so the value
    /// is shown only if it looks like a path.
    public static func quotable(pathOfSecret value: String) -> String {
        let ending = value.split(separator: ".").dropFirst().last ?? ""
        let hasExtension = (2...6).contains(ending.count) && ending.utf8.allSatisfy(isLowercase)
        return isPath(value) || hasExtension ? quotable(value) : mark
    }

    /// Whether the whole value is a private key, in any form that nodeos or TLS reads.
    public static func isPrivateKey(_ value: String) -> Bool {
        let text = String(value.drop(while: \.isWhitespace))
        return ["PVT_", "-----BEGIN ", "5"].contains(where: text.hasPrefix) && !text.contains("@")
            && withoutKeys(text) != text
    }

    /// A token in base64 may contain slashes too, but hardly ever begins with a short folder name in lower case.
    private static func isPath(_ value: String) -> Bool {
        let parts = value.utf8.split(separator: UInt8(ascii: "/"))
        guard value.contains("/"), let first = parts.first, first.count < shortestRandomWord else { return false }
        let isRelativeMark = [".", "..", "~"].contains(String(decoding: first, as: UTF8.self))
        return isRelativeMark || first.count >= 3 && first.allSatisfy { isLowercase($0) || "._-".utf8.contains($0) }
    }

    private static func looksRandom(_ word: String) -> Bool {
        let bytes = word.utf8
        guard bytes.count >= shortestRandomWord, !word.hasPrefix("PUB_"), !word.hasPrefix("EOS") else { return false }
        let (upper, lower) = (bytes.count(where: isUppercase), bytes.count(where: isLowercase))
        let isBase64 = min(upper, lower) >= 4
        let isUUID = bytes.count >= 32 && word.allSatisfy { $0.isHexDigit || $0 == "-" }
        let hasLongMixture = bytes.split { "+/_-".utf8.contains($0) }.contains { part in
            part.count >= shortestRandomWord && (2..<part.count).contains(part.count(where: isDigit))
        }
        return isBase64 || isUUID || hasLongMixture
    }

    private static func replacingWords(
        in text: String, madeOf belongs: (UInt8) -> Bool, with replace: (String) -> String
    ) -> String {
        var result: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let word = rest.prefix(while: belongs)
            let gap = rest.dropFirst(word.count).prefix { !belongs($0) }
            result += replace(String(decoding: word, as: UTF8.self)).utf8
            result += gap
            rest = rest.dropFirst(word.count + gap.count)
        }
        return String(decoding: result, as: UTF8.self)
    }

    private static func isTokenByte(_ byte: UInt8) -> Bool {
        isLowercase(byte) || isUppercase(byte) || isDigit(byte) || "+/_-".utf8.contains(byte)
    }

    private static func isVisible(_ byte: UInt8) -> Bool { byte > 0x20 }
    private static func isLowercase(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "a") && byte <= UInt8(ascii: "z") }
    private static func isUppercase(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") }
    private static func isDigit(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") }
}
