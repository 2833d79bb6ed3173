// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Configuration
import Keys
import Vocabulary

/// Rewrites nodeos's `config.ini` to work behind the gates, and derives the `nodeos` section of prodha's file from it.
public struct GuardedNodeos: Hashable, Sendable {
    /// A block signing key, and where its private key is kept.
    struct Key: Hashable, Sendable {
        enum Place: Hashable, Sendable {
            /// The private key, which moves into a file that prodha reads.
            case file(String)
            case keosd(String)
        }

        var publicKey: String
        var place: Place
    }

    /// The new `config.ini`.
    private(set) var text = ""
    /// Removed lines, with `-` in front, and new ones, with `+`. Without private keys.
    private(set) var changes: [String] = []
    private(set) var keys: [Key] = []
    let secret = SigningSecret()
    /// The values of each option.
    private var values: [String: [String]] = [:]
    private var http: HostPort
    /// The address that the network connects to: before the change nodeos's, afterwards the gate's.
    private var outside: HostPort
    private var seeds: [String]

    private static let options = [
        "pause-on-startup": "true", "max-clients": "0", "p2p-max-nodes-per-host": "100",
        "keosd-provider-timeout": "300",
    ]
    private static let plugins = ["chain_api_plugin", "producer_api_plugin"]
    /// With these options, nodeos would bypass the gate or reject it.
    private static let dropped: Set = [
        "p2p-peer-address", "p2p-auto-bp-peer", "p2p-bp-gossip-endpoint", "allowed-connection", "peer-key",
        "p2p-listen-endpoint", "p2p-server-address",
    ]

    /// - Parameters:
    ///   - config: a `config.ini`.
    ///   - signerPort: the port of prodha's signature gate.
    ///   - keepsFinalizers: whether this machine keeps the finalizer keys. Each nodeos must vote with a key of its own.
    init(config: String, signerPort: Int, keepsFinalizers: Bool) throws(CommandError) {
        var kept: [String] = []
        // Split by bytes, because Swift treats CR LF as one character.
        for raw in config.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
            let line = String(decoding: raw.last == UInt8(ascii: "\r") ? raw.dropLast() : raw, as: UTF8.self)
            guard let (name, value) = Self.option(line) else {
                kept.append(line)
                continue
            }
            values[name, default: []].append(value)
            if name == "signature-provider" {
                let key = value.prefix { $0 != "=" }
                guard let provider = NodeosSignatureProvider(value), ["KEY", "KEOSD"].contains(provider.type) else {
                    throw .badConfiguration("signature-provider = \(key)=...: this is neither KEY nor KEOSD")
                }
                if provider.isFinalizer {
                    if keepsFinalizers { kept.append(line) } else { changes.append("- \(name) = \(key)=...") }
                } else {
                    let place = provider.type == "KEY" ? Key.Place.file(provider.data) : .keosd(provider.data)
                    keys.append(Key(publicKey: provider.publicKey, place: place))
                    changes.append("- \(name) = \(key)=...")
                }
            } else if Self.dropped.contains(name) || Self.options[name].map({ $0 != value }) == true {
                changes.append("- \(name) = \(value)")
            } else {
                kept.append(line)
            }
        }
        guard !keys.isEmpty else {
            throw .badConfiguration(
                "nodeos's configuration has no signature-provider with the key that signs blocks: add it as it was on the "
                    + "machine that produces")
        }
        outside = try Self.address(values["p2p-listen-endpoint"]?.first ?? "0.0.0.0:9876", of: "p2p-listen-endpoint")
        http = try Self.address(values["http-server-address"]?.last ?? "127.0.0.1:8888", of: "http-server-address")
        if http.isWildcard { http.host = "127.0.0.1" }
        seeds = try (values["p2p-peer-address"] ?? []).map { value throws(CommandError) in
            "\(try Self.address(value, of: "p2p-peer-address"))"
        }

        var added = Self.plugins.map { "eosio::\($0)" }.filter { values["plugin"]?.contains($0) != true }
            .map { "plugin = \($0)" }
        added.append("p2p-listen-endpoint = \(HostPort(host: "127.0.0.1", port: outside.port + 1))")
        for (name, value) in Self.options.sorted(by: { $0.key < $1.key }) where values[name]?.last != value {
            added.append("\(name) = \(value)")
        }
        added += keys.map {
            "signature-provider = \($0.publicKey)=KEOSD:http://127.0.0.1:\(signerPort)\(secret.path)"
        }
        while kept.last?.isEmpty == true { kept.removeLast() }
        text = (kept + ["", "# Behind prodha's gates:"] + added).joinedLines
        changes += added.map { "+ \(Scrubber().scrubbed($0))" }
    }

    /// The files with private keys, by name.
    var keyFiles: [(name: String, key: String)] {
        keys.enumerated().compactMap { index, key in
            if case .file(let secret) = key.place { (Self.keyFile(index), secret) } else { nil }
        }
    }

    private static func keyFile(_ index: Int) -> String { index == 0 ? "bp.key" : "bp-\(index + 1).key" }

    /// The lines below `nodeos:` in prodha's file.
    func block(for machine: GroupPlan.Machine, in plan: GroupPlan) -> [String] {
        var lines = ["  http: \(quoted("http://\(http)"))"]
        if values["enable-stale-production"]?.last != "true" {
            let producers = values["producer-name"] ?? []
            lines.append("  producers: [\(producers.map(quoted).joined(separator: ", "))]")
        }
        lines += [
            "  p2p:", "    node: \(quoted("127.0.0.1:\(outside.port + 1)"))",
            "    listen: \(quoted("\(outside)"))          # where the network connects; until now nodeos's",
            "    peers:",
        ]
        let gates = plan.machines.filter { $0 != machine && !$0.isWitness }.map {
            "\(HostPort(host: $0.address.host, port: outside.port))"
        }
        lines += (gates + seeds.filter { !gates.contains($0) }).map { "      - \(quoted($0))" }
        lines += ["  signer:", "    secret_file: \(UsualFile.folder)/signer.secret"]
        for (index, key) in keys.enumerated() {
            if index == 1 { lines.append("    keys:") }
            let indent = index == 0 ? "    " : "        "
            lines.append((index == 0 ? indent : "      - ") + "public_key: \(key.publicKey)")
            switch key.place {
            case .file: lines.append(indent + "key_file: \(UsualFile.folder)/\(Self.keyFile(index))")
            case .keosd(let url): lines.append(indent + "keosd_url: \(quoted(url))")
            }
        }
        return lines
    }

    // MARK: - Reading

    /// Parses a line as nodeos does: `#` starts a comment.
    private static func option(_ line: String) -> (name: String, value: String)? {
        let text = line.prefix { $0 != "#" }
        guard let equals = text.firstIndex(of: "=") else { return nil }
        return (text[..<equals].trimmed, text[text.index(after: equals)...].trimmed)
    }

    private static func address(_ text: String, of option: String) throws(CommandError) -> HostPort {
        guard let address = NodeosP2PAddress(text) else {
            throw .badConfiguration("\(option) = \(text): expected host:port")
        }
        return address.endpoint
    }
}
