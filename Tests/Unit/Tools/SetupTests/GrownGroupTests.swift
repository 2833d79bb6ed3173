// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Foundation
import Operations
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup

/// A producer among others, with Savanna, whose group begins with three machines.
private struct Folder {
    let scratch: Scratch
    let folder: SetupFolder
    private let tool: SpringUtil

    init(_ plan: GroupPlan? = nil, more: String = "") throws {
        scratch = try Scratch()
        (folder, tool) = (SetupFolder("\(scratch.path)/group"), try .standIn(in: scratch))
        let text = """
            \(producer)\(chainAPI)p2p-peer-address = seed.example.org:9876
            signature-provider = \(SpringUtil.standInKeys[0])=KEY:PVT_BLS_0
            \(more)
            """
        var choices = GroupSetup.Choices()
        (choices.springUtil, choices.finalizerPermission) = (tool, "finkeys")
        let setup = try GroupSetup(
            SetupRequest(
                try plan ?? GroupPlan(["east=192.0.2.1,192.0.2.2,192.0.2.3"]),
                files: [InputFile(name: "config.ini", text: text)], choices: choices))
        try #require(setup.isUsable, "\(setup.findings) \(setup.notes)")
        try folder.create(setup)
    }

    var archives: [MachineArchive] { get throws { try FolderChange(folder).archives } }

    @discardableResult func change(_ body: (inout FolderChange) throws -> Void) throws -> SetupReport {
        var change = try FolderChange(folder)
        change.finalizers.tool = tool
        try body(&change)
        return try change.write()
    }

    func archive(_ name: String) throws -> MachineArchive { try MachineArchive(reading: "\(folder.path)/\(name).tar") }

    func rewrite(_ name: String, _ file: String, _ change: (String) -> String) throws {
        var archive = try archive(name)
        archive.put(.init(name: file, bytes: Array(change(archive.text(of: file) ?? "").utf8), access: .everybody))
        try folder.pack(archive.entries, "\(name).tar")
    }
}

@Suite struct GrownGroupTests {
    private static let listeners = [
        "", "p2p-listen-endpoint = 192.0.2.1:9876\nhttp-server-address = 192.0.2.1:8888",
        "p2p-server-address = 192.0.2.1:9876", "p2p-listen-endpoint = 0.0.0.0:9876:blk",
    ]

    /// Without keys, secrets and certificates.
    private func files(of archive: MachineArchive) -> [String: String] {
        let secret = archive.text(of: "signer.secret")?.trimmed ?? "none"
        let texts = archive.entries.filter { $0.name != JoinRecord.file }.map { entry -> (String, String) in
            guard !entry.name.hasPrefix("tls/"), !entry.name.hasSuffix(".token"),
                entry.name != "finalizer-permission.key"
            else { return (entry.name, "") }
            let text = String(decoding: entry.bytes, as: UTF8.self).replacing(secret, with: "SECRET")
            return (entry.name, text.replacing(/(PUB|PVT)_BLS_[\w-]+/, with: "KEY"))
        }
        return Dictionary(uniqueKeysWithValues: texts)
    }

    @Test func aSecondRegionAdmitsRemoteClientsOnlyOnRequest() throws {
        let group = try Folder()
        func isOpenAfter(_ change: (inout FolderChange) throws -> Void) throws -> Set<Bool> {
            try group.change(change)
            return Set(try group.archives.map(\.configuration.servesRemoteClients))
        }
        #expect(try isOpenAfter { try $0.addRegion("west=192.0.2.11,192.0.2.12,192.0.2.13", witnesses: []) } == [false])
        #expect(try isOpenAfter { $0.admitsRemoteClients = true } == [true])
        #expect(try isOpenAfter { try $0.addPeer("west=192.0.2.14", witnesses: []) } == [true])
    }

