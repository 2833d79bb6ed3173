// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Testing
import Vocabulary

@testable import Configuration

/// How a file and the group's shared configuration make the settings of a peer.
@Suite struct SharedSettingsTests {
    private static let act = OperatorAct(operation: "op", who: "", from: "", reason: "", at: 1)

    private func file(_ lines: String = "", isTaurus: Bool = false) throws -> Configuration {
        let text = """
            \(isTaurus ? "" : "region: east")
            self: 1
            leader_election_quorum_size: 2
            peers: [{id: 1, address: "bp1:8988"}, {id: 2, address: "bp2:8988"}, {id: 3, address: "bp3:8988"}]
            \(lines)
            """
        let result = ConfigurationLoader.load(
            bytes: Array(text.utf8), file: "group.yaml", environment: [:], purpose: .tool)
        return try #require(result.configuration, "\(result.diagnostics)")
    }

    private func shared(_ items: SharedConfiguration.Item...) -> SharedConfiguration {
        SharedConfiguration(SharedConfiguration().entries(for: items, Self.act))
    }

    private func peer(_ region: String, _ id: Int, at host: String?, former: String? = nil) -> SharedConfiguration.Item
    {
        let place = host.map { host in
            SharedConfiguration.Place(
                address: HostPort(host: host, port: 8988),
                api: ServiceURL(scheme: .https, endpoint: HostPort(host: host, port: 9988)),
                former: former.map { [HostPort(host: $0, port: 8988), HostPort(host: $0, port: 9988)] } ?? [])
        }
        return .peer(.init(region: region, id: id), place, certificateName: "\(region)-\(id)")
    }

    // MARK: - Settings

    @Test func theGroupsValueChangesTheDefaultsThatDependOnIt() throws {
        let settings = try file().applying(["heart_beat_interval_ms": "400"])
        #expect(settings.leadershipExpiry == .milliseconds(1200) && settings.electionLower == .milliseconds(2000))
    }

