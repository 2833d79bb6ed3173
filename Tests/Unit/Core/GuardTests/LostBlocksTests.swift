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

    @Test func aSurvivorAsksOnceWhateverAnUnlistedNodeHasOffered() {
        peer.value.noteOffer(of: .max, peer.facts)
        peer.value.askForLostBlocks()
        let requests = takeRequests()
        #expect(requests.map(\.after) == [committed] && requests.map(\.keepsLinks) == [true])
        let maySearch = peer.value.observe([], peer.facts)
        #expect(maySearch)
    }

    @Test func theRequestBeginsBelowAnUncommittedHead() {
        peer.nodeosStatus.head = BlockID(number: committed.blockNumber + 1, digest: .zero)
        peer.value.askForLostBlocks()
        #expect(takeRequests().map(\.after) == [committed])
    }
}
