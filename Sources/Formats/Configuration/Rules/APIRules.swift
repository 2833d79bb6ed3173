// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import POSIX
import Vocabulary

// The rules for this peer's API, listening ports and data directory.

extension ConfigurationRules {
    mutating func checkAPI() {
        let listen = configuration.apiListen
        let loopback = "or listen on 127.0.0.1:\(listen.port)"
        let hasToken =
            findings.has("api.token_file") || findings.has("api.read_token_file")
            || configuration.apiTLS?.clientCAFile != nil
        if findings.hasValid("api.listen"), !listen.isLoopback {
            if !findings.has("api.tls") {
                findings.error(
                    "api.listen", "\(listen) is not loopback and the API has no TLS",
                    "give api.tls with cert_file and key_file, \(loopback)")
            }
            if !hasToken {
                findings.error(
                    "api.listen", "\(listen) is not loopback and the API has no token",
                    "give api.token_file, or api.tls.client_ca_file, \(loopback)")
            }
            // Only other regions are a reason to listen there without meaning clients.
            if !findings.has("api.remote_clients") { configuration.servesRemoteClients = !findings.has("regions") }
        }
        if let file = configuration.tokenFile, file == configuration.readTokenFile {
            findings.error(
                "api.read_token_file", "the same file as token_file: who may read could also operate",
                "give readers a token of their own")
        }
        if let tls = configuration.apiTLS, findings.checksFiles, findings.isValid("api.tls") {
            let setting = TLSSetting.api(
                tls, url: selfPeer?.api, authorityFile: configuration.apiAuthorityFile,
                callsRegions: !configuration.otherRegions.isEmpty && !configuration.servesRemoteClients)
            reportTLSProblems(of: setting, at: "api.tls.cert_file")
        }
        let modeKey = "api.unix_socket_mode"
        if findings.has(modeKey), !findings.has("api.unix_socket") {
            findings.warn(modeKey, "it is not used: there is no unix_socket", "give api.unix_socket")
        }
        // systemd makes the folders in /run only when the service starts.
        if findings.checksFiles, let path = configuration.apiUnixSocket?.path, !path.hasPrefix("/run/"),
            FileAccess.isMissing(path.parentFolder)
        {
            findings.warn(
                "api.unix_socket", "the folder of \(path.quoted) does not exist", "create it before the start")
        }
        if let own = selfPeer {
            if !findings.has("api.listen") {
                configuration.apiListen = HostPort(host: "127.0.0.1", port: own.api.port)
            }
            listeners = [
                ("the Raft link", HostPort(host: "0.0.0.0", port: own.listeningPort), "peers"),
                ("the API", configuration.apiListen, "api.listen"),
            ]
        }
    }

    /// If two listeners share a port, reports the less important one.
    func checkListeners() {
        guard selfPeer != nil else { return }
        for (index, listener) in listeners.enumerated() where findings.isValid(listener.key) {
            // The port of an address that could not be read is 0.
            guard listener.endpoint.port != 0 else { continue }
            guard let earlier = listeners[..<index].first(where: { $0.endpoint.collides(with: listener.endpoint) })
            else { continue }
            findings.error(
                listener.key,
                "\(listener.name) on \(listener.endpoint) is in the way of \(earlier.name) on \(earlier.endpoint)",
                "choose a free port")
        }
    }
}
