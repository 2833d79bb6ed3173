// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOSSL
import Raft
import Testing

@testable import Configuration
@testable import Transport

private let bp01Line = "/C=CH/O=example/CN=bp01"
private let bp02Line = "/O=Z\\xC3\\xBCrich & S\\xC3\\xB6hne/CN=bp02"

/// Starts peer 1 with bp01's certificate and peer 2, which dials it.
private func pair(
    oneAllows: [String], twoAllows: [String], two second: PeerTLS? = nil, plainSecond: Bool = false
) async throws -> (PeerHandle, PeerHandle) {
    let one = try await PeerHandle.make(
        settings(
            1,
            tls: try Certificates.files(
                certificate: Certificates.bp01, key: Certificates.bp01Key, allowed: oneAllows)))
    let port = try await one.start()
    var files: PeerTLS?
    if !plainSecond {
        files =
            try second
            ?? Certificates.files(certificate: Certificates.bp02, key: Certificates.bp02Key, allowed: twoAllows)
    }
    let two = try await PeerHandle.make(settings(2, ports: [1: port], tls: files))
    _ = try await two.start()
    return (one, two)
}

private func stop(_ peers: PeerHandle...) async throws { for peer in peers { try await peer.stop() } }

@Suite struct TLSTests {
    private static let payload = (0..<3_000_000).map { UInt8(truncatingIfNeeded: $0) }

    @Test(arguments: [bp02Line, "bp02", "bp02.example", "127.0.0.1", "::1", "0:0:0:0:0:0:0:1"])
    func aPeerIsLetInByAnyOfItsNames(name: String) async throws {
        let (one, two) = try await pair(oneAllows: ["someone", name], twoAllows: [bp01Line])
        try await eventually("they link up") { try await two.isLinked(to: 1) }
        let message = Message.installSnapshot(
            InstallSnapshot(
                term: 1, round: Round(sentAt: Instant(nanoseconds: 0), grant: .zero),
                snapshot: Snapshot(index: 1, term: 1, state: Self.payload)))
        try await two.send(message, to: 1)
        try await one.send(message, to: 2)
        for peer in [one, two] {
            try await eventually("the message arrives") { try await !peer.on { $0.messages.isEmpty } }
            let received = try await peer.on { $0.messages }
            #expect(received == [message])
        }
        try await stop(one, two)
    }

    @Test(arguments: [[], ["bp03"], ["/CN=bp02"], ["bp02 "], ["*"], [""]])
    func aPeerThatIsNotOnTheListIsRefused(allowed: [String]) async throws {
        let (one, two) = try await pair(oneAllows: allowed, twoAllows: ["bp01"])
        let reason = "the certificate of \(bp02Line) is not among the allowed subjects of peer 1"
        try await eventually("the dialler learns it") { try await two.status(of: 1).lastRefusal == reason }
        for peer in [one, two] {
            try await eventually("peer \(peer.id) logs it") { !peer.log.all(with: reason).isEmpty }
            #expect(try await peer.events().isEmpty)
        }
        try await stop(one, two)
    }

    @Test func theDiallerChecksToo() async throws {
        let (one, two) = try await pair(oneAllows: ["bp02"], twoAllows: ["bp99"])
        let reason = "the certificate of \(bp01Line) is not among the allowed subjects of peer 2"
        for peer in [one, two] {
            try await eventually("peer \(peer.id) logs it") { !peer.log.all(with: reason).isEmpty }
            #expect(try await peer.events().isEmpty)
        }
        try await stop(one, two)
    }

    @Test func aCertificateOfAnotherAuthorityIsRefused() async throws {
        let foreign = try Certificates.files(
            certificate: Certificates.foreign, key: Certificates.foreignKey, allowed: ["bp01"])
        let (one, two) = try await pair(oneAllows: ["bp02"], twoAllows: [], two: foreign)
        for peer in [one, two] {
            try await eventually("peer \(peer.id) logs it") { !peer.log.all(with: "TLS failed").isEmpty }
            #expect(try await peer.events().isEmpty)
        }
        try await stop(one, two)
    }

    @Test func aPeerWithoutTLSIsRefused() async throws {
        let (one, two) = try await pair(oneAllows: ["bp02"], twoAllows: [], plainSecond: true)
        try await eventually("the dialler learns it") { try await two.status(of: 1).lastFailure != nil }
        try await eventually("the other side logs it") { !one.log.all(with: "TLS failed").isEmpty }
        #expect(try await one.events().isEmpty)
        try await stop(one, two)
    }