    @Test func aKeyInTheFileWinsAndEachValueNamesItsSource() throws {
        let (file, group) = (try file("return_gate_ms: 5000"), ["return_gate_ms": "7000", "logging_level": "4"])
        #expect(try file.applying(group).returnGate == .seconds(5))
        let shown = Dictionary(file.describe(group, running: file).map { ($0.key, $0) }) { $1 }
        #expect(shown["return_gate_ms"].map { [$0.value, $0.groupValue] } == [.integer(5000), .integer(7000)])
        #expect(
            ["return_gate_ms", "logging_level", "snapshot_distance"].map { shown[$0]?.source } == [
                .file, .group, .builtIn,
            ])
        #expect(shown.filter(\.value.needsRestart).map(\.key) == ["logging_level"] && shown["amqp.queue_size"] == nil)
    }

    @Test func aKeyOfASectionThatTheFileLacksIsLeftOut() throws {
        #expect(try file().applying(["amqp.queue_size": "10", "a_later_key": "1"]) == file())
    }

    @Test(arguments: [false, true]) func valuesThatDoNotFitTheFileAreAnErrorAlsoInATaurusFile(isTaurus: Bool) throws {
        let file = try file("heart_beat_interval_ms: 200", isTaurus: isTaurus)
        let findings = file.findings(changing: [:], to: ["leadership_expiry_ms": "100"])
        #expect(file.isTaurusFile == isTaurus && findings.map(\.severity) == [.error])
        #expect(file.findings(changing: [:], to: ["leadership_expiry_ms": "900"]).isEmpty)
    }

    @Test(arguments: [
        ("leadership_expiry_ms", JSONValue.integer(0)), ("leadership_expiry_ms", .string("soon")),
        ("amqp.ack_mode", .string("never")), ("nodeos.p2p.peers", .array([.string("relay")])), ("logging_level", .null),
        ("data_dir", .string("/tmp")), ("leadership_expiry", .integer(900)), ("amqp.address", .string("amqp://a:b@c")),
    ])
    func aValueThatNoPeerCouldTakeIsRefused(key: String, value: JSONValue) {
        #expect(SharedSettings.problem(of: key, value) != nil)
    }

    @Test func valuesAreReadAsOperatorsTypeThem() throws {
        let nodes = JSONValue.array([.string("a:9876"), .string("[2001:db8::1]:9876")])
        for text in ["a:9876,[2001:db8::1]:9876", "a:9876 [2001:db8::1]:9876", #"[a:9876, "[2001:db8::1]:9876"]"#] {
            #expect(try SharedSettings.value(of: "nodeos.p2p.peers", typed: text) == nodes)
        }
        #expect(SharedSettings.problem(of: "nodeos.p2p.peers", nodes) == nil)
        #expect(SharedSettings.outsideNodes(in: ["nodeos.p2p.peers": SharedSettings.text(of: nodes)])?.count == 2)
        let edited = try SharedSettings.values(inYAML: "# note\nmax_clock_drift: 0.02\namqp: {ack_mode: executed}\n")
        #expect(edited == ["max_clock_drift": .number(0.02), "amqp.ack_mode": .string("executed")])
        #expect(try SharedSettings.values(inYAML: "# all gone\n\n").isEmpty)
        #expect(throws: PlainError.self) {
            try SharedSettings.values(inYAML: "amqp.queue_size: 1\namqp: {queue_size: 2}")
        }
    }

    // MARK: - Peers and regions

    @Test func aMoveReplacesTheAddressThatItLeftButNotAnEditedOne() throws {
        let moved = try file().withTopology(
            of: shared(peer("east", 2, at: "new2", former: "bp2"), peer("east", 3, at: "new3", former: "old3")))
        #expect(moved.peers.map(\.address.host) == ["bp1", "new2", "bp3"])
        #expect(moved.peers[1].api.description == "http://new2:9988" && moved.regions.isEmpty)
    }

    @Test func commandsGetThePresentPeersWhileTheFilesIDsStay() throws {
        let changed = try file().withTopology(of: shared(peer("east", 3, at: nil), peer("east", 4, at: "bp4")))
        #expect(changed.peers.map(\.id) == [1, 2, 3] && changed.directory.peers.map(\.id) == [1, 2, 4])
    }

    @Test func theFirstOtherRegionOpensTheAPIWithThePeersCertificate() throws {
        let tls = "enable_ssl: true\nserver_cert_file: a.pem\nserver_key_file: a.key\nroot_cert_file: ca.pem"
        let grown = try file(tls).withTopology(
            of: shared(.region(name: "west", isPresent: true), peer("west", 1, at: "w1")))
        #expect(grown.otherRegions.flatMap(\.peers).map(\.api.description) == ["https://w1:9988"])
        #expect(grown.tlsForRegions?.keyFile == "a.key" && grown.apiAuthorityFile == "ca.pem" && grown.apiTLS == nil)
    }

    @Test func theListOfAnotherRegionFollowsItsChanges() throws {
        let listed = try file(
            """
            regions:
              - {name: east, peers: [{id: 1, api: "bp1:9988"}, {id: 2, api: "bp2:9988"}, {id: 3, api: "bp3:9988"}]}
              - {name: west, peers: [{id: 1, api: "w1:9988"}, {id: 2, api: "w2:9988"}]}
            """)
        let changed = listed.withTopology(of: shared(peer("west", 2, at: nil), peer("west", 4, at: "w4")))
        #expect(changed.otherRegions.flatMap(\.peers).map(\.api.host) == ["w1", "w4"] && !changed.opensAPIToRegions)
        #expect(listed.withTopology(of: shared(.region(name: "west", isPresent: false))).regions.isEmpty)
    }

    @Test func anInvitationSurvivesItsURI() {
        let invitation = PeerInvitation(
            region: "east", id: 4, address: HostPort(host: "2001:db8::4", port: 8988), site: "oslo", isWitness: true)
        #expect(PeerInvitation(uri: invitation.uri) == invitation)
        #expect(PeerInvitation(uri: "https://example.net/join?region=east&id=4&address=bp4:8988") == nil)
    }
}
