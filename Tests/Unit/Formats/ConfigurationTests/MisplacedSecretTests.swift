// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing

@testable import Configuration

/// No diagnostic repeats a secret, whichever key it was typed into.
struct MisplacedSecretTests {
    private static let wif = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"
    private static let base58 = "2bfGi9rYsXQSXXTvJbDAPhHLQUojjaNLomdm3cEJ1XTzMqUt3V"
    private static let base64 = "q8Zr/T1xK+v0mWn3Yb7cLd9EfAs2HjUp"
    private static let hex = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"

    /// The typed value, and its secret part.
    static let secrets: [(String, String)] = [
        (wif, wif), (" \(wif) ", wif), (String(wif.dropLast()), wif), ("PVT_K1_\(base58)", base58),
        ("PVT_BLS_\(base58)", base58), ("\(Samples.publicKey)=KEY:\(wif)", wif),
        ("-----BEGIN EC PRIVATE KEY-----\\n\(base64)\\n-----END EC PRIVATE KEY-----", base64),
        (base64, base64), ("/\(base64)", base64), ("Bearer \(base64)", base64), (hex, hex),
        ("amqp://prodha:correcthorse@broker:5672", "correcthorse"), ("prodha:correcthorse@broker", "correcthorse"),
    ]

    /// A file for each key, in which only that key has the value.
    private static func files(_ keys: [KnownKey], _ value: String) -> [String] {
        keys.flatMap { key -> [String] in
            let inner: [String] = (key.isObject ? files(key.members, value).map { "{\($0)}" } : []) + [value]
            let values: [String] = key.isList ? inner.map { "[\($0)]" } + [value] : inner
            return values.map { "\"\(key.name)\": \($0)" }
        } + ["\(value): 1"]
    }

    private func repeats(_ secret: String, in text: String) -> Bool {
        let bytes = Array(secret.utf8)
        return stride(from: 0, through: bytes.count - 8, by: 4).contains {
            text.utf8.firstRange(of: bytes[$0..<$0 + 8]) != nil
        }
    }

    @Test(arguments: secrets) func noDiagnosticRepeatsASecretTypedIntoAnyKey(typed: String, secret: String) throws {
        let members = Self.files(Configuration.keys.map(\.known), "\"\(typed)\"")
        try #require(members.count > 70)
        for member in members {
            let text = load("{\(member), \"enable_ssl\": true}").diagnostics.map { "\($0) \($0.key ?? "")" }.joined()
            #expect(!repeats(secret, in: text), "\(member): \(text)")
        }
    }

    @Test(arguments: secrets) func aSecretInPlaceOfTheWholeFileIsNotRepeated(typed: String, secret: String) {
        for (text, name) in [(typed, "key"), (typed, "key.json"), ("region: \(typed): [", "group.yaml")] {
            let result = load(text.replacing("\\n", with: "\n"), name)
            #expect(result.hasErrors && !repeats(secret, in: "\(result.diagnostics)"), "\(result.diagnostics)")
        }
    }

    @Test func aPasswordInPlaceOfItsFileIsNotRepeatedButAPathIs() throws {
        func message(_ value: String) throws -> String {
            try soleError(Samples.extended(#""api": {"token_file": "\#(value)"}"#)).description
        }
        #expect(try message("correcthorsebattery").contains("the value is not shown"))
        #expect(try !message("correcthorsebattery").contains("horse"))
        for path in ["/etc/nowhere/Operator2024Token", "./token", "secrets/token", "operator.token"] {
            #expect(try message(path).contains(#"cannot read "\#(path)""#))
        }
    }

    @Test func aPrivateKeyIsRefusedAsANameThatTheStatusWouldShow() throws {
        let error = try soleError(Samples.taurus(extra: #""region": "\#(Self.wif)","#))
        #expect(error.key == "region" && error.message == "the value is a private key")
    }

    @Test func aDiagnosticRemovesAKeyThatARuleDidNotQuote() {
        let diagnostic = Diagnostic(file: Self.wif, error: "\(Self.wif): no such file", suggestion: "try \(Self.wif)")
        #expect(diagnostic.description == "***:1:1: error: ***: no such file; try ***")
    }

    @Test(arguments: [
        "election_timeout_lower_bound_ms", "bp1-eu-central-1.producers.example.com:8988", Samples.publicKey,
        "/var/lib/prodha/0F3A9C1E-77B2-4D0A-9E51-3C8D2B6A4F10/peer.pem", "ip-10-0-12-144.ec2.internal",
    ])
    func anOrdinaryValueIsQuotedUnchanged(value: String) { #expect(Scrubber.quotable(value) == value) }

    @Test func anOrdinaryMessageIsUnchanged() {
        let message = "line 1 is no token: 16 to 512 letters; write amqp://user:password@host, block \(Self.hex)"
        #expect(Scrubber.withoutKeys(message) == message)
    }
}
