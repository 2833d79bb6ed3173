// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore

/// Where a client is, which decides how many connections it may have.
public enum ClientOrigin: Hashable, Sendable {
    /// May be many clients: everyone who may open the socket's file.
    case unixSocket
    case loopback
    /// An IPv4 address, or the first 64 bits of an IPv6 address, because one client usually has such a network for
    /// itself.
    case network([UInt8])
    case unknown

    public init(_ address: SocketAddress?) {
        switch address {
        case .v4(let address): self = Self.of(v4: withUnsafeBytes(of: address.address.sin_addr) { Array($0) })
        case .v6(let address):
            let bytes = withUnsafeBytes(of: address.address.sin6_addr) { Array($0) }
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

/// Counts a server's connections by origin, to enforce its connection limits.
struct ClientCounts {
    private(set) var all = 0
    private var byNetwork: [ClientOrigin: Int] = [:]

    /// Why another connection is not served; nil if it is.
    func refusal(of origin: ClientOrigin, _ limits: HTTPLimits) -> HTTPRefusal? {
        guard !origin.isLocal else {
            let reserve = limits.reservedForThisMachine
            let limit = limits.maxConnections + (origin == .unixSocket ? reserve : reserve / 2)
            return all < limit ? nil : .tooManyConnections(limit: limit)
        }
        guard all < limits.maxConnections else { return .tooManyConnections(limit: limits.maxConnections) }
        let share = max(1, Int(Double(limits.maxConnections) * limits.maxShareOfOneAddress))
        return byNetwork[origin, default: 0] < share ? nil : .tooManyOfOneAddress(limit: share)
    }

    mutating func enter(_ origin: ClientOrigin) {
        all += 1
        if !origin.isLocal { byNetwork[origin, default: 0] += 1 }
    }

    mutating func leave(_ origin: ClientOrigin) {
        all -= 1
        guard !origin.isLocal, let left = byNetwork[origin].map({ $0 - 1 }) else { return }
        byNetwork[origin] = left == 0 ? nil : left
    }
}

/// Limits how often something happens in one second.
struct Rate {
    private var second = NIODeadline.uptimeNanoseconds(0)
    private var count = 0

    /// Counts an occurrence, and returns whether it is within the limit of the current second.
    mutating func admits(_ limit: Int, at now: NIODeadline) -> Bool {
        if now - second >= .seconds(1) { (second, count) = (now, 0) }
        count += 1
        return count <= limit
    }
}
