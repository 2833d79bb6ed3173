// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Shared by the tests: the sample files, and helpers that load them.

import Foundation
import Testing

@testable import Configuration

enum Samples {
    /// The file that Taurus's documentation shows.
    static func taurus(self id: Int? = 1, extra: String = "", peers: String = Samples.peers) -> String {
        let own = id.map { "\"self\": \($0), " } ?? ""
        return "{\"is_active_raft_cluster\": true, \"leader_election_quorum_size\": 2, \(own)"
            + "\"logging_level\": 3,\(extra)\n\"peers\": \(peers)}"
    }

    static let peers = """
        [{"id": 1, "listening_port": 8988, "address": "localhost:8988"}, {"id": 2, "address": "localhost:8989"}, \
        {"id": 3, "address": "localhost:8990"}]
        """

    /// The same group in prodha's own format, where breaking a rule that Taurus lacks is an error.
    static func extended(_ extra: String = "", peers: String = Samples.peers) -> String {
        taurus(extra: " \"region\": \"east\",\(extra.isEmpty ? "" : " " + extra + ",")", peers: peers)
    }

    static let yaml = """
        # a group in the east
        is_active_raft_cluster: true
        leader_election_quorum_size: 2
        self: 1
        region: east
        peers:
          - id: 1
            address: bp1.example.com:8988
          - {id: 2, address: "bp2.example.com:8988"}
          - id: 3
            address: '[2001:db8::3]:8988'
            listening_port: "8999"
        """

    static let publicKey = "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV"
}

func load(
    _ text: String, _ file: String = "group.json", overrides: ConfigurationLoader.Overrides = .init(),
    environment: [String: String] = [:], purpose: ConfigurationLoader.Purpose = .peer, tlsCheck: TLSCheck? = nil
) -> LoadResult {
    ConfigurationLoader.load(
        bytes: Array(text.utf8), file: file, overrides: overrides, environment: environment, purpose: purpose,
        tlsCheck: tlsCheck)
}

/// Parses a file, and treats a warning as an error.
func readStrictly(_ bytes: [UInt8], file: String) throws(SyntaxError) -> DocumentNode {
    let (root, warnings) = try DocumentReader.read(bytes, file: file)
    if let first = warnings.first { throw first }
    return root
}

extension LoadResult {
    var errors: [Diagnostic] { diagnostics.filter { $0.severity == .error } }
    var warnings: [Diagnostic] { diagnostics.filter { $0.severity == .warning } }

    func has(_ severity: Diagnostic.Severity, _ key: String?, _ part: String) -> Bool {
        diagnostics.contains { $0.severity == severity && $0.key == key && $0.description.contains(part) }
    }
}

/// The only error of `text`.
func soleError(_ text: String, _ file: String = "group.json", at location: SourceLocation = #_sourceLocation) throws
    -> Diagnostic
{
    let result = load(text, file)
    #expect(result.configuration == nil, sourceLocation: location)
    #expect(result.errors.count == 1, "\(result.diagnostics)", sourceLocation: location)
    return try #require(result.errors.first, sourceLocation: location)
}

/// A folder that is removed after the test.
final class Scratch {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "test-\(UInt32.random(in: 0...(.max)))")

    init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(at: folder) }

    func write(_ name: String, _ text: String = "secret", mode: Int = 0o600) throws -> String {
        let file = folder.appending(path: name).path
        try text.write(toFile: file, atomically: false, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: file)
        return file
    }
}
