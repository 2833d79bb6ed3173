// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Crypto
import FoundationEssentials
import Glibc
import POSIX
import SwiftASN1
import Vocabulary
import X509

/// A group's own certificate authority, kept in a folder: `ca.pem`, its key `ca.key`, and a `CertificateProfile` for
/// each peer.
public struct CertificateAuthority: Sendable {
    static let days = 3650
    /// The longest validity that browsers and libraries accept.
    public static let defaultPeerDays = 825

    /// A certificate is valid from so many seconds before it is made, because the machines' clocks may be behind, and the
    /// library rounds to the nearest second.
    private static let backdating: TimeInterval = 3600

    let folder: String

    func file(_ name: String) -> String { "\(folder)/\(name)" }

    func read(_ name: String) throws(CommandError) -> [UInt8] {
        guard let bytes = contents(ofFile: file(name)) else {
            throw .cannotWrite(DeniedRead.text(for: file(name), otherwise: "cannot read \(file(name))"))
        }
        return bytes
    }

    /// For an archive.
    func certificateEntry() throws(CommandError) -> Tar.Entry {
        Tar.Entry(name: "tls/ca.pem", bytes: try read("ca.pem"), access: .everybody)
    }

    /// Creates the authority itself.
    func create() throws(CommandError) {
        let key = Certificate.PrivateKey(P256.Signing.PrivateKey())
        let (keyText, certificate) = try making("the authority's certificate") {
            let name = try DistinguishedName { CommonName("prodha authority") }
            return (try key.serializeAsPEM().pemString, try Self.root(named: name, key: key, id: nil))
        }
        try NewFile.write(file("ca.key"), Self.lines(keyText))
        try NewFile.write(file("ca.pem"), certificate)
    }

    /// Gives the authority a new certificate for the same key and name, so the peers' certificates stay valid, and the
    /// machines can get it one by one.
    func renew() throws(CommandError) {
        let (old, key) = try signer()
        let new = try making("the authority's certificate") {
            try Self.root(named: old.subject, key: key, id: old.extensions.subjectKeyIdentifier)
        }
        try NewFile.replace(file("ca.pem"), new)
    }

    /// Writes the profile of a peer.
    func enroll(_ machine: GroupPlan.Machine) throws(CommandError) {
        let profile = CertificateProfile.text(
            name: machine.name, host: machine.address.host, invitation: machine.invitation)
        try NewFile.replace(file("\(machine.name).cnf"), Array(profile.utf8))
    }

    /// Creates a key and a certificate for a peer, and returns them as files for its archive.
    func issue(_ name: String, days: Int) throws(CommandError) -> [Tar.Entry] {
        guard access(file("\(name).cnf"), R_OK) == 0 else {
            throw .cannotWrite(
                "\(folder) has no peer \(name); it has \(try enrolledPeers().joined(separator: ", ")). For a new machine, "
                    + "run prodha setup --add-peer HOST")
        }
        let profile = try profile(of: name)
        guard profile.commonNames == [name] else {
            throw .cannotWrite(
                "\(file("\(name).cnf")): the other peers know this peer by its name, so keep CN = \(name)")
        }
        let (root, rootKey) = try signer()
        let key = Certificate.PrivateKey(P256.Signing.PrivateKey())
        return try making("a certificate for \(name)") {
            let certificate = try Self.certificate(
                of: profile.subject, key: key.publicKey, days: days,
                extensions: try profile.extensions(key: key.publicKey, issuer: root), issuer: root.subject,
                issuerKey: rootKey)
            return [
                Tar.Entry(name: "tls/peer.pem", bytes: certificate, access: .everybody),
                Tar.Entry(name: "tls/peer.key", bytes: Self.lines(try key.serializeAsPEM().pemString), access: .daemon),
            ]
        }
    }

