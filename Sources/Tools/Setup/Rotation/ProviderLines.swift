// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Keys
import Vocabulary

/// The lines of a `config.ini` that give nodeos its block signing keys. All other lines stay as they are.
struct ProviderLines {
    private static let option = "signature-provider"

    private var ini: EditedINI
    private let original: String

    init(_ text: String) { (ini, original) = (EditedINI(text, file: ""), text) }

    var text: String { ini.changes.isEmpty ? original : ini.text }
    var keys: [PublicKey] { ini.options.signingProviders.map(\.key) }
    var providers: [NodeosSignatureProvider] { ini.options.signingProviders.map(\.provider) }
    var producers: [String] { ini.options["producer-name"].map(\.value) }

    /// With its secret. Nil if this nodeos does not ask that gate.
    func url(ofGate gate: HostPort) -> String? {
        providers.map(\.data).last { text in
            (try? ServiceURL(parsing: text)).map { $0.endpoint.isLoopback && $0.port == gate.port } == true
        }
    }

    /// Whether the file is behind no gate: neither this one, nor that of an earlier setup.
    func isPlain(beside gate: HostPort) -> Bool { !ini.hasHeading && url(ofGate: gate) == nil }

    mutating func add(_ key: PublicKey, from source: String) {
        if !keys.contains(key) { ini.add(Self.option, "\(key)=\(source)") }
    }

    mutating func keep(_ kept: [PublicKey]) {
        ini.remove(ini.options.signingProviders.filter { !kept.contains($0.key) }.map(\.entry))
    }

    /// The text after a change, of a file behind the gate. Any other file stays as it is.
    func text(after change: KeyChange, gate: HostPort) -> String {
        guard let url = url(ofGate: gate) else { return text }
        var file = self
        switch change {
        case .add(let new): file.add(new.publicKey, from: "KEOSD:\(url)")
        case .keep(let kept): file.keep(kept)
        }
        return file.text
    }
}

extension NodeosConfigFile {
    /// Those of block signing keys.
    var signingProviders: [(entry: Entry, key: PublicKey, provider: NodeosSignatureProvider)] {
        self["signature-provider"].compactMap { entry in
            guard let provider = NodeosSignatureProvider(entry.verbatim),
                let key = try? PublicKey(text: provider.publicKey)
            else { return nil }
            return (entry, key, provider)
        }
    }
}
