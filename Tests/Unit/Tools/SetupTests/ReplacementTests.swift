// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Foundation
import ScratchFiles
import SwiftASN1
import Testing
import Vocabulary
import X509

@testable import Setup

extension RunningGroup {
    /// The first member leads.
    init(members: [GroupPlan.Machine]) {
        self.init()
        var status: StatusDocument = StatusDocument(
            peer: .init(
                id: members[0].id, region: members[0].region, address: "\(members[0].address)", api: "", version: "",
                uptimeMS: 0, time: UTCInstant(seconds: 0)),
            raft: .init(
                role: .leader, term: 1, leaderID: members[0].id, commitIndex: 1, appliedIndex: 1, lastIndex: 1,
                snapshotIndex: 0, quorumSize: 2, lease: .init(held: true, remainingMS: 1, expiryMS: 1)), peers: [],
            production: .init(state: .standby, activatedEpoch: .unset, epoch: 1, paused: false, canProduce: false),
            regions: [], evidence: .init(service: "prodha"))
        status.peers = members.dropFirst().map {
            .init(id: $0.id, address: "\($0.address)", connected: true, state: .replicating)
        }
        statuses = [status]
    }
}

@Suite struct ReplacementTests {
    private let scratch: Scratch
    private let folder: SetupFolder

    init() throws {
        scratch = try Scratch()
        folder = SetupFolder("\(scratch.path)/f")
    }

    private func create(
        _ regions: [String] = ["east=192.0.2.1,192.0.2.2,192.0.2.3"], witnesses: [String] = [], name: String? = nil
    ) throws {
        let file: String = try scratch.write(
            "config.ini", producer + chainAPI + "p2p-listen-endpoint = 192.0.2.1:9876\n")
        try folder.create(GroupSetup(GroupPlan(regions, witnesses: witnesses, name: name), nodeosFiles: [file]))
    }

    @discardableResult private func add(
        _ host: String, replacing old: String? = nil, running: RunningGroup = RunningGroup(), tokens: String? = nil
    ) throws -> SetupReport {
        var change: FolderChange = try FolderChange(folder)
        change.tokenFile = tokens.map { InputFile(name: "tokens", text: $0) }
        change.follow(running)
        try change.addPeer(host, witnesses: [], replacing: old)
        return try change.write()
    }

    private func archive(_ name: String) throws -> MachineArchive {
        try MachineArchive(reading: "\(folder.path)/\(name).tar")
    }

    private func group(_ members: (id: Int, host: Int)...) -> RunningGroup {
        RunningGroup(
            members: members.map {
                GroupPlan.Machine(region: "east", id: $0.id, address: HostPort(host: "192.0.2.\($0.host)", port: 8988))
            })
    }

    @Test func theIDOfARemovedMachineIsNotUsedAgainWhileTheGroupIsSilent() throws {
        try create()
        var change: FolderChange = try FolderChange(folder)
        change.follow(group((1, 1), (2, 2), (7, 7)))
        change.follow(RunningGroup())
        try change.addPeer("192.0.2.4", witnesses: [])
        #expect(change.archives.map(\.machine.id) == [1, 2, 4])
    }

    @Test(arguments: [nil, "wax"]) func aReplacementHasNoStepForTheMachinesThatStay(name: String?) throws {
        try create(["east=192.0.2.1,192.0.2.2,192.0.2.3", "west=192.0.2.11,192.0.2.12,192.0.2.13"], name: name)
        let report: SetupReport = try add("192.0.2.4", replacing: "east-3")
        #expect(report.steps.compactMap(\.host) == ["192.0.2.4", "192.0.2.3"])
        let commands: [String] = report.steps.flatMap(\.commands)
        #expect(commands.contains("sudo cat \(folder.path)/east-4.tar | ssh 192.0.2.4 'umask 077; cat > east-4.tar'"))
        #expect(commands.contains("prodha setup --install east-4.tar --start"))
        // The old member may lead, so the new one must dial it. A reinstalled one must not admit it.
        #expect(try archive("east-4").configuration.peers.map(\.id) == [1, 2, 3, 4])
        #expect(try archive("east-1").configuration.tls?.allowedSubjectNames == ["east-1", "east-2", "east-4"])
        #expect(try archive("east-4").join == JoinRecord(replaces: 3))
        #expect(try !add("192.0.2.4", replacing: "east-3").isChanged)
        #expect(throws: CommandError.self) { try add("west=192.0.2.5", replacing: "east-2") }
        #expect(throws: CommandError.self) { try add("192.0.2.4", replacing: "east-2") }
    }

