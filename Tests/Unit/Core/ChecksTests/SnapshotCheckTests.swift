// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Checks
import Testing

@testable import StatusFixtures

@Suite struct SnapshotCheckTests {
    @Test(arguments: [(119, true), (121, false)] as [(Int64, Bool)])
    func aSnapshotExplainsItsNodeosAndIsPlannedForTwoHours(minutes: Int64, isPlanned: Bool) throws {
        let group = Group {
            $0.writeSnapshot(forMinutes: minutes)
            ($0.peers[2].peer.witness, $0.peers[2].nodeos) = (true, nil)
            $0.peers[2].evidence.chain = nil
            $0.everywhere { status in
                for index in status.peers.indices where status.peers[index].id == 3 {
                    status.peers[index].witness = true
                }
                status.evidence.chain?.linkedNodes.append("second")
            }
            $0.unlink(2, from: "10.0.0.1:9876")
        }
        let faults = group.findings.filter { $0.severity >= .warning }
        #expect(faults.rootCauses.map(\.check.name) == ["snapshot_pause"])
        #expect(faults.complaints.isEmpty == isPlanned)
        #expect(faults.contains { $0.check.name == "successor" } && group.status.contains("busy with a snapshot"))
        #expect(faults.allSatisfy { $0.check.alert == nil || $0.check.snapshotAllowance != nil })
        #expect(CheckInput(group.peers[0], others: [], now: PeerFixture.inDays(0)).isInSnapshotPause == isPlanned)
    }

    @Test(arguments: [0, -1]) func onlyAnOldSnapshotAsksForANewOne(day: Int64) throws {
        let group = Group { $0.everywhere { $0.evidence.snapshots = .init(count: 1, newest: PeerFixture.inDays(day)) } }
        let note = try #require(group.findings.first { $0.check.name == "snapshots" })
        #expect(note.remedy.hasPrefix(day == 0 ? "none" : "prodha snapshot makes one"))
    }

    /// The snapshot is of block 500.
    @Test(
        arguments: [(502, 502, false), (501, 900, true), (900, 501, true), (nil, 900, true)]
            as [(UInt32?, UInt32, Bool)])
    func aSnapshotCountsOnlyWhileTheNextBlockExists(inNodeos: UInt32?, inLog: UInt32, counts: Bool) throws {
        var snapshots = StatusDocument.Snapshots(count: 1, newest: PeerFixture.inDays(0))
        (snapshots.newestBlockNum, snapshots.earliestBlockNumInLog) = (500, 900)
        var group = Group { [snapshots] in
            $0.everywhere {
                $0.evidence.snapshots = snapshots
                $0.evidence.chain?.earliestBlockNum = 900
            }
        }
        group.chain.earliestBlockNum = inNodeos
        group.peers[2].evidence.snapshots?.earliestBlockNumInLog = inLog
        func isCounted() throws -> Bool {
            try #require(group.findings.first { $0.check.name == "snapshots" }).remedy.hasPrefix("none")
        }
        #expect(try isCounted(), "other producers have the blocks")
        group.everywhere { $0.evidence.chain?.amongOthers = false }
        #expect(try isCounted() == counts)
    }

    @Test func refusalsCountOnlyIfTheyLastAndNoOtherMachineMakesSnapshots() {
        func fails(_ group: Group) -> Bool { group.findings.contains { $0.check.name == "snapshot_runs" } }
        #expect(!fails(Group { $0.failSnapshots(forHours: 8, refused: true) }))
        var group = Group { $0.failSnapshots(forHours: 16, refused: true) }
        #expect(fails(group))
        group.peers[2].evidence.snapshots = .init(count: 1, newest: PeerFixture.inDays(0))
        #expect(!fails(group))
    }

    @Test(arguments: [(23, false), (21, true)] as [(UInt64, Bool)])
    func anAbsoluteLimitTakesThePlaceOfThePercentage(free: UInt64, warns: Bool) {
        let group = Group {
            $0.peers[0].evidence.nodeosDisks = [.init(freeBytes: free << 30, totalBytes: 2000 << 30, path: "/blocks")]
            $0.peers[0].evidence.diskReserveGibibytes = 20
        }
        #expect(group.findings.contains { $0.text.hasSuffix("nodeos stops itself at 20 GiB free") } == warns)
        #expect(group.findings.isEmpty != warns)
    }

    @Test func aStateInMemoryNeedsNoTimeToBeWritten() {
        let group = Group { $0.peers[0].evidence.stateFile = .init(bytes: 95 << 30, inMemory: true) }
        #expect(group.findings.isEmpty)
    }
}
