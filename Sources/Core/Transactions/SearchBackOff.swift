// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides whether the search for a transaction asks nodeos for a block again. A new leader's nodeos is often busy just when the
/// messages that its predecessor has executed come back, and their clients would be told that the result is unknown.
package struct SearchBackOff {
    private static let pause = Duration.milliseconds(100)
    /// The limit is shared by all searches that wait, so that each of them does not spend it on a dead nodeos.
    private static let patience = Duration.seconds(10)

    private var failing = HeldSince()

    package init() {}

    /// - Returns: the time until the next request for that block, or nil if there is to be none.
    package mutating func delay(after reading: BlockReading, at now: Instant) -> Duration? {
        switch reading {
        case .block, .unavailable:
            failing.reset()
            return nil
        case .later, .failed:
            failing.observe(true, at: now)
            return failing.hasHeld(for: Self.patience, at: now) ? nil : Self.pause
        }
    }
}
