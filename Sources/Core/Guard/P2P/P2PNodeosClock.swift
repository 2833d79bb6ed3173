// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// By how many milliseconds nodeos's clock is ahead of this machine's, according to its time messages.
///
/// A message that has waited behind a slow link makes the clock seem behind, never ahead. So the largest recent sample counts.
package struct P2PNodeosClock {
    /// nodeos sends its time over each link every 10 s, so each period has a sample from the fastest link.
    static let period = Duration.seconds(15)
    static let memory = Duration.seconds(60)

    private var samples = RecentMaximum<Int64>(over: period)

    package init() {}

    package mutating func saw(ahead: Int64, at now: Instant) { samples.note(ahead, at: now) }

    package func ahead(at now: Instant) -> Int64? {
        samples.lastNotedAt.flatMap { now - $0 < Self.memory ? samples.value(at: $0) : nil }
    }
}
