// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import Testing

import struct Raft.SplitMix64

/// A private key that guards nothing, in both spellings.
private let wif = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"
private let pvt = "PVT_K1_2bfGi9rYsXQSXXTvJbDAPhHLQUojjaNLomdm3cEJ1XTzMqUt3V"
private let pem = """
    -----BEGIN EC PRIVATE KEY-----
    MHcCAQEEIBsecretsecretsecretsecretAwEHoUQDQgAE
    tailtailtail==
    -----END EC PRIVATE KEY-----
    """

@Suite struct ScrubberTests {
    @Test(arguments: [
        // URLs
        ("amqp://bp:pa55@broker:5672/v", "amqp://bp:***@broker:5672/v"),
        ("at http://user:p@ss:w/rd@host/path now", "at http://user:***@host/path now"),
        ("https://ghp_token@host/x", "https://***@host/x"), ("amqps://bp@h:5671", "amqps://bp@h:5671"),
        ("AMQP://bp:x@h", "AMQP://bp:***@h"), ("(http://u:it's@h)", "(http://u:***@h)"),
        ("http://u:a@h http://u:b@i,http://u:c@j", "http://u:***@h http://u:***@j"),
        ("http://127.0.0.1:8888/v1/chain at 12:30", "http://127.0.0.1:8888/v1/chain at 12:30"),
        ("\"http://u:p@h\" <http://u:p@h>", "\"http://u:***@h\" <http://u:***@h>"),
        ("http://u:@h", "http://u:***@h"), ("://a:b@c", "://a:b@c"), ("http://é:ü@h", "http://***@h"),
        ("KEOSD:http://[::1]:1/v1/wallet/sign_digest/0a-Z_9 x", "KEOSD:http://[::1]:1/v1/wallet/sign_digest/*** x"),
        ("http://[::1]:1/v1/wallet/sign_digest x", "http://[::1]:1/v1/wallet/sign_digest x"),
        // Headers
        ("> Authorization: Bearer abc.def", "> Authorization: ***"),
        ("use bearer  abcdefgh-123 here", "use bearer  *** here"),
        ("Basic dXNlcjpwYXNz", "Basic ***"), ("the bearer is X", "the bearer is X"),
        ("authorization: Digest a=b, c=\"d\"\nnext", "authorization: ***\"d\"\nnext"),
        // Names and values
        ("PRODHA_TOKEN=abc prodha status", "PRODHA_TOKEN=*** prodha status"),
        ("token=Bearer  abc x", "token=*** x"),
        ("password: hunter2, user: x", "password: ***, user: x"),
        ("{\"password\":\"a, \\\"b\"}", "{\"password\":\"***\"}"),
        ("{\\\"secret\\\": \\\"a b\\\"}", "{\\\"secret\\\": \\\"***\\\"}"),
        ("?api_key=1&x=2", "?api_key=***&x=2"), ("--password='a b' -v", "--password='***' -v"),
        ("x-api-key: 12", "x-api-key: ***"),
        ("token_file=/etc/prodha/token", "token_file=/etc/prodha/token"),
        ("/etc/prodha/operator.token: Permission denied", "/etc/prodha/operator.token: Permission denied"),
        ("prodha_http_wrong_tokens_total{peer=\"1\"} 5", "prodha_http_wrong_tokens_total{peer=\"1\"} 5"),
        ("it is broken: why", "it is broken: why"), ("token=", "token="), ("the token: ", "the token: "),
        // Keys
        ("PUB_BLS_tC-P_H=KEY:PVT_BLS_t2s-ZO_9q, next", "PUB_BLS_tC-P_H=KEY:PVT_BLS_***, next"),
        ("key \(wif.dropLast()).", "key ***."), ("\(wif.prefix(30))0\(wif.dropFirst(31))", "***"),
        ("'\(wif.dropFirst())'", "'***'"), ("EOS\(wif.dropLast())", "EOS\(wif.dropLast())"),
        ("PUB_K1_\(wif.dropLast())", "PUB_K1_\(wif.dropLast())"),
        ("key \(wif).", "key ***."), ("a5\(wif)5b", "a5***5b"), ("x\(pvt)/", "xPVT_K1_***/"), ("PVT_K1_", "PVT_K1_"),
        (
            "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV",
            "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV"
        ),
        (
            "PUB_K1_6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5BoDq63",
            "PUB_K1_6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5BoDq63"
        ),
        ("5c" + String(repeating: "5c", count: 31), "5c" + String(repeating: "5c", count: 31)),
        ("before\n\(pem)\nafter", "before\n***\nafter"), ("cut \(pem.dropLast(20)): \(pem)", "cut ***"),
        ("password: \"\(pem)\"", "password: \"***\""), ("cut \(pem.dropLast(20))", "cut ***"),
        (pem.split(separator: "\n").joined(separator: " | ") + " | x", "*** | x"),
        (
            "-----BEGIN CERTIFICATE-----\nabc\n-----END CERTIFICATE-----",
            "-----BEGIN CERTIFICATE-----\nabc\n-----END CERTIFICATE-----"
        ),
        ("-----BEGIN PRIVATE KEY----------BEGIN PRIVATE KEY-----", "***"), ("", ""),
        ("plain ümlaut 👩‍👩‍👧", "plain ümlaut 👩‍👩‍👧"),
    ])
    func secretsAreMaskedAndNothingElseChanges(_ text: String, _ expected: String) {
        let once = Scrubber().scrubbed(text)
        #expect(once == expected)
        #expect(Scrubber().scrubbed(once) == once, "scrubbing is not idempotent")
        #expect(Scrubber().scrubbed("line\n" + once + "\nline") == "line\n" + once + "\nline")
    }

