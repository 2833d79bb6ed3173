// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import NIOCore
import NIOSSL
import Vocabulary

/// The names in a certificate, any of which may match the list of allowed subjects. TLS has verified the certificate's
/// chain before.
public struct CertificateNames: CustomStringConvertible {
    /// The subject as OpenSSL prints it on one line. nil when that could be taken for another subject.
    private(set) var subject: String?
    private(set) var commonNames: [String] = []
    /// DNS names and addresses.
    private(set) var alternativeNames: [String] = []
    private var uris: [String] = []

    public init(_ certificate: NIOSSLCertificate) {
        let attributes = certificate.subjectName
        let types = CertificateFields(certificate)?.subjectTypes ?? []
        subject = types.count == attributes.count ? Self.oneLine(Array(zip(types, attributes.map(\.value)))) : nil
        commonNames = attributes.filter { $0.type == .commonName }.map(\.value)
        for name in certificate._subjectAlternativeNames() {
            let bytes = name.contents.withUnsafeBufferPointer { Array($0) }
            switch name.nameType {
            case .dnsName: alternativeNames.append(String(decoding: bytes, as: UTF8.self))
            case .ipAddress:
                if let address = try? SocketAddress(packedIPAddress: ByteBuffer(bytes: bytes), port: 0).ipAddress {
                    alternativeNames.append(address)
                }
            case .uri: uris.append(String(decoding: bytes, as: UTF8.self))
            default: break
            }
        }
    }

    /// Only one for the peer that the certificate itself names counts.
    var invitation: PeerInvitation? {
        uris.lazy.compactMap(PeerInvitation.init).first { invitation in
            commonNames == [
                SharedConfiguration.PeerKey(region: invitation.region, id: invitation.id).usualCertificateName
            ]
        }
    }

    public func isAllowed(by list: [String]) -> Bool {
        list.contains { allowed in
            if allowed == subject || commonNames.contains(allowed) || alternativeNames.contains(allowed) { return true }
            // An address may be written in several ways.
            guard let address = try? SocketAddress(ipAddress: allowed, port: 0).ipAddress else { return false }
            return alternativeNames.contains(address)
        }
    }

    /// A name that is safe in a log line.
    public var description: String {
        printable(subject ?? commonNames.first ?? alternativeNames.first ?? "no name", limit: .max)
    }

    /// - Parameter attributes: each with its type, an object identifier.
    static func oneLine(_ attributes: [(type: String, value: String)]) -> String? {
        var line = ""
        for (type, value) in attributes {
            // Reject a value such as "a/CN=b", which would print like two attributes.
            if let slash = value.firstIndex(of: "/"), value[slash...].contains("=") { return nil }
            line += "/\(shortNames[type] ?? type)="
            for byte in value.utf8 {
                if (0x20...0x7e).contains(byte) {
                    line.unicodeScalars.append(Unicode.Scalar(byte))
                } else {
                    line += "\\x" + (byte < 16 ? "0" : "") + String(byte, radix: 16, uppercase: true)
                }
            }
        }
        return line.isEmpty ? nil : line
    }

    /// OpenSSL's short names; it writes an attribute that has none by its number.
    private static let shortNames = [
        "0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.3": "mail", "0.9.2342.19200300.100.1.25": "DC",
        "1.2.840.113549.1.9.1": "emailAddress", "1.2.840.113549.1.9.2": "unstructuredName",
        "1.2.840.113549.1.9.8": "unstructuredAddress", "1.3.6.1.4.1.311.60.2.1.1": "jurisdictionL",
        "1.3.6.1.4.1.311.60.2.1.2": "jurisdictionST", "1.3.6.1.4.1.311.60.2.1.3": "jurisdictionC", "2.5.4.3": "CN",
        "2.5.4.4": "SN", "2.5.4.5": "serialNumber", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST",
        "2.5.4.9": "street", "2.5.4.10": "O", "2.5.4.11": "OU", "2.5.4.12": "title", "2.5.4.13": "description",
        "2.5.4.15": "businessCategory", "2.5.4.16": "postalAddress", "2.5.4.17": "postalCode",
        "2.5.4.18": "postOfficeBox", "2.5.4.19": "physicalDeliveryOfficeName", "2.5.4.20": "telephoneNumber",
        "2.5.4.41": "name", "2.5.4.42": "GN", "2.5.4.43": "initials", "2.5.4.44": "generationQualifier",
        "2.5.4.45": "x500UniqueIdentifier", "2.5.4.46": "dnQualifier", "2.5.4.51": "houseIdentifier",
        "2.5.4.54": "dmdName", "2.5.4.65": "pseudonym", "2.5.4.72": "role", "2.5.4.97": "organizationIdentifier",
    ]
}

