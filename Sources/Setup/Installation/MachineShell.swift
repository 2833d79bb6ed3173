// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Operations
import POSIX
import Vocabulary

/// Runs the commands that setup would otherwise print for the operator.
enum MachineShell {
    /// Longer than nodeos may take to stop.
    private static let timeout = Duration.seconds(NodeosService.stopTimeout + 60)
    private static let interval: useconds_t = 10_000

    /// Shows each command and its output on standard error, and stops at the first that fails.
    static func run(_ commands: [ShellCommand]) throws(CommandError) {
        for command in commands {
            Invocation.current.sink.writeError(line: "+ \(command)")
            guard try succeeds(command) else { throw failure("`\(command)` has failed") }
        }
    }

    /// The command gets a session of its own, so that neither ^C nor a logout reaches a nodeos that it starts.
    static func succeeds(_ command: ShellCommand) throws(CommandError) -> Bool {
        let child: pid_t
        do {
            child = try spawn(
                ["bash", "-c", command.description], environment: Invocation.current.environment, isolation: .session,
                output: .descriptor(STDERR_FILENO))
        } catch {
            throw failure("cannot run bash: \(error)")
        }
        let deadline = ContinuousClock.now + timeout
        var status: Int32 = -1
        while waitpid(child, &status, WNOHANG) == 0 {
            guard ContinuousClock.now < deadline, !Invocation.current.isStopped else {
                throw failure("`\(command)` still runs, as process \(child)")
            }
            usleep(interval)
        }
        return status == 0
    }

    private static func failure(_ text: String) -> CommandError {
        CommandError(text, name: "command_failed", exitCode: 1)
    }
}
