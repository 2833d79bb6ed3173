// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// A child process; see `spawn`. Its ending can be collected once. After that, another process may get its id.
public struct Child: Sendable {
    public enum Ending: Hashable, Sendable {
        case exit(Int32)
        case signal(Int32)
        /// It was collected already: by an earlier call, or by the kernel because this process ignores SIGCHLD.
        case unknown
    }

    /// How often a wait that can end early looks for the child's end.
    private static let intervalMS: Int32 = 10

    public let id: pid_t

    public init(id: pid_t) { self.id = id }

    /// Returns nil while the child runs.
    @discardableResult public func collectIfEnded() -> Ending? { collect(WNOHANG) }

    /// Waits without a limit.
    @discardableResult public func wait() -> Ending { collect(0) ?? .unknown }

    /// Returns nil, and leaves the child running, if the deadline passes or `shouldContinue` returns false first.
    /// - Parameter output: is read meanwhile, so that the child never waits for room in the pipe. The end of the output
    ///   does not show the end of the child, which may have closed it earlier or left it to another process.
    public func wait(
        until deadline: ContinuousClock.Instant?, reading output: CapturedOutput? = nil,
        while shouldContinue: () -> Bool = { true }
    ) -> Ending? {
        var source = pollfd(fd: output?.pipe.read ?? -1, events: Int16(POLLIN), revents: 0)
        while true {
            // In this order, all that an ended child has written is read.
            let ending = collectIfEnded()
            output?.readAvailable()
            if let ending { return ending }
            guard deadline.map({ .now < $0 }) ?? true, shouldContinue() else { return nil }
            poll(&source, 1, Self.intervalMS)
        }
    }

    private func collect(_ options: Int32) -> Ending? {
        var status: Int32 = 0
        var result: pid_t
        repeat { result = waitpid(id, &status, options) } while result < 0 && errno == EINTR
        guard result > 0 else { return result == 0 ? nil : .unknown }
        return status & 0x7f == 0 ? .exit(status >> 8 & 0xff) : .signal(status & 0x7f)
    }
}

/// Keeps the first bytes that a child writes to `stream`, and drops the rest. `Child.wait` fills it.
public final class CapturedOutput {
    private static let chunkBytes = 4096

    fileprivate let pipe: (read: Int32, write: Int32)
    private let maxBytes: Int
    private var bytes: [UInt8] = []

    public var stream: ChildStream { .descriptor(pipe.write) }
    public var text: String { String(decoding: bytes, as: UTF8.self) }

    public init(maxBytes: Int) throws(SystemError) {
        (pipe, self.maxBytes) = (try makePipe(), maxBytes)
        _ = fcntl(pipe.read, F_SETFL, O_NONBLOCK)
    }

    deinit {
        close(pipe.read)
        close(pipe.write)
    }

    /// At the limit it reads only one chunk, so that endless output cannot hide a deadline.
    fileprivate func readAvailable() {
        var chunk = [UInt8](repeating: 0, count: Self.chunkBytes)
        repeat {
            let count = read(pipe.read, &chunk, chunk.count)
            guard count > 0 else { return }
            bytes += chunk.prefix(min(count, maxBytes - bytes.count))
        } while bytes.count < maxBytes
    }
}

/// A child inherits only the end that `spawn` gives it as a stream.
public func makePipe() throws(SystemError) -> (read: Int32, write: Int32) {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0 else { throw SystemError(number: errno) }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    return (ends[0], ends[1])
}
