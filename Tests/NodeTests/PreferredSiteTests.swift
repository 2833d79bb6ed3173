// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Foundation
import ProducerHA
import Raft
import Testing

@testable import Node

@Suite struct PreferredSiteTests {
    private func plan(for peer: Int) -> PreferredSite? {
        let text = """
            {"self": \(peer), "leader_election_quorum_size": 3, "preferred_site": "east", "return_home_after_ms": 1000,
             "peers": [{"id": 1, "address": "a:1", "site": "east"}, {"id": 2, "address": "b:1", "site": "east"},
                       {"id": 3, "address": "c:1", "site": "west"}, {"id": 4, "address": "d:1", "site": "west"},
                       {"id": 5, "address": "e:1", "site": "east", "witness": true}]}
            """
        return ConfigurationLoader.load(bytes: Array(text.utf8), file: "x.json", environment: [:]).configuration
            .flatMap(PreferredSite.init)
    }

    private func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

    @Test func onlyPeersOfOtherSitesSendLeadershipHome() {
        #expect(plan(for: 1) == nil && plan(for: 5) == nil)
        let members = (1...3).map { id in
            var peer = Peer()
            (peer.id, peer.site, peer.isWitness) = (id, id == 2 ? "west" : "east", id == 3)
            return peer
        }
        #expect(plan(for: 3)?.peers(among: members) == [PeerID(1)], "a witness cannot have it")
    }

    @Test func aPeerMustHaveBeenWellForTheWholeDelay() throws {
        var home = try #require(plan(for: 3))
        let (one, two) = (PeerID(1), PeerID(2))
        #expect(home.settled(among: [one], at: at(0)) == [])
        #expect(home.settled(among: [one, two], at: at(900)) == [])
        #expect(home.settled(among: [one, two], at: at(1000)) == [one])
        // Not well for a moment: it begins anew.
        #expect(home.settled(among: [two], at: at(1100)) == [])
        #expect(home.settled(among: [one, two], at: at(1900)) == [two])
        #expect(home.settled(among: [one, two], at: at(2900)) == [one, two])
    }

    @Test func leadershipDoesNotGoToAndFro() throws {
        let home = try #require(plan(for: 3))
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
        // What an operator did says nothing about the site.
        #expect(home.mayReturn(after: history("home-7", who: "alice", at: 5000), at: 5001))
    }
}
