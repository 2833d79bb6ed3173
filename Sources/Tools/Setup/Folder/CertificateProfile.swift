// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import FoundationEssentials
import NIOCore
import Networking
import SwiftASN1
import Vocabulary
import X509

/// What a peer's certificates say. It is kept in the setup folder as `REGION-ID.cnf`, in the format of openssl(1), and
/// operators may change its subject and its names. Any other change would have no effect, so it is refused.
struct CertificateProfile {
    struct Invalid: Error, Equatable {
        /// Nil if something is missing.
        var line: Int?
        var reason: String
    }

    let subject: DistinguishedName
    let names: [GeneralName]
    var commonNames: [String] {
        subject.joined().filter { $0.type == .RDNAttributeType.commonName }.compactMap { String($0.value) }
    }

    static func text(name: String, host: String, invitation: PeerInvitation? = nil) -> String {
        let isAddress = host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
        return """
            # `\(shell("prodha certificate \(name)"))` makes certificates with this.
            [req]
            distinguished_name = subject
            prompt = no
            [subject]
            CN = \(name)
            [certificate]
            basicConstraints = critical, CA:FALSE
            keyUsage = critical, digitalSignature
            extendedKeyUsage = serverAuth, clientAuth
            subjectAltName = \(isAddress ? "IP" : "DNS"):\(host), DNS:localhost, IP:127.0.0.1, IP:::1\(invitation.map { ", URI:\($0.uri)" } ?? "")

            """
    }

    init(parsing text: String) throws(Invalid) {
        let unchanged: [String] = Self.lines(of: Self.text(name: "", host: ""))
        var (section, attributes, names): (String, [RelativeDistinguishedName], [GeneralName]) = ("", [], [])
        for (number, line) in zip(1..., Self.lines(of: text)) {
            let setting: (key: String, value: String)? = Self.split(line, at: "=")
            if section == "[subject]", let setting {
                attributes.append(RelativeDistinguishedName(try Self.attribute(setting, line: number)))
            } else if section == "[certificate]", let setting, setting.key == "subjectAltName", names.isEmpty {
                for item in setting.value.split(separator: ",") {
                    names.append(try Self.name(item.trimmed, line: number))
                }
            } else if !unchanged.contains(line) {
                throw Invalid(line: number, reason: "only [subject] and the one line subjectAltName can be changed")
            }
            if line.hasPrefix("[") { section = line }
        }
        guard !attributes.isEmpty else { throw Invalid(reason: "the subject needs a line such as CN = NAME") }
        guard !names.isEmpty else { throw Invalid(reason: "[certificate] needs a subjectAltName") }
        (subject, self.names) = (DistinguishedName(attributes), names)
    }

    /// A peer is both a server and a client of the others.
    func extensions(key: Certificate.PublicKey, issuer: Certificate) throws -> Certificate.Extensions {
        let issuerKey = try issuer.extensions.subjectKeyIdentifier ?? SubjectKeyIdentifier(hash: issuer.publicKey)
        return try Certificate.Extensions {
            Critical(BasicConstraints.notCertificateAuthority)
            Critical(KeyUsage(digitalSignature: true))
            try ExtendedKeyUsage([.serverAuth, .clientAuth])
            SubjectAlternativeNames(names)
            SubjectKeyIdentifier(hash: key)
            AuthorityKeyIdentifier(keyIdentifier: issuerKey.keyIdentifier)
        }
    }

    // MARK: - Parsing

    /// Without their comments.
    private static func lines(of text: String) -> [String] {
        text.trimmingPrefix("\u{feff}").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            .map { $0.prefix { $0 != "#" }.trimmed }
    }

    private static func attribute(_ setting: (key: String, value: String), line: Int) throws(Invalid)
        -> RelativeDistinguishedName.Attribute
    {
        typealias Kind = ASN1ObjectIdentifier.RDNAttributeType
        let value: String = String(setting.value.wholeMatch(of: /"(.*)"/)?.1 ?? setting.value[...])
        // RFC 5280 prescribes other kinds of strings for the country and the mail address.
        let attribute: RelativeDistinguishedName.Attribute? =
            switch setting.key {
            case "CN", "commonName": .init(type: Kind.commonName, utf8String: value)
            case "O", "organizationName": .init(type: Kind.organizationName, utf8String: value)
            case "OU", "organizationalUnitName": .init(type: Kind.organizationalUnitName, utf8String: value)
            case "L", "localityName": .init(type: Kind.localityName, utf8String: value)
            case "ST", "stateOrProvinceName": .init(type: Kind.stateOrProvinceName, utf8String: value)
            case "C", "countryName": value.count == 2 ? try? .init(type: Kind.countryName, printableString: value) : nil
            case "emailAddress": try? .init(type: Kind.emailAddress, ia5String: value)
            default: nil
            }
        guard let attribute, !value.isEmpty else {
            throw Invalid(
                line: line, reason: "a subject takes CN, O, OU, L, ST, emailAddress, and C of two letters")
        }
        return attribute
    }

    private static func name(_ item: String, line: Int) throws(Invalid) -> GeneralName {
        guard let (kind, value) = split(item, at: ":") else {
            throw Invalid(line: line, reason: "write DNS:NAME or IP:ADDRESS")
        }
        guard !value.isEmpty, value.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
            throw Invalid(line: line, reason: "a name has ASCII characters only, and commas separate the names")
        }
        switch kind {
        case "DNS": return .dnsName(value)
        case "URI": return .uniformResourceIdentifier(value)
        case "email": return .rfc822Name(value)
        case "IP":
            guard let address = try? SocketAddress(ipAddress: value, port: 0) else {
                throw Invalid(line: line, reason: "\(printable(value)) is not an IP address")
            }
            return .ipAddress(ASN1OctetString(contentBytes: address.ipBytes[...]))
        default: throw Invalid(line: line, reason: "the kinds of names are DNS, IP, URI and email")
        }
    }

    private static func split(_ text: String, at separator: Character) -> (String, String)? {
        text.firstIndex(of: separator).map { (text[..<$0].trimmed, text[$0...].dropFirst().trimmed) }
    }
}
