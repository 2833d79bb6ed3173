// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Glibc
import HTTP

/// Prevents a second process on this machine from using the same nodeos. It binds a socket name, which the system
/// releases with the process.
struct NodeosLock: ~Copyable {
    private let descriptor: Int32

    init(_ url: HTTPURL) throws(AttachmentError) {
        descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw .cannotLock(String(cString: strerror(errno))) }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        // Treat all loopback addresses as the same.
        let isLoopback = HostPort(host: url.host, port: url.port).isLoopback
        let name = Array("\0prodha-guards-\(isLoopback ? "loopback" : url.host):\(url.port)".utf8)
        let length = withUnsafeMutableBytes(of: &address.sun_path) { path in
            path.copyBytes(from: name.prefix(path.count))
            return min(path.count, name.count)
        }
        let size = socklen_t(MemoryLayout<sa_family_t>.size + length)
        let bound = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(descriptor, $0, size) }
        }
        guard bound == 0 else {
            let code = errno
            close(descriptor)
            throw code == EADDRINUSE
                ? .guardedAlready(url.hostAndPort) : .cannotLock(String(cString: strerror(code)))
        }
    }

    deinit { close(descriptor) }
}
