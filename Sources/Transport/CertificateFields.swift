// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOSSL

/// The fields of a certificate (RFC 5280) that NIOSSL does not expose.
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
        guard let certificate = DERElement.all(in: bytes[...])?.first, let body = certificate.elements?.first,
            var fields = body.elements
        else { return nil }
        // The version is left out in certificates of version 1.
        if fields.first?.tag == DERElement.context(0) { fields.removeFirst() }
        // Serial number, signature algorithm, issuer, validity, subject.
        guard fields.count > 4, let names = fields[4].elements else { return nil }
        for name in names {
            for attribute in name.elements ?? [] {
                guard let type = attribute.elements?.first?.objectIdentifier else { return nil }
                subjectTypes.append(type)
            }
        }
        let extensions = fields.first { $0.tag == DERElement.context(3) }?.elements?.first?.elements ?? []
        for entry in extensions {
            // The type, whether it is critical, and the value as an octet string.
            guard let parts = entry.elements, parts.first?.objectIdentifier == Self.extendedKeyUsage,
                let value = parts.last?.contents
            else { continue }
            guard let list = DERElement.all(in: value)?.first?.elements else { return nil }
            uses = list.compactMap(\.objectIdentifier)
        }
    }

    func allows(_ use: Use) -> Bool {
        uses.map { $0.contains(use.rawValue) || $0.contains(Use.any.rawValue) } ?? true
    }
}

/// One value in the distinguished encoding rules of ASN.1 (X.690).
private struct DERElement {
    var tag: UInt8
    var contents: ArraySlice<UInt8>

    /// The tag of a constructed, context-specific value.
    static func context(_ number: UInt8) -> UInt8 { 0xa0 | number }

    /// Parses consecutive values. Nil if the last one is incomplete.
    static func all(in bytes: ArraySlice<UInt8>) -> [DERElement]? {
        var rest = bytes
        var elements: [DERElement] = []
        while let tag = rest.popFirst() {
            guard let first = rest.popFirst() else { return nil }
            var length = Int(first)
            if first & 0x80 != 0 {
                let size = Int(first & 0x7f)
                // No certificate needs a length of more than four bytes.
                guard (1...4).contains(size), rest.count >= size else { return nil }
                length = rest.prefix(size).reduce(0) { $0 << 8 | Int($1) }
                rest = rest.dropFirst(size)
            }
            guard rest.count >= length else { return nil }
            elements.append(DERElement(tag: tag, contents: rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        return elements
    }

    /// The children of a constructed value; nil for a primitive one.
    var elements: [DERElement]? { tag & 0x20 == 0 ? nil : Self.all(in: contents) }

    /// The value in dotted decimal, if it is an object identifier.
    var objectIdentifier: String? {
        guard tag == 0x06, !contents.isEmpty else { return nil }
        var numbers: [UInt64] = []
        var number: UInt64 = 0
        for byte in contents {
            guard number < 1 << 56 else { return nil }
            number = number << 7 | UInt64(byte & 0x7f)
            if byte & 0x80 == 0 {
                numbers.append(number)
                number = 0
            }
        }
        guard let first = numbers.first else { return nil }
        // The first number encodes two components.
        let top = min(first / 40, 2)
        return ([top, first - 40 * top] + numbers.dropFirst()).map { String($0) }.joined(separator: ".")
    }
}
