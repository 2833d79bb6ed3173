// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Leadership
import Raft
import Testing

@testable import PeerDaemon

@Suite struct PreferredSiteSettingsTests {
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

    @Test func onlyPeersOfOtherSitesHandOverToThePreferredSite() {
        #expect(plan(for: 1) == nil && plan(for: 5) == nil)
        let members = (1...3).map { id in
            var peer = Peer()
            (peer.id, peer.site, peer.isWitness) = (id, id == 2 ? "west" : "east", id == 3)
            return peer
        }
        #expect(plan(for: 3)?.peers(among: members) == [PeerID(1)], "a witness cannot have it")
    }
}
