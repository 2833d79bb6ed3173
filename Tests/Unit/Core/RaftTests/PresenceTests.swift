// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Testing

@testable import Raft

@Suite struct PresenceTests {
    private func at(_ seconds: Int64, wallAhead: Int64 = 0) -> Instant {
        Instant(nanoseconds: seconds * 1_000_000_000, wallAhead: wallAhead * 1_000_000_000)
    }

    /// The leader's clock has another origin.
    private func round(_ seconds: Int64) -> Round { Round(sentAt: at(7000 + seconds), grant: .zero) }

    @Test func heartbeatsProveNothingBeforeAnAnswer() {
        var presence = Presence()
        for second: Int64 in 1...2 { presence.received(round(second), drift: 0, now: at(second)) }
        #expect(presence.provedAt == nil)
    }

    @Test(arguments: [(drift: 0.0, proved: Int64(14)), (drift: 1, proved: 12)])
    func aLateHeartbeatIsDatedByItsStamp(drift: Double, proved: Int64) {
        var presence = Presence()
        presence.answered(askedAt: at(10), now: at(11))
        presence.received(round(0), drift: drift, now: at(11))
        presence.received(round(4), drift: drift, now: at(60))
        #expect(presence.provedAt == at(proved))
    }

    @Test(arguments: [Int64.max, .min]) func aWrongStampProvesNoFuture(stamp: Int64) throws {
        var presence = Presence()
        presence.answered(askedAt: at(10), now: at(10))
        presence.received(round(0), drift: 0, now: at(10))
        presence.received(Round(sentAt: Instant(nanoseconds: stamp), grant: .zero), drift: 0, now: at(11))
        #expect(try #require(presence.provedAt) <= at(11))
    }

    @Test func aPauseOfTheMachineAgesTheProof() throws {
        var presence = Presence()
        presence.answered(askedAt: at(10), now: at(10))
        presence.received(round(0), drift: 0, now: at(10))
        let resumed = at(11, wallAhead: 100)
        presence.received(round(1), drift: 0, now: resumed)
        #expect(resumed.passed(since: try #require(presence.provedAt)) == .seconds(100))
    }
}
