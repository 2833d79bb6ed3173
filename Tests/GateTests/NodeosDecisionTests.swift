// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Gate

/// What `NodeosControl` makes of single answers, each given by hand.
private struct Hand {
    var control = NodeosControl(at: Instant(nanoseconds: 0))
    var now = Instant(nanoseconds: 0)
    var orders = NodeosOrders()
    var info: NodeosInfo
    /// Not answered yet.
    var calls: [(id: NodeosControl.CallID, request: NodeosRequest)] = []
    var proposed: [FeedBlock] = []
    var statuses: [NodeosStatus] = []

    static let chain = sum(7)
    static func sum(_ mark: UInt8) -> Checksum256 { Checksum256(Array(repeating: mark, count: 32)) ?? .zero }
    static func block(_ number: UInt32, _ mark: UInt8 = 0) -> BlockID { BlockID(number: number, digest: sum(mark)) }

    init(head: BlockID, committed: BlockID) {
        info = NodeosInfo(
            chainID: Self.chain, head: head, headTime: BlockTimestamp(slot: 1),
            headProducer: Name(rawValue: 1),
            irreversible: Self.block(1))
        orders.chainID = Self.chain
        orders.committed = committed
        step(.orders(orders))
    }

    mutating func step(_ event: NodeosControl.Event) {
        for action in control.step(event, at: now) {
            switch action {
            case .call(let id, let request): calls.append((id, request))
            case .propose(let block): proposed.append(block)
            case .statusChanged(let status): statuses.append(status)
            case .load, .confirmed: break
            }
        }
    }

    mutating func order(_ change: (inout NodeosOrders) -> Void) {
        change(&orders)
        step(.orders(orders))
    }

    mutating func wait(_ time: Duration) {
        now = now + time
        step(.tick)
    }

    func isAsked(_ request: NodeosRequest) -> Bool { calls.contains { $0.request == request } }

    /// The first such call that waits.
    mutating func answer(_ request: NodeosRequest, _ answer: NodeosAnswer) throws {
        let at = try #require(calls.firstIndex { $0.request == request }, "\(request) was not asked, but \(calls)")
        let id = calls.remove(at: at).id
        step(.answered(id, answer, wallClock: info.headTime.unixMilliseconds))
    }

    mutating func answerInfo() throws { try answer(.info, .info(info)) }

    /// Until nodeos has confirmed that it is paused. Its head is not read since.
    mutating func pause() throws {
        try answerInfo()
        try answer(.pause, .done)
        wait(.seconds(1))
        while isAsked(.info) { try answerInfo() }
        try answer(.isPaused, .isPaused(true))
    }
}

@Suite struct NodeosDecisionTests {
    private let five = Hand.block(5)
    private let other = Hand.block(5, 9)
    private let six = Hand.block(6)

    @Test func aNodeosOfAnotherChainIsToldAndLeftAlone() throws {
        var hand = Hand(head: five, committed: five)
        hand.info.chainID = Hand.sum(8)
        try hand.answerInfo()
        #expect(hand.control.status.condition == .wrongChain(hand.info.chainID))
        #expect(hand.calls.isEmpty, "\(hand.calls)")
    }

    @Test func anAnswerThatWasOvertakenChangesNothing() throws {
        var hand = Hand(head: five, committed: five)
        hand.step(.confirm(1))
        #expect(hand.calls.count == 2)
        hand.calls.swapAt(0, 1)
        hand.info.head = six
        try hand.answerInfo()
        hand.info.head = five
        try hand.answerInfo()
        #expect(hand.control.status.head == six)
    }

    /// It may have made one more block before it stopped.
    @Test func onlyAHeadThatWasReadAfterThePauseCounts() throws {
        var hand = Hand(head: five, committed: five)
        try hand.pause()
        #expect(hand.control.isKnownPaused && hand.control.status.pausedAt == nil)
        try hand.answerInfo()
        #expect(hand.control.status.pausedAt == five)
    }

    @Test func aNodeosThatMayNoLongerProduceIsPausedAtOnce() throws {
        var hand = Hand(head: five, committed: five)
        try hand.pause()
        hand.order { $0.mayProduce = true }
        while hand.isAsked(.info) { try hand.answerInfo() }
        try hand.answer(.resume, .done)
        #expect(!hand.isAsked(.pause))
        hand.order { $0.mayProduce = false }
        #expect(hand.isAsked(.pause), "\(hand.calls)")
    }

