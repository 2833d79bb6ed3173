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
    private static let longestOutput = 64 << 10

    /// Shows each command and its output on standard error, and stops at the first that fails.
    package static func run(_ commands: [ShellCommand]) throws(CommandError) {
        for command in commands {
            guard try wait(for: begin(command), command, atMost: nil) else { throw failure("`\(command)` has failed") }
        }
    }

    /// Shows the command, and returns at once.
    static func begin(_ command: ShellCommand) throws(CommandError) -> Child {
        Invocation.current.sink.writeError(line: "+ \(command)")
        return try start(command)
    }

    static func succeeds(_ command: ShellCommand) throws(CommandError) -> Bool {
        try wait(for: start(command), command)
    }

    /// Nil if the command fails.
    package static func output(of command: ShellCommand, environment: [String: String] = Invocation.current.environment)
        -> String?
    {
        guard let output = try? CapturedOutput(maxBytes: longestOutput),
            (try? wait(for: start(command, environment: environment, output: output.stream), command, reading: output))
                == true
        else { return nil }
        return output.text
    }

    /// The command gets a session of its own, so that neither ^C nor a logout reaches a nodeos that it starts.
    private static func start(
        _ command: ShellCommand, environment: [String: String] = Invocation.current.environment,
        output: ChildStream = .descriptor(STDERR_FILENO)
    )
        throws(CommandError) -> Child
    {
        do {
            return try spawn(
                ["bash", "-c", command.description], environment: environment, isolation: .session,
                output: output, errors: .descriptor(STDERR_FILENO))
        } catch {
            throw failure("cannot run bash: \(error)")
        }
    }

    /// Returns whether the command has succeeded.
    private static func wait(
        for child: Child, _ command: ShellCommand, atMost limit: Duration? = questionTimeout,
        reading output: CapturedOutput? = nil
    ) throws(CommandError) -> Bool {
        let (begun, waiting) = (ContinuousClock.now, Waiting())
        defer { waiting.end() }
        let ending = child.wait(until: limit.map { begun + $0 }, reading: output) {
            if Invocation.current.isStopped { return false }
            // Until then, the command's own output is not disturbed.
            if .now > begun + .seconds(2) { waiting.show("`\(command)` still runs") }
            return true
        }
        guard let ending else { throw failure("`\(command)` still runs, as process \(child.id)") }
        return ending == .exit(0)
    }

    private static func failure(_ text: String) -> CommandError {
        CommandError(text, name: "command_failed", exitCode: 1)
    }
}
