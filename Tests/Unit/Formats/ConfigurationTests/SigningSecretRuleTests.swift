// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Keys
import Testing

@testable import Configuration

/// The secret with which nodeos asks for signatures, in both files.
@Suite final class SigningSecretRuleTests {
    private let secret = SigningSecret()
    private let folder = FileManager.default.temporaryDirectory.appending(path: "prodha-secret-\(UUID())")
    private var secretFile: String { folder.appending(path: "secret").path }
    private let key = #""public_key": "\#(Samples.publicKey)", "keosd_url": "http://127.0.0.1:6666""#

    init() throws {
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try write(secret.text + "\n", to: secretFile, mode: 0o600)
    }

    deinit { try? FileManager.default.removeItem(at: folder) }

    private func write(_ text: String, to path: String, mode: Int) throws {
        try text.write(toFile: path, atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: path)
    }

    private func nodeos(path: String, port: Int = 10988) -> String {
        Samples.nodeos(10, "signature-provider = \(Samples.publicKey)=KEOSD:http://127.0.0.1:\(port)\(path)")
    }

    @Test func aSignerWithoutASecretWorksWithAWarning() throws {
        func warnings(_ signer: String) throws -> [String?] {
            let text = Samples.extended(#""nodeos": {"http": "http://127.0.0.1:8888", "signer": {\#(signer)}}"#)
            let result = ConfigurationLoader.load(bytes: Array(text.utf8), file: "c.json", environment: [:])
            try #require(result.configuration != nil, "\(result.diagnostics)")
            return result.diagnostics.map(\.key)
        }
        #expect(try warnings(key).contains("nodeos.signer.secret_file"))
        #expect(try !warnings(#"\#(key), "secret_file": "\#(secretFile)""#).contains("nodeos.signer.secret_file"))
    }

    @Test func nodeosMustSendTheGatesSecretAndNoFindingShowsIt() throws {
        let peer = try Samples.guarding(signer: #"\#(key), "secret_file": "\#(secretFile)""#)
        #expect(nodeosFindings(nodeos(path: secret.path), peer) == [])
        #expect(nodeosFindings(nodeos(path: secret.path), try Samples.guarding()) == [])
        let other = SigningSecret()
        let wrong = [
            nodeos(path: SigningSecret.route), nodeos(path: other.path), nodeos(path: secret.path, port: 1),
            nodeos(path: secret.path).replacing("signature-provider =", with: "signature-provider"),
        ]
        for text in wrong {
            let found = nodeosFindings(text, peer)
            #expect(found.contains { $0.severity == .error && $0.line == 10 }, "\(text)")
            #expect(!"\(found)".contains(secret.text.prefix(8)) && !"\(found)".contains(other.text.prefix(8)))
        }
    }

    @Test(arguments: [(0o600, 0), (0o640, 0), (0o644, 1)])
    func aConfigurationThatEverybodyCanReadGivesTheSecretAway(_ mode: Int, _ warnings: Int) throws {
        let file = folder.appending(path: "config.ini").path
        try write(nodeos(path: secret.path), to: file, mode: mode)
        var check = NodeosConfigCheck()
        #expect(check.findings(file: file, beside: nil).map(\.severity) == Array(repeating: .warning, count: warnings))
    }
}
