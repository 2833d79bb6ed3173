// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState

/// Decides when a member without a link is asked whether it has gone on alone. A peer without nodeos asks, too, so this
/// is no part of `NodeosGuard`.
package struct AbsentMembers {
    private static let askingInterval = Duration.seconds(2)

    private var unlinkedSince: [PeerID: HeldSince] = [:]
    private var askedAtReturn: ReturnCheck.Return?

    package init() {}

    /// Call this after each step of the replica.
    package mutating func toAsk(after check: ReturnCheck) -> [PeerID] {
        defer { askedAtReturn = check.latest }
        return check.latest == askedAtReturn ? [] : check.unasked.sorted()
    }

    /// Call this once a second.
    package mutating func toAsk(among unlinked: [PeerID], by own: PeerID, at now: Instant) -> [PeerID] {
        let due = unlinked.filter { unlinkedSince[$0]?.hasHeld(for: Self.askingInterval, at: now) == true }
        unlinkedSince = unlinkedSince.filter { unlinked.contains($0.key) && !due.contains($0.key) }
        for peer in unlinked { unlinkedSince[peer, default: HeldSince()].observe(true, at: now) }
        // Lower ids are dialled all the time.
        return due.filter { $0 > own }
    }
}
