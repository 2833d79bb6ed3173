// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Checks

@Suite struct ChainHeightTests {
    @Test(arguments: [true, false]) func theLeadersNewestBlockCountsOnlyAmongOtherProducers(isSole: Bool) throws {
        var group = Group()
        let committed = try #require(group.peers[1].production.head?.blockNum)
        for index in group.peers.indices {
            group.peers[index].nodeos?.scheduled = isSole ? nil : true
            group.peers[index].nodeos?.head?.blockNum = committed + (index == 1 ? 1 : 0)
        }
        let expected = committed + (isSole ? 0 : 1)
        #expect(group.peers[1].chainHeight() == expected && group.view.chainHeight() == expected)
        #expect(group.view.chainHeight(besides: group.peers[1]) == committed)
    }
}
