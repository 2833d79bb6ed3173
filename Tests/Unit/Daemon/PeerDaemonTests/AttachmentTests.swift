// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Configuration
import Foundation
import Gate
import HTTP
import Keys
import Raft
import ReplicatedState
import Storage
import Testing
import Vocabulary

@testable import Guard
@testable import PeerDaemon

private func id(_ number: UInt32, _ fill: UInt8 = 1) -> BlockID {
    BlockID(number: number, digest: Checksum256([UInt8](repeating: fill, count: 32)) ?? .zero)
}

@Suite struct PeerReportTests {
    private var nodeos: PeerReport.Nodeos {
        .init(fitness: .healthy, chainID: id(7).checksum, irreversible: 0xfedc_ba98, recentBlocks: [id(9), id(8, 2)])
    }

    private let region = PeerReport.SecondHandReport(
        report: RegionReport(
            name: "west", epoch: Epoch(1 << 40), activity: .activating, activatedEpoch: 7, isCurrent: false,
            head: .zero),
        sourcePeer: PeerID(1 << 40), ageMS: 0xfedc_ba98)

    @Test func everyReportIsReadAsItWasWritten() {
        for edit in [
            nil, FlagState.edited(isActive: true, epoch: Epoch(1 << 40)), FlagState.edited(isActive: false, epoch: 2),
        ] {
            for nodeos in [nil, nodeos] {
                let report = PeerReport(edit: edit, nodeos: nodeos, regions: [region, region])
                let read = PeerReport(encoded: report.encoded())
                #expect(read?.edit == edit && read?.nodeos == nodeos && read?.regions == [region, region])
                // The encoding of a version without regions.
                let old = PeerReport(edit: edit, nodeos: nodeos)
                #expect(PeerReport(encoded: Array(old.encoded().dropLast()))?.regions == [])
                // A truncated report keeps its complete regions.
                #expect(PeerReport(encoded: Array(report.encoded().dropLast()))?.regions == [region])
                // Bytes appended by a later version are ignored.
                #expect(PeerReport(encoded: report.encoded() + [1, 2, 3])?.nodeos == nodeos)
            }
        }
    }

