// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Glibc
import Logging
import NIOConcurrencyHelpers
import NIOPosix
import POSIX
import Raft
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
    /// How often the end of the command is checked.
    private static let pollMS: Int64 = 20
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
        let input = try Self.makePipe()
        defer { close(input.read) }
        // A pipe holds far more than an event, so this does not wait. The command need not read it.
        let line = event.json() + [UInt8(ascii: "\n")]
        _ = fcntl(input.write, F_SETFL, O_NONBLOCK)
        _ = write(input.write, line, line.count)
        close(input.write)
        let output = try Self.makePipe()
        defer { close(output.read) }
        let child = try ChildProcesses.start {
            try start(input: input.read, output: output.write, type: event.type.rawValue)
        }
        defer { ChildProcesses.release(child) }
        let (printed, status) = wait(for: child, output: output.read)
        let text = String(decoding: printed, as: UTF8.self).split(whereSeparator: \.isNewline).joined(separator: " | ")
        let suffix = text.isEmpty ? "" : "; it says: \(text)"
        guard let status else {
            // This also ends everything that the command has started.
            kill(-child, SIGKILL)
            while waitpid(child, nil, 0) < 0, errno == EINTR {}
            throw PlainError("it was killed after \(Self.longestMS) ms\(suffix)")
        }
        if status & 0x7f != 0 { throw PlainError("it died of signal \(status & 0x7f)\(suffix)") }
        if status != 0 { throw PlainError("exit \(status >> 8 & 0xff)\(suffix)") }
    }

    /// The command does not inherit the ends. Setting that late is safe, because the daemon starts no other program.
    private static func makePipe() throws -> (read: Int32, write: Int32) {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { throw PlainError("no pipe: \(errorText())") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        return (ends[0], ends[1])
    }

    /// Returns the command's output and its exit status, or nil if its time is over. The end of the output does not
    /// show the end of the command, which may have closed it earlier or left it to another process.
    private func wait(for child: pid_t, output: Int32) -> (printed: [UInt8], status: Int32?) {
        var printed: [UInt8] = []
        var source = pollfd(fd: output, events: Int16(POLLIN), revents: 0)
        let deadline = Clock.now() + .milliseconds(Self.longestMS)
        while true {
            var status: Int32 = 0
            let hasEnded = waitpid(child, &status, WNOHANG) == child
            let rest = max(0, (deadline - Clock.now()).inNanoseconds / 1_000_000)
            // `poll` does not notice the end of a process. All its earlier output can be read by then.
            while poll(&source, 1, hasEnded ? 0 : Int32(min(rest, Self.pollMS))) > 0 {
                if !Self.read(output, into: &printed) { source.fd = -1 }
                if !hasEnded || printed.count == Self.mostOutput { break }
            }
            if hasEnded { return (printed, status) }
            if rest == 0 { return (printed, nil) }
        }
    }

    /// Keeps the first bytes and drops the rest. False: the output is closed.
    private static func read(_ descriptor: Int32, into printed: inout [UInt8]) -> Bool {
        var buffer = [UInt8](repeating: 0, count: 1024)
        let count = Glibc.read(descriptor, &buffer, buffer.count)
        if count > 0 { printed += buffer.prefix(min(count, mostOutput - printed.count)) }
        return count > 0 || count < 0 && errno == EINTR
    }

    /// Starts the command, and closes `output` in this process.
    private func start(input: Int32, output: Int32, type: String) throws -> pid_t {
        defer { close(output) }
        let path = getenv("PATH").map { String(cString: $0) } ?? "/usr/bin:/bin"
        do {
            return try spawn(
                command, environment: ["PATH": path, "PRODHA_EVENT": type], isolation: .processGroup,
                input: .descriptor(input), output: .descriptor(output))
        } catch {
            let lacksInterpreter = error.number == ENOENT && access(command[0], F_OK) == 0
            let hint = lacksInterpreter ? "; its #! line names no program, or ends with a carriage return" : ""
            throw PlainError("cannot run \(command[0]): \(error)\(hint)")
        }
    }
}
