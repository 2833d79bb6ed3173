// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import Raft
import Vocabulary

/// Has root admit this peer to nodeos's socket. nodeos makes a new one at each start, to which the usual umask admits only
/// its own user. A unit that watched the socket would miss a start while it works; the peer asks until it is admitted.
struct SocketAccess {
    /// The unit names the file that its path unit watches.
    static let variable: String = "PRODHA_SOCKET_REQUEST"
    /// Between two requests. root needs some milliseconds for one.
    private static let interval: Duration = .seconds(1)

    /// The service admits the peer only to sockets in /run, where no disk can stall the look at one.
    private let socket: String
    private let request: String
    private var askedAt: Instant?

    /// Nil without such a socket, or without systemd.
    init?(_ url: ServiceURL, request: String?) {
        guard let socket = url.unixSocket, socket.hasPrefix("/run/"), let request else { return nil }
        (self.socket, self.request) = (socket, request)
    }

    mutating func requestIfDenied(at now: Instant) {
        guard askedAt.map({ now - $0 >= Self.interval }) ?? true, access(socket, W_OK) != 0, errno == EACCES else {
            return
        }
        askedAt = now
        // The status has the denied connection.
        try? writeRequest(socket, to: request)
    }
}
