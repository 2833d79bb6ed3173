// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Setup

struct RestartCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart",
        abstract: "Restart this machine's nodeos, its peer or both, without losing a block.",
        discussion: """
            Run it as root, on one machine after the other, to apply a changed config.ini or group.yaml, or to upgrade \
            nodeos. It validates both files, and refuses if the group cannot do without this machine, or while another \
            peer is in maintenance. It shows its plan and asks. Then it puts the peer in maintenance, hands leadership \
            over outside the producer's turn, restarts, and returns when the peer is ready again. Before that, it waits \
            for a snapshot that nodeos is writing, and for the new leader's finalizer key.

            After a failure or an interruption the peer stays in maintenance, until you repeat the command. That takes \
            all steps again, also that of --run.

            Examples:
              prodha restart nodeos
              prodha restart nodeos --run "apt-get install -y ./spring.deb"
              for host in bp1 bp2 bp3; do ssh $host prodha restart --yes || break; done


            """
                + OutcomeKind.help(
                    [.refused, .usage, .denied, .interrupted],
                    own: [
                        .done: "the peer is ready, or shown with --dry-run", .failed: "the start script is missing",
                        .halfway: "begun and not finished, repeat the command and restart no other machine",
                        .unreachable: "this machine's peer does not answer", .cannotWrite: "not run as root",
                        .badConfiguration: "a file has an error",
                    ]))

    @Argument(help: ArgumentHelp("What to restart. A witness has only a peer.", valueName: "what"))
    var subject = MachineRestart.Subject.both

    @Option(
        name: .customLong("run"),
        help: ArgumentHelp(
            "A shell command to run while nodeos is stopped. It cannot ask questions.", valueName: "command"))
    var whileStopped: String?

    @Flag(help: "Validate the files, show the plan, and change nothing.")
    var dryRun = false

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes = false

    @Flag(help: "Restart even if that costs blocks or votes. It still hands over if it can.")
    var force = false

    @Option(help: .nodeosConfig, completion: .file(extensions: ["ini"]))
    var nodeosConfig: String?

    @Option(help: .stopNodeos)
    var stop: String?

    @Option(
        help: ArgumentHelp(
            "The shell command that restarts nodeos. Default: the one that setup has found, or systemctl restart nodeos.",
            valueName: "command"))
    var restart: String?

    @Option(
        help: ArgumentHelp(
            "The shell command that restarts the peer. Default: systemctl restart.", valueName: "command"))
    var restartPeer: String?

    @Option(
        help: ArgumentHelp(
            "How long to wait for a spare's production test or finalizer key, or without progress of nodeos (90s, 1h).",
            valueName: "time"))
    var wait = WaitingTime(MachineRestart.Options().wait)

    @OptionGroup var own: OwnPeerOptions

    var target: TargetOptions { own.target }

    func validate() throws {
        if subject == .peer, whileStopped ?? stop ?? restart != nil {
            throw ValidationError("--run, --stop and --restart concern nodeos, so give nodeos or both in place of peer")
        }
        if subject == .nodeos, restartPeer != nil { throw ValidationError("--restart-peer needs peer or both") }
    }

    func execute() throws {
        let peer = try own.resolved()
        var options = MachineRestart.Options()
        (options.subject, options.selfID, options.nodeosConfig) = (subject, peer.id, nodeosConfig)
        (options.whileStopped, options.stop, options.restart) = (whileStopped, stop, restart)
        (options.restartPeer, options.wait, options.isForced) = (restartPeer, wait.duration, force)
        let restart = try MachineRestart(
            file: peer.file, options: options, client: peer.client, who: OperationOptions.whoami(),
            validate: { id, nodeosFile throws(CommandError) in
                do { return try ValidateCommand.findings(in: peer.file, peer: id, nodeosFile: nodeosFile) } catch {
                    throw .usage(Self.message(for: error))
                }
            })
        let report =
            try dryRun
            ? restart.run(confirm: nil)
            : restart.run { plan throws(CommandError) in
                try target.confirm(plan, "Restart?", isConfirmed: yes)
            }
        let table = report.lines.map { folded($0, width: Invocation.current.terminal.width) }.joined()
        try target.print(target.output.text(table: table, document: report.document, tsv: report.lines.printedLines))
    }
}

extension MachineRestart.Subject: ExpressibleByArgument {}
