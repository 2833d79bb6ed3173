// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Setup

struct StopNodeosCommand: Command {
    static let configuration = CommandConfiguration(
        commandName: "stop-nodeos",
        abstract: "Stop a nodeos that a script has started, and wait for its end.",
        discussion: """
            Sends SIGTERM to the nodeos on this machine that reads the given config.ini, and to no other. Waits for as long \
            as it writes a snapshot or its state, and never kills it. Run it as root or as nodeos's user. It needs no \
            running peer.

            Example:
              prodha stop-nodeos /opt/mainnet/config.ini


            """
                + OutcomeKind.help(
                    [],
                    own: [
                        .done: "it has ended, or none was found", .failed: "it has not ended",
                        .usage: "usage, or no such file",
                    ]),
        shouldDisplay: false)

    @Argument(
        help: ArgumentHelp("The config.ini of that nodeos.", valueName: "file"), completion: .file(extensions: ["ini"]))
    var file: String

    func execute() throws {
        let processes = try NodeosProcess.all(reading: file)
        for process in processes {
            try process.waitUntilStoppable()
            try process.stop()
        }
        let lines =
            processes.isEmpty
            ? ["found no nodeos that runs with \(file)"] : processes.map { "stopped nodeos, process \($0.id)" }
        try Invocation.current.print(lines.printedLines, isJSON: false)
    }
}
