// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import POSIX
import Vocabulary

/// Runs the commands that setup would otherwise print for the operator.
package enum MachineShell {
    /// For a command that only asks something. Any other may be waiting for nodeos, and has no limit.
    private static let questionTimeout = Duration.seconds(60)

    /// Shows each command and its output on standard error, and stops at the first that fails.
    /// - Parameter meanwhile: is called again and again while one runs.
    package static func run(_ commands: [ShellCommand], meanwhile: () -> Void = {}) throws(CommandError) {
        for command in commands {
            let job = try ShellJob(command)
            let poll = Poll(every: .milliseconds(10), slowingTo: .milliseconds(250), progress: job.waiting.show)
            let outcome = poll.run { () -> Poll.Step<Bool> in
                if let hasSucceeded = job.hasSucceeded() { return .done(hasSucceeded) }
                meanwhile()
                return .waiting("`\(command)` still runs")
            }
            guard let hasSucceeded = outcome.value else {
                throw .commandFailed("`\(command)` still runs, as process \(job.child.id), and must end first")
            }
            job.showLastOutput()
            guard hasSucceeded else { throw .commandFailed("`\(command)` has failed\(job.unshownOutput)") }
        }
    }

    static func succeeds(_ command: ShellCommand) throws(CommandError) -> Bool {
        try ask(command) != nil
    }

    /// Nil if the command fails.
    package static func output(of command: ShellCommand, environment: [String: String] = Invocation.current.environment)
        -> String?
    {
        try? ask(command, environment: environment)
    }

    /// Throws if the command gives no answer, and returns nil if it fails.
    static func ask(
        _ command: ShellCommand, input: String = "", environment: [String: String] = Invocation.current.environment
    ) throws(CommandError) -> String? {
        let job: CapturedJob = try CapturedJob(
            ["bash", "-c", command.description], isolation: .session, environment: environment,
            errors: Invocation.current.printsErrorsAsJSON ? .discarded : .descriptor(STDERR_FILENO))
        let deadline: ContinuousClock.Instant = .now + questionTimeout
        let result: CapturedJob.Result = job.send(input.utf8).finish(while: {
            .now < deadline && !Invocation.current.isStopped
        })
        guard job.hasEnded else { throw .commandFailed("`\(command)` still runs") }
        return result.code == 0 ? result.lines.joinedLines : nil
    }

}

extension ChildStream {
    static var discarded: Self { .file("/dev/null", flags: O_RDWR) }
}
