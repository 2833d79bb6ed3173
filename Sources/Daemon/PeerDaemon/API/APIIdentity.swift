// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import HTTP
import NIOCore
import NIOSSL
import Transport
import Vocabulary

/// The API's side of TLS: its certificate, and what the certificate of a client proves.
struct APIIdentity: Sendable {
    let tls: TLSIdentity
    /// The hosts of all regions' APIs. Empty unless peers have to show a certificate.
    private var peerHosts: [String] = []
    /// Nil if TLS accepts no other authority than the operators'.
    private let operatorIssuers: [[SSLCertificateName]]?

    /// Fails with `TransportError.tlsFiles`.
    init(_ files: APITLS, of configuration: Configuration) throws {
        let ofPeers: String? = configuration.otherRegions.isEmpty ? nil : configuration.apiAuthorityFile
        // A client certificate is optional because a token is sufficient. But if there is one, it must be valid.
        tls = try TLSIdentity(
            files.certificateFile, key: files.keyFile, authorities: [files.clientCAFile, ofPeers].compactMap(\.self),
            verification: .optionalVerification)
        operatorIssuers = try ofPeers.map { file in
            // TLS does not say which authority has signed, so the issuer's name must tell them apart.
            let operators: [NIOSSLCertificate] = try files.clientCAFile.map(NIOSSLCertificate.fromPEMFile) ?? []
            let others: [NIOSSLCertificate] = try NIOSSLCertificate.fromPEMFile(file).filter { !operators.contains($0) }
            return operators.map(\.subjectName).filter { !others.map(\.subjectName).contains($0) }
        }
        admitPeers(of: configuration)
    }

    mutating func admitPeers(of configuration: Configuration) {
        peerHosts = operatorIssuers == nil ? [] : configuration.regions.flatMap(\.peers).map(\.api.host)
    }

    /// Adds TLS to a new connection. The result tells who its client is, once the handshake has ended.
    func prepare(_ channel: any Channel) throws -> () -> Access.Caller? {
        let handler: NIOSSLServerHandler = NIOSSLServerHandler(context: tls.context)
        try channel.pipeline.syncOperations.addHandler(handler)
        return { handler.peerCertificate.flatMap(caller) }
    }

    /// - Parameter certificate: one that TLS has verified. That of a machine which has left the group proves nothing.
    func caller(with certificate: NIOSSLCertificate) -> Access.Caller? {
        if operatorIssuers?.contains(certificate.issuerName) ?? true {
            return .certificate(subject: CertificateNames(certificate).description)
        }
        let isOfPeer: Bool = peerHosts.contains { host in
            TLSDialer.isValid(certificate, for: host, at: try? SocketAddress(ipAddress: host, port: 0))
        }
        return isOfPeer ? .peer : nil
    }
}
