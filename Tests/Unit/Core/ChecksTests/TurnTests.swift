// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing

@testable import Checks
@testable import Operations
@testable import StatusFixtures

@Suite struct TurnTests {
    private func findings(_ turns: [StatusDocument.Turn], isAmongOthers: Bool = true) -> [String] {
        Group { group in
            group.everywhere { ($0.evidence.chain!.turns, $0.evidence.chain!.amongOthers) = (turns, isAmongOthers) }
        }.findings.map(\.check.name).filter { ["last_turn", "short_turns"].contains($0) }
    }

    @Test func repeatedShortTurnsAreAFindingUntilOneIsWhole() {
        for turns in [
            PeerFixture.turns(kept: 12, 8, 8), PeerFixture.turns(kept: 3, 12, 3), PeerFixture.turns(kept: 11, 11, 11),
        ] {
            #expect(findings(turns) == ["short_turns"])
        }
        for turns in [
            PeerFixture.turns(kept: 12, 12, 3), PeerFixture.turns(kept: 12, 11, 11), PeerFixture.turns(kept: 8, 8, 12),
        ] {
            #expect(findings(turns).isEmpty)
        }
        #expect(findings(PeerFixture.turns(kept: 8, 8, 0)) == ["last_turn"])
    }

    @Test func turnsFromBeforeAnActivationAreNoFinding() {
        var (empty, short) = (PeerFixture.turns(kept: 12, 12, 0), PeerFixture.turns(kept: 8, 8, 8))
        (empty[2].outOfService, short[1].outOfService) = (true, true)
        #expect(findings(empty).isEmpty && findings(short).isEmpty)
    }

    @Test func anOutageThatEndsWithinATurnIsNoRepetition() {
        #expect(findings(PeerFixture.turns(kept: 0, 0, 10)).isEmpty)
        #expect(findings(PeerFixture.turns(kept: 0, 10, 10)) == ["short_turns"])
    }

    @Test func lostTurnsAreShownWhileNoNodeosAnswers() {
        var group = Group { $0.everywhere { $0.nodeos?.reachable = false } }
        group.chain.turns = PeerFixture.turns(kept: 12, 0)
        #expect(group.view.chainSummary == "chain: last turns: 12 and 12 blocks made, 12 and 0 kept")
    }

    @Test func oneOutageOfASoleProducerIsNoRepetition() {
        #expect(findings(PeerFixture.turns(kept: 5, 0, 7), isAmongOthers: false).isEmpty)
        #expect(findings(PeerFixture.turns(kept: 8, 8, 8), isAmongOthers: false) == ["short_turns"])
    }

    @Test func aLostTurnIsNotHiddenByAPeerThatKnowsMoreOlderOnes() {
        var group = Group {
            $0.everywhere { $0.evidence.chain?.turns = PeerFixture.turns(kept: 12, 12, 12, roundsAgo: 1) }
        }
        #expect(group.view.chainSummary?.contains("turns until 4 min ago: 12, 12 and 12") == true)
        group.chain.turns = PeerFixture.turns(kept: 0)
        #expect(group.view.chainSummary?.contains("last turns: 12, 12 and 12 blocks made, 12, 12 and 0 kept") == true)
    }

    @Test func aPeerThatIsCutOffSpeaksOnlyIfNobodyHasAQuorum() {
        var group = Group()
        group.chain.turns = [.init(at: PeerFixture.inDays(0), slots: 12, made: 0, kept: nil)]
        group.peers[0].evidence.inQuorum = false
        #expect(group.peers.lastTurns.map(\.made) == [12, 12])
        group.everywhere { $0.evidence.inQuorum = false }
        #expect(group.peers.lastTurns.map(\.made) == [12, 12, 0])
    }
}
