// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
/// Removes secrets from text: passwords in URLs, bearer tokens, private keys, the secret in the signature gate's URL,
/// the values of names like `password` and `token`, and a given list of known secrets.
///
/// When in doubt it removes too much, such as everything between `://` and the last `@` of a word, or everything after
/// an unterminated PEM key. Scrubbing is idempotent.
public struct Scrubber: Sendable {
    /// The text that replaces a secret.
    public static let mark = "***"
    /// Known secrets with fewer bytes are not searched for, because they could be ordinary words.
    public static let shortestKnown = 8
    /// So much of a private key in wallet import format is taken for one.
    static let shortestWIF = 24

    private let known: [[UInt8]]

    /// - Parameter known: secrets to remove wherever they appear.
    public init(known: [String] = []) {
        // Longest first, because one secret may be a prefix of another.
        self.known = known.map { Array($0.utf8) }.filter { $0.count >= Self.shortestKnown }
            .sorted { $0.count > $1.count }
    }

    /// Whether a value with this name is a secret. True for `PRODHA_TOKEN` and `api-key`, false for `token_file`.
    public static func isSecret(_ name: String) -> Bool { Scan.isSecretName(Array(name.utf8)[...]) }

    /// Takes time in proportion to the length of `text`.
    public func scrubbed(_ text: String) -> String {
        let bytes = Array(text.utf8)
        // Known secrets go first, because a later pass could remove only a part of one.
        var clean = known.isEmpty ? bytes : withoutKnown(bytes)
        for pass in [Scan.Pass.forms, .places] {
            var scan = Scan(clean)
            if scan.run(pass) { clean = scan.output }
        }
        return clean == bytes ? text : String(decoding: clean, as: UTF8.self)
    }

    private func withoutKnown(_ bytes: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(bytes.count)
        var at = 0
        while at < bytes.count {
            if let secret = known.first(where: { bytes[at] == $0[0] && bytes[at...].starts(with: $0) }) {
                result += Self.mark.utf8
                at += secret.count
            } else {
                result.append(bytes[at])
                at += 1
            }
        }
        return result
    }
}

/// One pass over a text.
private struct Scan {
    enum Pass {
        /// Finds keys and tokens by their form. It runs first, because the other pass could remove only a part of one.
        case forms
        /// Finds secrets by their position: in a URL, or after a name like `password`.
        case places
    }

    private let input: [UInt8]
    private(set) var output: [UInt8] = []
    /// The position of the next byte.
    private var at = 0
    /// The text before this position has been searched for passwords in URLs, which keeps the scan linear.
    private var searched = 0

    init(_ input: [UInt8]) { self.input = input }

    /// Returns whether anything was removed.
    mutating func run(_ pass: Pass) -> Bool {
        output.reserveCapacity(input.count)
        var isChanged = false
        while at < input.count {
            let byte = input[at]
            let isMasked =
                switch (pass, byte) {
                case (.forms, UInt8(ascii: "-")): maskKeyBlock()
                case (.forms, UInt8(ascii: "P")): maskPrivateKey()
                case (.forms, UInt8(ascii: "5")): maskWIF()
                case (.forms, UInt8(ascii: "H")), (.forms, UInt8(ascii: "J")), (.forms, UInt8(ascii: "K")):
                    maskWIFWithoutStart()
                case (.forms, UInt8(ascii: "s")): maskSigningSecret()
                case (.forms, UInt8(ascii: "b")), (.forms, UInt8(ascii: "B")): maskAuthorization()
                default: false
                }
            if isMasked {
                isChanged = true
                continue
            }
            output.append(byte)
            at += 1
            switch (pass, byte) {
            case (.places, UInt8(ascii: ":")):
                if maskPassword() || maskValue() { isChanged = true }
            case (.places, UInt8(ascii: "=")):
                if maskValue() { isChanged = true }
            default: break
            }
        }
        return isChanged
    }

    private mutating func put(_ text: String) { output += text.utf8 }

    private enum Letters {
        case exact, anyCase
    }

    /// - Parameter text: must be lowercase for `.anyCase`.
    private func has(_ text: StaticString, at place: Int, _ letters: Letters = .exact) -> Bool {
        let count = text.utf8CodeUnitCount
        guard place + count <= input.count else { return false }
        let ignored: UInt8 = letters == .anyCase ? 0x20 : 0
        return (0..<count).allSatisfy { input[place + $0] | ignored == text.utf8Start[$0] }
    }

    /// The position after the run of matching bytes that starts at `place`.
    private func end(from place: Int, while belongs: (UInt8) -> Bool) -> Int {
        var place = place
        while place < input.count, belongs(input[place]) { place += 1 }
        return place
    }