    @Test func aPeerWithoutTLSReportsThatTheOtherUsesIt() async throws {
        let one = try await PeerHandle.make(settings(1))
        let port = try await one.start()
        let files = try Certificates.files(
            certificate: Certificates.bp02, key: Certificates.bp02Key, allowed: ["bp01"])
        let two = try await PeerHandle.make(settings(2, ports: [1: port], tls: files))
        _ = try await two.start()
        try await eventually("the peer logs that it has no TLS") {
            !one.log.all(with: "a TLS record, but this peer has no TLS").isEmpty
        }
        try await stop(one, two)
    }

    /// A client that passed the old list but has not greeted yet must also pass the new one.
    @Test func aConnectionThatHasNotGreetedIsCheckedAgain() async throws {
        let files = try Certificates.files(
            certificate: Certificates.bp01, key: Certificates.bp01Key, allowed: ["bp02"])
        let one = try await PeerHandle.make(settings(1, tls: files) { $0.greetingTimeout = .seconds(600) })
        let port = try await one.start()
        let theirs = try Certificates.files(
            certificate: Certificates.bp02, key: Certificates.bp02Key, allowed: ["bp01"])
        let client = try await RawClient(port: port, tls: try TLSIdentity(theirs))
        // It has finished the TLS handshake under the old list of names, and only its greeting is missing.
        let other = try await RawClient(port: port, tls: try TLSIdentity(theirs))
        let greeting = Greeting(
            to: PeerID(1), settings: settings(2), softwareVersion: "raw", group: nil, emptyDisk: true, lastIndex: 0,
            lastTerm: 0, session: 1)
        try await other.send(.frame(greeting))
        try await eventually("the other one links up") { try await one.events() == ["up 2"] }
        var closed = files
        closed.allowedSubjectNames = ["bp03"]
        let contexts = try TLSIdentity(closed)
        try await one.with { $0.renew(contexts) }
        try await eventually("the link is cut") { try await one.events() == ["up 2", "down 2"] }
        try await eventually("both are hung up on") { !client.isOpen && !other.isOpen }
        try? await client.send(.frame(greeting))
        #expect(try await one.events() == ["up 2", "down 2"])
        try await one.stop()
    }

    @Test func unusableTLSFilesAreNamed() async throws {
        let files = [
            PeerTLS(
                certificateFile: "/nonexistent.pem", keyFile: "/k.pem", rootFile: "/r.pem", allowedSubjectNames: ["a"]),
            try Certificates.files(certificate: "nothing", key: Certificates.bp01Key, allowed: []),
            try Certificates.files(certificate: Certificates.bp01, key: Certificates.bp02Key, allowed: []),
        ]
        for files in files {
            let peer = try await PeerHandle.make(settings(1, tls: files))
            await #expect { _ = try await peer.start() } throws: { error in
                "\(error)".contains(files.certificateFile) && "\(error)".hasPrefix("TLS cannot be set up")
            }
            try await peer.stop()
        }
    }

    @Test func aSubjectThatReadsLikeAnotherHasNoOneLineForm() {
        #expect(CertificateNames.oneLine([("2.5.4.10", "a"), ("2.5.4.3", "b")]) == "/O=a/CN=b")
        #expect(CertificateNames.oneLine([("2.5.4.10", "a/CN=b")]) == nil)
        #expect(CertificateNames.oneLine([("2.5.4.10", "a/s")]) == "/O=a/s")
        #expect(CertificateNames.oneLine([]) == nil)
    }

    /// OpenSSL prints these subjects (`openssl x509 -noout -subject -nameopt compat`) as they are expected here.
    @Test func subjectsReadAsOpenSSLWritesThem() throws {
        let long = try #require(try NIOSSLCertificate.fromPEMBytes(Array(Certificates.manyAttributes.utf8)).first)
        #expect(CertificateNames(long).subject == Certificates.manyAttributesSubject)
        #expect(CertificateNames(long).isAllowed(by: [Certificates.manyAttributesSubject]))
    }

    @Test func theUsesOfACertificateAreRead() throws {
        let limited = try #require(try NIOSSLCertificate.fromPEMBytes(Array(Certificates.manyAttributes.utf8)).first)
        #expect(OwnCertificate(limited).isForServers && !OwnCertificate(limited).isForClients)
        let free = try #require(try NIOSSLCertificate.fromPEMBytes(Array(Certificates.bp01.utf8)).first)
        #expect(OwnCertificate(free).isForServers && OwnCertificate(free).isForClients)
        // No prefix of a certificate is one, and none is read beyond its end.
        let bytes = try free.toDERBytes()
        for length in 0..<bytes.count { #expect(CertificateFields(der: Array(bytes.prefix(length))) == nil) }
    }
}
