// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import PeerDaemon

struct ReplyInboxTests {
    @Test func aBusyNodeosWakesTheLoopOnceForEachBatch() {
        let inbox = ReplyInbox<Int>(batch: 4)
        inbox.callsBegan(20)
        #expect((1...6).filter(inbox.add) == [4])
        #expect(inbox.takeAll() == [1, 2, 3, 4, 5, 6])
        #expect((7...10).filter(inbox.add) == [10])
    }

    /// The loop takes the replies whenever it is woken, and otherwise sets its timer only while `mayHoldReplies`.
    @Test(arguments: 1...12) func noReplyStaysWithoutATimer(calls: Int) {
        let inbox = ReplyInbox<Int>(batch: 4)
        inbox.callsBegan(calls)
        var (hasTimer, taken) = (inbox.mayHoldReplies, [Int]())
        for reply in 1...calls {
            if inbox.add(reply) {
                taken += inbox.takeAll()
                hasTimer = inbox.mayHoldReplies
            } else {
                #expect(hasTimer)
            }
        }
        #expect(taken == Array(1...calls))
    }
}
