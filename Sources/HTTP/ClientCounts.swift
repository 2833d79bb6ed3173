// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import NIOCore
import Pacing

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
