// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Testing

@testable import PeerDaemon

@Suite struct OutdatedFileTests {
    private func members(_ ids: [Int], quorum: Int, joining: Int? = nil) -> GroupMembers {
        GroupMembers(ids.map { .init(id: PeerID($0), isLearner: $0 == joining) }, quorum: quorum)
    }

    @Test func aFileIsOutdatedIfItsPeersOrItsQuorumDifferFromTheLog() {
        let three = members([3, 1, 2], quorum: 2)
        #expect(three.outdatedFile(beside: nil) == nil)
        #expect(three.outdatedFile(beside: members([1, 2, 3], quorum: 2)) == nil)
        #expect(three.outdatedFile(beside: members([2, 3, 4], quorum: 2)) == "peers 1, 2 and 3, now 2, 3 and 4")
        #expect(three.outdatedFile(beside: members([1, 2, 3], quorum: 3)) == "quorum 2, now 3")
        let four = members([1, 2, 3, 4], quorum: 3)
        #expect(four.outdatedFile(beside: members([1, 2, 3, 4], quorum: 2, joining: 4)) == nil)
    }
}
