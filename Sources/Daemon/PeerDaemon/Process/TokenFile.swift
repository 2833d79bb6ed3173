// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Keys
import Vocabulary

/// A bearer token in the syntax of RFC 6750.
struct Token: Hashable, Sendable {
    /// In bytes. 16 random characters cannot be guessed over a network.
    static let length = 16...512

    private let bytes: [UInt8]

    /// Nil if it contains other characters or has another length.
    init?(_ text: some Collection<UInt8>) {
        guard Self.length.contains(text.count), text.isAlphanumeric(or: "-._~+/=") else { return nil }
        bytes = Array(text)
    }

    var hash: String { tokenHash(bytes) }

    /// The time does not depend on where the first difference is. It may reveal only whether the lengths are equal.
    func matches(_ presented: some Collection<UInt8>) -> Bool {
        let other: [UInt8] = Array(presented)
        guard other.count == bytes.count else { return false }
        return bytes.indices.reduce(UInt8(0)) { $0 | (bytes[$1] ^ other[$1]) } == 0
    }
}

extension Collection<UInt8> {
    fileprivate func isAlphanumeric(or symbols: String) -> Bool {
        lazy.map { Character(Unicode.Scalar($0)) }
            .allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || symbols.contains($0)) }
    }
}

/// The tokens of a file: one on each line, after its owner's name or alone. Lines that begin with `#` and empty lines
/// are ignored.
///
///     alice Zm9vYmFyYmF6cXV1eA
///     bob   cXV1eHF1dXV1eHF1dQ
struct TokenList: Hashable, Sendable {
    static let mostTokens = 64
    /// In bytes.
    static let longestName = 64
    private static let longestFile = mostTokens * (longestName + Token.length.upperBound + 128)

    struct Owner: Hashable, Sendable {
        /// Empty without a name.
        var name: String
        var token: Token
    }

    private(set) var owners: [Owner]

    /// The owner of a token, or nil. Always compares all tokens.
    func owner(of presented: some Collection<UInt8>) -> Owner? {
        owners.reduce(nil as Owner?) { found, owner in owner.token.matches(presented) ? owner : found }
    }

    static func isName(_ name: String) -> Bool {
        name.utf8.count <= longestName && name.utf8.isAlphanumeric(or: "-._@")
    }

    func sharesToken(_ other: TokenList) -> Bool {
        !Set(owners.map(\.token)).isDisjoint(with: other.owners.map(\.token))
    }

    /// Reads a file that only its owner may access. An error never quotes its content.
    init(file path: String, isOfGroup: Bool = false) throws(PlainError) {
        do {
            self = try PrivateFile.withContents(of: path, longest: Self.longestFile, isOfGroup: isOfGroup) { contents in
                Result { try TokenList(parsing: contents) }
            }.get()
        } catch {
            let problem = (error as? PrivateFile.Problem)?.description(of: path) ?? "\(error)"
            throw PlainError("\(path): \(problem)")
        }
    }

    private init(parsing contents: UnsafeRawBufferPointer) throws {
        let advice = "make one with: head -c 24 /dev/urandom | base64"
        owners = []
        let lines = contents.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (number, whole) in zip(1..., lines) where whole.first != UInt8(ascii: "#") {
            let line = whole.last == UInt8(ascii: "\r") ? whole.dropLast() : whole
            let fields = line.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }
            guard let last = fields.last else { continue }
            let name = fields.count == 2 ? String(decoding: fields[0], as: UTF8.self) : ""
            guard fields.count <= 2, Self.isName(name), let token = Token(last) else {
                throw PlainError(
                    "line \(number) is no token: \(Token.length.lowerBound) to \(Token.length.upperBound) "
                        + "letters, digits and -._~+/=, and a name of letters, digits and -._@ before it or none; \(advice)"
                )
            }
            guard !owners.contains(where: { $0.token == token || !name.isEmpty && $0.name == name }) else {
                throw PlainError("line \(number) has the name or the token of an earlier line")
            }
            if owners.count == Self.mostTokens { throw PlainError("more than \(Self.mostTokens) tokens") }
            owners.append(Owner(name: name, token: token))
        }
        guard !owners.isEmpty else { throw PlainError("it holds no token; \(advice)") }
    }
}
