// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import Networking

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

/// Counts the TLS handshakes of the current second.
struct HandshakeRate {
    private var second = NIODeadline.uptimeNanoseconds(0)
    private var count = 0
    private var byOrigin: [ClientOrigin: Int] = [:]

    /// Whether another handshake is within the limits. If so, it is counted.
    mutating func admits(_ origin: ClientOrigin, _ limits: HTTPLimits, at now: NIODeadline) -> Bool {
        if now - second >= .seconds(1) { (second, count, byOrigin) = (now, 0, [:]) }
        let isModest = byOrigin[origin, default: 0] < limits.modestHandshakesPerSecond
        guard count < limits.maxHandshakesPerSecond * (isModest ? 10 : 1) else { return false }
        count += 1
        byOrigin[origin, default: 0] += 1
        return true
    }
}
