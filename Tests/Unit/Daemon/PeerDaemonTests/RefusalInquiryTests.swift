// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import PeerDaemon

@Suite struct RefusalInquiryTests {
    private func at(_ milliseconds: Int) -> Instant { Instant(nanoseconds: 0) + .milliseconds(milliseconds) }

    @Test func theQueueWaitsForAPeerThatIsHeardAndAsksItAgain() {
        var inquiry = RefusalInquiry([1, 2], at: at(0))
        inquiry.answered(1)
        let duringCall = inquiry.step(at: at(5000)) { _ in true }
        inquiry.failed(2, at: at(5000))
        let afterFailure = [5100, 5600, 6200].map { inquiry.step(at: at($0)) { _ in true } }
        #expect(duringCall.isEmpty && afterFailure == [[], [2], []] && inquiry.holdsQueue)
        inquiry.answered(2)
        _ = inquiry.step(at: at(6300)) { _ in true }
        #expect(inquiry.isComplete && !inquiry.holdsQueue)
    }

    @Test func aLostRegionHoldsTheQueueForOnePollAndIsAskedWhenItReturns() {
        var inquiry = RefusalInquiry([1], at: at(0))
        _ = inquiry.step(at: at(4 * 600)) { _ in false }
        #expect(inquiry.holdsQueue)
        _ = inquiry.step(at: at(3000)) { _ in false }
        #expect(!inquiry.holdsQueue)
        inquiry.failed(1, at: at(15_000))
        let asked = [false, true].map { isHeard in inquiry.step(at: at(26_000)) { _ in isHeard } }
        #expect(asked == [[], [1]] && !inquiry.holdsQueue)
    }

    @Test func theWaitForAPeerThatIsHeardIsBounded() {
        var inquiry = RefusalInquiry([1], at: at(0))
        _ = inquiry.step(at: at(30_000)) { _ in true }
        #expect(!inquiry.holdsQueue)
    }
}
