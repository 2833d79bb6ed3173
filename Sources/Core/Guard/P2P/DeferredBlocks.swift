// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

// While a region is not active, no log brings a block again that the gate has dropped, and it may be the chain's last. So a
// production test must not make the gate drop one.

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
