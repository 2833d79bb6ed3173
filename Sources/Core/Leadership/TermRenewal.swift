// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

/// A peer that came without data votes from the next term on. Decides when an active region's leader begins that term.
public struct TermRenewal: Sendable {
    /// A peer that starts links with the others within this time.
    private static let linkingTime = Duration.seconds(2)

    private var awaited = HeldSince()

    public init() {}

    /// Call this once a second.
    public mutating func isDue(_ replica: Replica, _ facts: HandOverPolicy.Facts, at now: Instant) -> Bool {
        awaited.observe(replica.voterAwaitsNextTerm, at: now)
        guard awaited.hasHeld(for: Self.linkingTime, at: now) else { return false }
        guard replica.raft.transfer == nil, !facts.isHandingOver, !facts.isInTurn else { return false }
        awaited.reset()
        return true
    }
}
