// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import ChainFiles
import CommandKit
import Glibc
import Operations
import ScratchFiles
import Testing
import Vocabulary

@testable import Restore
@testable import Setup

private let gibibyte: UInt64 = 1 << 30

private func disk(_ device: UInt64, free: UInt64, of total: UInt64) -> DiskRoom {
    DiskRoom(device: device, freeBytes: free * gibibyte, totalBytes: total * gibibyte)
}

private func layout(_ lines: String...) -> NodeosLayout {
    EffectiveOptions(file: lines.joined(separator: "\n"), commandLine: [.init(name: "state-dir", value: "/ram")])
        .layout(data: "/data")
}

/// The rules for a machine like a WAX producer's: 95 GB of state on a tmpfs, and snapshots of 22 GB.
@Suite struct LargeMachineTests {
    @Test func theFoldersAndTheLimitAreThoseOfNodeos() {
        #expect(layout("state-dir = x").watched == ["/data", "/data/blocks", "/ram", "/data/snapshots"])
        let full = layout(
            #"blocks-dir = "/my \"blocks\"""#, "blocks-retained-dir = ../old", "snapshots-dir = ./s", "trace-dir = /t",
            "plugin = eosio::trace_api_plugin eosio::state_history_plugin")
        #expect(full.watched == ["/data", #"/my "blocks""#, "/ram", "/data/s", "/data/state-history", "/t"])
        #expect(full.blockFolders.last == #"/my "blocks"/../old"# && full.limit == .percent(90))
        let absolute = layout("resource-monitor-space-threshold = 95", "resource-monitor-space-absolute-gb = 20")
        #expect(absolute.limit == .reserve(20 * gibibyte) && absolute.limit?.warning == .reserve(22 * gibibyte))
        #expect(layout("resource-monitor-not-shutdown-on-threshold-exceeded = false").limit == nil)
    }

    @Test func aLinkToAVolumeThatIsNotThereIsNotMeasuredByItsOwnDisk() throws {
        let scratch = try Scratch()
        _ = try bash(shell("ln -s /no/such/volume \(scratch.path + "/blocks")"))
        #expect((try? DiskRoom(of: "\(scratch.path)/blocks/reversible")) == nil)
        #expect((try? DiskRoom(of: "\(scratch.path)/state/new")) != nil)
    }

    @Test func theNeedsOfOneDiskAddUpAndStayBelowNodeossLimit() {
        func fit(_ devices: UInt64..., limit: DiskLimit) -> Bool {
            devices.map { DiskNeed("it", bytes: 6 * gibibyte, in: "/a", on: disk($0, free: 20, of: 100), limit: limit) }
                .shortage == nil
        }
        #expect(fit(1, 2, limit: .usual) && fit(1, 1, limit: .full) && !fit(1, 1, limit: .usual))
        #expect(fit(1, 1, limit: .reserve(gibibyte)) && !fit(1, limit: .reserve(15 * gibibyte)))
    }

    @Test func onlyAWorthlessStateIsDeletedAndOnlyIfNoSecondOneFits() throws {
        var room = RestoreRoom(
            work: ("/blocks", disk(1, free: 200, of: 500)), state: ("/ram", disk(2, free: 34, of: 129)), limit: .usual,
            snapshotBytes: 22 * gibibyte, newStateBytes: 95 * gibibyte, oldStateBytes: 95 * gibibyte,
            isOldStateWorthless: true)
        #expect(try room.decide() == .deleted)
        room.isOldStateWorthless = false
        #expect(try room.decide() == .moved(to: "/blocks"))
        room.work.disk = disk(1, free: 100, of: 500)
        #expect(throws: CommandError.self) { try room.decide() }
        (room.state.disk, room.isOldStateWorthless) = (disk(2, free: 150, of: 250), true)
        #expect(try room.decide() == .movedAside)
        // The snapshot must be on the disk before the state goes.
        room.state.disk = disk(1, free: 60, of: 500)
        (room.work.disk, room.oldStateBytes) = (room.state.disk, 400 * gibibyte)
        #expect(throws: CommandError.self) { try room.decide() }
    }

