// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing
import Transactions

@Test func aBusyNodeosIsAskedAgainForTenSeconds() {
    var backOff = SearchBackOff()
    let readings: [(BlockReading, seconds: Int)] = [
        (.later, 0), (.failed("a deadline"), 9), (.later, 10), (.later, 11), (.unavailable("it lacks it"), 12),
        (.later, 13),
    ]
    let asksAgain = readings.map { backOff.delay(after: $0, at: Instant(nanoseconds: 0) + .seconds($1)) != nil }
    #expect(asksAgain == [true, true, false, false, false, true])
}
