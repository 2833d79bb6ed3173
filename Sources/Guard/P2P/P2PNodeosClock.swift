// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// By how many milliseconds nodeos's clock is ahead of this machine's, according to its time messages.
///
/// A message that has waited behind a slow link makes the clock seem behind, never ahead. So the largest recent sample counts.
package struct P2PNodeosClock {
    /// nodeos sends its time over each link every 10 s, so each period has a sample from the fastest link.
    static let period = Duration.seconds(15)
    static let memory = Duration.seconds(60)

    private var current: (largest: Int64, since: Instant)?
    private var largestBefore: Int64?

    package init() {}

    package mutating func saw(ahead: Int64, at now: Instant) {
        if let (largest, since) = current, now - since < Self.period {
            current = (max(largest, ahead), since)
        } else {
            largestBefore = current.flatMap { now - $0.since < Self.period * 2 ? $0.largest : nil }
            current = (ahead, now)
        }
    }

    package func ahead(at now: Instant) -> Int64? {
        guard let current, now - current.since < Self.memory else { return nil }
        return max(current.largest, largestBefore ?? .min)
    }
}