    @Test func aPausedNodeosOnAnotherBlockConfirmsNothing() throws {
        var hand = Hand(head: other, committed: five)
        try hand.pause()
        try hand.answerInfo()
        #expect(hand.control.isKnownPaused && hand.control.status.pausedAt == nil)
    }

    @Test func productionGoesOnOnlyOnAFreshHead() throws {
        var hand = Hand(head: five, committed: five)
        try hand.pause()
        try hand.answerInfo()
        // The next report is late.
        hand.wait(.seconds(2))
        if hand.isAsked(.isPaused) { try hand.answer(.isPaused, .isPaused(true)) }
        hand.order { $0.mayProduce = true }
        #expect(!hand.isAsked(.resume))
        while hand.isAsked(.info) { try hand.answerInfo() }
        if hand.isAsked(.isPaused) { try hand.answer(.isPaused, .isPaused(true)) }
        #expect(hand.isAsked(.resume))
    }

    /// Only nodeos decides whether missing votes stop it. `aPauseForWantOfVotesIsNotOverruled` has the other half.
    @Test func aNewLeadersNodeosIsResumedEvenWithoutVotes() throws {
        var hand = Hand(head: five, committed: five)
        try hand.pause()
        try hand.answerInfo()
        hand.order {
            $0.mayProduce = true
            $0.lacksVotes = true
        }
        #expect(hand.isAsked(.resume))
    }

    /// Leap cannot answer while it waits for a signature, so the gate must know the head before.
    @Test func anActivationReportsThePausedHeadBeforeItResumes() throws {
        var hand = Hand(head: six, committed: five)
        hand.order { $0.committed = nil }
        try hand.pause()
        try hand.answerInfo()
        hand.order {
            $0.committed = six
            $0.mayProduce = true
        }
        #expect(hand.isAsked(.resume) && hand.statuses.contains { $0.pausedAt == six })
    }

    /// Spring shows a block as soon as it has checked the header, and serves `resume` before it applies the block.
    @Test func nodeosIsResumedOnlyAfterItHasAppliedTheLastBlock() throws {
        var hand = Hand(head: five, committed: five)
        try hand.pause()
        try hand.answerInfo()
        let block = FeedBlock(id: six, previous: five)
        hand.order {
            $0.committed = six
            $0.mayProduce = true
        }
        hand.step(.loaded(6, block))
        try hand.answer(.push(block), .done)
        try hand.answer(.blockID(6), .blockID(six))
        #expect(!hand.isAsked(.resume) && hand.control.status.pausedAt != six)
        hand.info.head = six
        hand.wait(.milliseconds(5))
        try hand.answerInfo()
        #expect(hand.isAsked(.resume) && hand.statuses.contains { $0.pausedAt == six })
    }

    @Test(arguments: [true, false]) func aBlockIsReadAsJSONOnlyIfItDidNotComeOverP2P(cameOverP2P: Bool) throws {
        var hand = Hand(head: five, committed: five)
        try hand.pause()
        try hand.answerInfo()
        hand.order { $0.mayProduce = true }
        try hand.answer(.resume, .done)
        hand.step(.signing(.signed))
        if cameOverP2P { hand.step(.proposed(six)) }
        hand.info.head = six
        hand.wait(.milliseconds(300))
        while hand.isAsked(.info) { try hand.answerInfo() }
        #expect(hand.isAsked(.rawBlock(six)) == !cameOverP2P)
    }

    /// The group's head changed while nodeos's block was read.
    @Test(arguments: [true, false]) func onlyABlockOnTheGroupsHeadIsProposed(follows: Bool) throws {
        var hand = Hand(head: six, committed: five)
        hand.order { $0.mayProduce = true }
        try hand.answerInfo()
        try hand.answer(.rawBlock(six), .rawBlock(FeedBlock(id: six, previous: follows ? five : other)))
        #expect(hand.proposed.map(\.id) == (follows ? [six] : []))
    }

    /// Another region may have gone on without it.
    @Test func aNodeosBesideTheChainHasMadeNothingIrreversible() {
        var status = NodeosStatus(condition: .well, irreversible: five)
        #expect(status.hasMadeIrreversible(5) && !status.hasMadeIrreversible(6))
        status.condition = .diverged(six)
        #expect(!status.hasMadeIrreversible(5))
    }
}
