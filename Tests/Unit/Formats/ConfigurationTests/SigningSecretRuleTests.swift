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

    @Test(arguments: [(0o600, 0o755, 0), (0o640, 0o755, 0), (0o644, 0o750, 0), (0o644, 0o755, 1)])
    func aConfigurationThatEverybodyCanReadGivesTheSecretAway(_ mode: Int, _ folderMode: Int, _ errors: Int) throws {
        // The folder for temporary files may be private.
        let folder = "/tmp/prodha-ini-\(UUID())"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.setAttributes([.posixPermissions: folderMode], ofItemAtPath: folder)
        try write(nodeos(path: secret.path), to: "\(folder)/config.ini", mode: mode)
        var check = NodeosConfigCheck()
        let found = check.findings(file: "\(folder)/config.ini", beside: nil)
        #expect(found.map(\.severity) == Array(repeating: .error, count: errors))
    }
}