    // MARK: - Secrets with a form of their own

    /// `-----BEGIN EC PRIVATE KEY-----` to the end of a whole END line, or of the text.
    private mutating func maskKeyBlock() -> Bool {
        guard let begin = endOfMark("-----BEGIN ", at: at) else { return false }
        put(Scrubber.mark)
        at = begin
        while at < input.count {
            if input[at] == UInt8(ascii: "-"), let end = endOfMark("-----END ", at: at) {
                at = end
                break
            }
            at += 1
        }
        return true
    }

    /// The position after a PEM marker for a private key, or nil if none starts at `place`.
    private func endOfMark(_ beginning: StaticString, at place: Int) -> Int? {
        guard has(beginning, at: place) else { return nil }
        let label = place + beginning.utf8CodeUnitCount
        let end = end(from: label) { $0 != UInt8(ascii: "-") && $0 >= 0x20 }
        guard end - label <= 64, end - 11 >= label, has("PRIVATE KEY", at: end - 11), has("-----", at: end) else {
            return nil
        }
        return end + 5
    }

    /// Copies the input up to the secret, and continues after it. Always true.
    private mutating func mask(_ secret: Range<Int>) -> Bool {
        output += input[at..<secret.lowerBound] + Scrubber.mark.utf8
        at = secret.upperBound
        return true
    }

    /// `PVT_K1_...` in base 58, or a finalizer's `PVT_BLS_...` in base64url.
    private mutating func maskPrivateKey() -> Bool {
        let isBLS = has("PVT_BLS_", at: at)
        guard isBLS || ["PVT_K1_", "PVT_R1_", "PVT_WA_"].contains(where: { has($0, at: at) }) else { return false }
        let start = at + (isBLS ? 8 : 7)
        let end = end(from: start, while: isBLS ? Self.isNameByte : Self.isLetterOrDigit)
        guard end > start else { return false }
        return mask(start..<end)
    }

    /// What follows `/v1/wallet/sign_digest/` in a URL of the signature gate.
    private mutating func maskSigningSecret() -> Bool {
        let route: StaticString = "sign_digest/"
        guard has(route, at: at) else { return false }
        let start = at + route.utf8CodeUnitCount
        let end = end(from: start, while: Self.isNameByte)
        return end > start && mask(start..<end)
    }

    /// A private key as wallets import it: 51 characters that begin with 5H, 5J or 5K. A word that begins so is masked even if
    /// it is cut off or mistyped, because a few wrong characters are easily guessed. Public keys have such parts within a word.
    private mutating func maskWIF() -> Bool {
        guard at + 1 < input.count, "HJK".utf8.contains(input[at + 1]) else { return false }
        if let word = wordFromHere, word.count >= Scrubber.shortestWIF { return mask(word) }
        return at + 51 <= input.count && input[at..<at + 51].allSatisfy(Self.isBase58) && mask(at..<at + 51)
    }

    /// The same, copied without its first character.
    private mutating func maskWIFWithoutStart() -> Bool {
        guard let word = wordFromHere, word.count == 50, input[word].allSatisfy(Self.isBase58) else { return false }
        return mask(word)
    }

    /// Nil within a word, or after a prefix like `PUB_K1_`.
    private var wordFromHere: Range<Int>? {
        at > 0 && Self.isNameByte(input[at - 1]) ? nil : at..<end(from: at, while: Self.isLetterOrDigit)
    }

    /// `Bearer <token>`, `Basic <base64>`.
    private mutating func maskAuthorization() -> Bool {
        let word = has("bearer", at: at, .anyCase) ? at + 6 : has("basic", at: at, .anyCase) ? at + 5 : at
        guard word > at else { return false }
        let start = end(from: word) { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }
        guard start > word else { return false }
        let end = end(from: start) { Self.isLetterOrDigit($0) || "-._~+/=".utf8.contains($0) }
        guard end - start >= Scrubber.shortestKnown else { return false }
        return mask(start..<end)
    }

    // MARK: - URLs

    /// Masks the password in `scheme://user:password@host`, starting after the first colon. A user without a password
    /// may be a token, so it is masked too, except for AMQP.
    private mutating func maskPassword() -> Bool {
        guard has("//", at: at), at >= 2, Self.isLetterOrDigit(input[at - 2]) else { return false }
        let start = at + 2
        guard start >= searched else { return false }
        searched = end(from: start, while: Self.isURLByte)
        guard let mark = input[start..<searched].lastIndex(of: UInt8(ascii: "@")) else { return false }
        let colon = input[start..<mark].firstIndex(of: UInt8(ascii: ":"))
        let user = input[start..<(colon ?? mark)]
        // The user is masked too, unless it looks like a plain name.
        let isName = user.count <= 48 && user.allSatisfy { Self.isNameByte($0) || ".%".utf8.contains($0) }
        var scheme = at - 1
        while scheme > 0, Self.isLetterOrDigit(input[scheme - 1]) { scheme -= 1 }
        let isAMQP = ["amqp", "amqps"].contains(String(decoding: input[scheme..<at - 1], as: UTF8.self).lowercased())
        if colon == nil, isAMQP, isName { return false }
        return mask((isName ? colon.map { $0 + 1 } ?? start : start)..<mark)
    }

