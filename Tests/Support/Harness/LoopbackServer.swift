// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DemoAndBench
import Foundation

/// A mock server on loopback that handles each connection on its own thread.
final class LoopbackServer: Sendable {
    let port: Int
    private let listener: Listener
    private let accepted = Guarded(0)

    /// - Parameter handle: need not close the connection.
    init(_ handle: @escaping @Sendable (Int32) -> Void) throws {
        port = try Ports.free()
        listener = try Listener(port: port, on: INADDR_LOOPBACK)
        Thread.detachNewThread { [listener, accepted] in
            while case let connection = accept(listener.descriptor, nil, nil), connection >= 0 {
                _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
                accepted.withLock { $0 += 1 }
                Thread.detachNewThread {
                    handle(connection)
                    close(connection)
                }
            }
        }
    }

    /// Answers every request with the same bytes, which need not be valid HTTP.
    /// - Parameter answer: the complete response, including the status line.
    convenience init(answering answer: [UInt8]) throws {
        try self.init { connection in
            var timeout = timeval(tv_sec: 5, tv_usec: 0)
            setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
            // On loopback, the tests' requests arrive in a single segment.
            var buffer = [UInt8](repeating: 0, count: 1 << 16)
            guard recv(connection, &buffer, buffer.count, 0) > 0 else { return }
            _ = answer.withUnsafeBytes { send(connection, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
            shutdown(connection, Int32(SHUT_WR))
        }
    }

    /// A server that reads everything and never answers.
    static func silent() throws -> LoopbackServer {
        try LoopbackServer { connection in
            var buffer = [UInt8](repeating: 0, count: 1 << 12)
            while recv(connection, &buffer, buffer.count, 0) > 0 {}
        }
    }

    /// A proxy for `port` that forwards everything except POST requests. For these it calls `taken` and never answers.
    static func deaf(before port: Int, taken: @escaping @Sendable () -> Void) throws -> LoopbackServer {
        try LoopbackServer { connection in
            let upstream = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0)
            defer { close(upstream) }
            guard withAddress(INADDR_LOOPBACK, port, { connect(upstream, $0, $1) }) == 0 else { return }
            var buffer = [UInt8](repeating: 0, count: 1 << 16)
            func pass(_ from: Int32, _ to: Int32) -> Bool {
                let count = recv(from, &buffer, buffer.count, 0)
                return count > 0 && send(to, buffer, count, Int32(MSG_NOSIGNAL)) == count
            }
            while true {
                var entries = [connection, upstream].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
                guard poll(&entries, 2, -1) > 0 else { return }
                if entries[0].revents != 0 {
                    let count = recv(connection, &buffer, buffer.count, Int32(MSG_PEEK))
                    if buffer.prefix(max(0, count)).starts(with: "POST ".utf8) {
                        taken()
                        while recv(connection, &buffer, buffer.count, 0) > 0 {}
                        return
                    }
                    guard pass(connection, upstream) else { return }
                }
                if entries[1].revents != 0, !pass(upstream, connection) { return }
            }
        }
    }

    /// Answers every HTTP request with this document.
    convenience init(document: JSON) throws {
        let body = document.text
        let head =
            "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\nconnection: close\r\n"
            + "content-length: \(body.utf8.count)\r\n\r\n"
        try self.init(answering: Array((head + body).utf8))
    }

    /// The number of connections so far.
    var connections: Int { accepted.withLock { $0 } }

    func stop() { shutdown(listener.descriptor, Int32(SHUT_RDWR)) }

    deinit { stop() }
}
