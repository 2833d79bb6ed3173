// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Operations

private let wif = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"

@Suite struct ScrubbingTests {
    @Test func documentsAreDecodedBeforeTheyAreScrubbed() throws {
        let scrubber = Scrubber(known: ["with \"quotes\" and \u{7}"])
        var details: [String: JSONValue] = [
            "list": .array([
                .string("amqp://a:b@c"), .integer(7), .object(["token": .string("x"), "tokens": .bool(true)]),
            ]),
            "known": .string("a with \"quotes\" and \u{7}"), "http://u:p@h": .null, "password": .integer(5),
        ]
        func event(_ message: String) -> EventDocument {
            EventDocument(
                id: "1-1", at: UTCInstant(unixMilliseconds: 0), type: .role, region: "east", peer: 1, message: message,
                details: details)
        }
        let clean = try event("token=\nnext \(wif)").scrubbed(scrubber)
        #expect(clean.message == "token=\nnext ***")
        #expect(
            clean.details == [
                "list": .array([
                    .string("amqp://a:***@c"), .integer(7), .object(["token": .string("***"), "tokens": .bool(true)]),
                ]),
                "known": .string("a ***"), "http://u:***@h": .null, "password": .integer(5),
            ])
        // A secret is also found when JSON escapes hide it.
        let escaped = String(decoding: event("").json(), as: UTF8.self)
            .replacing("\"message\":\"\"", with: "\"message\":\"amqp:\\/\\/u:p\\u0040h\"")
        #expect(try EventDocument(json: escaped).scrubbed(scrubber).message == "amqp://u:***@h")
        details = ["x": .string("nothing to see")]
        #expect(try event("plain").scrubbed(scrubber) == event("plain"))
    }
}