    /// Whether the byte can be part of a URL. A password may contain `'`.
    private static func isURLByte(_ byte: UInt8) -> Bool { byte > 0x20 && byte != 0x7f && !"\"<>`".utf8.contains(byte) }

    // MARK: - Names and values

    private static let secretNames: [[UInt8]] = [
        "password", "passwd", "passphrase", "secret", "token", "apikey", "privatekey", "accesskey", "secretkey",
        "authorization", "credential", "credentials", "cookie",
    ].map { Array($0.utf8) }

    static func isSecretName(_ name: ArraySlice<UInt8>) -> Bool {
        // The shortest of `secretNames` has five letters.
        guard name.count >= 5 else { return false }
        let letters = name.filter(isLetterOrDigit).map { isUpper($0) ? $0 | 0x20 : $0 }
        return secretNames.contains { letters.suffix($0.count) == $0[...] }
    }

    /// Masks the value after `name=`, `name: ` or `"name":"`, up to the closing quote or the end of the word. After
    /// `Authorization:`, it masks the rest of the line.
    private mutating func maskValue() -> Bool {
        let delimiter = at - 1
        func isQuote(_ byte: UInt8) -> Bool { "\"'\\".utf8.contains(byte) }
        var nameEnd = delimiter
        while nameEnd > 0, delimiter - nameEnd < 4, isQuote(input[nameEnd - 1]) { nameEnd -= 1 }
        var name = nameEnd
        while name > 0, nameEnd - name < 64, Self.isNameByte(input[name - 1]) { name -= 1 }
        guard Self.isSecretName(input[name..<nameEnd]) else { return false }
        // A file name is not a key: `/etc/prodha/operator.token: Permission denied`.
        if input[delimiter] == UInt8(ascii: ":"), name > 0, "./".utf8.contains(input[name - 1]) { return false }
        let start = end(from: at) { $0 == UInt8(ascii: " ") || isQuote($0) }
        let quote = start > at ? input[start - 1] : 0
        let isWholeLine = input[name..<nameEnd].suffix(13).map { $0 | 0x20 } == Array("authorization".utf8)
        let end: Int
        if quote == UInt8(ascii: "\"") || quote == UInt8(ascii: "'") {
            // In JSON that is nested in a JSON string, the quotes are escaped, so a backslash ends the value.
            let isNested = start >= at + 2 && input[start - 2] == UInt8(ascii: "\\")
            end = endOfQuoted(from: start, quote, isNested: isNested)
        } else if isWholeLine {
            end = self.end(from: start) { $0 >= 0x20 && !isQuote($0) }
        } else {
            // `token=Bearer x` is one value.
            let scheme = has("bearer ", at: start, .anyCase) ? 7 : has("basic ", at: start, .anyCase) ? 6 : 0
            let word = self.end(from: start + scheme) { $0 == UInt8(ascii: " ") && scheme > 0 }
            end = self.end(from: word) { $0 > 0x20 && !isQuote($0) && !",;&|<>()[]{}".utf8.contains($0) }
        }
        guard end > start else { return false }
        return mask(start..<end)
    }

    private func endOfQuoted(from start: Int, _ quote: UInt8, isNested: Bool) -> Int {
        var place = start
        while place < input.count, input[place] != quote, input[place] >= 0x20 {
            let isEscape = input[place] == UInt8(ascii: "\\")
            if isEscape, isNested { break }
            place += isEscape ? 2 : 1
        }
        return min(place, input.count)
    }

    private static func isNameByte(_ byte: UInt8) -> Bool {
        isLetterOrDigit(byte) || byte == UInt8(ascii: "_") || byte == UInt8(ascii: "-")
    }

    // MARK: - Bytes

    private static func isUpper(_ byte: UInt8) -> Bool { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte) }

    private static func isLetterOrDigit(_ byte: UInt8) -> Bool {
        isUpper(byte) || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
            || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
    }

    private static func isBase58(_ byte: UInt8) -> Bool { isLetterOrDigit(byte) && !"0OIl".utf8.contains(byte) }
}
