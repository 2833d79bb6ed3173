// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Guard
import Raft
import Testing

@Suite struct P2PNodeosClockTests {
    private let start = Instant(nanoseconds: 0)

    @Test func aSlowLinkDoesNotMakeTheClockSeemBehind() {
        var clock = P2PNodeosClock()
        for second in 0..<100 {
            if second % 10 == 0 { clock.saw(ahead: -1, at: start + .seconds(second)) }
            clock.saw(ahead: -12_000, at: start + .seconds(second))
            #expect(clock.ahead(at: start + .seconds(second)) == -1)
        }
    }

    @Test func aClockThatWasSetIsSoonRightAndASilentOneIsUnknown() {
        var clock = P2PNodeosClock()
        clock.saw(ahead: 9000, at: start)
        for second in [10, 20] { clock.saw(ahead: 0, at: start + .seconds(second)) }
        #expect(clock.ahead(at: start + .seconds(20)) == 0)
        #expect(clock.ahead(at: start + .seconds(80)) == nil)
    }
}
