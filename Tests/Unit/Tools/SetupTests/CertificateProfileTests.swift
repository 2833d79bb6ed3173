// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import SwiftASN1
import Testing
import X509

@testable import Setup

/// Operators edit `REGION-ID.cnf` by hand, as they would for openssl.
@Suite struct CertificateProfileTests {
    private static let written = CertificateProfile.text(name: "east-2", host: "10.0.0.2")
    private static let namesLine = "subjectAltName = IP:10.0.0.2, DNS:localhost, IP:127.0.0.1, IP:::1"

    private func address(_ bytes: UInt8...) -> GeneralName { .ipAddress(ASN1OctetString(contentBytes: bytes[...])) }

    @Test func theWrittenProfileNamesThePeerItsHostAndLoopback() throws {
        let profile = try CertificateProfile(parsing: Self.written)
        #expect(profile.subject.description == "CN=east-2")
        let loopback6 = address(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1)
        #expect(profile.names == [address(10, 0, 0, 2), .dnsName("localhost"), address(127, 0, 0, 1), loopback6])
    }

    @Test(arguments: [
        "subjectAltName=DNS:bp.example.org ,IP: 10.0.0.9  # the load balancer",
        "subjectAltName = @names\n\n[ names ]\nDNS.1 = bp.example.org\n\tIP.1 = 10.0.0.9",
        "subjectAltName = \"DNS:bp.example.org, IP:10.0.0.9\"\nsubjectKeyIdentifier = hash",
        "subjectAltName = DNS:old.example.org\nsubjectAltName = DNS:bp.example.org, IP:10.0.0.9",
    ])
    func addedNamesAreReadAsOpensslReadsThem(lines: String) throws {
        let text = Self.written.replacing(Self.namesLine, with: lines)
        for saved in [text, "\u{feff}" + text.replacing("\n", with: "\r\n")] {
            #expect(try CertificateProfile(parsing: saved).names == [.dnsName("bp.example.org"), address(10, 0, 0, 9)])
        }
    }

    @Test(arguments: [
        ("subjectAltName = bp.example.org", "write DNS:NAME or IP:ADDRESS"),
        ("subjectAltName = IP:10.0.0.256", "10.0.0.256 is not an IP address"),
        ("subjectAltName = DNS:a DNS:b", "a name has ASCII characters only, and commas separate the names"),
        ("subjectAltName = dns:a", "the kinds of names are DNS, IP, URI and email"),
        ("basicConstraints = CA:TRUE", "in [certificate], only subjectAltName can be changed"),
        ("subjectAltName = DNS:$host", "write the value on one line, without variables, escapes or inner quotes"),
        ("DNS:bp.example.org", "expected [SECTION] or KEY = VALUE"),
    ])
    func aLineThatWouldHaveNoEffectIsRefused(line: String, reason: String) {
        #expect(throws: CertificateProfile.Invalid(line: 11, reason: reason)) {
            try CertificateProfile(parsing: Self.written.replacing(Self.namesLine, with: line))
        }
    }

    /// The other peers accept a certificate by its name.
    @Test(arguments: [
        ("CN = east-2", #"CN = "east-2""#), ("CN = east-2", "commonName = other\ncommonName = east-2"),
        ("subject\nprompt = no\n[subject]", "dn\nprompt = no\n[dn]"),
    ])
    func theSubjectIsReadAsOpensslReadsIt(old: String, new: String) throws {
        try #require(Self.written.contains(old))
        let profile = try CertificateProfile(parsing: Self.written.replacing(old, with: new))
        #expect(profile.subject.description == "CN=east-2")
    }

    @Test(arguments: [
        ("[alt]\nDNS.1 = a", "nothing refers to this line's section"),
        ("[req]\nsubjectAltName = DNS:a", "[req] takes only distinguished_name and prompt"),
    ])
    func aNameInTheWrongSectionIsRefused(lines: String, reason: String) {
        #expect(throws: CertificateProfile.Invalid(line: 13, reason: reason)) {
            try CertificateProfile(parsing: Self.written + lines)
        }
    }
}