/// Explains a TLS error to an operator, without the library's error numbers and source locations.
func tlsReason(_ error: any Error) -> String {
    let text = "\(error)"
    guard let mark = text.firstRange(of: "OPENSSL_internal:") else { return text }
    let name = text[mark.upperBound...].prefix { $0.isLetter || $0.isNumber || $0 == "_" }
    let reason = name.lowercased().replacing("_", with: " ")
    switch TLSFailure(error) {
    case .otherCertificateInvalid:
        return
            "the other side's certificate has expired, is not valid yet (compare the clocks), is of an authority that is not trusted, or is limited to other uses: "
            + "a peer's needs serverAuth and clientAuth, or no extendedKeyUsage"
    case .ownCertificateRefused: return "the other side does not accept this peer's certificate (\(reason))"
    case .otherSideIsPlain: return "the other side does not speak TLS"
    case nil: return reason
    }
}

/// The properties of this peer's own certificate that are checked and monitored.
public struct OwnCertificate: Hashable, Sendable {
    public var subject: String
    /// Seconds since 1970.
    public var expiresAt: Int64
    /// Whether `extendedKeyUsage` permits its use as a server's and as a client's certificate.
    public var isForServers = true
    public var isForClients = true
}

extension OwnCertificate {
    public init(_ certificate: NIOSSLCertificate) {
        subject = CertificateNames(certificate).description
        expiresAt = Int64(certificate.notValidAfter)
        let fields = CertificateFields(certificate)
        isForServers = fields?.allows(.serverAuthentication) ?? true
        isForClients = fields?.allows(.clientAuthentication) ?? true
    }
}

/// This peer's side of TLS connections: its certificate and key, and whom it trusts.
public struct TLSIdentity: Sendable {
    public let context: NIOSSLContext
    public let certificate: OwnCertificate
    /// For peer links. Empty: any certificate of the authority.
    private(set) var allowedSubjectNames: [String] = []

    /// Reads PEM files. Throws `TransportError.tlsFiles` when one is missing, malformed or does not fit the others.
    /// `authorities` replace the system's; without any, no certificate of the other side is verified.
    public init(_ file: String, key: String, authorities: [String], verification: CertificateVerification) throws {
        do {
            let chain = try Self.certificates(in: file)
            var tls = TLSConfiguration.makeServerConfiguration(
                certificateChain: chain.map { .certificate($0) },
                privateKey: .privateKey(try NIOSSLPrivateKey(file: key, format: .pem)))
            tls.minimumTLSVersion = .tlsv12
            tls.shutdownTimeout = .seconds(1)
            if !authorities.isEmpty {
                tls.trustRoots = .certificates(try authorities.flatMap(Self.certificates))
                tls.certificateVerification = verification
            }
            (certificate, context) = (OwnCertificate(chain[0]), try NIOSSLContext(configuration: tls))
        } catch {
            let files = ([file, key] + authorities).joined(separator: ", ")
            throw error as? TransportError
                ?? .tlsFiles(reason: "\(files) cannot be read, or do not fit together: \(error)")
        }
    }

    /// For peer links, on which both sides must present a certificate. Its names are compared with the list, not with
    /// the host.
    public init(_ files: PeerTLS) throws {
        try self.init(
            files.certificateFile, key: files.keyFile, authorities: [files.rootFile],
            verification: .noHostnameVerification)
        allowedSubjectNames = files.allowedSubjectNames
    }

    private static func certificates(in file: String) throws -> [NIOSSLCertificate] {
        let all = try NIOSSLCertificate.fromPEMFile(file)
        guard !all.isEmpty else { throw TransportError.tlsFiles(reason: "\(file) holds no certificate") }
        return all
    }
}
