// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Checks
@testable import StatusFixtures

/// Peer 2 leads.
@Suite struct FailingLeaderTests {
    private func findings(_ group: Group) -> [Finding] {
        CheckInput(group.peers[1], others: [group.peers[0], group.peers[2]], now: PeerFixture.inDays(0)).findings
    }

    @Test func theReasonForStayingIsShownBesideTheFault() throws {
        var group = Group()
        group.peers[1].nodeos = .init(http: "http://127.0.0.1:8888", reachable: false, condition: .unreachable)
        group.peers[1].evidence.stay = .init(reason: "backs_off", text: "keeps the lead", remedy: "prodha transfer 3")
        let complaints = findings(group).complaints
        #expect(complaints.first?.check.name == "nodeos_answers")
        let stay = try #require(complaints.first { $0.check.name == "hand_over" })
        #expect(stay.sentence == "peer 2 keeps the lead" && stay.remedy == "prodha transfer 3")
    }

    @Test(arguments: [StatusDocument.Stay.Reason.noSuccessor, .noneIsBetter])
    func theLackOfASuccessorIsAnEffectOfTheOthersFaults(_ reason: StatusDocument.Stay.Reason) {
        var group = Group()
        for index in 0..<3 {
            group.peers[index].nodeos = .init(http: "http://127.0.0.1:8888", reachable: false, condition: .unreachable)
        }
        group.peers[1].evidence.stay = .init(reason: reason, text: "keeps the lead", remedy: "repair them")
        #expect(Set(findings(group).complaints.map(\.check.name)) == ["nodeos_answers"])
        #expect(findings(group).contains { $0.check.name == "hand_over" })
    }

    @Test(arguments: [false, true]) func theOnlyWorkingNodeosIsNotToBeRestored(hasOther: Bool) throws {
        var group = Group()
        group.peers[0].nodeos?.condition = .diverged
        group.peers[0].evidence.chain?.steady = false
        for index in hasOther ? [1] : [1, 2] {
            group.peers[index].nodeos = .init(http: "http://127.0.0.1:8888", reachable: false, condition: .unreachable)
        }
        let remedy = try #require(findings(group).first { $0.check.name == "nodeos_branch" }).remedy
        #expect(remedy.contains("prodha reinit") == hasOther && remedy.contains("keep its data") != hasOther)
    }
}
