// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials
import Glibc
import NIOConcurrencyHelpers
import NIOPosix

/// How a process ended.
package enum Ending: Hashable, Sendable {
    case exit(Int32)
    case signal(Int32)
}

/// A child process in its own process group. It is killed when this object is released, and by the kernel when this
/// program exits for any reason.
package final class ChildProcess: Sendable {
    package let pid: pid_t
    private let ending = NIOLockedValueBox<Ending?>(nil)

    /// The util-linux tool that sets the parent-death signal, which is sent when the starting thread exits.
    private static let setpriv = programFile("setpriv", environment: ["PATH": "/usr/bin:/bin"])

    /// glibc's POSIX_SPAWN_SETSID, which Swift does not import.
    private static let newSession: Int32 = 0x80

    /// The calling thread must outlive the process; see `start`.
    /// - Parameters:
    ///   - command: the path of a program, and its arguments.
    ///   - output: a file that is appended to.
    ///   - errors: the file for standard error; nil means `output`.
    ///   - controlsTerminal: `input` is a terminal and becomes the controlling terminal.
    package init(
        _ command: [String], input: String = "/dev/null", output: String, errors: String? = nil,
        controlsTerminal: Bool = false, environment: [String: String] = ProcessInfo.processInfo.environment
    ) throws(LabError) {
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        // The child must not inherit blocked or ignored signals: nodeos needs its timer signal.
        let group = controlsTerminal ? Self.newSession : POSIX_SPAWN_SETPGROUP
        posix_spawnattr_setflags(&attributes, Int16(group | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
        posix_spawnattr_setpgroup(&attributes, 0)
        var signals = sigset_t()
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)

        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        let append = O_WRONLY | O_CREAT | O_APPEND
        posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, input, controlsTerminal ? O_RDWR : O_RDONLY, 0)
        posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output, append, 0o644)
        if let errors {
            posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, errors, append, 0o644)
        } else {
            posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO)
        }

        let all = (Self.setpriv.map { [$0, "--pdeathsig", "KILL", "--"] } ?? []) + command
        let arguments = all.map { strdup($0) } + [nil]
        let variables = environment.map { strdup("\($0.key)=\($0.value)") } + [nil]
        defer { for text in arguments + variables { free(text) } }
        var pid: pid_t = 0
        let code = posix_spawn(&pid, all[0], &actions, &attributes, arguments, variables)
        guard code == 0 else {
            throw LabError("cannot start \(command[0]): \(errorText(code))")
        }
        self.pid = pid
    }

    private static let starter = {
        let thread = NIOThreadPool(numberOfThreads: 1)
        thread.start()
        return thread
    }()

    /// Calls `start` on a thread that lives as long as this program.
    package static func start(_ start: @escaping @Sendable () throws -> ChildProcess) async throws -> ChildProcess {
        try await starter.runIfActive(start)
    }

    /// How the process ended, or nil while it runs.
    package var ended: Ending? {
        ending.withLockedValue { ending in
            var status: Int32 = 0
            if ending == nil, waitpid(pid, &status, WNOHANG) == pid {
                ending = status & 0x7f == 0 ? .exit(status >> 8 & 0xff) : .signal(status & 0x7f)
            }
            return ending
        }
    }

    package var runs: Bool { ended == nil }

    package func send(_ signal: Int32) { if runs { kill(pid, signal) } }

    /// Signals the whole group: nodeos has helper processes.
    package func sendToGroup(_ signal: Int32) { if runs { kill(-pid, signal) } }

    /// Kills the remaining processes of the group after its leader has exited.
    package func killRest() { if !runs { kill(-pid, SIGKILL) } }

    deinit { sendToGroup(SIGKILL) }
}
