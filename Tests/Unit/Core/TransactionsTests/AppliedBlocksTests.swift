// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing
import Vocabulary

@testable import ReplicatedState
@testable import Transactions

@Suite final class AppliedBlocksTests {
    private struct Block {
        let bytes: [UInt8]
        let header: BlockHeader
        let parsed: CommittedBlock

        init(after previous: BlockID, slot: UInt32) throws {
            let producer = Name(rawValue: 1)
            bytes = try BlockBuilder(previous: previous, timestamp: .init(slot: slot), producer: producer).build()
            header = try BlockHeader(parsingPrefixOf: bytes)
            parsed = try #require(CommittedBlock(packed: bytes))
        }
    }

    private let first: Block
    private let second: Block
    private let rivalOfFirst: Block
    private var applied = AppliedBlocks(awaitsFinality: false)
    private var state = GroupState()
    private var lastKnown: BlockID?
    private var keepsFinalBlocks = true
    /// The blocks that are with the parser.
    private var jobs: [(bytes: [UInt8], job: AppliedBlocks.Job)] = []

    init() throws {
        first = try Block(after: BlockID(number: 9, digest: .zero), slot: 10)
        second = try Block(after: first.header.id, slot: 11)
        rivalOfFirst = try Block(after: first.header.previous, slot: 12)
    }

    /// Returns the actions other than `parse`.
    private func follow(_ action: ReplicatedState.Action) -> [AppliedBlocks.Action] {
        let facts = AppliedBlocks.Facts(
            state: state, lastKnown: lastKnown, keepsFinalBlocksAtBase: { _, _ in self.keepsFinalBlocks },
            keepsFinalBlocksAfterSnapshot: { _ in self.keepsFinalBlocks })
        return applied.follow(action) { facts }.filter { action in
            guard case .parse(let bytes, let job) = action else { return true }
            jobs.append((bytes, job))
            return false
        }
    }

    private func commit(_ block: Block, outcome: Applied = .accepted) -> [AppliedBlocks.Action] {
        let entry = Entry(index: 1, term: 1, kind: .block, payload: block.bytes)
        return follow(.applied(entry, outcome, BlockRef(block.header)))
    }

    private func activate(at base: Block, isForced: Bool = false) -> [AppliedBlocks.Action] {
        apply(.init(expects: 1, epoch: 2, activity: .active, isPaused: false, base: base.bytes, isForced: isForced))
    }

    private func apply(_ change: RegionChange) -> [AppliedBlocks.Action] {
        follow(.applied(Entry(index: 1, term: 1, kind: .region, payload: change.encoded()), .accepted, nil))
    }

    private func finishParsing() -> [AppliedBlocks.Action] {
        defer { jobs = [] }
        return jobs.flatMap { applied.parsed($0.job, as: CommittedBlock(packed: $0.bytes)) }
    }

    private let otherRegion = RegionReport(name: "b", epoch: 9, activity: .active, activatedEpoch: 9, isCurrent: true)

    @Test func onlyAcceptedBlocksArePassedOn() {
        #expect(commit(first).isEmpty && commit(rivalOfFirst, outcome: .refused(.conflictsWithHead)).isEmpty)
        #expect(finishParsing() == [.pass(.block(first.parsed))])
    }

    @Test(arguments: [true, false]) func aBaseThatContinuesTheLogKeepsItsBlocks(isParsed: Bool) {
        _ = commit(first)
        if isParsed { (_, lastKnown) = (finishParsing(), first.header.id) }
        #expect(activate(at: first).isEmpty && activate(at: second).isEmpty)
        #expect(finishParsing() == (isParsed ? [second] : [first, second]).map { .pass(.block($0.parsed)) })
    }

    @Test func anotherBaseAlsoDropsTheBlocksThatAreWithTheParser() {
        _ = commit(first)
        #expect(activate(at: rivalOfFirst) == [.forget])
        #expect(finishParsing() == [.pass(.block(rivalOfFirst.parsed))])
    }

    @Test(arguments: [true, false]) func aRecordedLossDropsAllBlocks(awaitsFinality: Bool) {
        applied = AppliedBlocks(awaitsFinality: awaitsFinality)
        let loss = RegionChange(
            expects: 1, epoch: 2, activity: .standby, isPaused: false, superseder: otherRegion, orphanedFrom: 10)
        #expect(apply(loss) == [.forget])
    }

    @Test func aBlockForWhichTheParserHasNoRoomIsAGap() {
        _ = commit(first)
        #expect(applied.parserIsFull() == [.pass(.gap)])
        #expect(finishParsing().isEmpty)
    }

    @Test(arguments: [(Epoch(1), AppliedBlocks.Action.pass(.gap)), (2, .forget)])
    func aSnapshotThatMayHideARebaseDropsAllBlocks(epoch: Epoch, expected: AppliedBlocks.Action) {
        state.region.epoch = epoch
        state.head = Head(block: BlockRef(second.header), bytes: second.bytes, index: 1, term: 1)
        #expect(follow(.restored) == [expected])
        #expect(finishParsing() == [.pass(.block(second.parsed))])
    }

    @Test func theHeadOfASupersededRegionDoesNotCount() {
        state.region.epoch = 2
        state.region.superseded = .init(by: otherRegion, orphanedFrom: 10, head: first.header.id, at: 0)
        state.head = Head(block: BlockRef(first.header), bytes: first.bytes, index: 1, term: 1)
        #expect(follow(.restored) == [.forget] && jobs.isEmpty)
    }

    @Test(arguments: [true, false]) func theGuardDecidesAboutBlocksThatWereReadFromNodeos(areKept: Bool) {
        (applied, keepsFinalBlocks) = (AppliedBlocks(awaitsFinality: true), areKept)
        #expect(commit(first).isEmpty && finishParsing() == [.awaitFinality(first.parsed)])
        #expect(activate(at: rivalOfFirst).isEmpty)
        #expect(activate(at: rivalOfFirst, isForced: true) == (areKept ? [] : [.forget]))
        #expect(follow(.restored) == (areKept ? [] : [.forget]))
    }
}
