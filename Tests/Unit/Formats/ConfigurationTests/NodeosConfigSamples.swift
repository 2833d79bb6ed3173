// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Shared by the tests of nodeos's config.ini: a file without findings, a matching prodha configuration, and the
// comparison of findings.

import Testing

@testable import Configuration

extension Samples {
    /// `publicKey` in its other spelling.
    static let publicKeyK1 = "PUB_K1_6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5BoDq63"
    static let otherPublicKey = "EOS5eVr9TVnqwnUBNwf9kwMTbrHvX5aPyyEG97dz2b2TNeqWRzbJf"
    /// The private key of `publicKey`: a development key that everyone knows.
    static let privateKey = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"

    /// Lines 1 to 12.
    static let nodeosLines = [
        "plugin = eosio::chain_api_plugin",
        "plugin = eosio::producer_api_plugin",
        "http-server-address = 127.0.0.1:8888",
        "p2p-listen-endpoint = 127.0.0.1:9876",
        "max-clients = 0",
        "p2p-max-nodes-per-host = 10000",
        "producer-name = yourbp",
        "pause-on-startup = true",
        "enable-stale-production = true",
        "signature-provider = \(publicKey)=KEOSD:http://127.0.0.1:10988/v1/wallet/sign_digest",
        "keosd-provider-timeout = 300",
        "chain-state-db-size-mb = 16384",
    ]

    /// The sample with another line in the place of one, and lines at its end.
    static func nodeos(_ number: Int? = nil, _ line: String = "", adding more: [String] = []) -> String {
        var lines = nodeosLines
        if let number { lines[number - 1] = line }
        return (lines + more).joined(separator: "\n") + "\n"
    }

    /// What `nodeos.http` needs beside it.
    static let gates =
        #""p2p": {"node": "127.0.0.1:9876"}, "signer": {"public_key": "\#(publicKey)", "keosd_url": "http://127.0.0.1:6666"}"#

    /// The configuration of the prodha beside that nodeos.
    static func guarding(
        p2p: String = #""node": "127.0.0.1:9876", "listen": "0.0.0.0:9877", "peers": ["seed.example.org:9876"]"#,
        signer: String = #""public_key": "\#(publicKey)", "keosd_url": "http://127.0.0.1:6666""#,
        http: String = "http://127.0.0.1:8888", _ more: String = ""
    ) throws -> Configuration {
        let gates = [#""p2p": {\#(p2p)}"#, #""signer": {\#(signer)}"#]
        let nodeos = ([#""http": "\#(http)""#] + gates + (more.isEmpty ? [] : [more])).joined(separator: ", ")
        let result = load(extended(#""nodeos": {\#(nodeos)}"#))
        return try #require(result.configuration, "\(result.diagnostics)")
    }
}

/// A finding without its message: `12 warning max-clients; write: max-clients = 0`.
extension Diagnostic {
    var brief: String { "\(line) \(severity.rawValue) \(key ?? "-"); \(suggestion ?? "")" }
}

func nodeosFindings(_ text: String, _ peer: Configuration? = nil) -> [Diagnostic] {
    nodeosFindings(Array(text.utf8), peer)
}

func nodeosFindings(_ bytes: [UInt8], _ peer: Configuration? = nil) -> [Diagnostic] {
    NodeosConfigCheck.findings(in: bytes, file: "config.ini", beside: peer)
}
