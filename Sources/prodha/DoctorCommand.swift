// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import Console
import Operations

struct DoctorCommand: ClientCommand, SessionCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Show every check of every peer, and whether the group would survive the loss of each machine.",
        discussion: """
            Each peer checks all the time whether it could take over. This command prints those checks, passed or not, \
            with a remedy for each finding. It changes nothing, and also works on a group that is not active yet.

            Examples:
              prodha doctor
              prodha doctor -o json | jq '.regions[].losses'

            Exit codes: 0 no finding but notes; 1 the result could not be written; 2 a finding; 64 usage; 69 no peer \
            gave a status; 77 the peers refuse the token; 78 the configuration file cannot be used.
            """)

    @OptionGroup var target: TargetOptions

    func execute() throws {
        let diagnosis = Diagnosis(try target.inspector().survey())
        try target.print(target.report(of: Diagnosis.self).text(diagnosis))
        throw ExitCode(diagnosis.exitCode)
    }
}
