// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Spreads work over time: each piece has a cost, for which the next one waits.
package struct Pace: Sendable {
    /// When the next piece may begin; nil before the first one.
    package private(set) var next: Instant?
    private let burst: Duration

    /// - Parameter burst: unused time that may be caught up on.
    package init(burst: Duration) { self.burst = burst }

    package func allows(at now: Instant) -> Bool { now >= next ?? now }

    package mutating func charge(_ cost: Duration, at now: Instant) {
        let earliest = now + (.zero - burst)
        next = max(next ?? earliest, earliest) + cost
    }

    package mutating func pause(until end: Instant) { next = end }
}
