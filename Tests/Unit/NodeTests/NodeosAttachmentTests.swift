// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Gate
import NIOCore
import ProducerHA
import Raft
import Testing
import Transactions
import Vocabulary

@testable import Guard
@testable import Node

/// The attachment on a fake group. Its driver is stopped, so it calls no nodeos.
@Suite struct NodeosAttachmentTests {
    private final class Observer: NodeosObserver {
        var heard: [String] = []
        let queue: QueueService? = nil
        let admitsUncommittedBlocks = false

        func nodeosChanged(to status: NodeosStatus) { heard.append("changed") }
        func scheduleChanged(ownTurns: [Bool]) { heard.append("schedule") }
        func verifyOwnBlocks() { heard.append("verify") }
        func wasOffered(height: UInt32, at now: Instant) { heard.append("offered") }
        func arrived(_ block: SignedBlockView) { heard.append("arrived") }

        func submit(transaction: [UInt8], timeout: Duration) -> EventLoopFuture<TransactionTracker.Answer> {
            preconditionFailure("no finalizer is configured")
        }
    }

    /// Built inside each test, because an embedded loop belongs to one thread.
    private struct Rig {
        let group: FakeGroup
        let observer = Observer()
        let attachment: NodeosAttachment
        let head: BlockRef

        init() throws {
            group = try FakeGroup(activeAt: .other(100))
            var settings = try #require(try AttachmentSettings(group.settings.atStart))
            // Each attachment locks the name of its nodeos.
            settings.http = ServiceURL(endpoint: HostPort(host: "\(group.settings.session).invalid", port: 1), path: "")
            attachment = try NodeosAttachment(settings, group: group, halt: nil)
            attachment.observer = observer
            attachment.driver.stop()
            attachment.prepareCommittedIDs()
            head = try #require(group.replica.state.head?.block)
        }

        func nextBlock(slot: UInt32? = nil) throws -> (block: BlockRef, bytes: [UInt8]) {
            let bytes = try [UInt8].block(on: head.id, slot: slot ?? head.slot.slot + 1)
            return (BlockRef(try BlockHeader(parsingPrefixOf: bytes)), bytes)
        }
    }

    @Test func aPeerThatDoesNotLeadSignsNothing() throws {
        let rig = try Rig()
        #expect(rig.group.visibleObstacle(with: rig.attachment, at: Clock.now()) == .noLeader)
        #expect(rig.attachment.obstacleToSigning() != nil)
    }

    @Test func aRefusedBlockIsAnnouncedOnceHoweverOftenItIsProposed() throws {
        let rig = try Rig()
        let (block, bytes) = try rig.nextBlock()
        for _ in 0..<2 { rig.attachment.propose(block, bytes) }
        #expect(rig.group.proposed == [block.id, block.id])
        #expect(rig.group.announced.map { $0.hasPrefix("nodeos's block 101 was not committed") } == [true])
    }

    @Test func aBlockThatIsStampedAnHourAheadIsNotProposed() throws {
        let rig = try Rig()
        let (block, bytes) = try rig.nextBlock(slot: MissedSlotList.presentSlot + 7200)
        rig.attachment.propose(block, bytes)
        #expect(rig.group.proposed == [])
        #expect(rig.attachment.document(isBootstrapping: false).problem?.contains("stamped ahead") == true)
    }

    @Test func aBlockIsShownOnlyAfterItsCommit() throws {
        let rig = try Rig()
        let (block, bytes) = try rig.nextBlock()
        #expect(!rig.attachment.mayShow(block.id, madeBy: block.producer, at: block.slot))
        rig.attachment.applied(bytes, block)
        #expect(rig.attachment.mayShow(block.id, madeBy: block.producer, at: block.slot))
    }

    /// A peer that returned at a lower height can become leader before it has seen enough new blocks.
    @Test func aCommittedBlockIsNoSignOfASurvivor() throws {
        let rig = try Rig()
        #expect(!rig.attachment.isMadeElsewhere(rig.head.id))
        #expect(!rig.attachment.isMadeElsewhere(try rig.nextBlock().block.id))
        #expect(rig.attachment.isMadeElsewhere(BlockID(number: rig.head.number + 2, digest: .zero)))
    }

    @Test func aHandOverIsInProgressUntilAllDrainsHaveEnded() throws {
        let rig = try Rig()
        let transfers = Transfers(rig.group, attachment: rig.attachment)
        #expect(!transfers.isHandingOver)
        for _ in 0..<2 { _ = rig.attachment.drain() }
        transfers.transferEnded(.targetBehind)
        #expect(transfers.isHandingOver)
        transfers.transferEnded(.busy)
        #expect(transfers.isHandingOver, "a second transfer that was refused ends no drain")
        transfers.transferEnded(.targetBehind)
        #expect(!transfers.isHandingOver)
    }

    /// The group's head has the schedule version 0.
    @Test func otherProducersStopASoleGroupOnlyAfterItHasActivatedTheirSchedule() throws {
        let rig = try Rig()
        let other = Name(rawValue: 9 << 59)
        rig.attachment.soleCheck.ownKeys = ["ours"]
        var schedule = ActiveSchedule(
            turns: ProducerSchedule([rig.head.producer, other]), keys: [rig.head.producer: ["ours"], other: ["theirs"]])
        _ = rig.attachment.scheduleWasRead(schedule)
        #expect(rig.attachment.unexpectedProducers == [other])
        schedule.version = 1
        _ = rig.attachment.scheduleWasRead(schedule)
        #expect(rig.attachment.unexpectedProducers == [])
    }

    @Test func aNewStatusIsRecordedAndPassedOn() throws {
        let rig = try Rig()
        var status = NodeosStatus(condition: .well)
        status.head = rig.head.id
        rig.attachment.statusChanged(status)
        #expect(rig.attachment.recentBlocks.latestFirst == [rig.head.id])
        #expect(rig.observer.heard == ["verify", "changed"])
    }
}
