// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Vocabulary

// What a configuration needs of its machine.

extension Configuration {
    /// The files that the peer reads at its start. The content of a signing key's file is not compared: it is right if
    /// it fits `public_key`, which `Daemon.refusals` checks.
    package var namedFiles: [(key: String, path: String, isReloaded: Bool, isCompared: Bool)] {
        let reloaded = [
            "server_cert_file": tls?.certificateFile, "server_key_file": tls?.keyFile, "root_cert_file": tls?.rootFile,
            "api.tls.cert_file": apiTLS?.certificateFile, "api.tls.key_file": apiTLS?.keyFile,
            "api.tls.client_ca_file": apiTLS?.clientCAFile, "api.tls.ca_file": apiTLS?.caFile,
            "api.token_file": tokenFile, "api.read_token_file": readTokenFile,
        ]
        let readOnce = [
            "nodeos.signer.secret_file": nodeos.signer?.secretFile, "nodeos.p2p.key_file": nodeos.p2p?.keyFile,
            "nodeos.finalizer.key_file": nodeos.finalizer?.keyFile, "amqp.password_file": amqp?.passwordFile,
        ]
        var files = reloaded.compactMap { key, path in path.map { (key, $0, true, true) } }
        files += readOnce.compactMap { key, path in path.map { (key, $0, false, true) } }
        for case .file(let path) in nodeos.signer?.keys.map(\.source) ?? [] {
            files.append(("nodeos.signer.key_file", path, false, false))
        }
        return files
    }

    /// Every file that the peer reads or runs at some time.
    package var readPaths: [(key: String, path: String)] {
        let later = [
            "amqp.root_cert_file": amqp?.tls?.rootFile, "amqp.cert_file": amqp?.tls?.certificateFile,
            "amqp.key_file": amqp?.tls?.keyFile, "on_change": onChange.first,
            "nodeos.kept_snapshots_dir": nodeos.keptSnapshotsDirectory,
        ]
        let all: [(String, String)] =
            namedFiles.map { ($0.key, $0.path) } + later.compactMap { key, path in path.map { (key, $0) } }
        return all.filter { !$0.1.isEmpty }.sorted { $0 < $1 }
    }

    package var listeningPorts: [Int] {
        let ofGate = (nodeos.p2p?.allListeners ?? []).map(\.endpoint.port)
        return [selfPeer?.listeningPort, apiListen.port, nodeos.signer?.listen.port].compactMap(\.self) + ofGate
    }
}
