// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Configuration
import Glibc
import HTTP
import NIOSSL
import Transport
import Vocabulary

/// The tokens and certificates that the configuration names. Reading their files may block, so it is done outside the
/// event loop, at the start and after SIGHUP.
struct Security: Sendable {
    var access: Access
    /// For links between peers; nil: no TLS.
    var links: TLSIdentity?
    var api: APISecurity

    /// Fails with `PlainError` and `TransportError.tlsFiles`.
    init(_ configuration: Configuration) throws {
        access = try Access.load(configuration)
        links = try configuration.tls.map { try TLSIdentity($0) }
        api = try APISecurity(configuration)
    }
}

/// The part of `Security` that depends on whether the group has other regions.
struct APISecurity: Sendable {
    /// For the API; nil: no TLS.
    var identity: APIIdentity?
    /// For calls to other regions; nil: no TLS.
    var regions: ClientSecurity?
    /// Whether the configuration had a region that is called with TLS.
    let isForRegions: Bool

    init(_ configuration: Configuration) throws {
        let files: APITLS? = configuration.tlsForRegions
        identity = try files.map { try APIIdentity($0, of: configuration) }
        regions = try ClientSecurity.forRegions(
            of: configuration, showing: identity?.tls.certificate.isForClients == true ? files : nil)
        isForRegions = configuration.callsRegionsWithTLS
    }
}

extension Configuration {
    var callsRegionsWithTLS: Bool { otherRegions.flatMap(\.peers).contains { $0.api.scheme == .https } }
}

extension Daemon {
    /// Why this peer would not start although its configuration file is valid: problems with the keys, tokens,
    /// certificates and paths that it names.
    public static func refusals(of configuration: Configuration) -> [String] {
        var problems = problemsOfFiles(configuration)
        // These need not exist yet, and may be closed to this user. But nothing else may be in their place.
        let paths = [
            ("data_dir", configuration.dataDirectory, S_IFDIR, "directory"),
            ("api.unix_socket", configuration.apiUnixSocket?.path, S_IFSOCK, "socket"),
        ]
        for case (let key, let path?, let type, let noun) in paths {
            var status = stat()
            let isInTheWay = stat(path, &status) == 0 ? status.st_mode & S_IFMT != type : errno == ENOTDIR
            if isInTheWay {
                problems.append("\(key) \(path): a file is in the way of this \(noun); choose another path")
            }
        }
        return problems
    }

    /// Why a running peer would keep its previous tokens, certificates or keys.
    public static func refusalOfReload(of configuration: Configuration) -> String? {
        problemsOfFiles(configuration).first
    }

    private static func problemsOfFiles(_ configuration: Configuration) -> [String] {
        var problems: [String] = []
        do { _ = try Security(configuration) } catch { problems.append("\(error)") }
        do { _ = try AttachmentSettings(configuration) } catch { problems.append("\(error)") }
        return problems
    }
}

/// This peer's certificates and their expiry.
struct OwnCertificates {
    enum Use: String {
        case peers
        case api

        /// Who sees the certificate.
        var audience: String { self == .peers ? "other peers" : "the API" }
    }

    /// From this time before the expiry on, a warning is logged once a day.
    static let warningTime = Duration.seconds(14 * 86400)

    var byUse: [(use: Use, certificate: OwnCertificate)] = []

    init(_ certificates: [(Use, OwnCertificate?)] = []) {
        byUse = certificates.compactMap { use, certificate in certificate.map { (use, $0) } }
    }

    init(_ security: Security) {
        self.init([(.peers, security.links?.certificate), (.api, security.api.identity?.tls.certificate)])
    }

    func warnings(atUnixSeconds now: Int64) -> [(use: Use, text: String)] {
        byUse.compactMap { use, certificate in
            let left = certificate.expiresAt - now
            guard left < Self.warningTime.components.seconds else { return nil }
            let name = "the certificate for \(use.audience), \(certificate.subject),"
            let text =
                left > 0
                ? "\(name) expires in \(left / 86400) days and \(left % 86400 / 3600) hours; put a new one in its place and send SIGHUP"
                : "\(name) has expired: new connections fail; put a new one in its place and send SIGHUP"
            return (use, text)
        }
    }

    func expiry(for use: Use) -> Int64? { byUse.first { $0.use == use }?.certificate.expiresAt }

    var documents: [StatusDocument.Certificate] {
        byUse.map { use, certificate in
            .init(
                use: use.rawValue, subject: certificate.subject,
                expiresAt: UTCInstant(unixMilliseconds: certificate.expiresAt * 1000))
        }
    }
}
