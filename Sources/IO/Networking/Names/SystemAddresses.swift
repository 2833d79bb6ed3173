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
    guard code == 0 else { return .failure(NameResolver.Failure(code: code)) }
    defer { freeaddrinfo(first) }
    let entries = first.map { Array(sequence(first: $0, next: { $0.pointee.ai_next })) } ?? []
    let addresses =
        entries.compactMap { entry -> SocketAddress? in
            guard let address = UnsafeRawPointer(entry.pointee.ai_addr) else { return nil }
            return switch entry.pointee.ai_family {
            case AF_INET: SocketAddress(address.loadUnaligned(as: sockaddr_in.self), host: name)
            case AF_INET6: SocketAddress(address.loadUnaligned(as: sockaddr_in6.self), host: name)
            default: nil
            }
        }
    // /etc/hosts may list an address twice.
    var seen: Set<SocketAddress> = []
    return .success(addresses.filter { seen.insert($0).inserted })
}

extension NameResolver.Failure {
    /// - Parameter code: of `getaddrinfo`, which gives `EAI_AGAIN` for a server that is silent, refuses or has failed.
    init(code: Int32) {
        let reason: String = String(cString: gai_strerror(code))
        self = [EAI_AGAIN, EAI_FAIL, EAI_SYSTEM, EAI_MEMORY].contains(code) ? .serviceFailed(reason) : .unknown(reason)
    }
}

extension SocketAddress {
    /// The addresses of this machine's interfaces. Empty if the system does not tell.
    public static var ofInterfaces: [SocketAddress] { ((try? System.enumerateDevices()) ?? []).compactMap(\.address) }

    /// Whether this machine has the IP address. Binding to it proves nothing: `ip_nonlocal_bind` allows any address.
    public var isOfThisMachine: Bool { isLoopback || Self.ofInterfaces.contains(where: isSameHost) }

    /// Whether a listener could have the IP address, which may be a wildcard.
    public var canBeBound: Bool {
        let descriptor = socket(self.protocol.rawValue, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var address = self
        address.port = 0
        return address.withSockAddr { bind(descriptor, $0, socklen_t($1)) } == 0
    }
}
