// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Calls `body` with the address of a unix socket. A name that begins with a zero byte is abstract: it has no file. A
/// name that is too long is truncated.
package func withUnixAddress<Result>(_ name: String, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result) -> Result {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    let path = name.utf8.prefix(MemoryLayout.size(ofValue: address.sun_path))
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path) }
    let size = socklen_t(MemoryLayout<sa_family_t>.size + path.count)
    return withUnsafePointer(to: address) { $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, size) } }
}

/// The process that listens on a unix socket. Nil if there is none, or if this user may not connect.
package func listener(onUnixSocket path: String) -> pid_t? {
    let descriptor: Int32 = socket(
        AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    // The system's `struct ucred`: process, user and group.
    var credentials: [pid_t] = [0, 0, 0]
    var size: socklen_t = socklen_t(credentials.count * MemoryLayout<pid_t>.size)
    guard withUnixAddress(path, { connect(descriptor, $0, $1) }) == 0,
        getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &credentials, &size) == 0
    else { return nil }
    return credentials[0]
}
