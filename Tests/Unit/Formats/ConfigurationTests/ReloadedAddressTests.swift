// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Testing

@Suite struct ReloadedAddressTests {
    private let text = """
        region: east
        self: 1
        leader_election_quorum_size: 2
        peers: [{id: 1, address: "one:8988"}, {id: 2, address: "two:8988"}, {id: 3, address: "three:8988"}]
        regions: [{name: west, peers: [{id: 1, api: "https://four:9988"}]}]
        nodeos: {http: "http://127.0.0.1:8888", p2p: {node: "127.0.0.1:9877", peers: ["two:9876", "four:9876"]}}
        """

    private func configuration(_ text: String) throws -> Configuration {
        let result = ConfigurationLoader.load(
            bytes: Array(text.utf8), file: "group.yaml", environment: [:], purpose: .tool)
        return try #require(result.configuration, "\(result.diagnostics)")
    }

    @Test(arguments: ["one", "two", "four"]) func aReloadAppliesAllOfAChangedHost(host: String) throws {
        let moved = try configuration(text.replacing(host, with: "moved"))
        #expect(try configuration(text).reloaded(from: moved) == moved)
    }

    @Test func aReloadChangesNoMember() throws {
        let running = try configuration(text)
        let edited = text.replacing(#"3, address: "three"#, with: #"4, address: "new"#).replacing("west", with: "north")
        #expect(try running.reloaded(from: configuration(edited)) == running)
    }
}
