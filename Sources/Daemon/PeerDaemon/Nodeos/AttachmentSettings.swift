// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import Gate
import Guard
import Keys
import Vocabulary

/// The `nodeos` section of the configuration in the form that the gates need.
struct AttachmentSettings {
    var http: ServiceURL
    /// The address of the producer API, if it differs.
    var producerHTTP: ServiceURL?
    var producers = GuardedProducers.all
    var p2p: NodeosSettings.P2P?
    /// Signs prodha's own handshakes with the local nodeos.
    var p2pKey: PrivateKey?
    var signer: SignerSettings?
    var finalizer: FinalizerSettings?

    /// The p2p address at which nodeos receives the group's blocks. 9876 is the default of its `p2p-listen-endpoint`.
    var p2pAddress: HostPort { p2p?.node ?? HostPort(host: http.host, port: 9876) }

    var ofGuard: NodeosGuard.Settings {
        NodeosGuard.Settings(
            producers: producers, signingKeys: signer?.keys.map(\.publicKey) ?? [],
            finalizer: finalizer.map { .init(key: $0.finalizerKey, delay: $0.delay) },
            nodeosDialsGate: p2p?.localListen != nil)
    }

    /// Nil if no nodeos is configured.
    init?(_ configuration: Configuration) throws {
        let nodeos = configuration.nodeos
        guard let url = nodeos.http else { return nil }
        http = url
        producerHTTP = nodeos.producerHTTP
        if case .only(let names) = nodeos.producers { producers = .only(Set(names.compactMap { try? Name($0) })) }
        p2p = nodeos.p2p
        p2pKey = try nodeos.p2p?.keyFile.map(KeyFile.read)
        signer = try nodeos.signer.map(SignerSettings.init)
        finalizer = try nodeos.finalizer.map(FinalizerSettings.init)
    }
}

/// `nodeos.signer` with the content of its files.
struct SignerSettings {
    var listen: HostPort
    var secret: SigningSecret?
    var keys: [SigningKey]

    fileprivate init(_ signer: NodeosSettings.Signer) throws {
        listen = signer.listen
        secret = try signer.secretFile.map(SigningSecret.init(file:))
        keys = try signer.keys.map(SigningKey.init)
    }
}

extension SigningKey {
    fileprivate init(_ key: NodeosSettings.Signer.Key) throws {
        switch key.source {
        case .keosd(let url):
            self = .keosd(url.path.isEmpty ? url.appending(SigningSecret.route) : url, key.publicKey)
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
