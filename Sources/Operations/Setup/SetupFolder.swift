// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import FoundationEssentials
import Glibc

/// The folder that `prodha setup` creates. It has the group's certificate authority, and for each machine an archive to unpack
/// in `/etc/prodha`.
public struct SetupFolder: Sendable {
    public static let usualPath = "prodha-setup"

    /// A file of one machine.
    private struct Item {
        var name: String
        var bytes: [UInt8]
        var access: Tar.Access
    }

    private let authority: CertificateAuthority
    public var path: String { authority.folder }

    public init(_ path: String) { authority = CertificateAuthority(folder: path) }

    /// Creates the folder, which must not exist.
    public func create(_ setup: Setup) throws(CommandError) {
        let (plan, nodeos) = (setup.plan, setup.nodeos)
        guard mkdir(path, 0o700) == 0 else {
            let why =
                errno == EEXIST
                ? "it is there already; choose another one with --directory" : String(cString: strerror(errno))
            throw .cannotWrite("cannot make the folder \(path): \(why)")
        }
        try authority.create()
        var random = SystemRandomNumberGenerator()
        let secret = Data((0..<24).map { _ in random.next() as UInt8 }).base64EncodedString()
        let root = try authority.read("ca.pem")
        for machine in plan.machines {
            let own = nodeos[machine]
            try authority.enroll(machine)
            var items = [
                Item(
                    name: "group.yaml", bytes: Array(plan.configuration(of: machine, beside: own).utf8),
                    access: .everybody),
                Item(name: "operator.token", bytes: Array("operator \(secret)\n".utf8), access: .daemon),
                // Without an entry of its own, a strict umask of root would keep the daemon out.
                Item(name: "tls/", bytes: [], access: .folder),
                Item(name: "tls/ca.pem", bytes: root, access: .everybody),
            ]
            items += Self.items(try authority.issue(machine.name, days: CertificateAuthority.usualDaysOfPeers))
            if let own {
                items.append(Item(name: "nodeos.ini", bytes: Array(own.text.utf8), access: .everybody))
                items += own.keyFiles.map { Item(name: $0.name, bytes: Array("\($0.key)\n".utf8), access: .daemon) }
            }
            try pack(items, "\(machine.name).tar")
        }
    }

    /// Creates a new key and certificate for a peer, and returns the path of the archive with them.
    public func renew(_ name: String, days: Int) throws(CommandError) -> String {
        let pair = try authority.issue(name, days: days)
        let end = Date(timeIntervalSinceNow: Double(days) * 86_400).formatted(.iso8601.year().month().day())
        let archive = "\(name)-until-\(end).tar"
        try pack(Self.items(pair), archive)
        return "\(path)/\(archive)"
    }

    public static func renewalSteps(_ peer: String, _ archive: String) -> String {
        let name = archive.split(separator: "/").last ?? ""
        let id = peer.split(separator: "-").last ?? ""
        return """
            made \(archive)
            Copy it to the machine of \(peer), and run there as root:
              tar -xf \(name) -C \(UsualFile.folder)
              systemctl reload prodha@\(id)

            """
    }

    private static func items(_ pair: CertificateAuthority.Pair) -> [Item] {
        [
            Item(name: "tls/peer.pem", bytes: pair.certificate, access: .everybody),
            Item(name: "tls/peer.key", bytes: pair.key, access: .daemon),
        ]
    }

    private func pack(_ items: [Item], _ name: String) throws(CommandError) {
        let now = Int64(Date().timeIntervalSince1970)
        do throws(CommandError) {
            try NewFile.write("\(path)/\(name)") { write throws(CommandError) in
                for item in items {
                    let pieces = Tar.file(name: item.name, bytes: item.bytes, modified: now, access: item.access)
                    for piece in pieces { try write(piece[...]) }
                }
                try write(Tar.end[...])
            }
        } catch {
            throw .cannotWrite("\(error)")
        }
    }
}
