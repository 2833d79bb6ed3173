// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import Gate

@Suite struct P2PForkedNodesTests {
    @Test func nodesThatDialInCannotDisplaceAListedOneAndAreForgotten() {
        var (nodes, start) = (P2PForkedNodes(), Instant(nanoseconds: 0))
        for host in 0..<1000 { nodes.insert("10.0.\(host)", isListed: false, at: start) }
        nodes.insert("api:9876", isListed: true, at: start)
        #expect(
            nodes.names(at: start, besides: []).count == 9 && nodes.names(at: start, besides: []).last == "api:9876")
        #expect(!nodes.names(at: start, besides: ["api:9876"]).contains("api:9876"))
        #expect(nodes.names(at: start + .seconds(30), besides: []).count == 8)
        start = start + P2PForkedNodes.memory
        #expect(nodes.names(at: start, besides: []).isEmpty)
    }
}