    /// A report of another region that comes from a peer of this group is never current.
    @Test func aPeersReportOfOtherRegionsIsSecondHand() throws {
        var told = region
        told.report.isCurrent = true
        let read = try #require(PeerReport(encoded: PeerReport(edit: nil, regions: [told]).encoded()))
        #expect(read.regions == [region])
        var watch = RegionWatch(others: ["west"])
        watch.hear(try #require(read.regions.first).report, from: PeerID(4), at: Instant(nanoseconds: 5))
        #expect(watch.heard["west"]?.currentAt == nil && watch.heard["west"]?.report.epoch == Epoch(1 << 40))
    }

    @Test func aReportOfAVersionWithoutNodeosIsRead() {
        let read = PeerReport(encoded: [2, 2, 5, 0, 0, 0, 0, 0, 0, 0])
        #expect(read?.edit == FlagState.edited(isActive: true, epoch: 5) && read?.nodeos == nil)
        #expect(PeerReport(encoded: [2, 0])?.nodeos == nil)
        #expect(PeerReport(encoded: [1, 0]) == nil)
    }

    @Test func cutReportsAreRefused() {
        // The last byte says how many regions follow; a version that knows none leaves it out.
        let whole = Array(PeerReport(edit: nil, nodeos: nodeos).encoded().dropLast())
        for length in 3..<whole.count { #expect(PeerReport(encoded: Array(whole[..<length]))?.nodeos == nil) }
        var tooMany = whole
        tooMany[3 + 32 + 4] = 255
        #expect(PeerReport(encoded: tooMany) == nil)
    }
}

@Suite struct BoundedIDTests {
    @Test func theOldestCommittedIDsMakeRoomAndTheNewestStay() {
        var ids = CommittedIDs()
        // With gaps, as on a chain with several producers.
        for number in 1...UInt32(CommittedIDs.most) + 100 { ids.insert(id(number * 3)) }
        #expect(ids[3] == nil && ids[300] == nil)
        #expect(ids[303] == id(303))
        #expect(ids[UInt32(CommittedIDs.most + 100) * 3] != nil)
        ids.removeAll()
        #expect(ids[303] == nil)
        ids.insert(id(5))
        #expect(ids[5] == id(5))
    }

    @Test func recentBlockIDsKeepOnlyTheLatest() {
        var recentBlocks = RecentIDs<BlockID>(limit: PeerReport.Nodeos.mostBlocks)
        for number in 1...40 as ClosedRange<UInt32> {
            recentBlocks.insert(id(number))
            recentBlocks.insert(id(number))
        }
        #expect(recentBlocks.latestFirst == (25...40).reversed().map { id($0) })
    }
}

/// East is cut off and produces blocks that nobody else gets. West continues without them, and east later continues
/// from west.
@Suite struct FetchedHeadTests {
    private func report(
        _ name: String, _ head: BlockID, epoch: Epoch, activated: Epoch, _ activity: RegionActivity = .active
    ) -> RegionReport {
        RegionReport(
            name: name, epoch: epoch, activity: activity, activatedEpoch: activated, isCurrent: true, head: head)
    }

    @Test func theHeadOfTheLatestActiveRegionIsKeptUpToDate() {
        var heads = FetchedHeads()
        var watch = RegionWatch(others: ["east", "west"])
        for number in [5, 7] as [UInt32] {
            let east = report("east", id(number), epoch: 1, activated: 1)
            watch.hear(east, from: PeerID(1), at: Instant(nanoseconds: 1))
            #expect(heads.wants(east, as: watch))
            heads.keep([UInt8(number)], id(number), of: east)
            #expect(!heads.wants(east, as: watch) && heads.block(id(number), as: watch) == [UInt8(number)])
        }
        // An answer that comes late.
        heads.keep([6], id(6), of: report("east", id(6), epoch: 1, activated: 1))
        #expect(heads.held(of: "east", as: watch) == id(7) && heads.held(of: "west", as: watch) == nil)
        // East has produced one more block and stopped. That block has not been fetched yet.
        let last = report("east", id(8), epoch: 2, activated: 1, .standby)
        watch.hear(last, from: PeerID(1), at: Instant(nanoseconds: 2))
        #expect(heads.held(of: "east", as: watch) == id(7) && heads.wants(last, as: watch))
        // The head of a region that was never active is not fetched.
        #expect(!heads.wants(report("west", id(9), epoch: 1, activated: 0, .standby), as: watch))
    }

    @Test func anOrphanedHeadIsNeitherFetchedNorServed() {
        var heads = FetchedHeads()
        var watch = RegionWatch(others: ["east", "west"])
        let lost = report("east", id(7300), epoch: 1, activated: 1)
        watch.hear(lost, from: PeerID(1), at: Instant(nanoseconds: 1))
        heads.keep([1], id(7300), of: lost)
        watch.hear(
            report("west", id(100), epoch: 1_000_000, activated: 1_000_000), from: PeerID(1),
            at: Instant(nanoseconds: 2))
        for activity in [RegionActivity.active, .standby] {
            let east = report("east", id(7301), epoch: activity == .active ? 1 : 2, activated: 1, activity)
            #expect(!heads.wants(east, as: watch), "the head of east is not needed")
        }
        // East is active again, and has come to the height of a block that it had before.
        let again = report("east", id(2000, 2), epoch: 1_000_002, activated: 1_000_002)
        watch.hear(again, from: PeerID(1), at: Instant(nanoseconds: 3))
        #expect(heads.held(of: "east", as: watch) == nil && heads.block(id(7300), as: watch) == nil)
        let same = report("east", id(7300, 2), epoch: 1_000_002, activated: 1_000_002)
        watch.hear(same, from: PeerID(1), at: Instant(nanoseconds: 4))
        #expect(heads.held(of: "east", as: watch) == nil && heads.wants(same, as: watch))
        heads.keep([2], id(7300, 2), of: same)
        #expect(heads.block(id(7300, 2), as: watch) == [2])
        // The answer to an earlier request arrives last.
        heads.keep([1], id(7301), of: lost)
        #expect(heads.held(of: "east", as: watch) == id(7300, 2))
    }
}

@Suite struct NodeosLockTests {
    @Test func eachSocketHasALockOfItsOwn() throws {
        let folder = "/run/\(UInt64.random(in: 0 ... .max))"
        let first = try NodeosLock(ServiceURL(unixSocket: "\(folder)/1.sock"))
        _ = try NodeosLock(ServiceURL(unixSocket: "\(folder)/2.sock"))
        #expect(throws: PlainError.self) { _ = try NodeosLock(ServiceURL(unixSocket: "\(folder)/1.sock")) }
        _ = consume first
    }

    @Test func oneProcessGuardsANodeos() throws {
        let port = 20_000 + Int(getpid()) % 20_000
        let url = ServiceURL(endpoint: HostPort(host: "127.0.0.1", port: port))
        do {
            let first = try NodeosLock(url)
            // A different name for the same address takes the same lock.
            #expect(throws: PlainError.self) {
                _ = try NodeosLock(ServiceURL(endpoint: HostPort(host: "localhost", port: port)))
            }
            let other = try NodeosLock(ServiceURL(endpoint: HostPort(host: "127.0.0.1", port: port + 1)))
            _ = consume other
            _ = consume first
        }
        _ = try NodeosLock(url)
    }
}

@Suite struct AttachmentSettingsTests {
    private static let key = "EOS6MRyAjQq8ud7hVNYcfnVPJqcVpscN5So8BhtHuGYqET5GDW5CV"
    private static let wif = "5KQwrPbwdL6PhXujxW37FSSQZ1JiwsST4cqQzDeyXtP79zkvFD3"

