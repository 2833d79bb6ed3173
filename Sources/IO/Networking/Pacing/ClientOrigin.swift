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
        let bytes = address?.ipBytes ?? []
        switch address {
        case .v4: self = Self.of(v4: bytes)
        case .v6:
            if bytes.starts(with: Self.mappedPrefix) {
                self = Self.of(v4: Array(bytes[Self.mappedPrefix.count...]))
            } else if bytes.dropLast().allSatisfy({ $0 == 0 }), bytes.last == 1 {
                self = .loopback
            } else {
                self = .network(Array(bytes[..<8]))
            }
        case .unixDomainSocket: self = .unixSocket
        case nil: self = .unknown
        }
    }

    /// The client is on this machine.
    public var isLocal: Bool { self == .unixSocket || self == .loopback }

    private static func of(v4 bytes: [UInt8]) -> ClientOrigin { bytes.first == 127 ? .loopback : .network(bytes) }

    /// An IPv4 address that arrived on an IPv6 socket.
    private static let mappedPrefix: [UInt8] = Array(repeating: 0, count: 10) + [0xff, 0xff]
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
