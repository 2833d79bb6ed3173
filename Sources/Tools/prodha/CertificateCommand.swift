// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Setup

struct CertificateCommand: Command {
    static let configuration = CommandConfiguration(
        commandName: "certificate",
        abstract: "Renew the certificates of peers, or of the authority that setup made.",
        discussion: """
            Makes a new key and certificate, in an archive to be unpacked in /etc/prodha on the peer's machine. The \
            peer uses them after a reload: `systemctl reload prodha`. The authority keeps its key, so old and \
            new certificates accept each other, and the machines can follow one by one.

            Examples:
              prodha certificate east-2
              prodha certificate --authority


            """ + OutcomeKind.help([.usage], own: [.done: "made", .cannotWrite: "it cannot be made"]))

    @Argument(help: ArgumentHelp("The peer: its region and id, like east-2.", valueName: "peer"))
    var peer: String?

    @Flag(help: "Renew the certificates of all peers.")
    var all = false

    @Flag(help: "Renew the authority's certificate for 3650 days, and those of all peers.")
    var authority = false

    @Option(help: ArgumentHelp("The folder that setup made.", valueName: "folder"), completion: .directory)
    var directory = SetupFolder.usualPath

    @Option(help: ArgumentHelp("The validity in days, at most 3650.", valueName: "days"))
    var days = CertificateAuthority.defaultPeerDays

    func validate() throws {
        guard (1...3650).contains(days) else { throw ValidationError("--days \(days) is not from 1 to 3650") }
        guard (peer == nil) == (all || authority) else {
            throw ValidationError("give either a peer, or --all or --authority")
        }
        if let peer, peer.contains("/") || peer == "ca" {
            throw ValidationError("\(peer) is no peer: write REGION-ID, like east-2")
        }
    }

    func execute() throws {
        let folder = SetupFolder(directory)
        if authority { try folder.renewAuthority() }
        for peer in try peer.map({ [$0] }) ?? folder.peerNames() {
            let archive = try folder.renew(peer, days: days)
            try? Invocation.current.sink.write(folder.renewalSteps(peer, archive))
        }
    }
}
