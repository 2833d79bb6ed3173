// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import Keys

/// Which nodes a nodeos links with, by `allowed-connection`, `peer-key` and `peer-private-key`. nodeos applies it to
/// incoming and outgoing links alike (`net_plugin.cpp`, `authenticate_peer`).
package struct NodeosAllowList {
    package enum Mode {
        case anybody
        /// Nodes that sign their handshake with a key that nodeos knows.
        case knownKeys
        case nobody
    }

    package static let option = "allowed-connection"

    package let mode: Mode
    /// The words of `allowed-connection` that are in effect.
    let words: Set<String>
    /// The keys of `peer-key`.
    package let peerKeys: [PublicKey]
    /// The keys of `peer-private-key`, with one of which nodeos signs its handshakes.
    package let ownKeys: [PublicKey]

    package init(_ config: NodeosConfigFile) {
        let entries = config[Self.option]
        // `none` cancels the earlier values, and nodeos ignores unknown ones.
        var words: Set<String> = entries.isEmpty ? ["any"] : []
        for entry in entries {
            switch entry.value {
            case "none": words = []
            case "any", "producers", "specified": words.insert(entry.value)
            default: break
            }
        }
        self.words = words
        mode = words.isEmpty ? .nobody : words == ["any"] ? .anybody : .knownKeys
        peerKeys = config["peer-key"].compactMap(Self.peerKey)
        ownKeys = config["peer-private-key"].compactMap(Self.ownKey)
    }

    /// `"EOS..."`
    fileprivate static func peerKey(_ entry: NodeosConfigFile.Entry) -> PublicKey? {
        (try? JSONDecoder().decode(String.self, from: Data(entry.verbatim.utf8))).flatMap { try? PublicKey(text: $0) }
    }

    /// `["EOS...","5..."]`
    fileprivate static func ownKey(_ entry: NodeosConfigFile.Entry) -> PublicKey? {
        guard let pair = try? JSONDecoder().decode([String].self, from: Data(entry.verbatim.utf8)), pair.count == 2,
            (try? PrivateKey(text: pair[1])) != nil
        else { return nil }
        return try? PublicKey(text: pair[0])
    }
}

extension NodeosConfigRules {
    /// Checks that nodeos can read its allow-list, and that the list admits prodha's own handshakes.
    func checkAllowed() {
        checkPeerKeys()
        let list = NodeosAllowList(config)
        guard list.mode != .anybody, let entry = config[NodeosAllowList.option].last(where: { $0.value != "any" })
        else { return }
        if list.mode == .nobody {
            return report(
                entry, "with \(entry.value.quoted) nodeos refuses every link, also those of prodha",
                "write specified, with the key of nodeos.p2p.key_file as a peer-key, or any")
        }
        let remedy = "make a key for prodha, give it as nodeos.p2p.key_file, and add: peer-key = \"EOS...\""
        if list.words.contains("specified"), config["peer-key"].isEmpty {
            return report(entry, "nodeos does not start with \"specified\" unless there is a peer-key", remedy)
        }
        guard let peer else { return }
        guard let file = peer.nodeos.p2p?.keyFile else {
            return report(entry, "nodeos links with known keys only, and prodha has none", remedy)
        }
        // The file may be on another machine.
        guard let key = try? KeyFile.read(file).publicKey, !(list.peerKeys + list.ownKeys).contains(key) else { return }
        add(
            "peer-key", "\"\(key)\"", near: ["peer-key", NodeosAllowList.option],
            "nodeos refuses prodha's links: it does not know the key in \(file.quoted)")
    }

    private func checkPeerKeys() {
        for entry in config["peer-key"] where NodeosAllowList.peerKey(entry) == nil {
            let key = (try? PublicKey(text: entry.value))?.description ?? "EOS..."
            report(entry, "nodeos does not start unless this is a public key in double quotes", write: "\"\(key)\"")
        }
        for entry in config["peer-private-key"] where NodeosAllowList.ownKey(entry) == nil {
            report(
                entry, "nodeos does not start unless this is a public and a private key, as a JSON list",
                write: "[\"EOS...\",\"5...\"]")
        }
    }
}