    /// Together these seeds add and remove peers and regions, with witnesses and each form of listener.
    @Test(arguments: [11, 16, 17, 22]) func aGroupThatHasGrownHasTheFilesOfOneMadeAtOnce(seed: Int) throws {
        var state = UInt64(seed)
        func random(_ count: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % count
        }
        let more = Self.listeners[seed % Self.listeners.count]
        let grown = try Folder(more: more)
        var (hosts, history) = ((10...).lazy.map { "192.0.2.\($0)" }.makeIterator(), [String]())
        for step in 0..<4 {
            let regions = try FolderChange(grown.folder).plan.regions
            let region = regions[random(regions.count)]
            let (new, hasWitness) = ((0..<3).compactMap { _ in hosts.next() }, random(3) == 0)
            // The machine of the first config.ini keeps lines that no copy of that file has.
            let leaving = region.machines.filter { $0.name != "east-1" }
            try grown.change { change in
                switch random(4) {
                case 0 where region.machines.count > 3 && region.machines.count { !$0.isWitness } > 2:
                    history.append(leaving[random(leaving.count)].name)
                    let staying: [GroupPlan.Machine] = region.machines.filter { $0.name != history[step] }
                    try change.addPeer(new[0], witnesses: [], replacing: history[step])
                    change.follow(
                        RunningGroup(
                            members: staying + [
                                try #require(change.archives.first { $0.machine.address.host == new[0] }).machine
                            ]))
                case 1 where region.name != "east":
                    history.append(region.name)
                    try change.removeRegion(region.name)
                case 0...2 where regions.count < 2:
                    history.append("r\(step)=\(new.joined(separator: ","))")
                    try change.addRegion(history[step], witnesses: hasWitness ? [new[2]] : [])
                default:
                    history.append("\(region.name)=\(new[0])")
                    let mayBeWitness = hasWitness && !region.machines.contains(where: \.isWitness)
                    try change.addPeer(history[step], witnesses: mayBeWitness ? [new[0]] : [])
                }
            }
        }
        // The plan has what only the past explains: the ids, who has joined, and whether the APIs were opened.
        let atOnce = try Folder(FolderChange(grown.folder).plan, more: more)
        let (archives, models) = (try grown.archives, try atOnce.archives)
        #expect(archives.map(\.machine) == models.map(\.machine))
        for (archive, model) in zip(archives, models) {
            let (own, wanted) = (files(of: archive), files(of: model))
            for name in Set(own.keys).union(wanted.keys) {
                #expect(own[name] == wanted[name], "\(archive.machine.name)/\(name) after \(history)")
            }
            #expect(archive.configuration.nodeos.finalizer?.finalizerKey == archive.finalizer?.publicKey)
        }
        let keys = archives.compactMap(\.finalizer?.publicKey)
        #expect(Set(keys).count == archives.count(where: \.hasNodeos))
    }

    @Test func aCopyOfAnArchiveWithoutASecretHasNoFinalizerKey() throws {
        let group = try Folder()
        try group.folder.pack(group.archive("east-3").entries.filter { $0.name != "signer.secret" }, "east-3.tar")
        let model = try group.archive("east-3")
        #expect(model.finalizer != nil && model.copy(for: model.machine).finalizer == nil)
    }

    @Test func aNewFinalizerKeyReplacesTheOldOneAndGetsItsFolder() throws {
        let group = try Folder()
        let before = try group.archives
        let report = try group.change { try $0.replaceFinalizerKey(of: "east-1") }
        let (after, key) = (try group.archives, try #require(group.archive("east-1").finalizer?.publicKey))
        #expect(!before.contains { $0.finalizer?.publicKey == key })
        #expect(after[0].configuration.nodeos.finalizer?.finalizerKey == key)
        let lines = [before, after].map { Set($0[0].nodeosText?.split(separator: "\n") ?? []) }
        #expect(lines[0].subtracting(lines[1]) == ["signature-provider = \(SpringUtil.standInKeys[0])=KEY:PVT_BLS_0"])
        #expect(
            lines[1].subtracting(lines[0]).filter { !$0.contains(key) } == [
                "finalizers-dir = /var/lib/nodeos-finalizers/east-1"
            ])
        #expect(before[0].text(of: "tls/peer.key") == after[0].text(of: "tls/peer.key"))
        #expect(zip(before, after).dropFirst().allSatisfy { $0.hasSameFiles(as: $1) })
        #expect(report.steps.first?.commands.first?.contains(key) == true, "\(report.text)")
        #expect(report.text.contains("--install east-1.tar"))
    }

