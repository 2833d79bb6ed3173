// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Operations
import Setup
import Vocabulary

/// For the commands that let a region begin to produce.
struct StartOptions: ParsableArguments {
    @Flag(help: "Between turns: you have seen the nodeos stop whose blocks have arrived in the producer's last turn.")
    var oldProducerStopped = false

    @Flag(help: "A thief signs the producer's blocks: sign beside it for a day, while you change the key.")
    var keyStolen: Bool = false

    @Flag(help: "As a sole producer, give up the blocks that only outside nodes have, or that silent ones may have.")
    var acceptLoss: Bool = false

    var word: StartWord {
        StartWord(hasOldProducerStopped: oldProducerStopped, isKeyStolen: keyStolen, acceptsLoss: acceptLoss)
    }
}

struct ActivateCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "activate",
        abstract: "Let a standby region produce.",
        discussion: """
            Run it once, on any machine. It first makes the checks of `prodha doctor`, and is refused while another \
            region is active or silent, or while the producer's blocks arrive from elsewhere. The region starts at the chain's head. The state is in the replicated log, so \
            no file needs an edit.

            Examples:
              prodha activate
              prodha activate --take-over 10.0.0.1:9876

            \(OperationOptions.exitCodes)
            """)

    @Option(
        help: ArgumentHelp(
            "Wait until the nodeos that listens there, and produces now, has ended. Then activate at once.",
            valueName: "host:port"))
    var takeOver: String?

    @Flag(help: "Activate even if the checks find faults.")
    var force = false

    @OptionGroup var start: StartOptions
    @OptionGroup var options: OperationOptions

    func validate() throws { _ = try oldProducer }

    private var oldProducer: HostPort? {
        get throws {
            do { return try takeOver.map { try GroupPlan.address($0, usualPort: 9876) } } catch {
                throw ValidationError("--take-over: \(error)")
            }
        }
    }

    func question(region: String) -> ConfirmationPrompt? { try? .activating(region, takingOver: oldProducer) }

    func execute() throws {
        try options.conclude("activate", skipsChecks: force) { runner, request, _ in
            runner.namingNextStep(after: runner.activate(takingOver: try oldProducer, start.word, request))
        }
    }
}

struct DeactivateCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "deactivate",
        abstract: "Make the active region standby.",
        discussion: """
            Signed blocks are committed first. Afterwards the region's nodeos follow whoever else produces, which they \
            do not during a pause.

            Example:
              prodha deactivate --reason "back to a plain nodeos"

            \(OperationOptions.exitCodes)
            """)

    @OptionGroup var options: OperationOptions

    func question(region: String) -> ConfirmationPrompt? { .deactivating(region) }

    func execute() throws {
        try options.conclude("deactivate") { runner, request, _ in runner.deactivate(request) }
    }
}

struct SurviveCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "survive",
        abstract: "Let the remaining peers continue without a quorum.",
        discussion: """
            Be certain first that the other machines are off, and not only cut off: two groups that produce fork the \
            chain. The remaining peer with the longest log becomes the only voter, and continues at the chain's head. \
            Other peers that it reaches follow by themselves. Those that return stop, until `prodha rejoin`.

            Example:
              prodha survive --confirm east --reason "bp2 and bp3 have no power"


            """
                + OutcomeKind.help(
                    [.refused, .usage, .unreachable, .denied, .badConfiguration],
                    own: [
                        .done: "done", .unknown: "unknown, `prodha status` shows whether it was done",
                        .halfway: "the peer continues, but the region is standby",
                    ]))

    @Option(
        help: ArgumentHelp("The region's name, in place of typing it. --yes is not enough.", valueName: "region"),
        completion: .regions)
    var confirm: String?

    @Flag(help: "Continue although another peer has done so before, because that one is lost, too.")
    var force = false

    @OptionGroup var start: StartOptions
    @OptionGroup var options: OperationOptions

    var canBeWatched: Bool { false }
    func question(region: String) -> ConfirmationPrompt? { .survival(of: region) }

    func execute() throws {
        guard confirm != nil || !options.yes && !options.isUnconfirmed else {
            throw CommandError.notConfirmed(
                "this can fork the chain: type the region's name at a terminal, or give --confirm REGION")
        }
        try options.conclude("survive", skipsChecks: force) { runner, request, _ in
            runner.survive(
                request, confirmation: confirm, word: start.word)
        }
    }
}

struct RejoinCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "rejoin",
        abstract: "Let a returned peer join the survivor of its group.",
        discussion: """
            After `prodha survive`, a peer that returns says group_superseded. Run this on its machine. The peer moves \
            its data to the folder `former` in its data directory, catches up, and gets its vote. It keeps its id and \
            its files.

            Example:
              prodha rejoin


            """
                + OutcomeKind.help(
                    [.done, .refused, .usage, .unreachable, .denied, .badConfiguration],
                    own: [.unknown: "unknown, `prodha status` shows whether it was done"]))

    @Argument(
        help: ArgumentHelp(
            "The peer: 2, west/2, west-2 or an address. Default: each superseded peer that answers.", valueName: "peer"),
        completion: .peers)
    var peer: PeerName?

    @Option(help: ArgumentHelp("How long to wait for the vote, up to 300s.", valueName: "time"))
    var wait = Timeout(.seconds(60))

    @OptionGroup var options: OperationOptions

    var canBeWatched: Bool { false }
    func question(region: String) -> ConfirmationPrompt? { .rejoining(region) }
    var namedPeer: PeerName? { peer }

    func execute() throws {
        try options.conclude("rejoin") { runner, request, _ in
            runner.rejoin(peer, request, waitMS: Int64(wait.milliseconds))
        }
    }
}
