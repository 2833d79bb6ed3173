// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import ReplicatedState
import Testing

@testable import Guard

/// What a survivor asks the linked nodes for.
@Suite struct LostBlocksTests {
    private let peer: GuardRig
    private let committed: BlockID

    init() throws {
        peer = try GuardRig()
        committed = try #require(peer.groupState.head?.block.id)
        peer.value.committedIDs.insert(committed)
        peer.nodeosStatus.head = committed
    }

    private func takeRequests() -> [(after: BlockID?, keepsLinks: Bool)] {
        defer { peer.value.actions = [] }
        return peer.value.actions.compactMap {
            if case .askForBlocks(let id, let keeps) = $0 { (id, keeps) } else { nil }
        }
    }

    /// A round takes 3 s, and nodeos is at block 100.
    @Test(arguments: [(nil, 1), (100, 1), (101, 3), (102, 22), (.max, 22)] as [(UInt32?, Int)])
    func aSurvivorAsksOnceOrWhileOfferedBlocksFailToCome(offered: UInt32?, rounds: Int) {
        if let offered { peer.value.survivorSearch.offers.wasOffered(height: offered, at: peer.facts.now) }
        peer.value.noteSurvival(peer.facts)
        while let wake = peer.value.survivorSearch.lostBlocks.nextWake {
            peer.facts.now = wake
            peer.value.requestLostBlocks(peer.facts)
        }
        let requests = takeRequests()
        #expect(requests.map(\.after) == Array(repeating: committed, count: rounds))
        #expect(requests.map(\.keepsLinks) == Array(repeating: true, count: rounds))
    }

    @Test func theWaitEndsWithTheOfferedBlock() {
        peer.value.noteOffer(of: 106, peer.facts)
        peer.value.noteSurvival(peer.facts)
        let waits = [105, 106].map { height in
            peer.nodeosStatus.head = BlockID(number: UInt32(height), digest: .zero)
            return !peer.value.observe([], peer.facts)
        }
        #expect(waits == [true, false])
    }

    @Test(arguments: [(105, [106]), (106, [])] as [(UInt32, [UInt32])])
    func aStartBelowTheOfferedBlockIsReportedOnce(base: UInt32, reported: [UInt32]) {
        peer.value.noteOffer(of: 106, peer.facts)
        peer.value.noteSurvival(peer.facts)
        for _ in 0..<2 { peer.value.giveUpLostBlocks(above: base) }
        let heights = peer.value.actions.compactMap {
            if case .notice(.startsWithoutBlocks(let head)) = $0 { head.height } else { nil }
        }
        #expect(heights == reported)
    }

    @Test func theRequestBeginsBelowAnUncommittedHead() {
        peer.nodeosStatus.head = BlockID(number: committed.blockNumber + 1, digest: .zero)
        peer.value.noteSurvival(peer.facts)
        #expect(takeRequests().map(\.after) == [committed])
    }
}
