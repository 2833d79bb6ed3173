// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import CommandKit
import Configuration
import Foundation
import Operations
import Testing
import Vocabulary

@testable import Setup

@Suite struct FolderChangeTests {
    private static let nodeosConfig = """
        plugin = eosio::chain_api_plugin
        p2p-listen-endpoint = 10.0.0.1:9876
        p2p-peer-address = seed.example.org:9876:trx
        producer-name = yourbp
        signature-provider = EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV=KEY:5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3
        signature-provider = PUB_BLS_tCPH=KEY:PVT_BLS_secret

        """

    private func withGroup(name: String? = nil, _ body: (SetupFolder, _ scratch: String) throws -> Void) throws {
        let scratch = FileManager.default.temporaryDirectory.appending(path: "prodha-setup-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: scratch, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: scratch) }
        try Self.nodeosConfig.write(toFile: "\(scratch)/config.ini", atomically: true, encoding: .utf8)
        let folder = SetupFolder("\(scratch)/group")
        let plan = try GroupPlan(["east=10.0.0.1,10.0.0.2,10.0.0.3"], name: name)
        try folder.create(GroupSetup(plan, nodeosFiles: ["\(scratch)/config.ini"]))
        try body(folder, scratch)
    }

    private func change(_ folder: SetupFolder, _ body: (inout FolderChange) throws -> Void) throws {
        var change = try FolderChange(folder)
        change.finalizers.tool = .missing
        try body(&change)
        try change.write()
    }

    private func archive(_ folder: SetupFolder, _ name: String) throws -> MachineArchive {
        try MachineArchive(reading: "\(folder.path)/\(name).tar")
    }

    @Test(arguments: [nil, "wax"]) func aNewMachineGetsAWholeArchiveOfItsOwn(name: String?) throws {
        try withGroup(name: name) { folder, _ in
            try change(folder) { try $0.addPeer("10.0.0.30", witnesses: []) }
            let (new, model) = (try archive(folder, "east-4"), try archive(folder, "east-3"))
            #expect(
                Set(new.entries.map(\.name)) == Set(model.entries.map(\.name) + [JoinRecord.file])
                    && new.groupName == name)
            #expect(new.configuration.joins && !new.configuration.isActive && model.configuration.quorumSize == 3)
            #expect(model.configuration.tls?.allowedSubjectNames.last == "east-4")
            let p2p = try #require(new.configuration.nodeos.p2p)
            #expect(p2p.listeners.map(\.description) == ["10.0.0.30:9876"])
            #expect(p2p.peers.map(\.description) == (1...3).map { "10.0.0.\($0):9876" } + ["seed.example.org:9876:trx"])
            let secret = try #require(new.text(of: "signer.secret")).dropLast()
            #expect(
                new.text(of: "nodeos.ini")?.contains(secret) == true
                    && model.text(of: "nodeos.ini")?.contains(secret) == false)
            #expect(new.text(of: "tls/peer.key") != model.text(of: "tls/peer.key"))

            try change(folder) { try $0.addPeer("10.0.0.30", witnesses: []) }
            #expect(try archive(folder, "east-4").entries.map(\.bytes) == new.entries.map(\.bytes))
            #expect(throws: CommandError.self) { try change(folder) { try $0.addPeer("10.0.0.2", witnesses: []) } }
        }
    }

    @Test func aCopyHasNoFinalizerKey() throws {
        try withGroup { folder, _ in
            let first = try archive(folder, "east-1")
            let copy = first.copy(for: try archive(folder, "east-2").machine)
            #expect([first, copy].map { $0.text(of: "nodeos.ini")?.contains("PVT_BLS") } == [true, false])
        }
    }

    @Test func aRemovedMachineLeavesTheListsAndKeepsItsID() throws {
        try withGroup { folder, _ in
            try change(folder) { try $0.addPeer("10.0.0.4", witnesses: []) }
            try change(folder) { try $0.addPeer("10.0.0.5", witnesses: ["10.0.0.5"], replacing: "east-4") }
            #expect(try !archive(folder, "east-5").hasNodeos)
            let file = try archive(folder, "east-1").configuration
            #expect(file.peers.map(\.id) == [1, 2, 3, 5] && file.nodeos.p2p?.peers.count == 3)
            try change(folder) { try $0.addPeer("10.0.0.5", witnesses: [], replacing: "east-5", isOldRemoved: true) }
            #expect(try archive(folder, "east-1").configuration.peers.map(\.id) == [1, 2, 3, 6])
        }
    }

    @Test func servicesReachAnInstalledMachineWithoutAnEditOfItsFile() throws {
        try withGroup { folder, scratch in
            let edited: String = try #require(archive(folder, "east-2").text(of: "group.yaml"))
                .replacing("api:\n", with: "# mine\napi:\n  host_names: [bp2]\n")
            try edited.write(toFile: "\(scratch)/group.yaml", atomically: true, encoding: .utf8)
            func install(_ name: String = "east-2") throws -> (report: SetupReport, file: Configuration) {
                let report: SetupReport = try ServiceInstallation.run("\(folder.path)/\(name).tar", in: scratch)
                return (report, try PeerFiles.read("\(scratch)/group.yaml", selfID: nil).0)
            }
            for _ in 0..<2 { try change(folder) { try $0.addRegion("west=10.1.0.1,10.1.0.2,10.1.0.3", witnesses: []) } }
            #expect(throws: CommandError.self) { try install("east-1") }
            let closed: Configuration = try install().file
            #expect(closed.readTokenFile != nil && closed.apiListen.isLoopback && !closed.servesRemoteClients)
            try change(folder) { $0.admitsRemoteClients = true }
            let (report, open): (SetupReport, Configuration) = try install()
            #expect(report.steps.flatMap(\.commands) == ["systemctl restart prodha"])
            #expect(open.servesRemoteClients && open.apiTLS != nil && open.apiHostNames == ["bp2"])
            #expect(try !install().report.isChanged)
            #expect(try String(contentsOfFile: "\(scratch)/group.yaml", encoding: .utf8) == edited)
        }
    }

    @Test func theProducersMachineComesLastAndItsOldFileIsKept() throws {
        try withGroup { folder, scratch in
            let setup = try GroupSetup(
                GroupPlan(["east=10.0.0.2,10.0.0.1,10.0.0.3"]), nodeosFiles: ["\(scratch)/config.ini"])
            let steps = setup.nextSteps(in: "f")
            let places = ["east-3.tar", "activate --take-over 10.0.0.1:9876", "east-2.tar"].compactMap {
                steps.firstRange(of: $0)?.lowerBound
            }
            #expect(places.count == 3 && places == places.sorted(), "\(steps)")
            #expect(
                try String(contentsOfFile: "\(folder.path)/config.ini.before-prodha", encoding: .utf8)
                    == Self.nodeosConfig)
        }
    }

    private func queue(_ brokers: String...) throws -> QueuePlan {
        try QueuePlan(
            brokers: brokers, name: "trx", password: InputFile(name: "password", text: "s3cret\r\n"), authority: nil)
    }

    @Test func aNewRegionGetsTheQueueAndTheOutsideNodes() throws {
        try withGroup { folder, scratch in
            let installed = try #require(archive(folder, "east-2").text(of: "group.yaml"))
            try installed.write(toFile: "\(scratch)/group.yaml", atomically: true, encoding: .utf8)
            try change(folder) {
                $0.queue = try queue("amqp://bp@10.2.0.1", "amqp://bp@10.2.0.2")
                $0.changeServices()
            }
            try change(folder) { try $0.addRegion("west=10.1.0.1,10.1.0.2,10.1.0.3", witnesses: ["10.1.0.3"]) }
            let west = try archive(folder, "west-1")
            let dialled = west.configuration.nodeos.p2p?.peers.map(\.address.host) ?? []
            #expect(dialled.contains("10.0.0.1") && dialled.contains("seed.example.org"))
            #expect(west.configuration.amqp?.addresses.count == 2 && west.text(of: "broker.password") != nil)
            #expect(west.configuration.readTokenFile != nil && west.configuration.chainErrors == .nodeos)
            #expect(west.text(of: "group.yaml")?.contains("s3cret") == false)
            #expect(try archive(folder, "west-3").text(of: "broker.password") == nil)

            _ = try ServiceInstallation.run("\(folder.path)/east-2.tar", in: scratch)
            let east = ConfigurationLoader.load(file: "\(scratch)/group.yaml", environment: [:], purpose: .tool)
                .configuration
            #expect(east?.amqp == west.configuration.amqp)
            let password = "\(scratch)/broker.password"
            #expect(try String(contentsOfFile: password, encoding: .utf8).hasPrefix("s3cret"))
            try "rotated".write(toFile: password, atomically: true, encoding: .utf8)
            #expect(
                try ServiceInstallation.run("\(folder.path)/east-2.tar", in: scratch).text.contains("kept \(password)"))
            #expect(try String(contentsOfFile: password, encoding: .utf8) == "rotated")
        }
    }

    @Test func aQueueNeedsABrokerForEveryRegionAndNoPasswordInItsAddress() throws {
        #expect(throws: CommandError.self) { try queue("amqp://bp:s3cret@10.2.0.1") }
        let plan = try queue("east=amqp://bp@10.2.0.1")
        #expect(throws: CommandError.self) { try plan.check(regions: ["east", "west"], needed: ["east", "west"]) }
    }

    @Test func aRemovedRegionLeavesEveryListOfTheOthers() throws {
        try withGroup { folder, _ in
            #expect(throws: CommandError.self) { try change(folder) { try $0.removeRegion("east") } }
            try change(folder) { try $0.addRegion("west=10.1.0.1,10.1.0.2,10.1.0.3", witnesses: []) }
            let installed = try #require(archive(folder, "west-2").text(of: "group.yaml"))
            for _ in 0..<2 { try change(folder) { try $0.removeRegion("east") } }
            let text = try #require(archive(folder, "west-2").text(of: "group.yaml"))
            #expect(installed.contains("10.0.0.") && !text.contains("10.0.0.") && !text.contains("east"), "\(text)")
        }
    }
}
