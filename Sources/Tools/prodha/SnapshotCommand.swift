// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Glibc
import Operations
import Restore
import Setup

struct SnapshotCommand: MachineCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot",
        abstract: "Make a snapshot of a peer's nodeos, or list the kept ones.",
        discussion: """
            The peer keeps the snapshot in its data directory or in nodeos.kept_snapshots_dir, and serves it to `prodha reinit` \
            on any machine. Name a peer, or run it as root on the machine itself. nodeos does nothing else while it writes, so the command refuses on the leader, and \
            wherever the group would lose blocks or votes. It asks nodeos only if all disks have room, and deletes nodeos's \
            own file. It waits, for up to three hours, while another nodeos of the region writes one. The timer \
            prodha-snapshot@ID.timer runs it every six hours.

            Examples:
              prodha snapshot west/2
              prodha snapshot --keep 5
              prodha snapshot --list


            """
                + OutcomeKind.help(
                    [.refused, .usage, .denied],
                    own: [
                        .done: "done", .unreachable: "the peer or nodeos does not answer",
                        .cannotWrite: "a file cannot be written, or a disk has no room",
                        .badConfiguration: "a file cannot be used", .interrupted: "interrupted",
                        .halfway: "it continues on the peer's machine",
                        .unknown: "the named peer has stopped answering",
                    ]))

    @Argument(help: .peerOfMachine, completion: .peers)
    var peer: PeerName?

    @Flag(help: "List the snapshots of all peers, and make none.")
    var list = false

    @Option(help: ArgumentHelp("How many of the newest snapshots this peer keeps.", valueName: "count"))
    var keep = KeptSnapshots.usualCount

    @Flag(
        help:
            "Make it at once, even if that costs blocks or votes. A first snapshot then needs room for a quarter of the state, and not for all of it."
    )
    var force = false

    @Flag(help: "For the systemd timer: make one only if the region has none, and nothing else is under way there.")
    var ifFirst: Bool = false

    /// For a peer without the package's units, which starts this command itself: the folder of its kept snapshots.
    @Option(help: .private)
    var supplyTo: String?

    @OptionGroup var own: OwnPeerOptions

    var needsShell: Bool { !list && peer == nil }
    var canBeWatched: Bool { list }
    func confirmation(region _: String) -> Confirmation? { list ? nil : .byCommand }

    func validate() throws {
        if ifFirst, list || force || peer != nil {
            throw ValidationError("--if-first excludes a peer, --list and --force")
        }
        let counts = KeptSnapshots.counts
        guard counts.contains(keep) else {
            throw ValidationError("--keep takes \(counts.lowerBound) to \(counts.upperBound)")
        }
        guard peer != nil else { return }
        if list { throw ValidationError("--list shows the snapshots of all peers, so name none") }
        try refuseLocalOptions([
            "--keep": keep != KeptSnapshots.usualCount, "--force": force, "--supply-to": supplyTo != nil,
        ])
    }

    func execute() throws {
        if let peer {
            // Only an interactive console asks, because a snapshot needs no confirmation on the command line.
            let isAsked: Bool = !Invocation.current.ownsProcess && Invocation.current.ask != nil
            return try request(.snapshot, of: peer, consent("Make it?", isDryRun: false, isConfirmed: !isAsked))
        }
        if ifFirst {
            let local = try own.resolved()
            guard try KeptSnapshots.isFirstDue(file: local.file, selfID: local.id, local.client) else { return }
        }
        let result = try list ? KeptSnapshots.list(own.targetOfGroup().client()) : make()
        try target.print(target.output.text(table: result.text, document: result.document, tsv: result.tsv))
    }

    private func make() throws -> KeptSnapshots {
        if let supplyTo {
            return try KeptSnapshots.supply(
                file: own.targetOfGroup().config ?? usualFile(), selfID: own.instance.flatMap { Int($0) }, to: supplyTo,
                as: Account(user: geteuid()))
        }
        let peer = try own.resolved()
        return try KeptSnapshots.make(file: peer.file, selfID: peer.id, keeping: keep, isForced: force, peer.client)
    }
}
