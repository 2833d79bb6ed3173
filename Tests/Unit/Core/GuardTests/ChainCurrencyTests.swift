// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard
@testable import ReplicatedState

@Suite struct ChainCurrencyTests {
    private func isCurrent(
        _ source: ChainCurrency.Source, age: Duration = .seconds(60), knowsGroup: Bool = true, lags: Bool = false
    ) -> Bool {
        ChainCurrency(source: source, head: 100, headAge: age, knowsGroup: knowsGroup, lagsBehindPeer: lags).isCurrent
    }

    @Test(arguments: [Duration.zero, .seconds(60)]) func aSoleProducersPeerNeedsItsLeaderAndItsLastBlock(age: Duration)
    {
        #expect(isCurrent(.log(head: 100), age: age))
        #expect(!isCurrent(.log(head: 101), age: age))
        #expect(!isCurrent(.log(head: 100), age: age, knowsGroup: false))
    }

    @Test func aRecentHeadNeedsNoGroupWhereOthersMakeTheBlocks() {
        for source in [ChainCurrency.Source.otherProducers, .otherRegion(head: nil)] {
            #expect(isCurrent(source, age: .milliseconds(500), knowsGroup: false))
            #expect(!isCurrent(source, age: .seconds(2), knowsGroup: false))
        }
    }

    @Test func anOldHeadIsCurrentOnlyIfNobodyKnowsALaterOne() {
        #expect(isCurrent(.otherProducers) && isCurrent(.otherRegion(head: 100)))
        #expect(!isCurrent(.otherProducers, lags: true) && !isCurrent(.otherRegion(head: 100), lags: true))
        #expect(!isCurrent(.otherRegion(head: 101)) && !isCurrent(.otherRegion(head: nil)))
    }

    @Test func aPeerThatHearsNoLeaderIsNotCurrentWithItsLastCommittedBlock() throws {
        let peer = try GuardRig()
        let head = try #require(peer.groupState.head?.block)
        let info = NodeosInfo(
            chainID: .zero, head: head.id, headTime: head.slot, bestBlock: head.id, irreversible: head.id)
        peer.facts.now = peer.facts.now + .seconds(15)
        #expect(peer.value.mayShowChain(of: info, unappliedProducer: nil, peer.facts))
        #expect(!peer.value.isCurrent(info, committed: head.number, peer.facts))
    }
}
