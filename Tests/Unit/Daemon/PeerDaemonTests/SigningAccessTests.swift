// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import HTTP
import Keys
import NIOHTTP1
import Testing

@testable import PeerDaemon

@Suite struct SigningAccessTests {
    private func refusal(_ path: String, secret: SigningSecret?) -> SigningAccess.Refusal? {
        SigningAccess(names: HostNames(["127.0.0.1"]), secret: secret).refusal(of: Request(method: .POST, path: path))
    }

    @Test func onlyTheWholeSecretIsAdmitted() {
        let secret = SigningSecret()
        #expect(refusal(secret.path, secret: secret) == nil)
        let others = [
            SigningSecret.route, SigningSecret.route + "/", String(secret.path.dropLast()), secret.path + "0",
            secret.path + "/", SigningSecret().path, "/" + secret.text, "/",
        ]
        for path in others { #expect(refusal(path, secret: secret) == .wrongSecret, "\(path)") }
    }

    @Test func aGateWithoutASecretAdmitsBothForms() {
        #expect(refusal(SigningSecret.route, secret: nil) == nil)
        #expect(refusal(SigningSecret().path, secret: nil) == nil)
    }

    @Test func aSecretIsLongPlainAndNeverDescribed() {
        let long = String(repeating: "a", count: 32)
        #expect(SigningSecret(text: long) != nil)
        for text in ["", String(long.dropLast()), long + "/", long + "?", long + "#", long + "é"] {
            #expect(SigningSecret(text: text) == nil, "\(text)")
        }
        let secret = SigningSecret()
        #expect(SigningSecret(text: secret.text) == secret)
        #expect(!"\(secret) \([secret]) \(String(reflecting: secret))".contains(secret.text))
    }
}
