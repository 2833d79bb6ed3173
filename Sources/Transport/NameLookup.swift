// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore
import Vocabulary

extension HostPort {
    /// Returns all addresses of the host, in the system's order of preference. Blocks until the name service answers.
    package func lookUp() throws -> [SocketAddress] {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var first: UnsafeMutablePointer<addrinfo>?
        let code = getaddrinfo(host, String(port), &hints, &first)
        guard code == 0 else {
            throw PlainError("the name has no address: \(String(cString: gai_strerror(code)))")
        }
        defer { freeaddrinfo(first) }
        return sequence(first: first, next: { $0?.pointee.ai_next }).prefix { $0 != nil }.compactMap { entry in
            guard let entry, let address = entry.pointee.ai_addr else { return nil }
            let raw = UnsafeRawPointer(address)
            return switch entry.pointee.ai_family {
            case AF_INET: SocketAddress(raw.loadUnaligned(as: sockaddr_in.self), host: host)
            case AF_INET6: SocketAddress(raw.loadUnaligned(as: sockaddr_in6.self), host: host)
            default: nil
            }
        }
    }
}
