// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

// Rule "deferred blocks": while a region is not active, a block from outside that a production test would keep out
// waits in the gate until nodeos is paused again, with all that follows on its link. The peer reports this wait at
// once, and the time for which the heads must stand still begins only after it. If nodeos is not back 5 s after the
// test's beginning, the gate continues to read, and drops the blocks.
//
// No log brings a dropped block again, and it may be the chain's last. Say the former producer's last block, 501,
// arrives at peer 2 during a test. If the gate dropped it, or if the leader took peer 2's head for one at rest, the
// group could start at 500.

extension NodeosGuard {
    /// A nodeos that is not back from its test by then has a fault of its own.
    private static let longestDeferral = Duration.seconds(5)

    /// The gate asks for no verdict on a block from outside until `Action.judgeDeferredBlocks`.
    package var defersIncomingBlocks: Bool { deferralEndsAt != nil && production != .paused }

    /// A gate reads nothing behind a block that waits, so the group does not know how far the chain has got.
    var doesAnyGateDefer: Bool { deferralEndsAt != nil || peers.values.contains(where: \.defersBlocks) }

    /// Call this when a production test begins.
    mutating func beginDeferral(_ facts: Facts) {
        guard !facts.isActive else { return }
        deferralEndsAt = facts.now + Self.longestDeferral
        actions.append(.sendReport(to: nil))
    }

    /// Call this after each event. A test that is given up ends before nodeos is known to be paused.
    mutating func endDeferralIfDue(_ facts: Facts) {
        guard let end = deferralEndsAt else { return }
        guard !isTestingProduction && isKnownPaused || facts.isActive || facts.now >= end else { return }
        deferralEndsAt = nil
        actions += [.judgeDeferredBlocks, .sendReport(to: nil)]
    }
}
