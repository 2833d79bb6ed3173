// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import Logging
import NIOConcurrencyHelpers
import NIOPosix
import POSIX
import Vocabulary

/// Runs the operator's command once for each event, with the event on its standard input, for example to notify a pager
/// or a load balancer.
///
/// It never delays the daemon. It has a thread of its own, runs one command at a time and limits its duration. If too
/// many events wait, further ones are dropped, and the log says so.
final class ChangeHook: Sendable {
    /// Limit for one command, in milliseconds.
    static let longestMS = 10_000
    static let mostWaiting = 64
    /// The most bytes of the command's output that are logged.
    private static let mostOutput = 2048

    private let command: [String]
    private let logger: Logger
    private let thread = NIOThreadPool(numberOfThreads: 1)
    private let backlog = NIOLockedValueBox((waiting: 0, dropped: 0))

    /// - Parameter command: the program's path and its arguments.
    init(_ command: [String], logger: Logger) {
        self.command = command
        self.logger = logger
        thread.start()
    }

    func enqueue(_ event: EventDocument) {
        backlog.withLockedValue { backlog in
            if backlog.waiting < Self.mostWaiting {
                backlog.waiting += 1
                return thread.submit { _ in self.process(event) }
            }
            backlog.dropped += 1
            guard backlog.dropped == 1 else { return }
            logger.warning("on_change is too slow: \(Self.mostWaiting) events are waiting, further ones are dropped")
        }
    }

    private func process(_ event: EventDocument) {
        backlog.withLockedValue { $0.waiting -= 1 }
        do { try run(event) } catch { logger.warning("on_change for \(event.type.rawValue) \(event.id): \(error)") }
        backlog.withLockedValue { backlog in
            guard backlog.waiting == 0, backlog.dropped > 0 else { return }
            logger.warning("on_change has caught up; \(backlog.dropped) events were dropped")
            backlog.dropped = 0
        }
    }

    private func run(_ event: EventDocument) throws {
        let input: (read: Int32, write: Int32)
        let output: CapturedOutput
        do throws(SystemError) {
            output = try CapturedOutput(maxBytes: Self.mostOutput)
            input = try makePipe()
        } catch {
            throw PlainError("no pipe: \(error)")
        }
        defer { close(input.read) }
        // A pipe holds far more than an event, so this does not wait. The command need not read it.
        let line = event.json() + [UInt8(ascii: "\n")]
        _ = fcntl(input.write, F_SETFL, O_NONBLOCK)
        _ = write(input.write, line, line.count)
        close(input.write)
        let child = try ChildProcesses.start {
            try start(input: input.read, output: output.stream, type: event.type.rawValue)
        }
        defer { ChildProcesses.release(child) }
        let ending = child.wait(until: .now + .milliseconds(Self.longestMS), reading: output)
        let text = output.text.split(whereSeparator: \.isNewline).joined(separator: " | ")
        let suffix = text.isEmpty ? "" : "; it says: \(text)"
        switch ending {
        case .exit(0), .unknown: break
        case .exit(let code): throw PlainError("exit \(code)\(suffix)")
        case .signal(let number): throw PlainError("it died of signal \(number)\(suffix)")
        case nil:
            // This also ends everything that the command has started.
            kill(-child.id, SIGKILL)
            child.wait()
            throw PlainError("it was killed after \(Self.longestMS) ms\(suffix)")
        }
    }

    private func start(input: Int32, output: ChildStream, type: String) throws -> Child {
        let path = getenv("PATH").map { String(cString: $0) } ?? "/usr/bin:/bin"
        do {
            return try spawn(
                command, environment: ["PATH": path, "PRODHA_EVENT": type], isolation: .processGroup,
                input: .descriptor(input), output: output)
        } catch {
            let lacksInterpreter = error.number == ENOENT && access(command[0], F_OK) == 0
            let hint = lacksInterpreter ? "; its #! line names no program, or ends with a carriage return" : ""
            throw PlainError("cannot run \(command[0]): \(error)\(hint)")
        }
    }
}
