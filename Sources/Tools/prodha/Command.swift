// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit

/// A subcommand that may throw a `CommandError`, which is printed and sets the exit code.
protocol Command: ParsableCommand {
    var printsErrorsAsJSON: Bool { get }
    func execute() throws
}

extension Command {
    var printsErrorsAsJSON: Bool { false }

    func run() throws {
        do {
            try execute()
        } catch let error as CommandError {
            throw ExitCode(error.report(isJSON: printsErrorsAsJSON))
        }
    }
}

/// A subcommand that calls the API of running peers.
protocol ClientCommand: Command {
    var target: TargetOptions { get }
}

extension ClientCommand {
    var printsErrorsAsJSON: Bool { target.output == .json }
}