    func enrolledPeers() throws(CommandError) -> [String] {
        if let denial = DeniedRead(folder) { throw .cannotWrite("\(denial)") }
        let names = fileNames(in: folder)
        let peers = names.filter { $0.hasSuffix(".cnf") && $0 != "ca.cnf" }.map { String($0.dropLast(4)) }.sorted()
        guard !peers.isEmpty else {
            throw .cannotWrite("\(folder) was not created by `prodha setup`: name its folder with --directory")
        }
        return peers
    }

    // MARK: - Reading the folder

    private func text(_ name: String) throws(CommandError) -> String { String(decoding: try read(name), as: UTF8.self) }

    /// Empty if the file is not in PEM format. The library's error is left out, because it could quote a key.
    private func documents(in name: String) throws(CommandError) -> [PEMDocument] {
        let text = try text(name)
        return (try? PEMDocument.parseMultiple(pemString: text)) ?? []
    }

    private func profile(of name: String) throws(CommandError) -> CertificateProfile {
        let text = try text("\(name).cnf")
        do { return try CertificateProfile(parsing: text) } catch {
            throw .cannotWrite("\(file("\(name).cnf"))\(error.line.map { ":\($0)" } ?? ""): \(error.reason)")
        }
    }

    private func signer() throws(CommandError) -> (certificate: Certificate, key: Certificate.PrivateKey) {
        let remedy = "restore the setup folder from its backup"
        // ca.pem may also hold other authorities, and ca.key the parameters of its curve.
        let certificates = try documents(in: "ca.pem").compactMap { try? Certificate(pemDocument: $0) }
        let keys = try documents(in: "ca.key").compactMap { try? Certificate.PrivateKey(pemDocument: $0) }
        guard !certificates.isEmpty else {
            throw .cannotWrite("\(file("ca.pem")) has no certificate in PEM format: \(remedy)")
        }
        guard let key = keys.first else {
            throw .cannotWrite(
                "\(file("ca.key")) is not a private key in PEM format without a passphrase: decrypt it, or \(remedy)")
        }
        guard let certificate = certificates.first(where: { $0.publicKey == key.publicKey }) else {
            throw .cannotWrite("\(file("ca.key")) is not the key of \(file("ca.pem")): \(remedy)")
        }
        return (certificate, key)
    }

    // MARK: - Making certificates

    private func making<Result>(_ what: String, _ work: () throws -> Result) throws(CommandError) -> Result {
        do { return try work() } catch { throw .cannotWrite("cannot make \(what): \(error)") }
    }

    /// - Parameter id: by which the peers' certificates name the authority's key; nil for a new key.
    private static func root(named name: DistinguishedName, key: Certificate.PrivateKey, id: SubjectKeyIdentifier?)
        throws -> [UInt8]
    {
        let extensions = try Certificate.Extensions {
            Critical(BasicConstraints.isCertificateAuthority(maxPathLength: nil))
            Critical(KeyUsage(keyCertSign: true, cRLSign: true))
            id ?? SubjectKeyIdentifier(hash: key.publicKey)
        }
        return try certificate(
            of: name, key: key.publicKey, days: days, extensions: extensions, issuer: name, issuerKey: key)
    }

    /// Returns it in PEM format.
    private static func certificate(
        of subject: DistinguishedName, key: Certificate.PublicKey, days: Int, extensions: Certificate.Extensions,
        issuer: DistinguishedName, issuerKey: Certificate.PrivateKey
    ) throws -> [UInt8] {
        let now = Date()
        // The library's own serial numbers can be a byte longer than the 20 that RFC 5280 allows.
        let serial = Certificate.SerialNumber(bytes: (0..<16).map { _ in UInt8.random(in: .min ... .max) })
        let certificate = try Certificate(
            version: .v3, serialNumber: serial, publicKey: key, notValidBefore: now - backdating,
            notValidAfter: now + TimeInterval(days) * 86_400, issuer: issuer, subject: subject, extensions: extensions,
            issuerPrivateKey: issuerKey)
        return lines(try certificate.serializeAsPEM().pemString)
    }

    /// With the last line's end, so that files can be joined.
    private static func lines(_ pem: String) -> [UInt8] { Array("\(pem)\n".utf8) }
}
