// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import Glibc
import POSIX

/// Why an operation on a blocking socket failed.
package enum SocketError: Error, Hashable, CustomStringConvertible {
    /// Nobody listens, so nothing was sent.
    case refused
    case timedOut
    /// The other end closed or reset the connection.
    case closed
    case failed(Int32)

    package init(code: Int32) {
        switch code {
        case ECONNREFUSED: self = .refused
        case ECONNRESET, EPIPE: self = .closed
        default: self = .failed(code)
        }
    }

    package var description: String {
        switch self {
        case .refused: "connection refused"
        case .timedOut: "no answer in time"
        case .closed: "the other end closed the connection"
        case .failed(let code): errorText(code)
        }
    }
}

/// A TCP connection to this machine. Every call blocks until `deadline` at the latest.
package final class Socket: Sendable {
    package typealias Deadline = ContinuousClock.Instant

    package let descriptor: Int32

    /// Connects to `port` of 127.0.0.1.
    package init(port: Int, deadline: Deadline) throws {
        descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_NONBLOCK | O_CLOEXEC, 0)
        guard descriptor >= 0 else { throw SocketError(code: errno) }
        var yes: Int32 = 1
        setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &yes, socklen_t(MemoryLayout<Int32>.size))
        if withAddress(INADDR_LOOPBACK, port, { connect(descriptor, $0, $1) }) < 0 {
            guard errno == EINPROGRESS else { throw SocketError(code: errno) }
            try wait(for: POLLOUT, until: deadline)
            var problem: Int32 = 0
            var size = socklen_t(MemoryLayout<Int32>.size)
            getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &problem, &size)
            guard problem == 0 else { throw SocketError(code: problem) }
        }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// Sends all of `bytes`. With `unlessAnswered` it stops when the other end sends something or closes first.
    package func send(_ bytes: [UInt8], unlessAnswered: Bool = false, deadline: Deadline) throws {
        var rest = bytes[...]
        while !rest.isEmpty {
            let ready = try wait(for: unlessAnswered ? POLLOUT | POLLIN : POLLOUT, until: deadline)
            if unlessAnswered, ready & POLLIN != 0 { return }
            let count = rest.withUnsafeBytes {
                Glibc.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
            }
            if count >= 0 {
                rest = rest.dropFirst(count)
            } else if errno != EAGAIN && errno != EINTR {
                if unlessAnswered { return }
                throw SocketError(code: errno)
            }
        }
    }

    /// Waits for at least one byte. An empty array means that the other end has closed.
    package func receive(deadline: Deadline) throws -> [UInt8] {
        try withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 1 << 16) { buffer in
            while true {
                try wait(for: POLLIN, until: deadline)
                let count = recv(descriptor, buffer.baseAddress, buffer.count, 0)
                if count >= 0 { return Array(buffer.prefix(count)) }
                guard errno == EAGAIN || errno == EINTR else { throw SocketError(code: errno) }
            }
        }
    }

    /// Waits for any of `events`, or an error, and returns the events that occurred.
    @discardableResult
    private func wait(for events: Int32, until deadline: Deadline) throws -> Int32 {
        while true {
            let left = (deadline - ContinuousClock.now) / Duration.milliseconds(1)
            guard left > 0 else { throw SocketError.timedOut }
            var entry = pollfd(fd: descriptor, events: Int16(events), revents: 0)
            let count = poll(&entry, 1, Int32(min(left + 1, 60_000)))
            if count > 0 { return Int32(entry.revents) }
            guard count == 0 || errno == EINTR else { throw SocketError(code: errno) }
        }
    }
}

/// A listening socket, which is closed when this object is released.
package final class Listener: Sendable {
    package let descriptor: Int32

    package init(port: Int, on host: UInt32 = INADDR_ANY) throws {
        descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
        guard descriptor >= 0, withAddress(host, port, { bind(descriptor, $0, $1) }) == 0, listen(descriptor, 64) == 0
        else { throw SocketError(code: errno) }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }
}

package func withAddress(
    _ host: UInt32, _ port: Int, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32
) -> Int32 {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = in_port_t(port).bigEndian
    address.sin_addr.s_addr = host.bigEndian
    return withUnsafePointer(to: &address) {
        $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, socklen_t(MemoryLayout<sockaddr_in>.size)) }
    }
}
