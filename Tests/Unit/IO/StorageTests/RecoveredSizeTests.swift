// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import ReplicatedState
@testable import Storage

/// The limit of `LogRetention` must also count what the log had before a restart.
@Suite struct RecoveredSizeTests {
    @Test func aStartCountsTheEntriesBelowAndAboveTheSnapshot() throws {
        let (place, log): (Place, [Entry]) = (try Place(), entries(1...6, bytes: 300_000))
        var applied: GroupState = GroupState()
        for entry in log.prefix(3) { _ = applied.apply(entry) }
        try place.open().write([
            .persist(Persist(state(term: 1, commit: 5), log)),
            .keep(applied.snapshot(), dropThrough: 1, droppedTerm: 1),
        ])
        let (shape, group): (GroupShape, GroupID) = (.three, try #require(GroupID(bytes: Array(1...16))))
        let recovery: Recovery = try Recovery(
            from: try place.open(), settings: Settings(id: shape.id, peers: shape.peers, quorum: shape.quorum),
            options: .init(newGroupID: group, members: .init([], quorum: 0)), randomSeed: 1, at: Instant(nanoseconds: 0)
        )
        #expect(recovery.replica.retention.sizes.bytes(through: .max) == 4 * 300_000)
    }
}
