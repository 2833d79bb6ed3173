// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import FoundationEssentials
import Glibc
import NIOConcurrencyHelpers
import NIOPosix
import POSIX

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
        func log(_ path: String) -> ChildStream { .file(path, flags: O_WRONLY | O_CREAT | O_APPEND, mode: 0o644) }
        do {
            pid = try spawn(
                (Self.setpriv.map { [$0, "--pdeathsig", "KILL", "--"] } ?? []) + command, environment: environment,
                isolation: controlsTerminal ? .session : .processGroup,
                input: .file(input, flags: controlsTerminal ? O_RDWR : O_RDONLY), output: log(output),
                errors: errors.map(log)
            ).id
        } catch {
            throw LabError("cannot start \(command[0]): \(error)")
        }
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
            guard ending == nil else { return ending }
            switch Child(id: pid).collectIfEnded() {
            case .exit(let code): ending = .exit(code)
            case .signal(let number): ending = .signal(number)
            case .unknown, nil: break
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
