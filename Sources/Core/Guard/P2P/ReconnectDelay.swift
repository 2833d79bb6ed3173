// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides when the p2p gate links nodeos again: once it takes blocks from outside, or has accepted connections for a limited
/// time. A value without clock or I/O.
package struct ReconnectDelay {
    private enum Phase: Equatable {
        case over
        case awaitsPort
        case awaitsReadiness(since: Instant)
    }

    private var phase = Phase.over

    package var isOver: Bool { phase == .over }
    package var isPortOpen: Bool { phase != .awaitsPort }

    package init() {}

    /// Call this at the peer's start, and whenever nodeos's port is closed.
    package mutating func begin() { phase = .awaitsPort }

    /// Call this when nodeos has accepted a connection.
    package mutating func portIsOpen(isNodeosReady: Bool, limit: Duration, at now: Instant) {
        if phase == .awaitsPort { phase = .awaitsReadiness(since: now) }
        guard case .awaitsReadiness(let since) = phase else { return }
        if isNodeosReady || now - since >= limit { phase = .over }
    }
}
