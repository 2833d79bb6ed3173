// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials

/// EOSIO's well-known development key. It is printed in every manual: never use it for anything of value.
package enum DevelopmentKey {
    package static let publicText = "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV"
    package static let privateText = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"
}

/// The key of the demonstration's other producers. It was made for this purpose, and is as public as the one above.
enum OtherProducersKey {
    static let publicText = "EOS63hZRKM9e9oFFnEJytVfAqxPMRU4s8dtNgLaq2BTEhsYHUxexe"
    static let privateText = "5HsP65LXNjiLs2Eedd2Qt9VA8h1gLmU5yiG3Bc5XLZ7SGwXrMKD"
}

/// The files and the command of a nodeos on a chain of its own, whose one producer `eosio` has the development key.
package struct NodeosSetup: Sendable {
    /// How the node signs blocks.
    package enum Signing: Sendable {
        case itself
        /// A keosd-compatible signer on this port of 127.0.0.1.
        case signer(port: Int)
        /// The node is not a producer.
        case nobody
        /// The node produces for these other accounts, with `OtherProducersKey`.
        case others([String])
    }

    package enum Start: Sendable {
        case usual
        /// Reads all blocks again, as is necessary after SIGKILL.
        case replaying
        /// For a nodeos without data.
        case from(snapshot: URL)
    }

    package let directory: String
    package let http: Int
    package let p2p: Int
    package let signing: Signing

    package init(_ signing: Signing, directory: String) throws {
        self.signing = signing
        self.directory = directory
        http = try Ports.free()
        p2p = try Ports.free()
    }

    package var dataDirectory: String { directory + "/data" }

    /// Writes `config.ini` and `genesis.json`.
    package func writeFiles() throws {
        var lines = String(decoding: PackageResources.config_ini, as: UTF8.self).split(separator: "\n").map(String.init)
        lines += ["http-server-address = 127.0.0.1:\(http)", "p2p-listen-endpoint = 127.0.0.1:\(p2p)"]
        let key = "signature-provider = \(DevelopmentKey.publicText)"
        switch signing {
        case .itself: lines.append("\(key)=KEY:\(DevelopmentKey.privateText)")
        case .signer(let port): lines.append("\(key)=KEOSD:http://127.0.0.1:\(port)/v1/wallet/sign_digest")
        case .nobody: lines.removeAll { $0.hasPrefix("producer-name") || $0.hasPrefix("enable-stale") }
        case .others(let names):
            lines.removeAll { line in ["producer-name", "enable-stale", "pause-on"].contains { line.hasPrefix($0) } }
            lines += names.map { "producer-name = \($0)" }
            lines.append("signature-provider = \(OtherProducersKey.publicText)=KEY:\(OtherProducersKey.privateText)")
        }
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        try writeFile(lines.map { $0 + "\n" }.joined(), to: directory + "/config.ini")
        try writeFile(String(decoding: PackageResources.genesis_json, as: UTF8.self), to: directory + "/genesis.json")
    }

    /// - Parameter program: the path of nodeos.
    package func command(_ program: String, _ start: Start = .usual) -> [String] {
        let isNew = !FileManager.default.fileExists(atPath: dataDirectory)
        var command = [program, "--config-dir", directory, "--data-dir", dataDirectory]
        switch start {
        case .from(let snapshot): command += ["--snapshot", snapshot.path]
        case .usual, .replaying: if isNew { command += ["--genesis-json", directory + "/genesis.json"] }
        }
        if case .replaying = start { command.append("--replay-blockchain") }
        return command
    }
}
