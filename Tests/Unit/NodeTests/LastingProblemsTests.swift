// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ProducerHA
import Raft
import Testing

@testable import Node

@Suite struct LastingProblemsTests {
    private func members(_ ids: [Int], quorum: Int, joining: Int? = nil) -> GroupMembers {
        GroupMembers(ids.map { .init(id: PeerID($0), isLearner: $0 == joining) }, quorum: quorum)
    }

    @Test func aFileIsOutdatedIfItsPeersOrItsQuorumDifferFromTheLog() {
        let three = LastingProblems(membersInFile: members([3, 1, 2], quorum: 2))
        #expect(three.outdatedFile(beside: nil) == nil)
        #expect(three.outdatedFile(beside: members([1, 2, 3], quorum: 2)) == nil)
        #expect(three.outdatedFile(beside: members([2, 3, 4], quorum: 2)) == "peers 1, 2 and 3, now 2, 3 and 4")
        #expect(three.outdatedFile(beside: members([1, 2, 3], quorum: 3)) == "quorum 2, now 3")
        let four = LastingProblems(membersInFile: members([1, 2, 3, 4], quorum: 3))
        #expect(four.outdatedFile(beside: members([1, 2, 3, 4], quorum: 2, joining: 4)) == nil)
    }

    @Test func theWarningsAreRepeatedEachMinuteUntilTheirCauseIsGone() {
        let five = members([1, 2, 3, 4, 5], quorum: 3)
        var problems = LastingProblems(membersInFile: members([1, 2, 3], quorum: 2))
        var lines: [String] = []
        for second in 0..<300 {
            if second == 150 { problems.membersInFile = five }
            let now = Instant(nanoseconds: Int64(second) * 1_000_000_000)
            lines += problems.warnings(members: five, isBacklogged: (200..<270).contains(second), at: now)
                .map { "\(second) \($0.contains("second group") ? "file" : "disk")" }
        }
        #expect(lines == ["0 file", "60 file", "120 file", "200 disk", "260 disk"])
    }
}
