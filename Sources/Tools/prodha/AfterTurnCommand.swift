// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Glibc
import POSIX
import Setup

struct AfterTurnCommand: Command {
    static let configuration = CommandConfiguration(
        commandName: "after-turn",
        abstract: "Run a command just after a producer's turn.",
        discussion: """
            Watches a nodeos until the producer has had a turn and the next one has made a block, or for 150 s. A \
            plain nodeos that is restarted then misses no block. A producer outside the schedule waits for no turn. It needs no running peer.

            Example:
              prodha after-turn http://127.0.0.1:8888 yourbp systemctl restart nodeos


            """
                + OutcomeKind.help(
                    [.usage],
                    own: [.done: "or any other, as the command ends", .unreachable: "nodeos does not answer"],
                    further: [127: "the command cannot be run"]),
        shouldDisplay: false)

    @Argument(help: ArgumentHelp("The HTTP API of a nodeos on the chain.", valueName: "url"))
    var url: String

    @Argument(help: ArgumentHelp("The producer's account, or several with commas between them.", valueName: "producer"))
    var producers: String

    @Argument(
        parsing: .captureForPassthrough, help: ArgumentHelp("The command and its arguments.", valueName: "command"))
    var command: [String] = []

    func validate() throws {
        if command.isEmpty { throw ValidationError("the command is missing") }
    }

    func execute() throws {
        var end = TurnEnd(of: Set(producers.split(separator: ",").map(String.init)))
        try end.wait(asking: url)
        execvp(command[0], command.map { strdup($0) } + [nil])
        throw CommandError("cannot run \(command[0]): \(errorText())", cause: .cannotRun, exitCode: 127)
    }
}
