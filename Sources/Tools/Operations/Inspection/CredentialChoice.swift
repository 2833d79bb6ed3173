// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import CommandKit
import Configuration
import FoundationEssentials
import HTTP
import NIOConcurrencyHelpers
import NIOCore
import NIOSSL
import Transport

/// The token and the TLS settings for calls to the peers' APIs.
public struct Credentials: Sendable {
    var token: String?
    /// Only beside the token of this machine's file, which may have been revoked.
    var rootToken: RootToken?
    /// Nil: https APIs cannot be called.
    var security: ClientSecurity?
    /// The file that would have given an operator's credentials to another user.
    public var denial: DeniedRead?
    /// The values that must not appear in any output.
    public var secrets: [String] { [token, rootToken?.text].compactMap { $0 } }

    public static let none = Credentials()
}

/// The options `--cacert`, `--cert` and `--key`.
public struct CredentialChoice: Hashable, Sendable {
    /// A hint for an operator whose request was rejected.
    static let hint = "the credentials come from PRODHA_TOKEN, PRODHA_TOKEN_FILE or --cert"

    public var authorityFile: String?
    public var certificateFile: String?
    public var keyFile: String?

    public init(authorityFile: String? = nil, certificateFile: String? = nil, keyFile: String? = nil) {
        self.authorityFile = authorityFile
        self.certificateFile = certificateFile
        self.keyFile = keyFile
    }

    /// The precedence is: options, the environment, the configuration file.
    public func credentials(
        for source: PeerSource, environment: [String: String]
    ) throws(CommandError) -> Credentials {
        func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
        var token = variable("PRODHA_TOKEN")
        if token == nil, let file = variable("PRODHA_TOKEN_FILE") { token = try Self.token(in: file) }
        let denial = token == nil ? source.deniedFile ?? source.tokenFile.flatMap(DeniedRead.init) : nil
        let rootToken: RootToken? =
            token == nil ? RootToken(tokenFile: source.tokenFile, secretFile: source.rootSecretFile) : nil
        // Only root and the daemon's user can read the first file, and the Unix group prodha the second. Other users make
        // calls without a token.
        for case let file? in [source.tokenFile, source.readTokenFile] where token == nil {
            token = try? Self.token(in: file)
        }
        let authority = authorityFile ?? variable("PRODHA_CACERT") ?? source.authorityFile
        let certificate = certificateFile ?? variable("PRODHA_CERT")
        let key = keyFile ?? variable("PRODHA_KEY")
        guard (certificate == nil) == (key == nil) else {
            throw .credentials("a certificate and its key belong together; give --cert and --key, or neither")
        }
        let tls = ClientTLS(
            authority: authority, pair: certificate.flatMap { file in key.map { (file, $0) } },
            remedies: ("see --cacert", "see --cert"))
        // Check the operator's files before any request. The system's CA list is long, so it is loaded on demand.
        if authority != nil || certificate != nil { try tls.readFiles() }
        return Credentials(
            token: token, rootToken: rootToken, security: tls.security, denial: certificate == nil ? denial : nil)
    }

    /// Reads the last word of the first line that is not blank or a comment, so a peer's own token file works too.
    private static func token(in file: String) throws(CommandError) -> String {
        let text: String
        do {
            text = try String(contentsOfFile: file, encoding: .utf8)
        } catch {
            let remedy = DeniedRead(file) == nil ? "" : "; \(DeniedRead.remedy)"
            throw .credentials(
                "\(Scrubber.quotable(pathOfSecret: file)), of PRODHA_TOKEN_FILE, cannot be read\(remedy)")
        }
        let line = text.split(whereSeparator: \.isNewline).first {
            !$0.hasPrefix("#") && !$0.allSatisfy(\.isWhitespace)
        }
        guard let token = line?.split(whereSeparator: \.isWhitespace).last else {
            throw .credentials("\(file), of PRODHA_TOKEN_FILE, holds no token")
        }
        return String(token)
    }
}

