// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Console
import Operations

struct DoctorCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check every peer, and show whether the group would survive the loss of each machine.",
        discussion: """
            Each peer checks all the time whether it could take over. This command shows the verdicts, and the checks \
            that fail, with a remedy for each. In a pipe or a file, the verdicts come \
            last. It changes nothing, and also works on a group that is not active yet.

            Examples:
              prodha doctor
              prodha doctor -o json | jq '.regions[].losses'


            """
                + OutcomeKind.help(
                    [.usage, .denied, .badConfiguration],
                    own: [
                        .done: "no finding but notes", .failed: "the result could not be written",
                        .degraded: "a finding", .unreachable: "no peer gave a status",
                    ]))

    @OptionGroup var target: TargetOptions

    @Flag(name: .shortAndLong, help: "Also list the checks that pass or do not apply, and the p2p links.")
    var all = false

    func execute() throws {
        let examination = Examination(try target.client().clusterView(.showing))
        let layout = Examination.Layout(listsAll: all, beginsWithVerdicts: Invocation.current.terminal.kind != .none)
        try target.print(target.report(of: Examination.self).text(examination, layout: layout))
        throw ExitCode(examination.exitCode)
    }
}
