// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Testing
import Vocabulary

@testable import Leadership

@Suite struct PreferredSiteTests {
    private func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

    @Test func aPeerMustHaveBeenHealthyForTheWholeDelay() {
        var home = PreferredSite("east", delay: .seconds(1))
        let (one, two) = (PeerID(1), PeerID(2))
        #expect(home.settled(among: [one], at: at(0)) == [])
        #expect(home.settled(among: [one, two], at: at(900)) == [])
        #expect(home.settled(among: [one, two], at: at(1000)) == [one])
        // A peer that was unhealthy for a moment must wait for the whole delay again.
        #expect(home.settled(among: [two], at: at(1100)) == [])
        #expect(home.settled(among: [one, two], at: at(1900)) == [two])
        #expect(home.settled(among: [one, two], at: at(2900)) == [one, two])
    }

    @Test func leadershipDoesNotOscillateBetweenSites() {
        let home = PreferredSite("east", delay: .seconds(1))
        func history(_ operation: String, who: String, at: Int64) -> History {
            let act = OperatorAct(operation: operation, who: who, from: "", reason: "", at: at)
            var state = GroupState()
            _ = state.apply(
                Entry(index: 1, term: 1, kind: .operation, payload: Record.transfer(to: PeerID(1), act).encoded()))
            return state.history
        }
        #expect(home.mayReturn(after: History(), at: 0))
        let returned = history("home-7", who: OperatorAct.prodha, at: 5000)
        #expect(!home.mayReturn(after: returned, at: 14_999))
        #expect(home.mayReturn(after: returned, at: 15_000))
        // An operator's transfer says nothing about the site.
        #expect(home.mayReturn(after: history("home-7", who: "alice", at: 5000), at: 5001))
    }
}
