// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard
@testable import ReplicatedState

@Suite struct ChainCurrencyTests {
    private func isCurrent(
        _ source: ChainCurrency.Source, age: Duration = .seconds(60), knowsGroup: Bool = true, lags: Bool = false,
        confirmed: UInt32 = 100
    ) -> Bool {
        ChainCurrency(
            source: source, head: 100, headAge: age, confirmed: confirmed, knowsGroup: knowsGroup, lagsBehindPeer: lags
        ).isCurrent
    }

    @Test(arguments: [Duration.zero, .seconds(60)]) func aSoleProducersPeerNeedsItsLeaderAndItsLastBlock(age: Duration)
    {
        #expect(isCurrent(.log, age: age))
        #expect(!isCurrent(.log, age: age, confirmed: 101))
        #expect(!isCurrent(.log, age: age, knowsGroup: false))
    }

    @Test func aRecentHeadNeedsNoGroupWhereOthersMakeTheBlocks() {
        for source in [ChainCurrency.Source.otherProducers, .otherRegion(head: nil)] {
            #expect(isCurrent(source, age: .milliseconds(500), knowsGroup: false))
            #expect(!isCurrent(source, age: .seconds(2), knowsGroup: false))
        }
    }

    @Test(arguments: [Duration.zero, .seconds(60)]) func noHeadBelowAConfirmedBlockIsCurrent(age: Duration) {
        for source in [ChainCurrency.Source.otherProducers, .otherRegion(head: 100)] {
            #expect(isCurrent(source, age: age) && !isCurrent(source, age: age, confirmed: 101))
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
        #expect(!peer.value.isCurrent(info, committed: head.number, relayed: 0, peer.facts))
    }
}
