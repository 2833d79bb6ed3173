// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Antelope
import Raft
import Testing

@testable import Transactions

/// *Expired* needs a proof that no block before the index contains the transaction. The index begins at block 1000.
@Suite struct ExpiryProofTests {
    private typealias Source = TransactionTracker.Source

    private func stage(_ source: Source = .irreversibleBlocks) -> Stage {
        let stage = Stage(leader: 2, source: source)
        for number: UInt32 in 1000...1005 { stage.commit(number, []) }
        return stage
    }

    /// Hands in a transaction that expires at block 1020.
    private func handIn(at stage: Stage, after reference: BlockID = .zero) {
        stage.handIn(1, trx(1, expires: stage.time(1020), after: reference))
    }

    private func expires(at stage: Stage) -> Bool {
        for number: UInt32 in 1010...1021 { stage.commit(number, []) }
        return stage.tracker.lookUp(id(1)).state == .expired
    }

    @Test(arguments: [(998, false), (999, true), (1000, true), (1005, true), (1006, false)] as [(UInt32, Bool)])
    func theIndexMustReachBackToTheReferenceBlock(reference: UInt32, isExpired: Bool) {
        for source in [Source.wholeLog, .irreversibleBlocks] {
            let stage = stage(source)
            handIn(at: stage, after: stage.reference(reference).id)
            #expect(expires(at: stage) == isExpired)
        }
    }

    @Test func aReferenceBlockThatBecomesIrreversibleLaterCounts() {
        let stage = stage()
        handIn(at: stage, after: stage.reference(1006).id)
        stage.commit(1006, [])
        #expect(expires(at: stage))
    }

    @Test func aBlockWithTheSameLowBitsIsNotTheReferenceBlock() {
        for (reference, isExpired) in [(UInt32(1000), false), (1000 + 65536, true)] {
            let stage = Stage(leader: 2)
            stage.commit(1000 + 65536, [])
            stage.handIn(1, trx(1, expires: stage.time(70_000), after: stage.reference(reference).id))
            #expect(stage.answers(stage.commit(70_001, [])).count == (isExpired ? 1 : 0))
        }
    }

    @Test func onlyTheLatestExpiredTransactionsAreRemembered() {
        var bounds = TransactionTracker.Bounds()
        bounds.expired = 2
        let stage = Stage(leader: 2, bounds: bounds)
        stage.commit(1000, [])
        let reference = stage.reference(1000).id
        stage.handIn(1, trx(1, expires: stage.time(1010), after: reference))
        stage.handIn(2, trx(2, expires: stage.time(1020), after: reference))
        stage.handIn(3, trx(3, expires: stage.time(1030), after: reference))
        for number: UInt32 in 1001...1031 { stage.commit(number, []) }
        let states = [id(1), id(2), id(3)].map { stage.tracker.lookUp($0).state }
        #expect(states == [.unknownHere, .expired, .expired])
    }

    /// The chain may let a transaction live for days.
    @Test func noLengthOfTheIndexIsAProof() {
        let stage = stage()
        stage.handIn(1, trx(1, expires: stage.time(1_000_000), after: stage.reference(900).id))
        #expect(stage.commit(1_000_001, []) == [])
    }

    @Test func theProofOutlastsTheEvictionOfItsBlocks() {
        let stage = Stage(leader: 2)
        stage.tracker.index = CommittedTransactions(blockLimit: 2)
        stage.commit(1000, [])
        handIn(at: stage, after: stage.reference(1000).id)
        #expect(expires(at: stage))
    }

    @Test func aBlockThatDoesNotFollowTheLastOneEndsTheProof() {
        let stage = stage(.wholeLog)
        handIn(at: stage, after: stage.reference(1000).id)
        stage.step(.committed(CommittedBlock(reference: stage.reference(1009), previous: stage.reference(1008).id)))
        #expect(!expires(at: stage) && stage.tracker.lookUp(id(2)).notInBlocks?.from == 1009)
    }

    @Test func onlyTheParentOfTheFirstBlockIsLoaded() {
        let stage = stage(.wholeLog)
        let loaded = [998, 999, 998].map { (number: UInt32) in
            stage.tracker.load(.init(reference: stage.reference(number), previous: stage.reference(number - 1).id))
        }
        #expect(loaded == [false, true, true])
    }

    @Test(arguments: [(997, [999, 998, 997]), (0, [999, 998, 997, 996])] as [(UInt32, [UInt32])])
    func aSearchEndsAtTheTransactionOrItsReferenceBlock(place: UInt32, expected: [UInt32]) {
        let stage = stage(.wholeLog)
        let sought = trx(1, expires: stage.time(1020), after: stage.reference(995).id)
        var read: [UInt32] = []
        while read.count < 10, let number = stage.tracker.blockToSearch(for: sought)?.blockNumber {
            read.append(number)
            let (own, previous) = (stage.reference(number), stage.reference(number - 1).id)
            _ = stage.tracker.load(
                .init(reference: own, previous: previous, receipts: number == place ? [receipt(1)] : []))
        }
        #expect(read == expected)
    }

    @Test func aTransactionInABlockThatIsLoadedLaterIsCommitted() {
        let stage = stage(.wholeLog)
        let reference = stage.reference(998).id
        handIn(at: stage, after: reference)
        _ = stage.tracker.load(.init(reference: stage.reference(999), previous: reference, receipts: [receipt(1)]))
        #expect(stage.answers(stage.commit(1021, [])) == [1: .committed(stage.place(999, 1), reply: nil)])
    }

    @Test(arguments: [(990, false), (1000, false), (1001, true), (nil, false)] as [(UInt32?, Bool)])
    func aSoleProducersExecutionCountsOnlyAboveTheFirstBlock(height: UInt32?, isExpired: Bool) {
        let stage = stage(.wholeLog)
        handIn(at: stage)
        stage.step(.outcome(1, height.map { executed(1, into: $0) } ?? executed(1)))
        #expect(expires(at: stage) == isExpired)
    }

    /// That nodeos may have made any number of blocks on an old one.
    @Test(arguments: [1001, 1012, 5000] as [UInt32]) func amongOtherProducersNoHeightIsAProof(_ height: UInt32) {
        let stage = stage()
        handIn(at: stage)
        stage.step(.outcome(1, executed(1, into: height)))
        #expect(!expires(at: stage))
    }
}
