// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc
import NIOCore

// What the system says about names and addresses.

/// Returns all addresses of a name, in the system's order of preference. Blocks until the name service answers.
@Sendable func systemAddresses(of name: String) -> Result<[SocketAddress], NameResolver.Failure> {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var first: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(name, nil, &hints, &first)
    guard code == 0 else { return .failure(.unknown(String(cString: gai_strerror(code)))) }
    defer { freeaddrinfo(first) }
    let entries = first.map { Array(sequence(first: $0, next: { $0.pointee.ai_next })) } ?? []
    return .success(
        entries.compactMap { entry -> SocketAddress? in
            guard let address = UnsafeRawPointer(entry.pointee.ai_addr) else { return nil }
            return switch entry.pointee.ai_family {
            case AF_INET: SocketAddress(address.loadUnaligned(as: sockaddr_in.self), host: name)
            case AF_INET6: SocketAddress(address.loadUnaligned(as: sockaddr_in6.self), host: name)
            default: nil
            }
        })
}

extension [SocketAddress] {
    /// The address for a caller that can use only one, such as a listener. Of a name's addresses, which must not be empty, it
    /// is the first in a family that this machine has outside loopback, as with `AI_ADDRCONFIG`. So `localhost` is 127.0.0.1
    /// on a machine without IPv6.
    public var preferred: SocketAddress {
        guard count > 1 else { return self[0] }
        return preferred(onMachineWith: ((try? System.enumerateDevices()) ?? []).compactMap(\.address))
    }

    func preferred(onMachineWith own: [SocketAddress]) -> SocketAddress {
        let families = own.filter { $0.ipAddress != "127.0.0.1" && $0.ipAddress != "::1" }.map(\.protocol)
        return first { families.contains($0.protocol) } ?? self[0]
    }
}
