// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import Testing

@testable import Transactions

/// A nodeos with any number of branches, and what a follower has concluded from it.
private final class FollowedNodeos {
    var follower: IrreversibleBlocks
    private(set) var steps: [IrreversibleBlocks.Step] = []
    private(set) var fetches = 0
    var blocks: [BlockID: CommittedBlock] = [:]
    /// Without a block log, nodeos forgets a block when it becomes irreversible.
    var hasBlockLog = true
    private var made: UInt64 = 0
    static let genesis = BlockID(number: 1, digest: .zero)

    init(_ bounds: IrreversibleBlocks.Bounds = .init()) { follower = IrreversibleBlocks(bounds: bounds) }

    /// The new blocks, each with one transaction of its own.
    func extend(_ parent: BlockID, by count: Int) -> [BlockID] {
        var parent = parent
        return (0..<count).map { _ in
            made += 1
            let number = parent.blockNumber + 1
            let new = BlockID(number: number, digest: id(made))
            let reference = CommittedBlock.Reference(number: number, id: new, slot: BlockTimestamp(slot: number))
            blocks[new] = CommittedBlock(reference: reference, previous: parent, receipts: [receipt(made)])
            parent = new
            return new
        }
    }

    func report(head: BlockID, irreversible: BlockID) {
        steps += follower.nodeosReported(head: head, irreversible: irreversible)
        while let wanted = follower.wanted, fetches < 100_000 {
            fetches += 1
            if let found = blocks[wanted], hasBlockLog || wanted.blockNumber > irreversible.blockNumber {
                steps += follower.add(found)
            } else {
                steps += follower.skip(wanted)
            }
        }
    }

    /// Nil stands for a gap.
    var sequence: [BlockID?] { steps.map { if case .block(let block) = $0 { block.reference.id } else { nil } } }
}

@Suite struct IrreversibleBlocksTests {
    private let genesis = FollowedNodeos.genesis

    @Test(arguments: [true, false]) func onlyTheBranchThatBecomesIrreversibleCounts(hasBlockLog: Bool) {
        let nodeos = FollowedNodeos()
        nodeos.hasBlockLog = hasBlockLog
        let (dropped, kept) = (nodeos.extend(genesis, by: 2), nodeos.extend(genesis, by: 4))
        nodeos.report(head: dropped[1], irreversible: genesis)
        nodeos.report(head: kept[3], irreversible: genesis)
        #expect(nodeos.sequence == [nil])
        nodeos.report(head: kept[3], irreversible: kept[2])
        #expect(nodeos.sequence == [nil, kept[0], kept[1], kept[2]] && nodeos.fetches == 6)
    }

    @Test(arguments: [true, false]) func missedBlocksAreFetchedOrReportedAsAGap(hasBlockLog: Bool) {
        let nodeos = FollowedNodeos()
        nodeos.hasBlockLog = hasBlockLog
        let chain = nodeos.extend(genesis, by: 4)
        nodeos.report(head: genesis, irreversible: genesis)
        nodeos.report(head: chain[3], irreversible: chain[1])
        nodeos.report(head: chain[3], irreversible: chain[2])
        let expected: [BlockID?] = hasBlockLog ? [nil, chain[0], chain[1], chain[2]] : [nil, nil, chain[2]]
        #expect(nodeos.sequence == expected)
    }

    @Test func aLongBacklogIsSkipped() {
        let nodeos = FollowedNodeos()
        let chain = nodeos.extend(genesis, by: 1300)
        nodeos.report(head: genesis, irreversible: genesis)
        nodeos.report(head: chain[1299], irreversible: chain[1298])
        #expect(nodeos.sequence == [nil, nil] && nodeos.fetches == 1)
    }

    @Test func aNodeosThatStartsFromASnapshotRepeatsNothing() {
        let nodeos = FollowedNodeos()
        let chain = nodeos.extend(genesis, by: 4)
        for irreversible in [genesis, chain[2], chain[0], chain[2], chain[3]] {
            nodeos.report(head: irreversible, irreversible: irreversible)
        }
        #expect(nodeos.sequence == [nil] + chain.map { $0 })
    }

    @Test func anotherChainBeginsWithAGap() {
        let nodeos = FollowedNodeos()
        let (one, other) = (nodeos.extend(genesis, by: 1), nodeos.extend(genesis, by: 2))
        for irreversible in [genesis, one[0], other[1]] {
            nodeos.report(head: irreversible, irreversible: irreversible)
        }
        #expect(nodeos.sequence == [nil, one[0], nil, other[1]])
    }

    @Test func memoryIsBoundedWhileFinalityStalls() {
        var bounds = IrreversibleBlocks.Bounds()
        bounds.receipts = 10
        let nodeos = FollowedNodeos(bounds)
        let chain = nodeos.extend(genesis, by: 30)
        for head in chain { nodeos.report(head: head, irreversible: genesis) }
        #expect(nodeos.fetches == 10)
        for irreversible in chain { nodeos.report(head: irreversible, irreversible: irreversible) }
        #expect(nodeos.sequence == [nil] + chain.map { $0 })
    }

    @Test func nothingIsAskedOfANodeosThatMayHaveRestarted() {
        let chain = FollowedNodeos().extend(genesis, by: 1)
        var follower = IrreversibleBlocks()
        _ = follower.nodeosReported(head: chain[0], irreversible: genesis)
        #expect(follower.wanted == chain[0])
        follower.nodeosLost()
        _ = follower.add(Stage().block(9))
        #expect(follower.wanted == nil)
        _ = follower.nodeosReported(head: chain[0], irreversible: genesis)
        #expect(follower.wanted == chain[0])
    }

    @Test func onlyRepeatedErrorsMakeAGap() {
        let chain = FollowedNodeos().extend(genesis, by: 1)
        var follower = IrreversibleBlocks()
        for irreversible in [genesis, chain[0]] {
            _ = follower.nodeosReported(head: irreversible, irreversible: irreversible)
        }
        let steps = (0..<8).map { _ in follower.failed(chain[0]) }
        #expect(steps == Array(repeating: [], count: 7) + [[.gap]])
    }

    @Test func aProducerOutsideTheScheduleDoesNotFillUp() {
        var bounds = TransactionTracker.Bounds()
        bounds.waiting = 4
        let stage = Stage(leader: 2, source: .irreversibleBlocks, bounds: bounds)
        stage.commit(980, [])
        for number: UInt64 in 1...100 {
            let height = 1000 + 4 * UInt32(number)
            let reference = stage.reference(980).id
            stage.handIn(number, trx(number, expires: stage.time(height - 2), after: reference))
            stage.step(.outcome(number, executed(number, into: height - 3)))
            stage.commit(height - 2, number % 2 == 0 ? [number] : [])
            stage.commit(height, [])
            #expect(stage.tracker.lookUp(id(number)).state == (number % 2 == 0 ? .committed : .expired))
        }
        #expect(stage.tracker.waiting == 0 && stage.tracker.status.overloaded == 0)
    }
}
