// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Where a client is, which decides its share of connections and of work.
public enum ClientOrigin: Hashable, Sendable {
    /// May be many clients: everyone who may open the socket's file.
    case unixSocket
    case loopback
    /// An IPv4 address, or the first 64 bits of an IPv6 address, because one client usually has such a network for
    /// itself.
    case network([UInt8])
    case unknown

    public init(_ address: SocketAddress?) {
        let bytes = address?.plainBytes ?? []
        switch address {
        case .v4, .v6:
            let isLoopback: Bool = bytes.count == 4 ? bytes[0] == 127 : bytes.drop { $0 == 0 } == [1]
            self = isLoopback ? .loopback : .network(Array(bytes.prefix(8)))
        case .unixDomainSocket: self = .unixSocket
        case nil: self = .unknown
        }
    }

    /// The client is on this machine.
    public var isLocal: Bool { self == .unixSocket || self == .loopback }
}

extension [ClientOrigin] {
    /// Which of these connections, the oldest first, is closed to make room: the oldest one of the origin that has the
    /// most. So a flood displaces only its own connections.
    public var indexToDisplace: Int? {
        let counts = Dictionary(map { ($0, 1) }, uniquingKeysWith: +)
        let most = counts.values.max()
        return firstIndex { counts[$0] == most }
    }
}
