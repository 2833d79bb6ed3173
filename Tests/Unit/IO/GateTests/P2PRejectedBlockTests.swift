// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing

@testable import Gate

@Suite struct P2PRejectedBlockTests {
    private let head = BlockID(number: 40, digest: .zero)
    private let next = BlockID(number: 41, digest: .zero)

    @Test func aNodeosThatClosesOneNodesLinkTwiceAtOneHeadRejectsTheNextBlock() {
        var watch = P2PRejectedBlock()
        for node in ["a", "b", "c"] { watch.noteClosedLink(to: node, afterChildOf: head) }
        #expect(watch.height(whileHeadIs: head) == nil, "it may have been stopped")
        watch.noteClosedLink(to: "b", afterChildOf: head)
        #expect(watch.height(whileHeadIs: head) == 41 && watch.height(whileHeadIs: next) == nil)
        watch.noteClosedLink(to: "b", afterChildOf: next)
        #expect(watch.height(whileHeadIs: next) == nil)
    }
}
