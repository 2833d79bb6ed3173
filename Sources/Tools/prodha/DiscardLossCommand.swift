// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ArgumentParser
import CommandKit
import Console
import Operations
import Vocabulary

struct DiscardLossCommand: OperationCommand {
    static let configuration = CommandConfiguration(
        commandName: "discard-loss",
        abstract: "Delete the record of what a region lost in a forced switch.",
        discussion: """
            Each peer keeps the lost blocks and their transactions until this command deletes them. Run it when the \
            owner of each transaction in `prodha history --loss` has been told. It cannot be undone, so without a \
            terminal it needs --yes. Who ran it, and why, goes into each peer's log and not into the history.

            Example:
              prodha discard-loss 1798546113000000 --region east


            """
                + OutcomeKind.help(
                    [.done, .refused, .usage, .denied, .badConfiguration],
                    own: [
                        .unknown: "unknown, `prodha history --loss` shows whether it was done",
                        .halfway: "some peers may still have the record, repeat the command when they answer",
                        .unreachable: "a peer could not be asked, and \(noEffectText)",
                    ]))

    @Argument(help: ArgumentHelp("The epoch of the loss, as `prodha history --loss` shows it.", valueName: "epoch"))
    var epoch: UInt64

    @OptionGroup var options: OperationOptions

    var canBeWatched: Bool { false }
    func question(region: String) -> ConfirmationPrompt? { .discardingLoss(atEpoch: Epoch(epoch), in: region) }

    func execute() throws {
        guard !options.isUnconfirmed else {
            throw CommandError.notConfirmed("this cannot be undone: without a terminal it needs --yes")
        }
        try options.conclude("discard-loss") { runner, request, _ in
            runner.discardLoss(atEpoch: Epoch(epoch), request)
        }
    }
}