    @Test func theSuccessorOfAWitnessIsInvitedAsOneInTheSameSite() throws {
        try create(["east=a/192.0.2.1,b/192.0.2.2,c/192.0.2.3"], witnesses: ["192.0.2.3"])
        let report: SetupReport = try add("2001:db8::4", replacing: "east-3")
        let new: MachineArchive = try archive("east-4")
        #expect(new.text(of: "bp.key") == nil && report.text.contains("--install east-4.tar --start"))
        let certificate: Certificate = try Certificate(pemEncoded: try #require(new.text(of: "tls/peer.pem")))
        let invitations: [PeerInvitation] = try Array(#require(try certificate.extensions.subjectAlternativeNames))
            .compactMap {
                if case .uniformResourceIdentifier(let uri) = $0 { PeerInvitation(uri: uri) } else { nil }
            }
        let address: HostPort = HostPort(host: "2001:db8::4", port: 8988)
        #expect(invitations == [PeerInvitation(region: "east", id: 4, address: address, site: "c", isWitness: true)])
    }

    @Test func aHostGetsANewIDOnlyWhenItsPeerIsRemoved() throws {
        try create()
        try add("192.0.2.4")
        for running in [RunningGroup(), group((1, 1), (2, 2), (3, 3), (4, 4))] {
            #expect(throws: CommandError.self) { try add("192.0.2.4", replacing: "east-4", running: running) }
        }
        try add("192.0.2.4", replacing: "east-4", running: group((1, 1), (2, 2), (3, 3)))
        #expect(try archive("east-5").join == JoinRecord() && archive("east-5").configuration.peers.count == 4)
    }

    @Test func theFolderFollowsWhatPlainMemberCommandsHaveDone() throws {
        try create()
        try add("192.0.2.4")
        // Peer 2 was removed, peer 4 has moved, and peer 7 was added by hand.
        try add("192.0.2.2", running: group((1, 1), (3, 3), (4, 44), (7, 7)))
        let new: Configuration = try archive("east-8").configuration
        #expect(new.peers.map(\.address.host) == ["192.0.2.1", "192.0.2.3", "192.0.2.44", "192.0.2.2"])
        #expect(new.nodeos.p2p?.listeners.map(\.description) == ["192.0.2.2:9876"])
        #expect(try archive("east-4").configuration.nodeos.p2p?.listeners.map(\.description) == ["192.0.2.44:9876"])
        #expect(try archive("east-4").join == nil)
    }

    @Test func aNewMachineGetsOnlyTokensThatAreKnownToBeInUse() throws {
        try create(["east=192.0.2.1,192.0.2.2,192.0.2.3", "west=192.0.2.11,192.0.2.12,192.0.2.13"])
        func tokens(_ name: String) throws -> [String?] {
            try [MachineArchive.tokenFile, PrometheusFiles.peersToken].map(archive(name).text)
        }
        let old: [String?] = try tokens("east-1")
        #expect(try add("east=192.0.2.4").notes.count == 2)
        #expect(try Set(tokens("east-4")).isDisjoint(with: old) && tokens("east-1") == old)
        let given: String = "alice 0123456789abcdef\n"
        try add("east=192.0.2.4", tokens: given)
        #expect(try tokens("east-4")[0] == given)

        let current: [String] = ["operator fedcba9876543210\n", "prometheus 0011223344556677\n"]
        var running: RunningGroup = RunningGroup()
        running.regionOfTokens = "east"
        running.tokenFiles = [
            MachineArchive.tokenFile: Array(current[0].utf8), PrometheusFiles.peersToken: Array(current[1].utf8),
        ]
        #expect(try add("east=192.0.2.5", running: running).notes.isEmpty)
        #expect(try tokens("east-5") == current && tokens("east-1") == current && tokens("west-1") == old)
    }
}
