// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Guard
import NIOConcurrencyHelpers

/// The latest transactions that must never leave this machine. The owner adds one before nodeos gets it, and the gate looks each up
/// that nodeos relays. Used on any thread.
public final class WithheldTransactions: Sendable {
    private struct State {
        var ids: RecentIDs<TransactionID>
        var count: UInt64 = 0
    }

    private let state: NIOLockedValueBox<State>

    public init(limit: Int) { state = NIOLockedValueBox(State(ids: RecentIDs(limit: limit))) }

    /// How many copies the gate has kept back.
    public var count: UInt64 { state.withLockedValue { $0.count } }

    public func insert(_ id: TransactionID) { state.withLockedValue { _ = $0.ids.insert(id) } }

    /// Whether the gate must keep this copy back.
    func withhold(_ id: TransactionID) -> Bool {
        state.withLockedValue { state in
            guard state.ids.contains(id) else { return false }
            state.count += 1
            return true
        }
    }
}
