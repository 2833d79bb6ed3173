// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Guard
import Raft
import Testing

@Suite struct ReconnectDelayTests {
    @Test func aNodeosThatDiesWhileItStartsGetsTheWholeWaitAgain() {
        var wait = ReconnectDelay()
        func isOver(at seconds: Int) -> Bool {
            wait.portIsOpen(isNodeosReady: false, limit: .seconds(5), at: Instant(nanoseconds: 0) + .seconds(seconds))
            return wait.isOver
        }
        wait.begin()
        #expect(!isOver(at: 0))
        wait.begin()
        #expect([6, 10, 11, 12].map(isOver) == [false, false, true, true])
    }
}
