// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Operations

@Suite struct MemberOutlookTests {
    private func group(of count: Int) -> MemberOutlook {
        MemberOutlook(members: (1...count).map { .init(id: $0) }, quorum: count / 2 + 1, regionNames: ["east"])
    }

    private func risks(_ group: MemberOutlook, removing id: Int) -> [String] {
        group.risks(of: group.changing { $0.removeAll { $0.id == id } })
    }

    @Test func aRemovalIsRiskyIfItLeavesNoPeerToSpare() {
        var five = group(of: 5)
        #expect(risks(five, removing: 2) == [])
        five.members[4].isUp = false
        #expect(risks(five, removing: 2) == ["the group would no longer survive the loss of peer 1 (peer 5 is down)"])
        #expect(risks(five, removing: 5) == [])
    }

    @Test func aRemovalIsRiskyIfTheRestLacksALink() {
        var four = group(of: 4)
        four.missingLinks = [[3, 4]]
        #expect(risks(four, removing: 2).first?.hasSuffix("peer 1 (peers 3 and 4 have no link)") == true)
    }

    @Test func aQuorumMustKeepItsNodeos() {
        let five = group(of: 5).changing { ($0[0].isWitness, $0[1].isWitness) = (true, true) }
        #expect(group(of: 5).risks(of: five) == [])
        #expect(
            five.risks(of: five.changing { $0[2].isWitness = true }).first?.hasPrefix("fewer peers than a quorum")
                == true)
    }

    @Test func aGroupThatIsFragileAlreadyMayChange() {
        var four = group(of: 4)
        four.members[3].isUp = false
        #expect(risks(four, removing: 1) == [])
    }

    @Test func membersThatWouldMakeTheFilesInvalidAreRisky() {
        var three = group(of: 3)
        (three.members[0].site, three.preferredSite, three.members[2].isWitness) = ("oslo", "oslo", true)
        let changes: [(String, (inout [MemberOutlook.Member]) -> Void)] = [
            ("fewer than two", { $0[1].isWitness = true }), ("name of a region", { $0[1].site = "east" }),
            ("preferred site", { $0[0].site = nil }), ("share the API", { ($0[0].api, $0[1].api) = ("a:1", "a:1") }),
        ]
        for (text, change) in changes { #expect(three.risks(of: three.changing(change)).first?.contains(text) == true) }
        #expect(three.risks(of: three.changing { $0[1].site = "rome" }) == [])
    }
}
