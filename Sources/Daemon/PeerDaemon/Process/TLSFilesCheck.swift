// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import HTTP
import NIOCore
import NIOSSL
import Transport
import Vocabulary

/// Decides by a handshake whether other programs will accept this peer's certificates. The fields of a certificate
/// serve only to name the cause.
public enum TLSFilesCheck {
    /// For `prodha validate`: a certificate with which connections fail is an error.
    public static func check(_ setting: TLSSetting) -> [TLSProblem] { problems(of: setting, refusal: .error) }

    /// For `prodha run` and reloads: a refusal that may depend on the clock or on the other peers' files is only a
    /// warning. The peer must still start, and take edits of its file.
    public static func checkForRunning(_ setting: TLSSetting) -> [TLSProblem] {
        problems(of: setting, refusal: .warning)
    }

    private static let bothUses = "make one with extendedKeyUsage=serverAuth,clientAuth, or without extendedKeyUsage"

    private static func problems(of setting: TLSSetting, refusal: Diagnostic.Severity) -> [TLSProblem] {
        do {
            switch setting {
            case .peers(let files, let use, let peerCount):
                return try [linkProblem(files, use, refusal), nameProblem(files, peerCount: peerCount)].compactMap {
                    $0
                }
            case .api(let files, let url, let authority, let callsRegions):
                return try [apiProblem(files, url, authority, refusal, callsRegions: callsRegions)].compactMap { $0 }
            }
        } catch {
            let reason = if case TransportError.tlsFiles(let reason) = error { reason } else { "\(error)" }
            let keys =
                if case .peers = setting { "server_cert_file, server_key_file and root_cert_file" } else {
                    "cert_file, key_file and client_ca_file"
                }
            return [TLSProblem(.error, reason, "check \(keys)")]
        }
    }

    // MARK: - Links between peers

    /// Assumes that the other peers trust the same authorities as this one.
    private static func linkProblem(_ files: PeerTLS, _ use: TLSUse, _ refusal: Diagnostic.Severity) throws
        -> TLSProblem?
    {
        let file = files.certificateFile
        let verifying = try TLSIdentity(files)
        let trusting = try TLSIdentity(file, key: files.keyFile, authorities: [files.rootFile], verification: .none)
        func fails(client: TLSIdentity, server: TLSIdentity) throws -> Bool {
            try TrialHandshake.failure(
                client: NIOSSLClientHandler(context: client.context, serverHostname: nil),
                server: NIOSSLServerHandler(context: server.context)) != nil
        }
        let own = verifying.certificate
        if use.contains(.dialling), !own.isForClients {
            return TLSProblem(
                .error, "\(file) is for servers only, and this peer also dials others, which refuse it", bothUses)
        }
        if use.contains(.accepting), !own.isForServers {
            return TLSProblem(
                .error, "\(file) is for clients only, and others dial this peer, which refuse it", bothUses)
        }
        let failsAsServer = try fails(client: verifying, server: trusting)
        let failsAsClient = try fails(client: trusting, server: verifying)
        guard failsAsServer || failsAsClient else { return nil }
        if failsAsServer, failsAsClient { return try cause(refusal, file, authority: files.rootFile) }
        let (only, needed) = failsAsClient ? ("servers", TLSUse.dialling) : ("clients", .accepting)
        if use.contains(needed) {
            return TLSProblem(
                refusal, "\(file) or its authority is for \(only) only, so other peers refuse it", bothUses)
        }
        let place = failsAsClient ? "lowest" : "highest"
        return TLSProblem(
            .warning, "\(file) is for \(only) only, which is enough only for the peer with the \(place) id", bothUses)
    }

    /// A list with one name for each of the other peers need not have this peer's own.
    private static func nameProblem(_ files: PeerTLS, peerCount: Int) throws -> TLSProblem? {
        let allowed = files.allowedSubjectNames
        guard !allowed.isEmpty, allowed.count != peerCount - 1,
            let names = try NIOSSLCertificate.fromPEMFile(files.certificateFile).first.map(CertificateNames.init),
            !names.isAllowed(by: allowed)
        else { return nil }
        return TLSProblem(
            .warning, "the certificate is for \(names), which is not in allowed_ssl_subject_names",
            "list it in the files of all peers, or they refuse this one")
    }

