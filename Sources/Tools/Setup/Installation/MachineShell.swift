// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import POSIX
import Vocabulary

/// Runs the commands that setup would otherwise print for the operator.
package enum MachineShell {
    /// A child process that is not waited for.
    struct Job {
        let id: pid_t

        /// Whether it has succeeded; nil while it runs. The answer comes once.
        func result() -> Bool? {
            var status: Int32 = -1
            return waitpid(id, &status, WNOHANG) == 0 ? nil : status == 0
        }
    }

    /// For a command that only asks something. Any other may be waiting for nodeos, and has no limit.
    private static let questionTimeout = Duration.seconds(60)
    private static let interval: useconds_t = 10_000
    /// What a pipe holds. The command's output is read after its end.
    private static let longestOutput = 64 << 10

    /// Shows each command and its output on standard error, and stops at the first that fails.
    package static func run(_ commands: [ShellCommand]) throws(CommandError) {
        for command in commands {
            guard try wait(for: begin(command), command, atMost: nil) else { throw failure("`\(command)` has failed") }
        }
    }

    /// Shows the command, and returns at once.
    static func begin(_ command: ShellCommand) throws(CommandError) -> Job {
        Invocation.current.sink.writeError(line: "+ \(command)")
        return try start(command)
    }

    static func succeeds(_ command: ShellCommand) throws(CommandError) -> Bool {
        try wait(for: start(command), command)
    }

    /// Nil if the command fails.
    package static func output(of command: ShellCommand) -> String? {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { return nil }
        defer { for end in ends { close(end) } }
        guard fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0, fcntl(ends[1], F_SETFL, O_NONBLOCK) == 0,
            (try? wait(for: start(command, output: ends[1]), command)) == true
        else { return nil }
        var bytes = [UInt8](repeating: 0, count: longestOutput)
        let count = read(ends[0], &bytes, longestOutput)
        return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
    }

    /// The command gets a session of its own, so that neither ^C nor a logout reaches a nodeos that it starts.
    private static func start(_ command: ShellCommand, output: Int32 = STDERR_FILENO) throws(CommandError) -> Job {
        do {
            return Job(
                id: try spawn(
                    ["bash", "-c", command.description], environment: Invocation.current.environment,
                    isolation: .session, output: .descriptor(output), errors: .descriptor(STDERR_FILENO)))
        } catch {
            throw failure("cannot run bash: \(error)")
        }
    }

    private static func wait(for job: Job, _ command: ShellCommand, atMost limit: Duration? = questionTimeout)
        throws(CommandError) -> Bool
    {
        let (begun, waiting) = (ContinuousClock.now, Waiting())
        defer { waiting.end() }
        while true {
            if let hasSucceeded = job.result() { return hasSucceeded }
            let time = ContinuousClock.now - begun
            guard limit.map({ time < $0 }) ?? true, !Invocation.current.isStopped else {
                throw failure("`\(command)` still runs, as process \(job.id)")
            }
            // Until then, the command's own output is not disturbed.
            if time > .seconds(2) { waiting.show("`\(command)` still runs") }
            usleep(interval)
        }
    }

    private static func failure(_ text: String) -> CommandError {
        CommandError(text, name: "command_failed", exitCode: 1)
    }
}
