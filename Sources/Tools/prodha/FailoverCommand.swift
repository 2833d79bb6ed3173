// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import APITypes
import ArgumentParser
import CommandKit
import Console
import Operations
import Vocabulary

struct FailoverCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "failover",
        abstract: "Switch the active region: planned, or forced when the old one is lost.",
        discussion: """
            Checks whether the switch can succeed, shows the plan, and begins when \
            the region's name has been typed (or given with --confirm). A planned switch loses nothing: the old region \
            stops, and the new one continues from its last block. A switch that fails before the new region is active \
            is rolled back. Every step is in the logs of both regions, so that --resume or --rollback works from any \
            machine. ^C rolls back if it still can; a second ^C exits at once. If the command is gone and the regions \
            hear each other, the peers finish or roll back the switch within 10 s.

            Use a planned switch for a switchover or a failback, and --force for disaster recovery. The steps before and \
            after it are in disaster-recovery.md and region-lost.md.

            If --region names a site of the group, leadership moves there: nothing stops, and nothing can be lost.

            --force is for a region that cannot be reached. "Unreachable" is not "stopped": it may produce until it \
            hears of the switch, and blocks that only it has are lost (prodha history --loss lists them). The new region \
            needs a quorum of its peers and one nodeos. It first takes the blocks that its nodeos and their p2p peers have. \
            It is refused while the old region's blocks still arrive.

            --own-branch takes a forced switch back: the region continues from its own last block, and the other one loses \
            what it has made since the fork.

            Examples:
              prodha failover --region west --reason "power work in east"
              prodha failover --region west --force --accept-loss
              prodha failover --region east --own-branch --accept-loss


            """
                + OutcomeKind.help(
                    [.refused, .usage, .unreachable, .denied, .badConfiguration],
                    own: [
                        .done: "done, nothing to do, or a --dry-run that would begin",
                        .failed:
                            "other failure, such as a drill that did not switch back or made no block, or a concurrent change of the regions",
                        .rolledBack: "rolled back: the old region continues or, with --force, nothing was activated",
                        .unknown: "the outcome is unknown", .halfway: "partly done, use --resume or --rollback",
                    ]))

    @Option(
        help: ArgumentHelp("The region to activate, or the site to lead.", valueName: "region"), completion: .regions)
    var region: String?

    @Flag(help: "Show what would be done, and whether it would begin; change nothing.")
    var dryRun = false

    @Flag(help: "Switch without the old region, which cannot be reached.")
    var force = false

    @Flag(help: "Take a forced switch back: continue from the region's own last block.")
    var ownBranch = false

    @Flag(help: "With --force or --own-branch: blocks that only the old region has may be lost.")
    var acceptLoss = false

    @Flag(help: "Begin a planned switch although peers of the new region have faults.")
    var acceptFaults = false

    @Flag(
        help:
            "With --force or --own-branch, between turns: you have seen the old region stop since its last blocks arrived."
    )
    var oldRegionStopped = false

    @Flag(help: "Rehearse: switch there, wait for a block, switch back, and measure the times.")
    var drill = false

    @Flag(help: "Continue an unfinished switch.")
    var resume = false

    @Flag(help: "Undo an unfinished switch, if that is still possible.")
    var rollback = false

    @Flag(help: "Do not wait for the end of the producer's turn, nor in a drill for its next one.")
    var now = false

    @Flag(name: .shortAndLong, help: "Show every internal step, with its deadline and what happens if it fails.")
    var verbose = false

    @Option(
        help: ArgumentHelp("Confirm by repeating the region's name; required without a terminal.", valueName: "region"),
        completion: .regions)
    var confirm: String?

    @Option(help: ArgumentHelp("The reason, recorded in the history, up to 512 bytes.", valueName: "text"))
    var reason: String?

    /// Other changes take it, so it gets an answer of its own.
    @Flag(name: .shortAndLong, help: .private)
    var yes = false

    @OptionGroup var target: TargetOptions

    func validate() throws {
        if [force, drill, resume, rollback].count(where: { $0 }) > 1 {
            throw ValidationError("--force, --drill, --resume and --rollback exclude each other")
        }
        if let mistake = request.mistake { throw ValidationError(mistake) }
        if yes, confirm == nil, !dryRun, !resume, !rollback {
            throw ValidationError(
                "a switch is confirmed with the region's name, not with --yes: type it when asked, or in a script give "
                    + (region.map { shell("--confirm \($0)") } ?? "--confirm"))
        }
        try OperationOptions.check(reason: reason)
    }

    var request: FailoverRequest {
        FailoverRequest(
            force ? .forced : drill ? .drill : resume ? .resume : rollback ? .rollBack : .planned, region: region,
            isDryRun: dryRun, confirmation: confirm, acceptsLoss: acceptLoss, isNow: now, acceptsFaults: acceptFaults,
            keepsOwnBranch: ownBranch, hasSeenStop: oldRegionStopped)
    }

    func confirmation(region _: String) -> Confirmation? { dryRun ? nil : .switch(request) }

    func execute() throws {
        let report = target.report(of: FailoverReport.self)
        let showsProgress = target.output == .table || Invocation.current.errorTerminal.kind != .none
        let (sink, terminal) = (Invocation.current.sink, Invocation.current.errorTerminal)
        var countsSignals = false
        let runner = FailoverRunner(
            try target.client(), who: OperationOptions.whoami(), reason: reason, isVerbose: verbose,
            interruptions: { Interruptions.count },
            progress: { text in
                if showsProgress { sink.writeError(folded(text, width: terminal.width)) }
            },
            ask: Invocation.current.ask,
            willBegin: { id in
                if let detach = Invocation.current.detach { return detach(id) }
                countsSignals = true
                Interruptions.startCounting()
            })
        let outcome = runner.run(request)
        if countsSignals { Interruptions.release() }
        Invocation.current.peers.keepOutcome?(outcome)
        try target.print(report.text(outcome, isVerbose: verbose))
        if !outcome.kind.isSuccess, target.output == .table {
            sink.writeError(folded("prodha: \(outcome.message)", width: terminal.width))
        }
        throw ExitCode(outcome.kind.exitCode)
    }
}