    private func settings(key: String = key, file contents: String, mode: Int = 0o600) throws -> AttachmentSettings? {
        let directory = FileManager.default.temporaryDirectory.appending(path: "prodha-node-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        let file = directory.appending(path: "key")
        try contents.write(to: file, atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: file.path)
        let peers = (1...3).map { "{\"id\": \($0), \"address\": \"h\($0):9000\"}" }.joined(separator: ", ")
        let text = """
            {"leader_election_quorum_size": 2, "self": 1, "peers": [\(peers)], "nodeos": {"http": "http://127.0.0.1:8888",
             "producers": ["bp1"], "p2p": {"node": "127.0.0.1:9876"}, "signer": {"public_key": "\(key)", "key_file": "\(file.path)"}}}
            """
        let loaded = ConfigurationLoader.load(bytes: Array(text.utf8), file: "c.json", environment: [:])
        return try AttachmentSettings(#require(loaded.configuration, "\(loaded.diagnostics)"))
    }

    private func complaint(_ body: () throws -> AttachmentSettings?) -> String {
        do {
            _ = try body()
            return "none"
        } catch {
            return "\(error)"
        }
    }

    @Test func aMatchingKeyIsAccepted() throws {
        let settings = try #require(try settings(file: Self.wif + "\n"))
        #expect(settings.signer?.keys.map(\.publicKey.description) == [Self.key])
        #expect(settings.producers == .only([try Name("bp1")]))
    }

    @Test func wrongKeysAreReportedByName() {
        let other = "EOS4toFS3YXEQCkuuw1aqDLrtHim86Gz9u3hBdcBw5KNPZcursVHq"
        let wrong = complaint { try settings(key: other, file: Self.wif) }
        #expect(wrong.contains(Self.key) && wrong.contains(other) && !wrong.contains(Self.wif), "\(wrong)")
        let open = complaint { try settings(file: Self.wif, mode: 0o644) }
        #expect(open.contains("600") && !open.contains(Self.wif), "\(open)")
        let garbage = complaint { try settings(file: "5KQ\n") }
        #expect(garbage != "none" && !garbage.contains("5KQ"), "\(garbage)")
    }
}

@Suite struct AgreedClockTests {
    private func at(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000) }

    @Test func aClockJumpIsAcceptedOnlyAfterPeersHaveAgreedForAWhile() {
        var clock = AgreedClock()
        #expect(clock.time(at: at(1)) == nil)
        clock.update(wall: 1_000_000, isOff: false, at: at(1))
        #expect(clock.time(at: at(3)) == 1_002_000)
        // A small adjustment of the clock is accepted at once.
        clock.update(wall: 1_002_500, isOff: false, at: at(3))
        #expect(clock.time(at: at(3)) == 1_002_500)
        // The clock jumps before any peer has compared it. Then the others disagree with it.
        clock.update(wall: 1_304_500, isOff: false, at: at(5))
        clock.update(wall: 1_306_500, isOff: true, at: at(7))
        clock.update(wall: 1_318_500, isOff: true, at: at(19))
        #expect(clock.time(at: at(19)) == 1_018_500)
        // The others agree for long enough, so the new time is accepted.
        clock.update(wall: 1_319_500, isOff: false, at: at(20))
        clock.update(wall: 1_328_500, isOff: false, at: at(29))
        #expect(clock.time(at: at(29)) == 1_028_500)
        clock.update(wall: 1_329_500, isOff: false, at: at(30))
        #expect(clock.time(at: at(30)) == 1_329_500)
    }
}
