// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard
@testable import ReplicatedState

/// Which nodes a sole producer knows, and what their links prove. nodeos is at block 100.
@Suite struct OutsideNodesTests {
    private let peer: GuardRig

    init() throws {
        peer = try GuardRig()
        peer.nodeosStatus.head = peer.groupState.head?.block.id
        peer.nodeosStatus.headTime = BlockTimestamp(slot: 1000)
        peer.facts.wallClock = BlockTimestamp(slot: 1000).unixMilliseconds
    }

    private func pass(seconds: Int) {
        peer.facts.now = peer.facts.now + .seconds(seconds)
        peer.facts.wallClock += Int64(seconds) * 1000
    }

    private func link(_ name: String, _ kind: NodeLink.Kind, height: UInt32 = 100, silence: Duration? = .zero) {
        peer.value.noteLinks(
            [NodeLink(to: name, kind, height: height, silence: silence)], of: peer.facts.id, peer.facts)
    }

    private func silentNodes(after signer: OtherSigner = .unknown) -> [String]? {
        peer.value.silentOutsideNodes(after: signer, peer.facts)
    }

    @Test func aNodeBecomesKnownOnlyByFollowingAChainThatMoves() {
        link("api", .accepted)
        link("liar", .accepted, height: 1_000_000)
        link("spare", .guarded)
        pass(seconds: 10)
        link("late", .accepted)
        #expect(silentNodes() == ["api"])
        let stored = peer.value.actions.compactMap { if case .remember(let names) = $0 { names } else { nil } }
        #expect(stored == [["api"]])
    }

    @Test(
        arguments: [("api", .accepted, true), ("relay", .listed, true), ("spare", .guarded, false)]
            as [(String, NodeLink.Kind, Bool)])
    func aKnownOrListedNodeAnswersForAll(name: String, kind: NodeLink.Kind, answers: Bool) {
        link("api", .accepted)
        pass(seconds: 60)
        link(name, kind, silence: .seconds(9))
        #expect(silentNodes() == ["api"], "the link may have failed since")
        link(name, kind)
        #expect((silentNodes() == nil) == answers)
    }

    @Test func aHigherHeadCountsUntilItsNodeNamesALowerOne() {
        link("api", .accepted)
        pass(seconds: 60)
        link("api", .accepted, height: 101, silence: nil)
        link("unknown", .accepted, height: 500)
        pass(seconds: 3600)
        let chain = { [peer] in peer.value.chainEvidence(peer.facts) }
        #expect(
            peer.facts.replica.objection(toContinuing: .groupReturn, chain: chain())
                == .chainIsLonger(.init(height: 101, by: "api")))
        #expect(
            peer.facts.replica.objection(toContinuing: .groupReturn, word: .init(acceptsLoss: true), chain: chain())
                == nil)
        link("api", .accepted)
        #expect(peer.facts.replica.objection(toContinuing: .groupReturn, chain: chain()) == nil)
    }

    @Test func aListedNodesAnswerOutweighsOnlyTheHeadOfOneThatHasDialledIn() {
        link("liar", .accepted)
        pass(seconds: 60)
        link("liar", .accepted, height: 9_000_000)
        link("api", .listed)
        #expect(peer.value.outsideHead(above: 100, peer.facts) == nil)
        link("relay", .listed, height: 101)
        #expect(peer.value.outsideHead(above: 100, peer.facts)?.source == "relay")
    }

    @Test func aFormerProducerMustHaveBeenHeardUntilItsEnd() {
        link("old", .listed)
        pass(seconds: 20)
        #expect([19_000, 15_000].map { silentNodes(after: .ended(agoMS: $0)) } == [nil, ["old"]])
    }

    @Test func aNodeosThatHasComeBehindItsGatesIsForgotten() {
        link("old", .listed)
        pass(seconds: 20)
        link("old", .guarded)
        #expect(silentNodes() == nil && peer.value.outsideNodes.known == [])
    }

    @Test func aFullListGivesUpOnlyANodeThatHasLongBeenAway() {
        for number in 0...OutsideNodes.mostNames { link("node \(number)", .accepted) }
        #expect(!peer.value.outsideNodes.known.contains("node \(OutsideNodes.mostNames)"))
        peer.facts.now = peer.facts.now + .seconds(60)
        link("node 0", .accepted)
        link("new", .accepted)
        let known = peer.value.outsideNodes.known
        #expect(known.count == OutsideNodes.mostNames && known.contains("new") && known.contains("node 0"))
    }
}
