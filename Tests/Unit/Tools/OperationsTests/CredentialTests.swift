// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing
import Vocabulary

@testable import Operations

@Suite struct CredentialTests {
    @Test(arguments: ["\n", "\r\n"], [["alice first", "bob second"], ["# operators", "", "first"]])
    func aCommandTakesTheFirstTokenOfTheFile(_ lineEnd: String, _ lines: [String]) throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "\(UUID()).tokens")
        defer { unlink(file.path) }
        try Data(lines.map { $0 + lineEnd }.joined().utf8).write(to: file)
        let credentials = try CredentialChoice().credentials(
            for: .api(ServiceURL(unixSocket: "/unused")), environment: ["PRODHA_TOKEN_FILE": file.path])
        #expect(credentials.token == "first")
    }
}
