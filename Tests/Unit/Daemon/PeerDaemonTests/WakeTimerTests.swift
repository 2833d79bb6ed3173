// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore
import NIOEmbedded
import Raft
import Testing

@testable import PeerDaemon

@Suite struct WakeTimerTests {
    @Test func aTimerFiresOnceAtTheEarliestTime() {
        let loop = EmbeddedEventLoop()
        var count = 0
        let timer = WakeTimer(on: loop) { count += 1 }
        for hours in [3, 1, 2] { timer.wake(by: Clock.now() + .seconds(hours * 3600)) }
        loop.advanceTime(by: .hours(1))
        #expect(count == 1)
        loop.advanceTime(by: .hours(3))
        #expect(count == 1)
        timer.wake(by: Clock.now() + .seconds(5 * 3600))
        loop.advanceTime(by: .hours(5))
        #expect(count == 2)
        timer.wake(by: Clock.now())
        timer.cancel()
        loop.advanceTime(by: .hours(1))
        #expect(count == 2)
    }
}
