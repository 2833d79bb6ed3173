// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration

/// The lines of a `group.yaml` that give the signature gate its keys.
enum SignerLines {
    private static let names = ["public_key:", "key_file:", "keosd_url:", "keys:"]

    /// The file with other keys, and all else as it is. The result is read again, so an unusual layout is refused and never
    /// damaged.
    static func replacing(in text: String, of old: Configuration, with keys: [KeyChange.Key]) throws(CommandError)
        -> String
    {
        guard let signer = old.nodeos.signer, signer.keys != keys else { return text }
        let edited = edited(text, keys)
        var new = ConfigurationLoader.load(
            bytes: Array(edited.utf8), file: old.file, overrides: .init(selfID: old.selfID), environment: [:],
            purpose: .tool
        ).configuration
        let result = new?.nodeos.signer
        new?.nodeos.signer = signer
        guard new == old, result?.keys == keys, result?.listen == signer.listen, result?.secretFile == signer.secretFile
        else {
            throw .badConfiguration(
                "prodha can edit nodeos.signer only in YAML with one setting on each line; give it \(keys.map(\.publicKey).listed) "
                    + "in \(old.file) yourself, without a reload, and repeat this command")
        }
        return edited
    }

    private static func edited(_ text: String, _ keys: [KeyChange.Key]) -> String {
        var file = GroupFile(text)
        guard var section = file["nodeos"], let start = section.firstIndex(where: { $0.trimmed.hasPrefix("signer:") })
        else { return text }
        let outer = indentation(of: section[start]) ?? 0
        let body = section[(start + 1)...].prefix { indentation(of: $0) ?? .max > outer }
        guard let depth = body.compactMap(indentation).first else { return text }
        var (kept, isOfAKey, place) = ([String](), false, 0)
        for line in body {
            let own = indentation(of: line)
            if own == depth, !line.trimmed.hasPrefix("-") { isOfAKey = names.contains(where: line.trimmed.hasPrefix) }
            if own != nil, isOfAKey { place = kept.count } else { kept.append(line) }
        }
        kept.insert(contentsOf: lines(of: keys).map { String(repeating: " ", count: depth) + $0 }, at: place)
        section.replaceSubrange(body.indices, with: kept)
        file["nodeos"] = section
        return file.text
    }

    /// Nil for a comment or an empty line.
    private static func indentation(of line: String) -> Int? {
        line.trimmed.isEmpty || line.trimmed.hasPrefix("#") ? nil : line.prefix { $0 == " " }.count
    }

    /// Without the indentation of `nodeos.signer`.
    static func lines(of keys: [KeyChange.Key]) -> [String] {
        keys.enumerated().flatMap { index, key in
            let source =
                switch key.source {
                case .file(let path): "key_file: \(path.wholeMatch(of: /\/[\w\/.-]+/) == nil ? quoted(path) : path)"
                case .keosd(let url): "keosd_url: \(quoted("\(url)"))"
                }
            let name = "public_key: \(key.publicKey)"
            return index == 0 ? [name, source] : (index == 1 ? ["keys:"] : []) + ["  - \(name)", "    \(source)"]
        }
    }
}
