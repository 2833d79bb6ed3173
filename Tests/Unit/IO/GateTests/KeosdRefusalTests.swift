// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOHTTP1
import Testing
import Vocabulary

@testable import Gate
@testable import HTTP

@Suite struct KeosdRefusalTests {
    private static let locked = #"""
        {"code":500,"message":"Internal Service Error","error":{"code":3120004,"name":"wallet_missing_pub_key_exception",
        "what":"Missing public key","details":[{"message":"Public key not found in unlocked wallets EOS6","file":"w.cpp"}]}}
        """#

    @Test(arguments: [
        (500, locked, "500: Internal Service Error: Public key not found in unlocked wallets EOS6: Missing public key"),
        (400, "Disallowed HTTP HOST header in the request", "400: Disallowed HTTP HOST header in the request"),
        (502, "\u{1b}[2J", "502:  [2J"), (500, "", "500"),
    ])
    func keosdsOwnWordsAreKept(status: Int, body: String, text: String) {
        let answer = HTTPAnswer(status: .init(statusCode: status), headers: [:], body: ByteBuffer(string: body))
        let refusal = KeosdRefusal(answer, from: ServiceURL(endpoint: HostPort(host: "a", port: 1)))
        #expect(refusal.status == status && refusal.description == "keosd at http://a:1 answers \(text)")
    }
}