    // MARK: - The API

    private static func apiProblem(
        _ files: APITLS, _ url: ServiceURL?, _ authority: String?, _ refusal: Diagnostic.Severity, callsRegions: Bool
    ) throws -> TLSProblem? {
        let file = files.certificateFile
        let server = try TLSIdentity(
            file, key: files.keyFile, authorities: [files.clientCAFile].compactMap(\.self), verification: .none)
        guard server.certificate.isForServers else {
            return TLSProblem(
                .error, "\(file) is for clients only, and others dial this peer, which refuse it", bothUses)
        }
        if callsRegions, !server.certificate.isForClients {
            return TLSProblem(
                refusal, "\(file) is for servers only, so other regions give this peer no blocks", bothUses)
        }
        if let problem = try NIOSSLCertificate.fromPEMFile(file).first.flatMap({ dateProblem(refusal, $0, in: file) }) {
            return problem
        }
        // Clients may be given another authority or reach a proxy, so the rest is only worth a warning.
        guard let authority, let url, url.scheme == .https, let roots = try? NIOSSLCertificate.fromPEMFile(authority)
        else { return nil }
        var client = TLSConfiguration.makeClientConfiguration()
        client.trustRoots = .certificates(roots)
        let address = url.serverName == nil ? url.host : url.endpoint.isLoopback ? "127.0.0.1" : "0.0.0.0"
        let failure = try TrialHandshake.failure(
            client: TLSDialer(client).handler(for: url), server: NIOSSLServerHandler(context: server.context),
            at: address)
        guard let failure else { return nil }
        guard failure as? NIOSSLExtraError == .failedToValidateHostname else {
            return try cause(.warning, file, authority: authority)
        }
        return TLSProblem(
            .warning, "\(file) is not for \(url.host), the host of this peer's api",
            "add that host to its subjectAltName")
    }

    // MARK: - Causes

    /// Explains why a handshake has failed.
    private static func cause(_ severity: Diagnostic.Severity, _ file: String, authority: String) throws -> TLSProblem {
        let chain = try NIOSSLCertificate.fromPEMFile(file)
        let issuers = try NIOSSLCertificate.fromPEMFile(authority).filter { root in
            chain.contains { $0.issuerName == root.subjectName }
        }
        let certificates = chain.map { ($0, file) } + issuers.map { ($0, authority) }
        if let problem = certificates.compactMap({ dateProblem(severity, $0.0, in: $0.1) }).first { return problem }
        guard !issuers.isEmpty else {
            let issuer = printable(chain.last?.issuerName.map(\.value).joined(separator: ", ") ?? "")
            return TLSProblem(
                severity, "\(file) was issued by \"\(issuer)\", which is not an authority of \(authority)",
                "add that authority to the file, or append the intermediate certificates to the peer's own")
        }
        return TLSProblem(
            severity,
            "\(file) fails verification against \(authority): the authority of that name has another key or is no "
                + "root, or the certificate is limited to other uses", "openssl verify -purpose sslserver shows which")
    }

    private static func dateProblem(
        _ severity: Diagnostic.Severity, _ certificate: NIOSSLCertificate, in file: String
    ) -> TLSProblem? {
        let name = "the certificate of \(CertificateNames(certificate)) in \(file)"
        let now = Clock.unixMilliseconds() / 1000
        let (start, end) = (Int64(certificate.notValidBefore), Int64(certificate.notValidAfter))
        if now > end {
            return TLSProblem(severity, "\(name) expired at \(UTCInstant(unixMilliseconds: end * 1000))", "renew it")
        }
        guard now < start else { return nil }
        return TLSProblem(
            severity, "\(name) is not valid before \(UTCInstant(unixMilliseconds: start * 1000))",
            "compare the clocks of this machine and of the one that issued it")
    }
}
