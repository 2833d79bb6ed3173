// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ArgumentParser
import CommandKit
import Configuration

/// A subcommand that may throw a `CommandError`, which is printed and sets the exit code.
protocol Command: ParsableCommand {
    var printsErrorsAsJSON: Bool { get }
    /// What this user could not read, and has therefore lacked in calling the peers.
    var denial: DeniedRead? { get }
    /// The exit codes that can follow from that.
    var codesOfDenial: [ExitCode] { get }
    func execute() throws
}

extension Command {
    var printsErrorsAsJSON: Bool { false }
    var denial: DeniedRead? { nil }
    var codesOfDenial: [ExitCode] { [.unreachable, .denied] }

    func run() throws {
        var invocation = Invocation.current
        invocation.printsErrorsAsJSON = printsErrorsAsJSON
        do {
            try Invocation.$current.withValue(invocation) { try execute() }
        } catch let error as CommandError {
            let code = ExitCode(error.report(isJSON: printsErrorsAsJSON))
            throw error.namesDenial ? code : explained(code)
        } catch let code as ExitCode {
            throw explained(code)
        }
    }

    private func explained(_ code: ExitCode) -> ExitCode {
        if codesOfDenial.contains(code), let denial {
            Invocation.current.note("\(printsErrorsAsJSON ? "" : "prodha: ")\(denial)", isJSON: printsErrorsAsJSON)
        }
        return code
    }
}

/// A subcommand that calls the API of running peers.
protocol ClientCommand: Command {
    var target: TargetOptions { get }
}

extension ClientCommand {
    var printsErrorsAsJSON: Bool { target.output == .json }
    var denial: DeniedRead? { target.denial }
}
