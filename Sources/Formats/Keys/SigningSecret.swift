// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

/// The secret with which nodeos identifies itself to the signature gate. It is the last part of the URL in nodeos's
/// `signature-provider`, because nodeos sends no credentials, and Leap 4.1 and Spring 1.2 hang on a `unix://` URL.
public struct SigningSecret: Hashable, Sendable {
    /// The path of keosd's signing call.
    public static let route = "/v1/wallet/sign_digest"
    /// In characters.
    static let length = 32...128
    public static let advice = "make one with: openssl rand -hex 24"

    /// Must not be logged.
    public let text: String

    /// Nil unless it consists of 32 to 128 letters, digits, `-` and `_`.
    public init?(text: String) {
        let isPlain = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || $0 == "-" || $0 == "_" }
        guard isPlain, Self.length.contains(text.utf8.count) else { return nil }
        self.text = text
    }

    /// A new secret of 192 random bits.
    public init() { text = (0..<3).map { _ in padded(UInt64.random(in: .min ... .max), 16, radix: 16) }.joined() }

    /// Reads a file with the secret on one line. Errors never contain the file's content.
    public init(file path: String) throws(PlainError) {
        let line: String
        do {
            line = try PrivateFile.withContents(of: path, longest: KeyFile.longest) { contents in
                String(decoding: contents.filter { !"\r\n".utf8.contains($0) }, as: UTF8.self)
            }
        } catch {
            throw PlainError("secret file \"\(path)\": \(error.description(of: path))")
        }
        guard let secret = Self(text: line) else {
            throw PlainError(
                "secret file \"\(path)\" must have one line of \(Self.length.lowerBound) to \(Self.length.upperBound) "
                    + "letters, digits, '-' and '_'; \(Self.advice)")
        }
        self = secret
    }

    /// The path at which nodeos asks for signatures.
    public var path: String { "\(Self.route)/\(text)" }

    /// The time does not depend on where the first difference is.
    public func admits(path other: String) -> Bool {
        let expected = path.utf8
        return expected.count == other.utf8.count
            && zip(expected, other.utf8).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) } == 0
    }
}

extension SigningSecret: CustomStringConvertible, CustomReflectable {
    public var description: String { "***" }
    public var customMirror: Mirror { Mirror(self, children: [:]) }
}
