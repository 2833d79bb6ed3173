// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import CommandKit
import Configuration
import Keys
import ScratchFiles
import Testing
import Vocabulary

@testable import Setup
@testable import StatusFixtures

/// `prodha setup --savanna`, in the folder of a group that was made without finalizer keys.
@Suite struct SavannaAdoptionTests {
    private static let keys = SpringUtil.standInKeys
    private let scratch: Scratch
    private let tool: SpringUtil
    private var folder: SetupFolder { SetupFolder("\(scratch.path)/f") }

    init() throws {
        scratch = try Scratch()
        tool = try .standIn(in: scratch)
    }

    private func create(isSole: Bool) throws { try folder.create(Outcome("") { $0.isSoleProducer = isSole }.setup) }

    /// - Parameter votes: those of peer 1. Each other peer votes with the key of its archive.
    /// - Parameter policy: the keys of the chain's finalizer policy.
    private func change(
        votes: [(key: Int, block: UInt32)] = [(1, 90)], silent: Int? = nil, policy: [Int] = [],
        _ body: (inout FolderChange) throws -> Void
    ) throws
        -> SetupReport
    {
        var change = try FolderChange(folder)
        change.finalizers.tool = tool
        let hasKeys = change.archives[0].finalizer != nil
        change.running.statuses = (1...3).filter { $0 != silent }.map { id in
            var status = (id == 1 ? PeerFixture.leader(1) : PeerFixture.follower(id)).withNodeos
            let own: [(key: Int, block: UInt32)] = id == 1 ? votes : [(key: id, block: UInt32(90))]
            status.nodeos?.finalizers = (hasKeys ? own : []).map {
                .init(publicKey: Self.keys[$0.key], lastVoteBlockNum: $0.block, lastVoteMS: 1, shared: false)
            }
            if !policy.isEmpty {
                let entries = policy.map { StatusDocument.FinalizerPolicy.Entry(publicKey: Self.keys[$0], weight: 1) }
                status.evidence.chain?.finalizerPolicy = .init(threshold: 2, finalizers: entries)
            }
            return status
        }
        try body(&change)
        return try change.write()
    }

    private func expect(_ text: String, hasInOrder parts: [String]) {
        let places = parts.compactMap { text.firstRange(of: $0)?.lowerBound }
        #expect(places.count == parts.count && places == places.sorted(), "\(text)")
    }

    @Test func amongOthersEachPeerActivatesItsOwnKeyWithOnePermission() throws {
        try create(isSole: false)
        let report = try change { try $0.adoptSavanna(permission: nil) }
        let archives = try FolderChange(folder).archives
        #expect(archives.map(\.configuration.nodeos.finalizer?.finalizerKey) == Array(Self.keys[1...3]))
        #expect(archives.map(\.finalizer?.publicKey) == Array(Self.keys[1...3]))
        let secrets = Set(archives.map { $0.text(of: "finalizer-permission.key") })
        let permission = try PrivateKey(text: #require(secrets.first ?? nil).trimmed).publicKey
        #expect(secrets.count == 1 && !report.text.contains("PVT_"))
        expect(
            report.text,
            hasInOrder: ["east-3.tar --savanna", "SIG_BLS_3", "finkeys \(permission) active", "restart --all"])
        let again = try change { try $0.adoptSavanna(permission: nil) }
        #expect(report.isChanged && !again.isChanged && again.text == report.text)
        #expect(refusal { try change { try $0.adoptSavanna(permission: "other") } }.contains("finkeys already"))
    }

    @Test func aSoleProducerSetsItsPolicyWhenAllKeysCanVote() throws {
        try create(isSole: true)
        let text = try change { try $0.adoptSavanna(permission: nil) }.text
        expect(text, hasInOrder: ["east-3.tar --savanna", "restart --all", "setfinalizer", Self.keys[3]])
        #expect(try FolderChange(folder).archives.allSatisfy { $0.configuration.nodeos.finalizer == nil })
    }

    @Test func theKeyOfASilentPeerIsProposedOnlyAfterItsMachineHasComparedIt() throws {
        try create(isSole: true)
        _ = try change { try $0.adoptSavanna(permission: nil) }
        let grown = try change(silent: 2) { try $0.addRegion("west=192.0.2.4,192.0.2.5,192.0.2.6", witnesses: []) }.text
        #expect(!grown.contains("setfinalizer") && grown.contains("east-2 has not shown"))
        expect(
            try change(silent: 2) { try $0.adoptSavanna(permission: nil) }.text,
            hasInOrder: ["east-2.tar --savanna", "setfinalizer"])
    }

    @Test func aPeerThatHasSeenNoVoteProvesNoKey() throws {
        try create(isSole: true)
        _ = try change { try $0.adoptSavanna(permission: nil) }
        let grown = try change(votes: []) { try $0.addRegion("west=192.0.2.4,192.0.2.5,192.0.2.6", witnesses: []) }.text
        #expect(!grown.contains("setfinalizer") && grown.contains("east-1 has not shown"))
    }

    /// Peer 1 votes with the key of another machine, as it does after the loss of that machine's region.
    @Test(arguments: [([2, 3], true), ([2, 9], false), ([1, 2], false)])
    func aKeyOutsideThePolicyIsProposedIfNoKeyHasBeenRotated(policy: [Int], isProposed: Bool) throws {
        try create(isSole: true)
        _ = try change { try $0.adoptSavanna(permission: nil) }
        let grown = try change(votes: [(2, 90)], policy: policy) {
            try $0.addRegion("west=192.0.2.4,192.0.2.5,192.0.2.6", witnesses: [])
        }
        #expect(grown.text.contains(Self.keys[1]) == isProposed)
    }

    @Test func anArchiveWithoutItsServiceHasThatOfTheFolder() throws {
        try create(isSole: true)
        let (archive, stored) = (try FolderChange(folder).archives[0], try SetupRecord.read(in: folder.path))
        try folder.pack(archive.entries.filter { $0.name != ServiceRecord.file }, "east-1.tar")
        var record = try #require(stored)
        record.services["east-1"]?.dataFolder = "/srv/chain"
        try record.write(in: folder.path)
        #expect(try FolderChange(folder).archives[0].service.dataFolder == "/srv/chain")
    }

    @Test(arguments: [false, true]) func aKeyThatNoLongerVotesIsNeverProposed(isRetired: Bool) throws {
        try create(isSole: true)
        _ = try change { try $0.adoptSavanna(permission: nil) }
        let votes: [(key: Int, block: UInt32)] = [(1, isRetired ? 50 : 90), (9, 90)]
        if isRetired {
            #expect(
                refusal { try change(votes: votes) { try $0.adoptSavanna(permission: nil) } }.contains(
                    "east-1 votes with"))
        }
        let grown = try change(votes: votes) { try $0.addRegion("west=192.0.2.4,192.0.2.5,192.0.2.6", witnesses: []) }
        #expect(
            grown.text.contains(Self.keys[1]) != isRetired && grown.text.contains("no finalizer policy") == isRetired)
    }
}
