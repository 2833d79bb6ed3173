// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

extension SocketAddress {
    /// The 4 or 16 bytes of the IP address. None for a Unix socket.
    ///
    /// They are read by their offsets in `sockaddr_in` and `sockaddr_in6`, because the compiler attributes the fields to a C
    /// module inside NIO, which only NIO may import.
    public var ipBytes: [UInt8] {
        switch self {
        case .v4(let address): withUnsafeBytes(of: address.address) { Array($0[4..<8]) }
        case .v6(let address): withUnsafeBytes(of: address.address) { Array($0[8..<24]) }
        case .unixDomainSocket: []
        }
    }

    /// The same, but only 4 for an IPv4 address that has arrived on an IPv6 socket.
    var plainBytes: [UInt8] {
        let bytes: [UInt8] = ipBytes
        return bytes.starts(with: Self.mappedPrefix) ? Array(bytes.suffix(4)) : bytes
    }

    private static let mappedPrefix: [UInt8] = Array(repeating: 0, count: 10) + [0xff, 0xff]

    public var isLoopback: Bool { ClientOrigin(self) == .loopback }

    /// Whether both have the same IP address.
    public func isSameHost(as other: SocketAddress) -> Bool { plainBytes == other.plainBytes }

    /// The IP address. An IPv4 address that has arrived on an IPv6 socket is shown as IPv4.
    public var plainHost: String {
        let (host, mapped): (String, String) = (ipAddress ?? "", "::ffff:")
        return host.hasPrefix(mapped) && host.contains(".") ? String(host.dropFirst(mapped.count)) : host
    }
}
