// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Transactions

@Suite struct TransactionRouteTests {
    private static let (before, arrival, after) = (
        Instant(nanoseconds: 1), Instant(nanoseconds: 2), Instant(nanoseconds: 3)
    )

    /// In a standby that was last activated at epoch 5.
    private func route(_ neighbours: TransactionRoute.Neighbour..., isSwitching: Bool = false, hops: Int = 0)
        -> TransactionRoute
    {
        var facts = TransactionRoute.Facts()
        (facts.isServing, facts.activation, facts.isSwitching, facts.neighbours) = (false, 5, isSwitching, neighbours)
        return TransactionRoute(facts, arrival: Self.arrival, hops: hops)
    }

    private func isRefused(_ route: TransactionRoute) -> Bool { if case .nowhere = route { true } else { false } }

    @Test func aStandbyPassesATransactionToTheRegionThatWasActivatedLast() {
        let (west, north) = (
            TransactionRoute.Neighbour("west", activation: 7, at: Self.before),
            TransactionRoute.Neighbour("north", activation: 9, at: Self.before)
        )
        #expect(route(west, north) == .region("north"))
        #expect(isRefused(route(west, hops: TransactionRoute.mostHops)))
    }

    @Test func aSupersededRegionGetsNoTransactionAlthoughItIsStillActive() {
        #expect(isRefused(route(.init("west", activation: 4, at: Self.after))))
    }

    @Test func aTransactionWaitsOnlyForASwitchOrForANewerReport() {
        #expect(route(.init("west", activation: nil, at: Self.before)) == .wait)
        #expect(route(.init("west", activation: 7, at: Self.after, isAnswering: false)) == .wait)
        #expect(route(.init("west", activation: nil, at: Self.after), isSwitching: true) == .wait)
        #expect(isRefused(route(.init("west", activation: nil, at: Self.after))) && isRefused(route()))
    }

    /// The transaction arrives during a switch, the next poll still finds west standby, and then the switch ends.
    @Test func aReportFromBeforeTheEndOfASwitchRefusesNoTransaction() {
        var facts = TransactionRoute.Facts()
        (facts.isServing, facts.switchEndedAt) = (false, Self.after)
        facts.neighbours = [.init("west", activation: nil, at: Self.arrival)]
        #expect(TransactionRoute(facts, arrival: Self.before, hops: 0) == .wait)
    }
}
