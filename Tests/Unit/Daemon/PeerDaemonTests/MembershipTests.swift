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

    private func gate(_ host: Int, port: Int = 9876) -> P2PEndpoint {
        P2PEndpoint(HostPort(host: "10.0.0.\(host)", port: port))
    }

    private func machine(_ id: Int, in region: String = "east", at host: Int? = nil) -> MemberGates.Machine {
        MemberGates.Machine(peer: .init(region: region, id: id), host: "10.0.0.\(host ?? id)")
    }

    @Test func theGateDropsFormerMembersAndDialsNewOnes() {
        var gates = MemberGates()
        gates.note([1, 3, 4].map { machine($0) })
        gates.note(gatePort: 9000, of: machine(4).peer)
        gates.note(gatePort: 9876, of: machine(3).peer)
        let present = [machine(3), machine(4)]
        let peers = gates.peers(listed: [gate(1), gate(3), gate(99)], outside: nil, present: present, dialled: present)
        #expect(peers == [gate(3), gate(99), gate(4, port: 9000)])
    }

    @Test func theGateFollowsAMachineOfAnotherRegionThatHasMoved() {
        var gates = MemberGates()
        let moved = machine(1, in: "west", at: 12)
        gates.note([machine(1, in: "west", at: 11), moved])
        gates.note(gatePort: 9876, of: moved.peer)
        #expect(gates.peers(listed: [gate(11)], outside: nil, present: [moved], dialled: [moved]) == [gate(12)])
    }

    @Test func theGroupsOutsideNodesReplaceThoseOfTheFileExceptOnThisMachine() {
        let (gates, relay) = (MemberGates(), P2PEndpoint(HostPort(host: "127.0.0.1", port: 9877)))
        let peers = gates.peers(
            listed: [gate(3), gate(99), relay], outside: [gate(98)], present: [machine(3)], dialled: [machine(3)])
        #expect(peers == [gate(3), relay, gate(98)])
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
