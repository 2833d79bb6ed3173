// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import NIOCore
import SwiftASN1
import Vocabulary
import X509

/// What a peer's certificates say. It is kept in the setup folder as `REGION-ID.cnf`, in the format of openssl(1), and
/// operators may add names to it. A line that would have no effect is refused.
struct CertificateProfile {
    struct Invalid: Error, Equatable {
        /// Nil if something is missing.
        var line: Int?
        var reason: String
    }

    private struct Setting {
        var line: Int
        var section: String
        var key: String
        var value: String
    }

    /// These are the same for every peer: see `extensions`.
    private static let fixed: KeyValuePairs = [
        "basicConstraints": "critical, CA:FALSE", "keyUsage": "critical, digitalSignature",
        "extendedKeyUsage": "serverAuth, clientAuth",
    ]

    let subject: DistinguishedName
    let names: [GeneralName]

    static func text(name: String, host: String) -> String {
        let isAddress = host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
        return """
            # `prodha certificate \(name)` makes certificates with this.
            [req]
            distinguished_name = subject
            prompt = no
            [subject]
            CN = \(name)
            [certificate]
            \(fixed.map { "\($0) = \($1)" }.joined(separator: "\n"))
            subjectAltName = \(isAddress ? "IP" : "DNS"):\(host), DNS:localhost, IP:127.0.0.1, IP:::1

            """
    }

    init(parsing text: String) throws(Invalid) {
        let settings = try Self.settings(in: text)
        var attributes: [RelativeDistinguishedName] = []
        var names: [GeneralName] = []
        for setting in settings {
            switch setting.section {
            case "subject": attributes.append(RelativeDistinguishedName(try Self.attribute(setting)))
            // As in openssl, the last one counts.
            case "certificate" where setting.key == "subjectAltName": names = try Self.names(setting, among: settings)
            case "certificate" where !Self.isFixed(setting):
                throw Invalid(line: setting.line, reason: "in [certificate], only subjectAltName can be changed")
            default: break
            }
        }
        guard !attributes.isEmpty else { throw Invalid(reason: "[subject] needs a line such as CN = NAME") }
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

    private static func settings(in text: String) throws(Invalid) -> [Setting] {
        var (section, settings) = ("", [Setting]())
        let lines = text.trimmingPrefix("\u{feff}").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (number, whole) in zip(1..., lines) {
            let line = trimmed(whole.prefix { $0 != "#" })
            if line.hasPrefix("["), line.hasSuffix("]") {
                section = trimmed(line.dropFirst().dropLast())
            } else if let (key, value) = split(line, at: "=") {
                settings.append(Setting(line: number, section: section, key: key, value: value))
            } else if !line.isEmpty {
                throw Invalid(line: number, reason: "expected [SECTION] or KEY = VALUE")
            }
        }
        return settings
    }

    private static func isFixed(_ setting: Setting) -> Bool {
        fixed.contains { $0 == setting.key && Set(list($1)) == Set(list(setting.value)) }
    }

    private static func attribute(_ setting: Setting) throws(Invalid) -> RelativeDistinguishedName.Attribute {
        let types: [String: ASN1ObjectIdentifier] = [
            "CN": .RDNAttributeType.commonName, "O": .RDNAttributeType.organizationName,
            "OU": .RDNAttributeType.organizationalUnitName, "L": .RDNAttributeType.localityName,
            "ST": .RDNAttributeType.stateOrProvinceName,
        ]
        if let type = types[setting.key], !setting.value.isEmpty { return .init(type: type, utf8String: setting.value) }
        // RFC 5280 prescribes another kind of string for the country.
        guard setting.key == "C", setting.value.count == 2,
            let country = try? RelativeDistinguishedName.Attribute(
                type: .RDNAttributeType.countryName, printableString: setting.value)
        else { throw Invalid(line: setting.line, reason: "[subject] takes CN, O, OU, L, ST, and C with two letters") }
        return country
    }

    /// Each item is `KIND:NAME`, or `@SECTION` for a section with lines such as `DNS.1 = NAME`.
    private static func names(_ setting: Setting, among settings: [Setting]) throws(Invalid) -> [GeneralName] {
        var names: [GeneralName] = []
        for item in list(setting.value) {
            if let (kind, value) = split(item, at: ":") {
                names.append(try name(value, kind: kind, line: setting.line))
                continue
            }
            let listed = settings.filter { "@\($0.section)" == item }
            guard !listed.isEmpty else { throw Invalid(line: setting.line, reason: "write DNS:NAME or IP:ADDRESS") }
            for entry in listed {
                names.append(try name(entry.value, kind: String(entry.key.prefix { $0 != "." }), line: entry.line))
            }
        }
        return names
    }

    private static func name(_ value: String, kind: String, line: Int) throws(Invalid) -> GeneralName {
        guard !value.isEmpty, value.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
            throw Invalid(line: line, reason: "a name has ASCII characters only, and commas separate the names")
        }
        switch kind {
        case "DNS": return .dnsName(value)
        case "URI": return .uniformResourceIdentifier(value)
        case "email": return .rfc822Name(value)
        case "IP":
            switch try? SocketAddress(ipAddress: value, port: 0) {
            case .v4(let address): return withUnsafeBytes(of: address.address.sin_addr, ipAddress)
            case .v6(let address): return withUnsafeBytes(of: address.address.sin6_addr, ipAddress)
            case .unixDomainSocket, nil: throw Invalid(line: line, reason: "\(printable(value)) is not an IP address")
            }
        default: throw Invalid(line: line, reason: "the kinds of names are DNS, IP, URI and email")
        }
    }

    private static func ipAddress(_ bytes: UnsafeRawBufferPointer) -> GeneralName {
        .ipAddress(ASN1OctetString(contentBytes: ArraySlice(bytes)))
    }

    private static func list(_ text: String) -> [String] { text.split(separator: ",").map(trimmed) }

    private static func split(_ text: String, at separator: Character) -> (String, String)? {
        text.firstIndex(of: separator).map { (trimmed(text[..<$0]), trimmed(text[$0...].dropFirst())) }
    }

    private static func trimmed(_ text: Substring) -> String {
        String(text.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
    }
}
