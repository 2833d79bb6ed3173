// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import Testing
import Vocabulary

@testable import PeerDaemon

@Suite struct OutageProbeTests {
    private let refused: NodeosOutage = NodeosOutage(.dirty, automaticRestore: .noSnapshot)

    @Test func aCommandAtWorkComesFirstAndOnlyWhileItRuns() {
        var work: MachineWork = .init(
            id: "1", kind: .restore, origin: .local, parts: [], who: "", beganAt: UTCInstant(unixMilliseconds: 0))
        work.progress = "copying"
        let during: NodeosOutage? = OutageProbe.outage(work: work, watched: refused, database: .dirty)
        #expect(during == NodeosOutage(.restoring, progress: "copying"))
        work.state = .interrupted
        #expect(OutageProbe.outage(work: work, watched: refused, database: .dirty) == refused)
    }

    @Test func thePeersOwnReadingReplacesAnOutdatedOne() {
        #expect(OutageProbe.outage(work: nil, watched: refused, database: .inUse) == NodeosOutage(.running))
        #expect(OutageProbe.outage(work: nil, watched: nil, database: .clean) == NodeosOutage(.stopped))
    }

    @Test func onlyRootCanTellThatAStateIsMissingOrUnusable() {
        #expect(OutageProbe.outage(work: nil, watched: nil, database: .missing) == nil)
        #expect(OutageProbe.outage(work: nil, watched: refused, database: .missing) == refused)
        #expect(OutageProbe.outage(work: nil, watched: .init(.unusable), database: .clean) == NodeosOutage(.unusable))
    }
}
