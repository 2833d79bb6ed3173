// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import POSIX
import Vocabulary

/// Runs the commands that setup would otherwise print for the operator.
package enum MachineShell {
    /// For a command that only asks something. Any other may be waiting for nodeos, and has no limit.
    private static let questionTimeout = Duration.seconds(60)
    /// In bytes. Further output is dropped.
    private static let longestAnswer = 64 << 10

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
        try ask(command, environment: Invocation.current.environment) != nil
    }

    /// Nil if the command fails.
    package static func output(of command: ShellCommand, environment: [String: String] = Invocation.current.environment)
        -> String?
    {
        try? ask(command, environment: environment)
    }

    /// Throws if the command gives no answer, and returns nil if it fails.
    private static func ask(_ command: ShellCommand, environment: [String: String]) throws(CommandError) -> String? {
        let output: CapturedOutput
        do { output = try CapturedOutput(maxBytes: longestAnswer) } catch {
            throw .commandFailed("cannot run bash: \(error)")
        }
        let child = try start(
            command, environment: environment, output: output.stream,
            errors: Invocation.current.printsErrorsAsJSON ? .discarded : .descriptor(STDERR_FILENO))
        let ending = child.wait(until: .now + questionTimeout, reading: output) { !Invocation.current.isStopped }
        guard let ending else { throw .commandFailed("`\(command)` still runs, as process \(child.id)") }
        return ending == .exit(0) ? output.text : nil
    }

    /// The command gets a session of its own, so that neither ^C nor a logout reaches a nodeos that it starts.
    static func start(
        _ command: ShellCommand, environment: [String: String] = Invocation.current.environment,
        input: ChildStream = .discarded, output: ChildStream, errors: ChildStream
    ) throws(CommandError) -> Child {
        do {
            return try spawn(
                ["bash", "-c", command.description], environment: environment, isolation: .session, input: input,
                output: output, errors: errors)
        } catch {
            throw .commandFailed("cannot run bash: \(error)")
        }
    }
}

extension ChildStream {
    static var discarded: Self { .file("/dev/null", flags: O_RDWR) }
}
