// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Glibc
import NIOCore
import Networking
import POSIX
import Vocabulary

/// Waits for the end of a process on another machine. Only a refused connection proves it: that machine is there, and
/// nothing listens any more. A network that fails gives timeouts instead. Blocks the calling thread.
struct ListenerWatch {
    /// The pause between two connections, and the longest wait before ^C is noticed.
    private static let intervalMS: Int32 = 100
    private static let connectSeconds = 2

    private let address: SocketAddress?

    init(_ listener: HostPort, _ inspector: Inspector) {
        let addresses = NameResolver.shared.addresses(of: listener, on: inspector.eventLoop)
        address = try? inspector.wait(for: addresses).preferred
    }

    /// Why the listener cannot be watched.
    var problem: String? {
        guard address != nil else { return "is not a known host" }
        let error = connect { _ in }
        return error == 0 ? nil : "accepts no connection: \(errorText(error == EINPROGRESS ? ETIMEDOUT : error))"
    }

    /// Returns false after ^C.
    func waitUntilClosed() -> Bool {
        while !Invocation.current.isStopped {
            if connect(thenWait: readToEnd) == ECONNREFUSED { return true }
            poll(nil, 0, Self.intervalMS)
        }
        return false
    }

    /// An open connection shows the end at once, and spares the listener a stream of new ones.
    private func readToEnd(_ descriptor: Int32) {
        var buffer = [UInt8](repeating: 0, count: 4096)
        while !Invocation.current.isStopped {
            var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            if poll(&request, 1, Self.intervalMS) > 0, read(descriptor, &buffer, buffer.count) <= 0 { return }
        }
    }

    /// Returns 0, or the error number.
    private func connect(thenWait body: (Int32) -> Void) -> Int32 {
        guard let address else { return EINVAL }
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let descriptor = socket(address.protocol.rawValue, type, 0)
        guard descriptor >= 0 else { return errno }
        defer { close(descriptor) }
        var limit = timeval(tv_sec: Self.connectSeconds, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        let error = address.withSockAddr { Glibc.connect(descriptor, $0, socklen_t($1)) == 0 ? 0 : errno }
        if error == 0 { body(descriptor) }
        return error
    }
}