extension ClusterClient {
    /// Why no change can succeed; `credentials.denial` has the cause and the remedy. Ask this before the first question of
    /// a change, which would otherwise be confirmed and then refused. Blocks.
    public func refusalOfChanges() -> CommandError? {
        guard credentials.denial != nil else { return nil }
        // The unread file may set no token. Only such a peer shows its configuration to a caller without one.
        if source.deniedFile != nil, let own = source.targets.first(where: \.isNamed),
            (try? document(Endpoints.configuration, of: own)) != nil
        {
            return nil
        }
        return .refused(.unauthorized, "a change needs the operator's token", as: .denied)
    }

    /// For a command that has no outcome to print.
    public func requireOperator() throws(CommandError) {
        if let denial = credentials.denial, let refusal = refusalOfChanges() { throw .denied("\(refusal)", denial) }
    }
}

extension ClientSecurity {
    /// For a server that is no peer. Like curl, it trusts the authorities in SSL_CERT_FILE, or else the system's.
    package static let forOtherServers = ClientTLS(
        authority: ProcessInfo.processInfo.environment["SSL_CERT_FILE"].flatMap { $0.isEmpty ? nil : $0 },
        pair: nil,
        remedies: ("SSL_CERT_FILE can name a file of trusted authorities", "name a server that asks for none")
    ).security
}

/// Loads the client's TLS context once, and explains handshake errors.
private final class ClientTLS: Sendable {
    private let authority: String?
    private let pair: (certificate: String, key: String)?
    /// For a certificate that is refused: the server's, and the client's.
    private let remedies: (server: String, client: String)
    private let context = NIOLockedValueBox<TLSDialer?>(nil)

    init(authority: String?, pair: (certificate: String, key: String)?, remedies: (server: String, client: String)) {
        self.remedies = remedies
        self.authority = authority
        self.pair = pair
    }

    var security: ClientSecurity {
        ClientSecurity(
            prepare: { channel, url in
                try channel.pipeline.syncOperations.addHandler(try self.readFiles().handler(for: url))
            }, failure: { self.failure($0) })
    }

    @discardableResult
    func readFiles() throws(CommandError) -> TLSDialer {
        if let cached = context.withLockedValue({ $0 }) { return cached }
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.minimumTLSVersion = .tlsv12
        var files: [String] = []
        do {
            if let authority {
                files = [authority]
                let authorities = try NIOSSLCertificate.fromPEMFile(authority)
                guard !authorities.isEmpty else {
                    throw CommandError.credentials("\(authority) holds no certificate")
                }
                tls.trustRoots = .certificates(authorities)
            }
            if let pair {
                files = [pair.certificate, pair.key]
                tls.certificateChain = try NIOSSLCertificate.fromPEMFile(pair.certificate).map { .certificate($0) }
                tls.privateKey = .privateKey(try NIOSSLPrivateKey(file: pair.key, format: .pem))
            }
            let loaded = try TLSDialer(tls)
            context.withLockedValue { $0 = loaded }
            return loaded
        } catch let error as CommandError {
            throw error
        } catch {
            let remedy =
                DeniedRead(firstOf: files) == nil ? "check that the files exist, are PEM, and match" : DeniedRead.remedy
            throw .credentials(
                "\(files.map(Scrubber.quotable(_:)).joined(separator: " or ")) cannot be used for TLS: \(remedy)"
            )
        }
    }

    private func failure(_ error: any Error) -> ClientSecurity.Failure? {
        switch error {
        case let error as NIOSSLExtraError where error == .failedToValidateHostname:
            return .handshake("its certificate is for another host")
        case is NIOSSLError, is BoringSSLError: break
        default: return nil
        }
        switch TLSFailure(error) {
        // With TLS 1.3 this alert arrives after the handshake, but before the server reads the request.
        case .ownCertificateRefused:
            return .certificateRefused("it does not take this certificate; \(remedies.client)")
        case .otherCertificateInvalid:
            return .handshake(
                "its certificate has expired, is not valid yet (compare the clocks), or is not trusted; \(remedies.server)"
            )
        case .otherSideIsPlain: return .handshake("it does not speak TLS; try http")
        case nil: return .handshake("TLS failed: \(String(describing: error).prefix(200))")
        }
    }
}
