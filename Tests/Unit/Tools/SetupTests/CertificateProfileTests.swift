// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import ScratchFiles
import SwiftASN1
import Testing
import X509

@testable import Setup

/// Operators edit `REGION-ID.cnf` by hand.
@Suite struct CertificateProfileTests {
    private static let written = CertificateProfile.text(name: "east-2", host: "10.0.0.2")
    private static let namesLine = "subjectAltName = IP:10.0.0.2, DNS:localhost, IP:127.0.0.1, IP:::1"

    private static let onlyThese = "only [subject] and the one line subjectAltName can be changed"

    private func address(_ bytes: UInt8...) -> GeneralName { .ipAddress(ASN1OctetString(contentBytes: bytes[...])) }

    @Test func theWrittenProfileNamesThePeerItsHostAndLoopback() throws {
        let profile = try CertificateProfile(parsing: Self.written)
        #expect(profile.subject.description == "CN=east-2")
        let loopback6 = address(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1)
        #expect(profile.names == [address(10, 0, 0, 2), .dnsName("localhost"), address(127, 0, 0, 1), loopback6])
    }

    @Test func addedNamesAreRead() throws {
        let text = Self.written.replacing(
            Self.namesLine, with: "subjectAltName=DNS:bp.example.org ,IP: 10.0.0.9  # the load balancer")
        for saved in [text, "\u{feff}" + text.replacing("\n", with: "\r\n")] {
            #expect(try CertificateProfile(parsing: saved).names == [.dnsName("bp.example.org"), address(10, 0, 0, 9)])
        }
    }

    @Test(arguments: [
        ("subjectAltName = bp.example.org", "write DNS:NAME or IP:ADDRESS"),
        ("subjectAltName = IP:10.0.0.256", "10.0.0.256 is not an IP address"),
        ("subjectAltName = DNS:a DNS:b", "a name has ASCII characters only, and commas separate the names"),
        ("subjectAltName = dns:a", "the kinds of names are DNS, IP, URI and email"),
        ("basicConstraints = CA:TRUE", Self.onlyThese), ("DNS:bp.example.org", Self.onlyThese),
        ("subjectAltName = @names", "write DNS:NAME or IP:ADDRESS"),
    ])
    func aLineThatWouldHaveNoEffectIsRefused(line: String, reason: String) {
        #expect(throws: CertificateProfile.Invalid(line: 11, reason: reason)) {
            try CertificateProfile(parsing: Self.written.replacing(Self.namesLine, with: line))
        }
    }

    @Test func noCertificateIsMadeWithAnotherCommonName() throws {
        let scratch = try Scratch()
        let folder = SetupFolder("\(scratch.path)/f")
        try folder.create(Outcome("").setup)
        try scratch.write("f/east-2.cnf", Self.written.replacing("CN = east-2", with: "CN = witness"))
        #expect(refusal { try folder.renew("east-2", days: 1) }.contains("keep CN = east-2"))
    }
    @Test func theSubjectTakesFurtherAttributes() throws {
        let text = Self.written.replacing("CN = east-2", with: "O = \"Blocks Ltd\"\ncommonName = east-2")
        #expect(try CertificateProfile(parsing: text).subject.description == "CN=east-2,O=Blocks Ltd")
    }

    @Test(arguments: ["[alt]\nDNS.1 = a", "subjectAltName = DNS:a"]) func aFurtherLineIsRefused(lines: String) {
        #expect(throws: CertificateProfile.Invalid(line: 12, reason: Self.onlyThese)) {
            try CertificateProfile(parsing: Self.written + lines)
        }
    }
}
