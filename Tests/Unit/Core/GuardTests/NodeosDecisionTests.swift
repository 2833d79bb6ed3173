// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Antelope
import Raft
import Testing

@testable import Guard

/// Drives `NodeosControl` with single answers that the test supplies.
private struct ManualDriver {
    var control = NodeosControl(at: Instant(nanoseconds: 0))
    var now = Instant(nanoseconds: 0)
    var orders = NodeosOrders()
    var info: NodeosInfo
    /// The calls that have not been answered yet.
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
            case .trialResumed, .trialEnded, .foundPaused: break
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

    /// Answers the first pending call with this request.
    mutating func answer(_ request: NodeosRequest, _ answer: NodeosAnswer) throws {
        let at = try #require(calls.firstIndex { $0.request == request }, "\(request) was not asked, but \(calls)")
        let id = calls.remove(at: at).id
        step(.answered(id, answer, wallClock: info.headTime.unixMilliseconds))
    }

    mutating func fail(_ request: NodeosRequest, _ failure: NodeosFailure) throws {
        let at = try #require(calls.firstIndex { $0.request == request }, "\(request) was not asked, but \(calls)")
        step(.failed(calls.remove(at: at).id, failure))
    }

    mutating func answerInfo() throws { try answer(.info, .info(info)) }

    /// Answers calls until nodeos has confirmed that it is paused. The head has not been read since the pause.
    mutating func pause() throws {
        try answerInfo()
        try answer(.pause, .done)
        wait(.seconds(1))
        while isAsked(.info) { try answerInfo() }
        try answer(.isPaused, .isPaused(true))
    }
}

@Suite struct NodeosDecisionTests {
    private let five = ManualDriver.block(5)
    private let other = ManualDriver.block(5, 9)
    private let six = ManualDriver.block(6)

    @Test func aNodeosOfAnotherChainIsReportedAndLeftAlone() throws {
        var driver = ManualDriver(head: five, committed: five)
        driver.info.chainID = ManualDriver.sum(8)
        try driver.answerInfo()
        #expect(driver.control.status.condition == .wrongChain(driver.info.chainID))
        #expect(driver.calls.isEmpty, "\(driver.calls)")
    }

