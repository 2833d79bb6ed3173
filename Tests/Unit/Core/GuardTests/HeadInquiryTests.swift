// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Testing
import Vocabulary

@testable import Guard
@testable import Raft
@testable import ReplicatedState

/// The group's head is block 100, and so is that of the leader's nodeos.
@Suite struct HeadInquiryTests {
    let peer: GuardRig
    let relay = AnnouncedHead(height: 140, by: "10.0.0.9:9876")

    init() throws {
        peer = try GuardRig()
        let head = try #require(peer.groupState.head?.block)
        (peer.nodeosStatus.chainID, peer.nodeosStatus.head, peer.nodeosStatus.headTime) = (.zero, head.id, head.slot)
        peer.noteStatus()
        peer.facts.wallClock = head.slot.unixMilliseconds + 60_000
        peer.becomeLeader()
    }

    /// Takes a step that changes nothing else, so many milliseconds later.
    private func step(after milliseconds: Int = 0, _ event: NodeosGuard.Event = .request(.hinderTests(nil))) -> [String]
    {
        peer.facts.now = peer.facts.now + .milliseconds(milliseconds)
        return peer.value.step(event, peer.facts).compactMap {
            switch $0 {
            case .askForHeads: "ask"
            case .call(.base, .rawBlock(let id)): "start at \(id.blockNumber)"
            case .perform(.listenedToChain): "continue"
            default: nil
            }
        }
    }

    private func force() -> [String] {
        peer.groupState.region.activity = .standby
        let epoch = peer.groupState.region.epoch
        let change = RegionChange(expects: epoch, epoch: epoch.next, activity: .active, isPaused: false)
        return step(.request(.activate(Activation(change, isForced: true, word: .none, deadline: nil))))
    }

    private func returnWithAllPeers() {
        let (state, now) = (peer.groupState, peer.facts.now)
        peer.facts.replica.returnCheck.begin(state, logEnd: 1, others: [], at: now)
        peer.facts.groupObstacle = .askingMembers
    }

    private func hear(asking isAsking: Bool = false, head: UInt32? = nil) -> [String] {
        peer.facts.links = [.init(to: PeerID(2), clockOffset: .zero)]
        var report = peer.value.report(votingKeys: [], peer.facts)
        report.isAskingForHeads = isAsking
        if let head { report.nodeos?.recentBlocks = [BlockID(number: head, digest: .zero)] }
        return step(.group(.heard(report, from: PeerID(2))))
    }

    @Test func aForcedSwitchAsksTheListedNodesFirst() {
        #expect(force() == ["ask"])
        #expect(step(after: 299) == [])
        #expect(step(after: 1) == ["start at 100"])
    }

    @Test(arguments: [false, true]) func aNodeThatHasAcceptedTheConnectionGetsMoreTime(answers: Bool) {
        _ = force()
        _ = step(.p2p(.handshakes(arePending: true)))
        #expect(step(after: 1000) == [])
        guard answers else { return #expect(step(after: 500) == ["start at 100"]) }
        #expect(step(.p2p(.announced(relay))) + step(.p2p(.handshakes(arePending: false))) == [])
        #expect(peer.value.baseSearch.lastingObstacle == .fetchesBlocks(relay))
    }

    @Test(arguments: [false, true]) func theLeaderWaitsForAFollowersGateButNotForEver(answers: Bool) {
        _ = force()
        #expect(hear(asking: true) + step(after: 1000) == [])
        #expect((answers ? hear(asking: false) : step(after: 2000)) == ["start at 100"])
    }

    @Test func aWholeGroupContinuesOnceNobodyHasLaterBlocks() {
        returnWithAllPeers()
        #expect(step() + hear() == ["ask"])
        #expect(step(after: 300) == ["continue"])
    }

    @Test(arguments: [false, true]) func aWholeGroupDoesNotContinueBelowLaterBlocks(areInGroup: Bool) {
        returnWithAllPeers()
        _ = areInGroup ? hear(head: 140) : step(.p2p(.announced(relay)))
        #expect(step(after: 300) + step(after: 5000) == [])
    }

    @Test(arguments: [(1000, ["continue"]), (-60_000, ["ask"])] as [(Int64, [String])])
    func aRecentBlockSparesARestartedPeerTheInquiry(age: Int64, actions: [String]) {
        peer.facts.wallClock += age - 60_000
        returnWithAllPeers()
        #expect(step() == actions)
    }
}
