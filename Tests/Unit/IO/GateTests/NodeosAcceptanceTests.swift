// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Foundation
import HTTP
import Harness
import Keys
import NIOCore
import NIOPosix
import Raft
import Testing

@testable import Gate
@testable import Guard

/// `NodeosControl` alone beside a nodeos, and a group that is just a list of blocks. Used on the nodeos's loop.
final class Guarded: @unchecked Sendable {
    let nodeos: NodeosProcess
    private var control = NodeosControl(at: now)
    private var timer: Scheduled<Void>?
    private var isStopped = false
    private(set) var proposals: [FeedBlock] = []
    private(set) var confirmed: [UInt64: BlockID?] = [:]
    private var blocks: [UInt32: [UInt8]] = [:]
    private var orders = NodeosOrders()

    init(_ nodeos: NodeosProcess, chainID: Checksum256? = nil) async throws {
        self.nodeos = nodeos
        orders.chainID = chainID
        try await nodeos.loop.submit { [self] in
            nodeos.saw = { self.handle(.signing($0)) }
            handle(.orders(orders))
        }.get()
    }

    private static var now: Instant { Instant(NIODeadline.now()) }

    private func handle(_ event: NodeosControl.Event) {
        timer?.cancel()
        guard !isStopped else { return }
        let loop = nodeos.loop
        for action in control.step(event, at: Self.now) { loop.execute { self.carryOut(action) } }
        timer = loop.scheduleTask(in: TimeAmount(control.nextWake - Self.now)) { self.handle(.tick) }
    }

    private func carryOut(_ action: NodeosControl.Action) {
        switch action {
        case .call(let id, let request):
            nodeos.client.call(request)
                .map { .answered(id, $0, wallClock: Int64(Date().timeIntervalSince1970 * 1000)) }
                .recover { .failed(id, $0 as? NodeosFailure ?? .noAnswer("\($0)")) }.whenSuccess(handle)
        case .load(let height): handle(.loaded(height, blocks[height].flatMap { try? FeedBlock($0) }))
        case .confirmed(let question, let head): confirmed[question] = head
        case .propose(let block): proposals.append(block)
        case .statusChanged: break
        case .trialResumed, .trialEnded, .foundPaused: break
        }
    }

    /// The group commits these; the last one becomes its head.
    func commit(_ packed: [[UInt8]]) async throws {
        try await nodeos.loop.submit { [self] in
            for bytes in packed {
                let block = try FeedBlock(bytes)
                blocks[block.number] = bytes
                orders.committed = block.id
            }
            handle(.orders(orders))
        }.get()
    }

    func mayProduce(_ may: Bool) async throws {
        try await nodeos.loop.submit { [self] in
            orders.mayProduce = may
            handle(.orders(orders))
        }.get()
    }

    func confirm(_ question: UInt64) async throws {
        try await nodeos.loop.submit { self.handle(.confirm(question)) }.get()
    }

    func answer(to question: UInt64) async throws -> BlockID?? {
        try await nodeos.loop.submit { self.confirmed[question] }.get()
    }

    func proposed() async throws -> [FeedBlock] { try await nodeos.loop.submit { self.proposals }.get() }

    func status() async throws -> NodeosStatus {
        try await nodeos.loop.submit { self.control.status }.get()
    }

    func isHealthy() async throws -> Bool {
        try await nodeos.loop.submit { self.control.isHealthy(at: Self.now) }.get()
    }

    func until(
        _ what: String, within bound: Duration = .seconds(30), _ test: (NodeosStatus) -> Bool
    ) async throws {
        do {
            try await eventually(what, within: bound) { test(try await self.status()) }
        } catch {
            throw NotInTime(description: "\(error); \(try await status())")
        }
    }

    func stop() async { try? await nodeos.loop.submit { self.isStopped = true }.get() }
}

@Suite(
    .serialized, .enabled("needs PRODHA_SYSTEM_TESTS=1 and a nodeos: see Tests/README.md") { await Nodeos.isWanted() })
