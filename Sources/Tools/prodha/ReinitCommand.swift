// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Operations
import Restore
import Setup

struct ReinitCommand: MachineCommand {
    static let configuration = CommandConfiguration(
        commandName: "reinit",
        abstract: "Restore a peer's dirty, diverged or empty nodeos from a snapshot.",
        discussion: """
            Name a peer, or run it as root on the machine itself; the peer must run. It copies a snapshot from a peer of any region, and verifies \
            it against the chain. Then it stops nodeos, loads the snapshot, starts nodeos with its own unit or script, \
            and waits until it has caught up. It shows its plan and asks first.

            What it replaces is moved aside, a block log that fits stays, and safety.dat is not touched. It deletes only a \
            dirty state whose disk has no room for a second one, and the plan then says so. It waits for as long as nodeos \
            is at work. After an interruption, repeat it: it continues where it has stopped.

            With a peer's name it needs an operator's credentials, and takes only --dry-run and --yes of the options \
            that change the restore. The restore continues if the command ends, and a repetition follows it again.

            Examples:
              prodha reinit east/3
              prodha reinit --dry-run
              prodha reinit --from west/2 --yes
              prodha reinit --from snapshot.bin.zst --nodeos-url https://api.example.org
              curl -fL https://example.org/latest.tar.gz | prodha reinit --from - --yes


            """
                + OutcomeKind.help(
                    [.refused, .usage, .cannotWrite, .denied],
                    own: [
                        .done: "restored, nothing to do, or shown with --dry-run",
                        .failed: "the start script is missing", .halfway: "begun and not finished, repeat the command",
                        .unreachable: "a peer does not answer", .badConfiguration: "a file cannot be used",
                        .unknown: "the named peer has stopped answering",
                    ]))

    @Argument(help: .peerOfMachine, completion: .peers)
    var peer: PeerName?

    @Option(
        help: ArgumentHelp(
            "A peer, as ID, REGION/ID or host, or a snapshot file, also as .zst, .gz or .tar.gz, or - for standard input. Default: a kept snapshot, else a new one from a follower or a standby.",
            valueName: "peer|file"), completion: .file())
    var from: String?

    @Flag(help: "Show the plan, and change nothing.")
    var dryRun = false

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes = false

    @Flag(help: "Let the leader's nodeos make the snapshot if no other can. It makes no blocks meanwhile.")
    var allowLeader = false

    @Flag(help: "Move the block log aside even if it fits, or if no other nodeos has its oldest blocks.")
    var replaceBlockLog = false

    @Flag(help: "Restore a healthy nodeos, too.")
    var force = false

    @Flag(
        help:
            "For the systemd timer: restore only a nodeos that has ended with a dirty, missing or unusable state, once, and send an event."
    )
    var ifDirty = false

    @Option(help: ArgumentHelp("A node that you trust, to verify blocks that no peer has.", valueName: "url"))
    var nodeosUrl: String?

    @Option(help: .nodeosConfig, completion: .file(extensions: ["ini"]))
    var nodeosConfig: String?

    @Option(
        help: ArgumentHelp(
            "The program of nodeos with its arguments. Default: those of the running nodeos, or of its unit or script. For a container, give a program of the same build on this machine.",
            valueName: "command"))
    var nodeosCommand: String?

    @Option(help: .stopNodeos)
    var stop: String?

    @Option(
        help: ArgumentHelp(
            "The shell command that starts nodeos again. Default: the one that setup has found, or systemctl restart nodeos.",
            valueName: "command"))
    var restart: String?

    @Option(
        help: ArgumentHelp(
            "Give up if nodeos takes longer to answer, or makes no progress for so long (90s, 1h). Default: no limit while it is at work, and 5m without progress.",
            valueName: "time"))
    var wait: WaitingTime?

    @OptionGroup var own: OwnPeerOptions

    var needsShell: Bool { peer == nil }

    func validate() throws {
        if peer != nil {
            try refuseLocalOptions([
                "--from": from != nil, "--allow-leader": allowLeader, "--replace-block-log": replaceBlockLog,
                "--force": force, "--if-dirty": ifDirty, "--nodeos-url": nodeosUrl != nil,
                "--nodeos-config": nodeosConfig != nil, "--nodeos-command": nodeosCommand != nil, "--stop": stop != nil,
                "--restart": restart != nil, "--wait": wait != nil,
            ])
        }
        if ifDirty, dryRun || force { throw ValidationError("--if-dirty excludes --dry-run and --force") }
        if from == Reinit.standardInput, !yes, !dryRun {
            throw ValidationError(
                "with --from -, standard input has the snapshot and cannot confirm the plan; give --yes")
        }
    }

    func execute() throws {
        if let peer {
            return try request(.reinit, of: peer, consent("Restore this nodeos?", isDryRun: dryRun, isConfirmed: yes))
        }
        var options = Reinit.Options()
        (options.from, options.nodeosURL, options.wait) = (from, nodeosUrl, wait?.duration)
        (options.nodeosConfig, options.nodeosCommand) = (nodeosConfig, nodeosCommand)
        (options.stop, options.restart, options.isForced) = (stop, restart, force)
        (options.allowsLeader, options.replacesBlockLog) = (allowLeader, replaceBlockLog)
        options.origin = ifDirty ? .automatic : .local
        let peer = try own.resolved()
        options.selfID = peer.id
        let reinit = try Reinit(
            file: peer.file, options: options, client: peer.client, who: OperationOptions.whoami())
        let report: ReinitReport? =
            if ifDirty {
                try reinit.runIfDirty { if target.output != .json { target.show(plan: $0) } }
            } else if dryRun {
                try reinit.run(confirm: nil)
            } else {
                try reinit.run { plan throws(CommandError) in
                    try target.confirm(plan, "Restore this nodeos?", isConfirmed: yes)
                }
            }
        guard let report else { return }
        try target.print(target.output.text(table: report.text, document: report.document, tsv: report.text))
    }

}
