// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import FoundationEssentials
import POSIX

/// A group's own certificate authority, kept in a folder: `ca.pem`, its key `ca.key`, and an openssl configuration for
/// each peer.
public struct CertificateAuthority: Sendable {
    static let days = 3650
    /// The longest validity that browsers and libraries accept.
    public static let defaultPeerDays = 825

    let folder: String

    func file(_ name: String) -> String { "\(folder)/\(name)" }

    func read(_ name: String) throws(CommandError) -> [UInt8] {
        do {
            return Array(try Data(contentsOf: URL(filePath: file(name))))
        } catch {
            throw .cannotWrite("cannot read \(file(name))")
        }
    }

    /// Creates the authority itself.
    func create() throws(CommandError) {
        let settings = """
            [req]
            distinguished_name = subject
            prompt = no
            [subject]
            CN = prodha authority
            [certificate]
            basicConstraints = critical, CA:TRUE
            keyUsage = critical, keyCertSign, cRLSign
            subjectKeyIdentifier = hash

            """
        try NewFile.write(file("ca.cnf"), Array(settings.utf8))
        try openssl(
            ["req", "-x509", "-new"] + Self.newKey + [
                "-config", file("ca.cnf"), "-extensions", "certificate", "-days", "\(Self.days)", "-keyout",
                file("ca.key"),
                "-out", file("ca.pem"),
            ])
    }

    /// Gives the authority a new certificate for the same key and name, so the peers' certificates stay valid, and the
    /// machines can get it one by one.
    func renew() throws(CommandError) {
        let new = ".new.pem"
        defer { unlink(file(new)) }
        try openssl([
            "req", "-x509", "-new", "-key", file("ca.key"), "-config", file("ca.cnf"), "-extensions", "certificate",
            "-days", "\(Self.days)", "-out", file(new),
        ])
        try NewFile.replace(file("ca.pem"), try read(new))
    }

    /// Writes the openssl configuration of a peer.
    func enroll(_ machine: GroupPlan.Machine) throws(CommandError) {
        let host = machine.address.host
        let isAddress = host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
        let settings = """
            # `prodha certificate \(machine.name)` makes certificates with this.
            [req]
            distinguished_name = subject
            prompt = no
            [subject]
            CN = \(machine.name)
            [certificate]
            basicConstraints = critical, CA:FALSE
            keyUsage = critical, digitalSignature
            extendedKeyUsage = serverAuth, clientAuth
            subjectAltName = \(isAddress ? "IP" : "DNS"):\(host), DNS:localhost, IP:127.0.0.1, IP:::1

            """
        try NewFile.replace(file("\(machine.name).cnf"), Array(settings.utf8))
    }

    /// Creates a key and a certificate for a peer, and returns them as files for its archive.
    func issue(_ name: String, days: Int) throws(CommandError) -> [Tar.Entry] {
        guard access(file("\(name).cnf"), R_OK) == 0 else {
            throw .cannotWrite(
                "\(folder) has no peer \(name); it has \(try enrolledPeers().joined(separator: ", ")). For a new machine, "
                    + "run prodha setup --add-peer HOST")
        }
        let parts = ["key", "csr", "pem"].map { file(".new.\($0)") }
        defer { for part in parts { unlink(part) } }
        var random = SystemRandomNumberGenerator()
        let serial = "0x" + String(random.next() >> 1, radix: 16) + String(random.next() | 1 << 63, radix: 16)
        let settings = file("\(name).cnf")
        try openssl(["req", "-new"] + Self.newKey + ["-config", settings, "-keyout", parts[0], "-out", parts[1]])
        try openssl([
            "x509", "-req", "-in", parts[1], "-CA", file("ca.pem"), "-CAkey", file("ca.key"), "-set_serial", serial,
            "-days", "\(days)", "-extfile", settings, "-extensions", "certificate", "-out", parts[2],
        ])
        return [
            Tar.Entry(name: "tls/peer.pem", bytes: try read(".new.pem"), access: .everybody),
            Tar.Entry(name: "tls/peer.key", bytes: try read(".new.key"), access: .daemon),
        ]
    }

    func enrolledPeers() throws(CommandError) -> [String] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        let peers = names.filter { $0.hasSuffix(".cnf") && $0 != "ca.cnf" }.map { String($0.dropLast(4)) }.sorted()
        guard !peers.isEmpty else {
            throw .cannotWrite("\(folder) was not created by `prodha setup`: name its folder with --directory")
        }
        return peers
    }

    private static let newKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]

    private func openssl(_ arguments: [String]) throws(CommandError) {
        let output = file(".openssl.log")
        defer { unlink(output) }
        let pid: pid_t
        do {
            pid = try spawn(
                ["openssl"] + arguments, environment: Invocation.current.environment, isolation: .none,
                output: .file(output, flags: O_WRONLY | O_CREAT | O_TRUNC, mode: 0o600))
        } catch {
            throw .cannotWrite("prodha needs openssl for certificates, and it cannot be run (\(error)); install it")
        }
        var status: Int32 = 0
        while waitpid(pid, &status, 0) < 0, errno == EINTR {}
        guard status == 0 else {
            let log = (try? read(".openssl.log")).map { String(decoding: $0.prefix(2000), as: UTF8.self) } ?? ""
            throw .cannotWrite("openssl \(arguments[0]) failed: \(log)")
        }
    }
}