    @Test(arguments: ["east-3", "east-9", "east-2"]) func noFinalizerKeyForAWitnessOrWithoutSpring(name: String) throws
    {
        let group = try Folder(GroupPlan(["east=192.0.2.1,192.0.2.2,192.0.2.3"], witnesses: ["192.0.2.3"]))
        #expect(throws: CommandError.self) {
            try group.change {
                if name == "east-2" { $0.finalizers.tool = .missing }
                try $0.replaceFinalizerKey(of: name)
            }
        }
    }

    @Test(arguments: ["", "finalizers-dir = /var/lib/nodeos-finalizers"])
    func onlyANewKeyGetsANewFolderForItsVotes(line: String) throws {
        let group = try Folder(more: line)
        let steps = try group.change { try $0.addPeer("192.0.2.4", witnesses: []) }.text
        let folders = try group.archives.map {
            NodeosConfigFile.options(in: $0.nodeosText ?? "")["finalizers-dir"].map(\.value)
        }
        let made = [[]] + (2...4).map { ["/var/lib/nodeos-finalizers/east-\($0)"] }
        #expect(folders == (line.isEmpty ? made : Array(repeating: ["/var/lib/nodeos-finalizers"], count: 4)))
        #expect(steps.contains("--install east-4.tar --start"))
    }

    @Test func theKeysOfANewRegionAreRegisteredBeforeItStarts() throws {
        let report = try Folder().change { try $0.addRegion("west=192.0.2.11,192.0.2.12,192.0.2.13", witnesses: []) }
        let hosts: String = (11...13).map { "192.0.2.\($0):8988" }.joined(separator: ",")
        #expect(
            report.steps.filter { $0.host == "192.0.2.1" }.flatMap(\.commands) == ["prodha region add west=\(hosts)"])
        #expect(
            report.steps.prefix(3).allSatisfy { $0.commands.first?.contains("regfinkey") == true }, "\(report.text)")
    }

    @Test(arguments: [
        ("nodeos.ini", "max-clients = 0", "p2p-peer-address = seed.example.org:9876"),
        ("group.yaml", "  producers: [\"yourbp\"]\n", ""),
    ]) func archivesThatValidateWouldRefuseAreNotWritten(file: String, old: String, new: String) throws {
        let group = try Folder()
        let valid = try group.archives
        try GroupValidation.require(valid, replacing: valid)
        try group.rewrite("east-3", file) { $0.replacing(old, with: new) }
        #expect(throws: CommandError.self) { try GroupValidation.require(group.archives, replacing: valid) }
    }

    @Test func aFolderWhoseFilesDisagreeStaysAsItIs() throws {
        let group = try Folder()
        try group.rewrite("east-3", "group.yaml") { $0.replacing("  producers: [\"yourbp\"]\n", with: "") }
        #expect(throws: CommandError.self) { try group.change { try $0.addPeer("192.0.2.4", witnesses: []) } }
        #expect(try group.folder.peerNames().count == 3)
    }
}

@Suite struct MachineEditTests {
    private let group: Folder

    init() throws {
        group = try Folder()
        try group.change { try $0.addRegion("west=192.0.2.11,192.0.2.12,192.0.2.13", witnesses: []) }
    }

    /// Of a peer of east, which has heard that west became active with epoch 5.
    private func status(activeSince epoch: Epoch?) -> StatusDocument {
        let west = RegionReportDocument(
            region: "west", peer: 1, epoch: 5, state: .active, paused: false, activatedEpoch: 5, current: true,
            leaderID: 1, term: 1)
        return StatusDocument(
            peer: .init(
                id: 2, region: "east", address: "", api: "", version: "", uptimeMS: 0, time: UTCInstant(seconds: 0)),
            raft: .init(
                role: .leader, term: 1, leaderID: 2, commitIndex: 1, appliedIndex: 1, lastIndex: 1, snapshotIndex: 0,
                quorumSize: 2, lease: .init(held: true, remainingMS: 1, expiryMS: 1)), peers: [],
            production: .init(
                state: epoch == nil ? .standby : .active, activatedEpoch: epoch ?? .unset, epoch: epoch ?? 1,
                paused: false,
                canProduce: false), regions: [.init(name: "west", report: west)], evidence: .init(service: "prodha"))
    }

    @Test func theActiveRegionIsRemovedOnlyAfterASwitch() throws {
        func remove(activeSince epoch: Epoch?) throws -> SetupReport {
            var running: RunningGroup = RunningGroup()
            running.statuses = [status(activeSince: epoch)]
            running.statuses[0].raft.role = .follower
            return try group.change {
                $0.follow(running)
                try $0.removeRegion("west")
            }
        }
        #expect(throws: CommandError.self) { try remove(activeSince: nil) }
        let ofEast: [SetupStep] = try remove(activeSince: 6).steps.filter {
            ["192.0.2.1", "192.0.2.2", "192.0.2.3"].contains($0.host)
        }
        #expect(ofEast.flatMap(\.commands) == ["prodha region remove west"])
    }

    @Test func aRepeatedInstallationStopsBeforeAnEditedConfigFileIsReplaced() throws {
        var archive = try group.archive("east-2")
        var service = NodeosService()
        let text = try #require(archive.nodeosText)
        service.configFile = try group.scratch.write("config.ini", producer)
        archive.put(ServiceRecord(nodeos: service).entry)
        try group.folder.pack(archive.entries, "east-2.tar")
        func install(over file: String) throws {
            try group.scratch.write("config.ini", file)
            _ = try ArchiveInstallation.run(
                "\(group.folder.path)/east-2.tar", .init(hasUnusedKey: true), in: group.scratch.path, isDryRun: true)
        }
        try install(over: producer)
        try install(over: text)
        #expect(throws: CommandError.self) { try install(over: text + "max-transaction-time = 140\n") }
    }
}