    @Test func aKnownSecretIsMaskedAnywhere() {
        let scrubber = Scrubber(known: ["operator-0123456789", "operator-0123456789-more", "short", "häßlich-geheim"])
        #expect(scrubber.scrubbed("xoperator-0123456789y") == "x***y")
        #expect(scrubber.scrubbed("operator-0123456789-more") == "***")
        #expect(scrubber.scrubbed("operator-012345678 short häßlich-geheim") == "operator-012345678 short ***")
    }

    /// Texts come from the network, so scrubbing must take linear time for any input.
    @Test(
        .timeLimit(.minutes(1)),
        arguments: [
            "://", "http://", "a@", "token=", "-----BEGIN PRIVATE KEY", "-----BEGIN ", "PVT_", "bearer ", "basic", "b",
            "5",
            "P",
            "\"",
            "token\":\\\"",
            "5K", "password: ", "=", ":",
        ])
    func scrubbingIsFastForRepetitiveText(_ piece: String) {
        let text = String(repeating: piece, count: (1 << 15) / piece.utf8.count)
        let scrubber = Scrubber(known: ["token=token=x", "-----BEGIN!"])
        let once = scrubber.scrubbed(text)
        #expect(scrubber.scrubbed(once) == once)
    }

    /// A secret is masked wherever it appears in a text, and the result is still valid text.
    @Test(arguments: 0..<200) func aSecretIsMaskedWhateverSurroundsIt(_ seed: UInt64) {
        var random = SplitMix64(seed: seed)
        let secrets = [
            "amqp://u:hunter2hunter2@h", wif, pvt, pem, "Bearer hunter2hunter2", " password=hunter2hunter2 ",
            "known-hunter2",
        ]
        let noise = [
            "a", "5", "\n", " ", "\"", "\\", ":", "=", "://", "-", "'", "ü", "PVT_", "token", "@", "/", "http://",
            "-----", "***",
        ]
        var text = ""
        for _ in 0..<Int.random(in: 1...12, using: &random) {
            for _ in 0..<Int.random(in: 0...6, using: &random) { text += noise.randomElement(using: &random) ?? "" }
            text += secrets.randomElement(using: &random) ?? ""
            // End the secret with a delimiter, because more letters would make it a different word.
            text += [" ", "\n", "'", "\"", ")"].randomElement(using: &random) ?? ""
        }
        let scrubber = Scrubber(known: ["known-hunter2"])
        let clean = scrubber.scrubbed(text)
        for secret in ["hunter2", wif, String(pvt.dropFirst(7)), "secretsecret", "tailtail"] {
            #expect(!clean.contains(secret), "seed \(seed): \(text) became \(clean)")
        }
        #expect(scrubber.scrubbed(clean) == clean, "seed \(seed): \(text)")
    }
}