    @Test func theAutomaticRestoreLeavesNoWorthlessStateOnTheDiskAndDeletesNoOther() throws {
        let large: DiskRoom = disk(1, free: 400, of: 500)
        var room: RestoreRoom = RestoreRoom(
            work: ("/data", large), state: ("/data", large), limit: .usual, snapshotBytes: gibibyte,
            newStateBytes: gibibyte, oldStateBytes: gibibyte, isOldStateWorthless: true, isAutomatic: true)
        #expect(try room.decide() == .deleted)
        room.isOldStateWorthless = false
        #expect(try room.decide() == .movedAside)
    }

    @Test func theFirstSnapshotMayBeAsLargeAsTheStateAndLaterOnesGrowWithIt() {
        var attempt = SnapshotAttempt(after: nil, at: .now)
        #expect(attempt.estimate(forState: 1000, isHopeful: false) == 1000)
        #expect(attempt.estimate(forState: 1000, isHopeful: true) == 250)
        attempt.sizes = .init(snapshot: 200, state: 1000)
        let next = SnapshotAttempt(after: attempt, at: .now)
        #expect([500, 2000].map { next.estimate(forState: $0, isHopeful: false) } == [220, 440])
    }

    @Test func anOrderCoversNodeossFileUnderEachNameAndNoFileOfTheOperator() {
        func name(_ number: UInt32, _ prefix: String = "") -> String {
            "\(prefix)snapshot-\(padded(number, 8, radix: 16))\(String(repeating: "a", count: 56)).bin"
        }
        let order = SnapshotAttempt.Order(head: 100, besides: [name(100, ".pending-"), name(7)])
        #expect(["", ".pending-", ".incomplete-"].allSatisfy { order.covers(name(101, $0)) })
        #expect(![name(7), name(99), name(100), name(500), name(101) + ".zst"].contains(where: order.covers))
    }

    @Test func thePeerTellsARunningSnapshotFromOneThatWasKilled() throws {
        let scratch = try Scratch()
        let store = SnapshotStore(dataDirectory: scratch.path)
        let claim = try #require(try store.claim())
        let first = SnapshotAttempt(after: nil, at: UTCInstant(unixMilliseconds: 1000))
        try store.record(first)
        #expect(store.evidence.writingSince == first.at && store.evidence.failure == nil)
        close(claim)
        #expect(store.evidence.writingSince == nil && store.evidence.failure?.problem == "it was killed")
        var second = SnapshotAttempt(after: store.attempt, at: UTCInstant(unixMilliseconds: 2000))
        second.fail("it leads", isRefusal: true)
        #expect(second.failure == SnapshotFailure(problem: "it leads", refused: true, since: first.at, at: second.at))
    }

    @Test(
        arguments: [
            ("", "", 90), ("", "DefaultTimeoutStopSec=5min", 300),
            ("TimeoutStopSec=1h 30s", "DefaultTimeoutStopSec=5", 3630),
            ("TimeoutStopSec=infinity\nTimeoutSec=20", "", 20), ("TimeoutStopSec=infinity", "", nil),
            ("TimeoutStopSec=0", "", nil),
            ("SendSIGKILL=no", "", nil), ("KillSignal=SIGKILL", "", 0),
        ] as [(String, String, Int64?)])
    func theTimeToStopIsReadAsSystemdReadsIt(lines: String, defaults: String, seconds: Int64?) throws {
        let unit = SystemdUnit("[Service]\nExecStart=nodeos\n\(lines)")
        #expect(unit.stopSeconds(defaults: SystemdUnit.settings(in: defaults)) == seconds)
    }

    @Test func aCommandActsOnlyForThePeerOfThisMachine() {
        func own(named: Int?, real: [Int] = [], loopback: [Int] = [], asked: Int) -> Int? {
            OwnMachine(named: named, local: real.map { ($0, false) } + loopback.map { ($0, true) }).peer(
                insteadOf: asked)
        }
        #expect(own(named: 1, loopback: [1, 2, 3], asked: 3) == 1 && own(named: nil, real: [1], asked: 3) == 1)
        // A copied file names peer 1, and the unit says which peer this is.
        #expect(own(named: 1, real: [2], asked: 2) == nil && own(named: 1, real: [2], asked: 1) == 2)
        // Behind NAT, with a tunnel to peer 2.
        #expect(own(named: 1, loopback: [2], asked: 1) == nil && own(named: nil, asked: 3) == nil)
    }
}
