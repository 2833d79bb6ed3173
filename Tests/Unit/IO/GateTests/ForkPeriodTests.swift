// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import Gate

@Suite struct ForkPeriodTests {
    private func at(_ seconds: Int) -> Instant { Instant(nanoseconds: 0) + .seconds(seconds) }

    @Test func aListedNodesPeriodLastsWhileItsLinksEndWithAFork() {
        var nodes = P2PForkedNodes()
        for second in [10, 15] { nodes.insert("w1:9876", isListed: true, at: at(second)) }
        nodes.insert("anybody", isListed: false, at: at(15))
        #expect(nodes.periods(at: at(20)) == ["w1:9876": at(10)...at(15)] && nodes.periods(at: at(50)).isEmpty)
        nodes.insert("w1:9876", isListed: true, at: at(50))
        #expect(nodes.periods(at: at(50)) == ["w1:9876": at(50)...at(50)])
    }
}
