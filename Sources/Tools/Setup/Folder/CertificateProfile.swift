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
/// operators may add names to it. A line that this reader would ignore, or read otherwise than openssl, is refused.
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
            \(fixed.map { "\($0) = \($1)" }.joined(separator: "\n"))
            subjectAltName = \(isAddress ? "IP" : "DNS"):\(host), DNS:localhost, IP:127.0.0.1, IP:::1\(invitation.map { ", URI:\($0.uri)" } ?? "")

            """
    }

    init(parsing text: String) throws(Invalid) {
        let settings = try Self.settings(in: text)
        let subjectSection =
            settings.first { $0.section == "req" && $0.key == "distinguished_name" }?.value ?? "subject"
        let namesSetting = settings.first { $0.section == "certificate" && $0.key == "subjectAltName" }
        let listsOfNames = Self.list(namesSetting?.value ?? "")
        var attributes: [RelativeDistinguishedName] = []
        for setting in settings where setting.line != namesSetting?.line {
            if setting.section == subjectSection {
                attributes.append(RelativeDistinguishedName(try Self.attribute(setting)))
            } else if setting.section == "certificate", !Self.isFixed(setting) {
                throw Invalid(line: setting.line, reason: "in [certificate], only subjectAltName can be changed")
            } else if !["req", "certificate"].contains(setting.section), !listsOfNames.contains("@\(setting.section)") {
                throw Invalid(line: setting.line, reason: "nothing refers to this line's section")
            } else if setting.section == "req", !["distinguished_name", "prompt"].contains(setting.key) {
                throw Invalid(line: setting.line, reason: "[req] takes only distinguished_name and prompt")
            }
        }
        let names = try namesSetting.map { setting throws(Invalid) in try Self.names(setting, among: settings) } ?? []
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

    private static func settings(in text: String) throws(Invalid) -> [Setting] {
        var (section, settings) = ("", [Setting]())
        let lines = text.trimmingPrefix("\u{feff}").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (number, whole) in zip(1..., lines) {
            let line = whole.prefix { $0 != "#" }.trimmed
            if line.hasPrefix("["), line.hasSuffix("]") {
                section = line.dropFirst().dropLast().trimmed
            } else if let (key, value) = split(line, at: "=") {
                // As in openssl, the last line with a key counts.
                settings.removeAll { $0.section == section && $0.key == key }
                settings.append(
                    Setting(line: number, section: section, key: key, value: try plain(value, line: number)))
            } else if !line.isEmpty {
                throw Invalid(line: number, reason: "expected [SECTION] or KEY = VALUE")
            }
        }
        return settings
    }

    /// Removes the quotes around a whole value.
    private static func plain(_ value: String, line: Int) throws(Invalid) -> String {
        let isQuoted = value.count > 1 && value.first == value.last && ["\"", "'"].contains(value.first)
        let text = isQuoted ? String(value.dropFirst().dropLast()) : value
        guard !text.contains(where: #"\$"'"#.contains) else {
            throw Invalid(line: line, reason: "write the value on one line, without variables, escapes or inner quotes")
        }
        return text
    }

    private static func isFixed(_ setting: Setting) -> Bool {
        // Each certificate gets the two identifiers anyway.
        ["subjectKeyIdentifier", "authorityKeyIdentifier"].contains(setting.key)
            || fixed.contains { $0 == setting.key && Set(list($1)) == Set(list(setting.value)) }
    }

    private static func attribute(_ setting: Setting) throws(Invalid) -> RelativeDistinguishedName.Attribute {
        typealias Kind = ASN1ObjectIdentifier.RDNAttributeType
        let value = setting.value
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
                line: setting.line, reason: "a subject takes CN, O, OU, L, ST, emailAddress, and C of two letters")
        }
        return attribute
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
            guard let address = try? SocketAddress(ipAddress: value, port: 0) else {
                throw Invalid(line: line, reason: "\(printable(value)) is not an IP address")
            }
            return .ipAddress(ASN1OctetString(contentBytes: address.ipBytes[...]))
        default: throw Invalid(line: line, reason: "the kinds of names are DNS, IP, URI and email")
        }
    }

    private static func list(_ text: String) -> [String] { text.split(separator: ",").map(\.trimmed) }

    private static func split(_ text: String, at separator: Character) -> (String, String)? {
        text.firstIndex(of: separator).map { (text[..<$0].trimmed, text[$0...].dropFirst().trimmed) }
    }
}