struct NodeosAcceptanceTests {
    /// Two fresh nodeos of one chain, or of two. Cleans up whatever happens.
    private func withNodes(
        _ count: Int = 2, genesisTimes: [String] = [], _ body: ([NodeosProcess]) async throws -> Void
    ) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        var nodes: [NodeosProcess] = []
        for index in 0..<count {
            let time = index < genesisTimes.count ? genesisTimes[index] : nil
            nodes.append(try NodeosProcess(loop: group.next(), genesisTime: time))
        }
        var failure: (any Error)?
        do {
            for node in nodes { try await node.startAndWait() }
            try await body(nodes)
        } catch {
            failure = error
        }
        for node in nodes { await node.cleanUp() }
        try await group.shutdownGracefully()
        if let failure { throw failure }
    }

    @Test func aFreshNodeosTakesEveryShapeOfRecordedBlock() async throws {
        try await withNodes(1, genesisTimes: ["2024-01-01T00:00:00.000"]) { nodes in
            let guarded = try await Guarded(nodes[0])
            let start = ContinuousClock.now
            try await guarded.commit(RecordedBlocks.packed)
            try await guarded.until("all 300 blocks") { $0.condition == .well && $0.distance == 0 }
            print("300 recorded blocks fed in \(ContinuousClock.now - start)")
            for packed in RecordedBlocks.packed {
                let id = try BlockHeader(parsingPrefixOf: packed).id
                #expect(try await nodes[0].id(at: id.blockNumber) == id)
                #expect(try await nodes[0].block(id) == packed)
            }
            await guarded.stop()
        }
    }

    @Test func nodeosOrphansItsOwnBlockWhenTheCommittedOneGetsAChild() async throws {
        try await withNodes { nodes in
            let (a, b) = (nodes[0], nodes[1])
            let common = try await a.makeBlocks(2)
            let second = try await Guarded(b)
            try await second.commit(common)
            try await second.until("b has the common blocks") { $0.condition == .well && $0.production == .paused }
            await second.stop()
            // Node a produces a block that is never committed, and node b produces the group's block.
            let height = try await a.info().head.blockNumber
            try await a.loop.submit {
                var left = 1
                a.maySign = {
                    left -= 1
                    return left >= 0
                }
            }.get()
            _ = try await a.call(.resume)
            try await eventually("a's own block") { try await a.info().head.blockNumber == height + 1 }
            let own = try await a.info().head
            // Two empty blocks of one slot are the same block.
            try await Task.sleep(for: .seconds(1))
            let others = try await b.makeBlocks(2)
            let first = try await Guarded(a)
            try await first.commit(common + others.prefix(1))
            // nodeos may break the tie between the two blocks by ID, and switch to the group's at once.
            let competitor = try BlockHeader(parsingPrefixOf: others[0]).id
            try await eventually("nodeos is unhealthy, or has switched forks") {
                try await a.info().head == competitor ? true : !first.isHealthy()
            }
            if try await a.info().head != competitor {
                #expect(try await a.info().head == own)
                try await first.until("the queue's status shows it") {
                    $0.condition == .diverged(own) && $0.production == .paused && $0.distance == 0
                }
            }
            try await first.commit(Array(others.dropFirst()))
            try await first.until("a took the group's blocks") { $0.condition == .well }
            for packed in others {
                let id = try BlockHeader(parsingPrefixOf: packed).id
                #expect(try await a.id(at: id.blockNumber) == id)
            }
            #expect(try await first.isHealthy())
            await first.stop()
        }
    }

    @Test func productionFollowsTheLease() async throws {
        try await withNodes(1) { nodes in
            let nodeos = nodes[0]
            let blocks = try await nodeos.makeBlocks(2)
            // The last block is not committed yet: nodeos's head is its own block on top of the group's head.
            let guarded = try await Guarded(nodeos)
            let head = try await nodeos.info().head
            try await guarded.commit(Array(blocks.dropLast()))
            try await guarded.mayProduce(true)
            try await eventually("its own block is proposed") { try await guarded.proposed().map(\.id) == [head] }
            #expect(try await guarded.proposed().first?.bytes == blocks.last)
            #expect(try await guarded.status().production != .resumed)
            try await guarded.commit(Array(blocks.suffix(1)))
            try await guarded.until("it produces") { $0.isReadyToProduce }
            try await eventually("a block") { try await nodeos.info().head.blockNumber > head.blockNumber }
            try await guarded.confirm(7)
            try await eventually("nodeos reports its head") { try await guarded.answer(to: 7) != nil }
            // The lease is lost: signatures are refused, then it pauses.
            try await nodeos.loop.submit { nodeos.maySign = { false } }.get()
            try await guarded.mayProduce(false)
            try await guarded.until("it is known to be paused") { $0.production == .paused }
            let requests = try await nodeos.loop.submit { nodeos.requests }.get()
            try await guarded.commit([])
            try await Task.sleep(for: .milliseconds(700))
            #expect(try await nodeos.loop.submit { nodeos.requests }.get() == requests)
            await guarded.stop()
        }
    }

    @Test func aHungStoppedOrKilledNodeosIsReported() async throws {
        try await withNodes(1) { nodes in
            let nodeos = nodes[0]
            let blocks = try await nodeos.makeBlocks(2)
            let guarded = try await Guarded(nodeos)
            try await guarded.commit(blocks)
            try await guarded.until("well") { $0.condition == .well && $0.production == .paused }
            nodeos.process.send(SIGSTOP)
            try await guarded.until("it stands still") {
                if case .unreachable(let why) = $0.condition { why.contains("no whole answer") } else { false }
            }
            try await guarded.confirm(1)
            try await eventually("no head") { try await guarded.answer(to: 1) == .some(nil) }
            try await eventually("nodeos is unhealthy") { try await !guarded.isHealthy() }
            nodeos.process.send(SIGCONT)
            try await guarded.until("well again") {
                $0.condition == .well && $0.production == .paused
            }
            // A clean restart.
            try await nodeos.process.terminate()
            try await guarded.until("gone") {
                if case .unreachable(let why) = $0.condition { why.contains("cannot connect") } else { false }
            }
            try await nodeos.start()
            try await guarded.until("well again") { $0.condition == .well && $0.production == .paused }
            try await nodeos.process.kill()
            try await guarded.until("its port is closed") { $0.isPortClosed }
            await guarded.stop()
        }
    }

    @Test func aNodeosOfAnotherChainIsLeftAlone() async throws {
        try await withNodes(1) { nodes in
            _ = try await nodes[0].call(.resume)
            let guarded = try await Guarded(nodes[0], chainID: .zero)
            try await guarded.commit(Array(RecordedBlocks.packed.prefix(3)))
            let chain = try await nodes[0].info().chainID
            try await guarded.until("it is the wrong chain") { $0.condition == .wrongChain(chain) }
            try await eventually("nodeos is unhealthy") { try await !guarded.isHealthy() }
            #expect(try await nodes[0].call(.isPaused) == .isPaused(false))
            await guarded.stop()
        }
    }

    @Test func aRefusalKeepsNodeossStatusAndMessage() async throws {
        try await withNodes(1) { nodes in
            #expect(try await nodes[0].id(at: 999) == nil)
            let block = BlockID(number: 5, digest: .zero)
            do {
                _ = try await nodes[0].call(.rawBlock(block))
                Issue.record("it has a block of zeros")
            } catch NodeosFailure.refused(let status, let message) {
                #expect(status == 400 && message.contains("block"), "\(message)")
            }
        }
    }
}
