// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import PeerDaemon

@Suite struct PollRecordTests {
    private let start = Clock.now()
    private func at(_ milliseconds: Int) -> Instant { start + .milliseconds(milliseconds) }

    @Test func aPollOverANewConnectionOf600MillisecondsCounts() {
        var polls = PollRecord()
        let begun = [0, 100, 1000, 2000].map { polls.begin(at: at($0)) }
        #expect(begun == [true, false, true, true] && PollRecord.timeout > .milliseconds(4 * 600))
        polls.end(at(0), failure: nil, at: at(2400))
        #expect(polls.contact == at(2400) && polls.trouble == nil)
    }

    @Test func aLatePollEndsForwardingAndItsFailureDoesNotUndoALaterAnswer() {
        var polls = PollRecord()
        _ = polls.begin(at: at(0))
        polls.end(at(0), failure: nil, at: at(10))
        _ = polls.begin(at: at(1000))
        #expect(polls.isAnswering(at: at(1600)) && !polls.isAnswering(at: at(1900)))
        _ = polls.begin(at: at(2000))
        polls.end(at(2000), failure: nil, at: at(2010))
        polls.end(at(1000), failure: "no answer", at: at(4000))
        #expect(polls.isAnswering(at: at(4000)))
    }
}
