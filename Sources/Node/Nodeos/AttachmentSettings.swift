// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import Gate
import Keys
import Vocabulary

/// The `nodeos` section of the configuration in the form that the gates need.
struct AttachmentSettings {
    var http: ServiceURL
    /// The address of the producer API, if it differs.
    var producerHTTP: ServiceURL?
    var producers = GuardedProducers.all
    var p2p: NodeosSettings.P2P?
    var signer: (listen: HostPort, keys: [SigningKey])?
    var finalizer: FinalizerSettings?

    /// The p2p address at which nodeos receives the group's blocks. 9876 is the default of its `p2p-listen-endpoint`.
    var p2pAddress: HostPort { p2p?.node ?? HostPort(host: http.host, port: 9876) }

    /// Nil if no nodeos is configured.
    init?(_ configuration: Configuration) throws {
        let nodeos = configuration.nodeos
        guard let url = nodeos.http else { return nil }
        http = url
        producerHTTP = nodeos.producerHTTP
        if case .only(let names) = nodeos.producers { producers = .only(Set(names.compactMap { try? Name($0) })) }
        p2p = nodeos.p2p
        if let signer = nodeos.signer { self.signer = (signer.listen, try signer.keys.map(SigningKey.init)) }
        finalizer = try nodeos.finalizer.map(FinalizerSettings.init)
    }
}

extension SigningKey {
    fileprivate init(_ key: NodeosSettings.Signer.Key) throws {
        switch key.source {
        case .keosd(let url):
            self = .keosd(url.path.isEmpty ? url.appending("/v1/wallet/sign_digest") : url, key.publicKey)
        case .file(let path):
            let found = try KeyFile.read(path)
            guard found.publicKey == key.publicKey else {
                throw PlainError(
                    "the key in \(path) is that of \(found.publicKey), not of nodeos.signer's \(key.publicKey): give the file "
                        + "of the right key, or the key that nodeos's signature-provider names")
            }
            self = .local(found)
        }
    }
}

extension FinalizerSettings {
    fileprivate init(_ finalizer: NodeosSettings.Finalizer) throws {
        guard let parsed = FinalizerKey(text: finalizer.finalizerKey) else {
            throw PlainError("nodeos.finalizer.finalizer_key is not a finalizer's public key")
        }
        finalizerKey = parsed
        do {
            systemAccount = try Name(finalizer.systemAccount)
            account = try Name(finalizer.account)
            permission = try Name(finalizer.permission)
        } catch {
            throw PlainError("nodeos.finalizer: \(error)")
        }
        key = try KeyFile.read(finalizer.keyFile)
        delay = .seconds(finalizer.delay)
    }
}
