// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Configuration
import Foundation
import Raft
import Repository
import Testing
import Vocabulary

@testable import Guard
@testable import PeerDaemon

@Suite struct MembershipTests {
    @Test func memberNewsRoundTripAndAreNotMistakenForAReport() {
        let news = MemberNews(isClearedByFiles: true, gatePort: 9876, linked: [PeerID(1), PeerID(Int(Int32.max))])
        let bytes = news.encoded()
        #expect(MemberNews(encoded: bytes + [7]) == news)
        for count in bytes.indices { #expect(MemberNews(encoded: Array(bytes.prefix(count))) == nil) }
        let withHosts = MemberNews(hosts: [PeerID(1): "bp1.example.net", PeerID(4): "2001:db8::4"])
        #expect(MemberNews(encoded: withHosts.encoded()) == withHosts)
        #expect(PeerReport(encoded: bytes) == nil && MemberNews(encoded: PeerReport().encoded()) == nil)
    }

    @Test func theGateDropsFormerMembersAndDialsNewOnes() {
        func gate(_ host: Int, port: Int = 9876) -> P2PEndpoint {
            P2PEndpoint(HostPort(host: "10.0.0.\(host)", port: port))
        }
        var gates = MemberGates()
        gates.note(
            (1...4).map { id in
                var peer = Peer()
                (peer.id, peer.address) = (id, gate(id, port: 8988).address)
                return peer
            })
        gates.note(gatePort: 9000, of: PeerID(4))
        gates.note(gatePort: 9876, of: PeerID(3))
        let peers = gates.peers(
            listed: [gate(1), gate(3), gate(99)], members: Set((2...4).map { PeerID($0) }), own: PeerID(2))
        #expect(peers == [gate(3), gate(99), gate(4, port: 9000)])
    }

    @Test func theListOfOutsideNodesIsWrittenInItsStoredForm() throws {
        let fixture = Repository.file("Tests/Support/StoredForms/unreleased/data-directory/outside-nodes")
        let names = ["127.0.0.1:9876", "192.0.2.9", "2001:db8::9"]
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let marks = MarkerFiles(directory: folder.path)
        #expect(try marks.outsideNodes() == [])
        try marks.remember(outsideNodes: names)
        #expect(try Data(contentsOf: folder.appending(path: "outside-nodes")) == Data(contentsOf: fixture))
    }

    @Test func theMarkOfAProductionTestIsSetAndRemoved() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let marks = MarkerFiles(directory: folder.path)
        for isSet in [false, true, false] {
            try marks.storeTestMark(isSet: isSet)
            #expect(marks.hasTestMark == isSet)
        }
    }

    @Test func rejoiningSetsTheDataAsideOnce() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let (marks, database) = (MarkerFiles(directory: folder.path), folder.appending(path: "prodha.db"))
        let group = try #require(GroupID(bytes: Array(1...16)))
        try Data([1]).write(to: database)
        try marks.markSuperseded(by: group)
        #expect(marks.supersededBy == group && !marks.mustJoin)
        try marks.markForRejoining()
        try marks.setDataAsideIfMarked()
        #expect(marks.supersededBy == nil && marks.mustJoin)
        try Data([2]).write(to: database)
        try marks.setDataAsideIfMarked()
        #expect(try Data(contentsOf: database) == Data([2]))
        #expect(try Data(contentsOf: folder.appending(path: "former/prodha.db")) == Data([1]))
    }
}
