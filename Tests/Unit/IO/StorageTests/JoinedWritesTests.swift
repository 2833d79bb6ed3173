// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import SimulatedDisk
import Testing

@testable import Storage

@Suite struct JoinedWritesTests {
    @Test func aLargeBlockTakesFewWritesAndIsDurable() throws {
        let disk = SimulatedDisk(seed: 1)
        var (store, model) = (Optional(try disk.open()), Model())
        // The first commit also writes the log's header.
        for index in 1...2 as ClosedRange<LogIndex> {
            let write = StoreWrite.persist(Persist(index, state(term: 1), entries(index...index, bytes: 256 << 10)))
            let before = disk.counters.writes
            try store?.write([write])
            model.apply(write)
            #expect(disk.counters.writes - before <= 6)
        }
        disk.crash(.nothing) { store = nil }
        #expect(try Model(disk.open()) == model)
    }
}