    @Test func aProducingNodeosIsNotPausedForAShortStall() throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        try driver.answerInfo()
        driver.order { $0.mayProduce = true }
        try driver.answer(.resume, .done)
        // It stalls right after its block, which the group commits.
        driver.wait(.milliseconds(250))
        driver.order { $0.committed = six }
        driver.wait(.milliseconds(1100))
        try driver.fail(.info, .late("no answer"))
        #expect(driver.control.status.isReadyToProduce && !driver.isAsked(.pause), "\(driver.control.status)")
        driver.wait(.milliseconds(1100))
        try driver.fail(.info, .late("no answer"))
        #expect(driver.control.status.condition == .unreachable("no answer"))
        #expect(!driver.control.isHealthy(at: driver.now))
    }

    @Test func anOutdatedAnswerIsIgnored() throws {
        var driver = ManualDriver(head: five, committed: five)
        driver.step(.confirm(1))
        #expect(driver.calls.count == 2)
        driver.calls.swapAt(0, 1)
        driver.info.head = six
        try driver.answerInfo()
        driver.info.head = five
        try driver.answerInfo()
        #expect(driver.control.status.head == six)
    }

    @Test func aPauseConfirmsNoHeadWhileBlocksWaitAboveIt() throws {
        var driver = ManualDriver(head: five, committed: five)
        driver.info.unapplied = six
        try driver.pause()
        try driver.answerInfo()
        #expect(driver.control.hasHeadOfPause && driver.control.status.pausedAt == nil)
    }

    /// It may have made one more block before it stopped.
    @Test func onlyAHeadThatWasReadAfterThePauseCounts() throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        #expect(driver.control.isKnownPaused && driver.control.status.pausedAt == nil)
        try driver.answerInfo()
        #expect(driver.control.status.pausedAt == five)
    }

    @Test func aNodeosThatMayNoLongerProduceIsPausedAtOnce() throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        driver.order { $0.mayProduce = true }
        while driver.isAsked(.info) { try driver.answerInfo() }
        try driver.answer(.resume, .done)
        #expect(!driver.isAsked(.pause))
        driver.order { $0.mayProduce = false }
        #expect(driver.isAsked(.pause), "\(driver.calls)")
    }

    @Test func aPausedNodeosOnAnotherBlockConfirmsNothing() throws {
        var driver = ManualDriver(head: other, committed: five)
        try driver.pause()
        try driver.answerInfo()
        #expect(driver.control.isKnownPaused && driver.control.status.pausedAt == nil)
    }

    @Test func productionGoesOnOnlyOnAFreshHead() throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        try driver.answerInfo()
        // The next report is late.
        driver.wait(.seconds(2))
        if driver.isAsked(.isPaused) { try driver.answer(.isPaused, .isPaused(true)) }
        driver.order { $0.mayProduce = true }
        #expect(!driver.isAsked(.resume))
        while driver.isAsked(.info) { try driver.answerInfo() }
        if driver.isAsked(.isPaused) { try driver.answer(.isPaused, .isPaused(true)) }
        #expect(driver.isAsked(.resume))
    }

    /// Only nodeos decides whether missing votes stop it. `aPauseForWantOfVotesIsNotOverruled` has the other half.
    @Test func aNewLeadersNodeosIsResumedEvenWithoutVotes() throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        try driver.answerInfo()
        driver.order {
            $0.mayProduce = true
            $0.lacksVotes = true
        }
        #expect(driver.isAsked(.resume))
    }

    /// Leap cannot answer while it waits for a signature, so the gate must know the head before.
    @Test func anActivationReportsThePausedHeadBeforeItResumes() throws {
        var driver = ManualDriver(head: six, committed: five)
        driver.order { $0.committed = nil }
        try driver.pause()
        try driver.answerInfo()
        driver.order {
            $0.committed = six
            $0.mayProduce = true
        }
        #expect(driver.isAsked(.resume) && driver.statuses.contains { $0.pausedAt == six })
    }

    /// Spring shows a block as soon as it has checked the header, and serves `resume` before it applies the block.
    @Test func nodeosIsResumedOnlyAfterItHasAppliedTheLastBlock() throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        try driver.answerInfo()
        let block = FeedBlock(id: six, previous: five)
        driver.order {
            $0.committed = six
            $0.mayProduce = true
        }
        driver.step(.loaded(6, block))
        try driver.answer(.push(block), .done)
        try driver.answer(.blockID(6), .blockID(six))
        #expect(!driver.isAsked(.resume) && driver.control.status.pausedAt != six)
        driver.info.head = six
        driver.wait(.milliseconds(5))
        try driver.answerInfo()
        #expect(driver.isAsked(.resume) && driver.statuses.contains { $0.pausedAt == six })
    }

    @Test func aNodeosThatShowsBlocksWithoutApplyingThemFallsBehind() throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        try driver.answerInfo()
        for height in UInt32(6)...18 {
            #expect(driver.control.status.condition == .well)
            let block = FeedBlock(id: ManualDriver.block(height), previous: ManualDriver.block(height - 1))
            driver.order { $0.committed = block.id }
            driver.step(.loaded(height, block))
            try driver.answer(.push(block), .done)
            try driver.answer(.blockID(height), .blockID(block.id))
        }
        #expect(driver.control.status.condition == .behind(by: 13) && driver.control.status.distance == 13)
    }

    @Test(arguments: [true, false]) func aBlockIsReadAsJSONOnlyIfItDidNotComeOverP2P(cameOverP2P: Bool) throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        try driver.answerInfo()
        driver.order { $0.mayProduce = true }
        try driver.answer(.resume, .done)
        driver.step(.signing(.signed))
        if cameOverP2P { driver.step(.proposed(six)) }
        driver.info.head = six
        driver.wait(.milliseconds(300))
        while driver.isAsked(.info) { try driver.answerInfo() }
        #expect(driver.isAsked(.rawBlock(six)) == !cameOverP2P)
    }

    @Test(arguments: [true, false]) func aSlowBlockIsAwaitedIfTheLastOneCameOverP2P(cameOverP2P: Bool) throws {
        var driver = ManualDriver(head: five, committed: five)
        try driver.pause()
        try driver.answerInfo()
        driver.order { $0.mayProduce = true }
        try driver.answer(.resume, .done)
        if cameOverP2P { driver.step(.proposed(five)) }
        driver.step(.signing(.signed))
        driver.info.head = six
        driver.wait(.milliseconds(100))
        while driver.isAsked(.info) { try driver.answerInfo() }
        #expect(driver.isAsked(.rawBlock(six)) == !cameOverP2P)
        driver.wait(.milliseconds(110))
        while driver.isAsked(.info) { try driver.answerInfo() }
        #expect(driver.isAsked(.rawBlock(six)), "the link may be gone")
    }

    /// The group's head changed while nodeos's block was read.
    @Test(arguments: [true, false]) func onlyABlockOnTheGroupsHeadIsProposed(follows: Bool) throws {
        var driver = ManualDriver(head: six, committed: five)
        driver.order { $0.mayProduce = true }
        try driver.answerInfo()
        try driver.answer(.rawBlock(six), .rawBlock(FeedBlock(id: six, previous: follows ? five : other)))
        #expect(driver.proposed.map(\.id) == (follows ? [six] : []))
    }

    @Test func anOwnBlockThatNodeosDidNotGiveIsReadAgain() throws {
        var driver = ManualDriver(head: six, committed: five)
        driver.order { $0.mayProduce = true }
        try driver.answerInfo()
        let read = try #require(driver.calls.first { $0.request == .rawBlock(six) })
        driver.step(.failed(read.id, .refused(status: 429, message: "busy")))
        #expect(driver.control.proposableHead(driver.now) == nil)
        #expect(driver.control.proposableHead(driver.now + NodeosTiming.unusableTime) == six)
    }
}
