// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Configuration

@Suite struct SiteTests {
    /// Five peers, two in east, two in west and a witness in north.
    private static let three = [
        #""site": "east""#, #""site": "east""#, #""site": "west""#, #""site": "west""#,
        #""site": "north", "witness": true"#,
    ]

    private func load(_ peers: [String] = three, me: Int = 1, _ more: String = "") -> LoadResult {
        let list = peers.enumerated().map { at, keys in
            "{\"id\": \(at + 1), \"address\": \"h\(at + 1):1000\"\(keys.isEmpty ? "" : ", " + keys)}"
        }
        return ConfigurationTests.load(
            """
            {"self": \(me), "region": "home", "leader_election_quorum_size": \(peers.count / 2 + 1), \(more)
             "peers": [\(list.joined(separator: ", "))]}
            """)
    }

    @Test func sitesAndWitnessesAreRead() throws {
        let result = load(Self.three, #""preferred_site": "west", "return_home_after_ms": 5000,"#)
        let configuration = try #require(result.configuration, "\(result.diagnostics)")
        #expect(configuration.peers.map(\.site) == ["east", "east", "west", "west", "north"])
        #expect(configuration.peers.map(\.isWitness) == [false, false, false, false, true])
        #expect(configuration.preferredSite == "west" && configuration.returnHomeAfter == .seconds(5))
        #expect(!result.diagnostics.contains { $0.key?.hasPrefix("peers") ?? false }, "\(result.diagnostics)")
    }

    @Test func aWitnessHasNoNodeos() {
        let nodeos = #""nodeos": {\#(Samples.gates), "http": "http://127.0.0.1:8888"},"#
        #expect(load(me: 5, nodeos).has(.error, "nodeos", "peer 5 is a witness"))
        #expect(load(me: 1, nodeos).configuration != nil)
        let mostlyWitnesses = ["", ""] + Array(repeating: #""witness": true"#, count: 3)
        #expect(!load(mostlyWitnesses).has(.warning, "peers", "fewer peers than a quorum"))
        let few = load(mostlyWitnesses, nodeos)
        #expect(few.has(.warning, "peers", "fewer peers than a quorum"), "\(few.diagnostics)")
        let lonely = load([#""witness": true"#, #""witness": true"#, ""], me: 3)
        #expect(lonely.has(.error, "peers", "none could take over"), "\(lonely.diagnostics)")
    }

    @Test func siteNamesAreValidAndDistinctFromRegionNames() {
        var peers = Self.three
        peers[1] = #""site": "home""#
        #expect(load(peers).has(.error, "peers[1].site", "is a region, too"))
        peers[1] = #""site": "a b""#
        #expect(load(peers).has(.error, "peers[1].site", "not a valid name for a site"))
        peers[1] = ""
        #expect(load(peers).has(.warning, "peers[1].site", "peer 2 has no site"))
    }

    @Test func thePreferredSiteMustHaveAPeerWithANodeos() {
        for site in ["north", "south"] {
            let result = load(Self.three, "\"preferred_site\": \"\(site)\",")
            #expect(result.has(.error, "preferred_site", "no peer with a nodeos stands"), "\(result.diagnostics)")
        }
    }

    @Test func aSiteThatHoldsTheQuorumIsNamed() {
        var peers = Self.three
        peers[2] = #""site": "east""#
        let result = load(peers)
        #expect(result.has(.warning, "peers", "the loss of site east stops the group"), "\(result.diagnostics)")
        #expect(!result.has(.warning, "peers", "the loss of site west"))
    }

    @Test func theFilesOfAGroupAgreeOnSites() {
        var peers = Self.three
        peers[4] = #""site": "north""#
        let found = CrossCheck.findings([load(me: 1), load(peers, me: 2)])
        #expect(
            found.map(\.message) == [
                "peer 5 is in site \"north\", and a witness in site \"north\" in \(load().configuration?.file ?? "")"
            ])
        let home = CrossCheck.findings([load(me: 1), load(me: 2, #""preferred_site": "east","#)])
        #expect(home.map(\.key) == ["preferred_site"])
    }
}
