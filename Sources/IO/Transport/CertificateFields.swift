// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOSSL
import SwiftASN1

/// The fields of a certificate (RFC 5280) that NIOSSL does not expose.
///
/// `X509.Certificate` would refuse certificates that TLS accepts, such as those with a short RSA key, and it sorts the
/// attributes of a name. So this reads only the two fields, and leaves the rest to TLS.
struct CertificateFields: Hashable {
    enum Use: String {
        case serverAuthentication = "1.3.6.1.5.5.7.3.1"
        case clientAuthentication = "1.3.6.1.5.5.7.3.2"
        case any = "2.5.29.37.0"
    }

    private static let extendedKeyUsage = "2.5.29.37"

    /// The types of the subject's attributes, as object identifiers, in their order.
    private(set) var subjectTypes: [String] = []
    /// `extendedKeyUsage`, as object identifiers; nil: the certificate is not limited to certain uses.
    private(set) var uses: [String]?

    /// Nil if the certificate cannot be parsed.
    init?(_ certificate: NIOSSLCertificate) {
        guard let bytes = try? certificate.toDERBytes() else { return nil }
        self.init(der: bytes)
    }

    init?(der bytes: [UInt8]) {
        // BoringSSL also accepts lengths that are not in their shortest form, which only BER allows.
        guard var fields = (try? BER.parse(bytes))?.children.first?.children else { return nil }
        // The version is left out in certificates of version 1.
        if fields.first?.hasTag(0) == true { fields.removeFirst() }
        // Serial number, signature algorithm, issuer, validity, subject.
        guard fields.count > 4 else { return nil }
        for attribute in fields[4].children.flatMap(\.children) {
            guard let type = attribute.children.first?.objectIdentifier else { return nil }
            subjectTypes.append(type)
        }
        let extensions = fields.first { $0.hasTag(3) }?.children.first?.children ?? []
        // Each has its type, whether it is critical, and its value as an octet string.
        for parts in extensions.map(\.children) where parts.first?.objectIdentifier == Self.extendedKeyUsage {
            guard let value = parts.last, let list = try? BER.parse(ASN1OctetString(berEncoded: value).bytes) else {
                return nil
            }
            uses = list.children.compactMap(\.objectIdentifier)
        }
    }

    func allows(_ use: Use) -> Bool {
        uses.map { $0.contains(use.rawValue) || $0.contains(Use.any.rawValue) } ?? true
    }
}

extension ASN1Node {
    /// Empty for a primitive value.
    fileprivate var children: [ASN1Node] {
        if case .constructed(let nodes) = content { Array(nodes) } else { [] }
    }

    /// The value in dotted decimal, if it is an object identifier.
    fileprivate var objectIdentifier: String? { (try? ASN1ObjectIdentifier(derEncoded: self))?.description }

    fileprivate func hasTag(_ number: UInt) -> Bool {
        identifier == ASN1Identifier(tagWithNumber: number, tagClass: .contextSpecific)
    }
}
