// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import POSIX

/// A program of the operator's choice that takes over the terminal until it ends, such as a pager or an editor.
package struct TerminalProgram {
    private let command: String
    private let environment: [String: String]

    /// - Parameter command: for the shell.
    package init(_ command: String, environment: [String: String]) {
        (self.command, self.environment) = (command, environment)
    }

    /// Blocks. Returns nil if it could not be started.
    /// - Parameter feed: is called while it runs.
    package func run(arguments: [String] = [], input: Int32 = STDIN_FILENO, feed: () -> Void = {}) -> Child.Ending? {
        // ^C is meant for the program. If the console caught it, a busy machine could let it act after the program's end.
        var handling: sigaction = sigaction()
        sigaction(SIGINT, nil, &handling)
        signal(SIGINT, SIG_IGN)
        defer { sigaction(SIGINT, &handling, nil) }
        // Without the trap, ^C would end the shell and leave the program on the terminal. A pager warns on standard error,
        // and `more` reads its keys there.
        let process: Child? = try? spawn(
            ["/bin/sh", "-c", "trap : INT; " + command, "sh"] + arguments, environment: environment, isolation: .none,
            input: .descriptor(input), output: .descriptor(STDOUT_FILENO), errors: .descriptor(STDERR_FILENO))
        feed()
        return process?.wait()
    }
}
