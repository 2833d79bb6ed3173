// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Operations
import Setup

struct RestartCommand: MachineCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart",
        abstract: "Restart a peer, its nodeos or both, or all of them in turn, without losing a block.",
        discussion: """
            It applies a changed setting, config.ini or group.yaml, or upgrades nodeos. Name a peer, give --all, or run it \
            as root on the machine itself. It validates both files, and refuses if the group cannot do without this machine, or while another \
            peer is in maintenance. It shows its plan and asks. Then it puts the peer in maintenance, hands leadership \
            over outside the producer's turn, restarts, and returns when the peer is ready again. Before that, it waits \
            for a snapshot that nodeos is writing, and for the new leader's finalizer key.

            After a failure or an interruption the peer stays in maintenance, until you repeat the command. That takes \
            all steps again, also that of --run.

            With a peer's name or --all it needs an operator's credentials, and takes only --dry-run and --yes of the \
            options that change the restart. A machine finishes its restart if the command ends. --all takes one machine \
            at a time: the standby regions first, and in each region the leader last. It stops at the first failure.

            Examples:
              prodha restart east/2
              prodha restart --all
              prodha restart peer --all --region west
              prodha restart nodeos --run "apt-get install -y ./spring.deb"


            """
                + OutcomeKind.help(
                    [.refused, .usage, .denied, .interrupted],
                    own: [
                        .done: "the peer is ready, or shown with --dry-run", .failed: "the start script is missing",
                        .halfway: "begun and not finished, repeat the command and restart no other machine",
                        .unreachable: "the peer does not answer", .unknown: "the named peer has stopped answering",
                        .cannotWrite: "not run as root",
                        .badConfiguration: "a file has an error",
                    ]))

    // The two arguments may come in either order, and each may be left out.
    @Argument(help: .peerOfMachine, completion: .peers)
    var first: String?

    @Argument(
        help: ArgumentHelp(
            "What to restart: nodeos, peer or both, which is the default. A witness has only a peer.", valueName: "what"
        ),
        completion: .list(MachineRestart.Subject.allCases.map(\.rawValue)))
    var second: String?

    @Flag(help: "Restart all machines, one at a time.")
    var all: Bool = false

    @Option(
        help: ArgumentHelp("With --all, only this region. With a peer's id, its region.", valueName: "region"),
        completion: .regions)
    var region: String?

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

    private var words: [String] { [first, second].compactMap(\.self) }
    private var subject: MachineRestart.Subject { words.compactMap(MachineRestart.Subject.init).first ?? .both }
    private var peer: PeerName? { words.first { MachineRestart.Subject(rawValue: $0) == nil }.map { PeerName($0) } }
    var needsShell: Bool { peer == nil && !all }

    func validate() throws {
        if words.count == 2, words.compactMap(MachineRestart.Subject.init).count != 1 {
            throw ValidationError(
                "give at most one peer, and one of nodeos, peer and both; --all restarts several machines")
        }
        if all, peer != nil { throw ValidationError("--all takes no peer; for one region, give --region") }
        if needsShell, region != nil { throw ValidationError("--region needs --all or a peer") }
        if !needsShell {
            try refuseLocalOptions([
                "--run": whileStopped != nil, "--force": force, "--nodeos-config": nodeosConfig != nil,
                "--stop": stop != nil, "--restart": restart != nil, "--restart-peer": restartPeer != nil,
                "--wait": wait.duration != MachineRestart.Options().wait,
            ])
        }
        if subject == .peer, whileStopped ?? stop ?? restart != nil {
            throw ValidationError("--run, --stop and --restart concern nodeos, so give nodeos or both in place of peer")
        }
        if subject == .nodeos, restartPeer != nil { throw ValidationError("--restart-peer needs peer or both") }
    }

    func execute() throws {
        let action: RootRequest.Action =
            switch subject {
            case .both: .restart
            case .peer: .restartPeer
            case .nodeos: .restartNodeos
            }
        let consent: RemoteMachine.Consent = consent("Restart?", isDryRun: dryRun, isConfirmed: yes)
        if let peer { return try request(action, of: peer, in: region, consent) }
        guard all else { return try restartThisMachine() }
        let roll: RollingRestart = RollingRestart(
            action, region: region, try own.targetOfGroup().client(), who: OperationOptions.whoami())
        let report: RollingRestart.Report = try concluding { () throws(CommandError) in try roll.run(consent) }
        try print(report.lines, report.document)
    }

    static func validation(of file: String) -> MachineRestart.Validation {
        { id, nodeosFile throws(CommandError) in
            do { return try ValidateCommand.findings(in: file, peer: id, nodeosFile: nodeosFile) } catch {
                throw .usage(Self.message(for: error))
            }
        }
    }

    private func restartThisMachine() throws {
        let peer = try own.resolved()
        var options = MachineRestart.Options()
        (options.subject, options.selfID, options.nodeosConfig) = (subject, peer.id, nodeosConfig)
        (options.whileStopped, options.stop, options.restart) = (whileStopped, stop, restart)
        (options.restartPeer, options.wait, options.isForced) = (restartPeer, wait.duration, force)
        let restart = try MachineRestart(
            file: peer.file, options: options, client: peer.client, who: OperationOptions.whoami(),
            validate: Self.validation(of: peer.file))
        let report =
            try dryRun
            ? restart.run(confirm: nil)
            : restart.run { plan throws(CommandError) in
                try target.confirm(plan, "Restart?", isConfirmed: yes)
            }
        try print(report.lines, report.document)
    }

    private func print(_ lines: [String], _ document: Tree) throws {
        let table: String = lines.map { folded($0, width: Invocation.current.terminal.width) }.joined()
        try target.print(target.output.text(table: table, document: document, tsv: lines.printedLines))
    }
}
