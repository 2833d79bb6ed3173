// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import Testing

@testable import Transactions

@Suite struct NodeosTurnsTests {
    private let start = Instant(nanoseconds: 0)

    @Test func callsBeyondThePlacesWaitInOrderAndAreGivenBackInTime() {
        var turns = NodeosTurns<Int>()
        for call in 0..<100 { turns.add(call, at: start) }
        #expect(turns.takeTurns(at: start).begin == Array(0..<64))
        for _ in 0..<15 { turns.clientCallEnded(at: start) }
        #expect(turns.takeTurns(at: start).begin.isEmpty, "they go together")
        turns.clientCallEnded(at: start)
        #expect(turns.takeTurns(at: start).begin == Array(64..<80))
        let end = start + .milliseconds(500)
        #expect(turns.nextWake(at: start) == end && turns.takeTurns(at: end).giveBack == Array(80..<100))
    }

    /// nodeos takes one call after the other. A message takes 1 ms, and there are always more calls of both kinds.
    @Test(arguments: [1, 5, 30]) func theQueueKeepsHalfOfTheTimeAndTheClientsAQuarter(clientMilliseconds: Int) {
        var (turns, now) = (NodeosTurns<Int>(), start)
        var (atNodeos, times) = ([true], (queue: 0, clients: 0))
        for call in 0..<192 { turns.add(call, at: now) }
        turns.queueCallBegan(at: now)
        while now < start + .seconds(60) {
            let due = turns.takeTurns(at: now)
            atNodeos += due.begin.map { _ in false }
            for call in due.begin + due.giveBack { turns.add(call, at: now) }
            if atNodeos.removeFirst() {
                (now, times.queue) = (now + .milliseconds(1), times.queue + 1)
                turns.queueCallEnded(at: now)
                turns.queueCallBegan(at: now)
                atNodeos.append(true)
            } else {
                (now, times.clients) = (now + .milliseconds(clientMilliseconds), times.clients + clientMilliseconds)
                turns.clientCallEnded(at: now)
            }
        }
        #expect(times.queue > 30_000 && times.clients > 15_000, "\(times)")
    }

    @Test func clientsDoNotRestForAQueueThatHasRunEmpty() throws {
        var turns = NodeosTurns<Int>()
        turns.queueCallBegan(at: start)
        for call in 0..<100 { turns.add(call, at: start) }
        let (batch, later) = (turns.takeTurns(at: start).begin, start + .milliseconds(100))
        for _ in batch { turns.clientCallEnded(at: later) }
        turns.queueCallEnded(at: later)
        #expect(turns.takeTurns(at: later).begin.isEmpty)
        let wake = try #require(turns.nextWake(at: later))
        #expect(wake == later + .milliseconds(10) && turns.takeTurns(at: wake).begin.count == 64)
    }
}
