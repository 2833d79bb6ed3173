// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Console
import Restore
import Setup

struct SnapshotCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot",
        abstract: "Make a snapshot of this machine's nodeos, or list the kept ones.",
        discussion: """
            The peer keeps the snapshot in its data directory or in nodeos.kept_snapshots_dir, and serves it to `prodha reinit` \
            on any machine. Run it as root. nodeos does nothing else while it writes, so the command refuses on the leader, and \
            wherever the group would lose blocks or votes. It asks nodeos only if all disks have room, and deletes nodeos's \
            own file. It waits, for up to three hours, while another nodeos of the region writes one. The timer \
            prodha-snapshot@ID.timer runs it every six hours.

            Examples:
              prodha snapshot --keep 5
              prodha snapshot --list


            """
                + OutcomeKind.help(
                    [.refused, .usage, .denied],
                    own: [
                        .done: "done", .unreachable: "the peer or nodeos does not answer",
                        .cannotWrite: "a file cannot be written, or a disk has no room",
                        .badConfiguration: "a file cannot be used", .interrupted: "interrupted",
                    ]))

    @Flag(help: "List the snapshots of all peers, and make none.")
    var list = false

    @Option(help: ArgumentHelp("How many of the newest snapshots this peer keeps.", valueName: "count"))
    var keep = KeptSnapshots.usualCount

    @Flag(
        help:
            "Make it at once, even if that costs blocks or votes. A first snapshot then needs room for a quarter of the state, and not for all of it."
    )
    var force = false

    /// For the peer, and for prodha-snapshot-request@.service: the file with the peer's request.
    @Option(help: .private)
    var requested: String?

    @OptionGroup var own: OwnPeerOptions

    var target: TargetOptions { own.target }
    var needsShell: Bool { !list }

    func validate() throws {
        let counts = KeptSnapshots.counts
        guard counts.contains(keep) else {
            throw ValidationError("--keep takes \(counts.lowerBound) to \(counts.upperBound)")
        }
    }

    func execute() throws {
        let result = try list ? KeptSnapshots.list(own.targetOfGroup().client()) : make()
        try target.print(target.output.text(table: result.text, document: result.document, tsv: result.tsv))
    }

    private func make() throws -> KeptSnapshots {
        if let requested {
            let file = try own.targetOfGroup().config ?? usualFile()
            return try KeptSnapshots.make(file: file, selfID: own.instance.flatMap { Int($0) }, request: requested)
        }
        let peer = try own.resolved()
        return try KeptSnapshots.make(file: peer.file, selfID: peer.id, keeping: keep, isForced: force, peer.client)
    }
}
