// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import DequeModule
import Raft

/// Shares the leader's nodeos between the queue and the HTTP clients of all peers. A value without clock or I/O.
///
/// nodeos works off its calls in the order of their arrival, and the queue has one call at a time. Behind 64 calls of clients, it
/// would get one turn in 65. So the clients' calls wait here, and while the queue has work they get only a part of the time.
package struct NodeosTurns<Call> {
    /// The most calls of clients at nodeos.
    static var places: Int { 64 }
    /// Waiting calls need so many free places, because those that go together share the guard's judgement and a thread switch.
    /// While the queue has work, no more go together, and the next ones only after a rest.
    package static var batch: Int { 16 }
    /// The rest is this multiple of the time that the batch took, so the queue has nodeos to itself for two thirds of the time.
    static var restPerBatchTime: Int { 2 }
    /// The queue has work if its last call ended within this time.
    static var queueGap: Duration { .milliseconds(10) }
    /// A call from another peer must end within that peer's limit.
    static var longestWait: Duration { TransactionTracker.peerTime - TransactionTracker.nodeosTime }

    package struct Due {
        /// Give these to nodeos, and report `clientCallEnded` for each.
        package var begin: [Call] = []
        /// These have waited too long. Their trackers will bring them again.
        package var giveBack: [Call] = []
    }

    /// The trackers' attempts and the links' limit for calls bound them.
    private var waiting: Deque<(call: Call, until: Instant)> = []
    private var clientCalls: Int = 0
    private var queueCalls: Int = 0
    private var queueIdleFrom: Instant?
    /// Since when calls of clients hold up the queue.
    private var sharedSince: Instant?
    private var restEnd: Instant?

    package init() {}

    package var hasWaitingCalls: Bool { !waiting.isEmpty }

    /// When `takeTurns` must be called, if no other event comes before.
    package func nextWake(at now: Instant) -> Instant? {
        guard let first = waiting.first else { return nil }
        let changes: [Instant?] = [first.until, restEnd, queueIdleFrom]
        return changes.compactMap { $0 }.filter { $0 > now }.min()
    }

    package mutating func add(_ call: Call, at now: Instant) { waiting.append((call, now + Self.longestWait)) }

    /// The queue's call never waits.
    package mutating func queueCallBegan(at now: Instant) {
        queueCalls += 1
        if clientCalls > 0 { sharedSince = sharedSince ?? now }
    }

    package mutating func queueCallEnded(at now: Instant) {
        queueCalls -= 1
        queueIdleFrom = now + Self.queueGap
    }

    package mutating func clientCallEnded(at now: Instant) {
        clientCalls -= 1
        guard clientCalls == 0, let since: Instant = sharedSince.take() else { return }
        restEnd = now + (now - since) * Self.restPerBatchTime
    }

    /// Call this after each event, if it `hasWaitingCalls`.
    package mutating func takeTurns(at now: Instant) -> Due {
        var due: Due = Due()
        while let first = waiting.first, first.until <= now { due.giveBack.append(waiting.removeFirst().call) }
        var room: Int = clientCalls + Self.batch <= Self.places ? Self.places - clientCalls : 0
        if queueCalls > 0 || now < queueIdleFrom ?? now {
            room = clientCalls == 0 && now >= restEnd ?? now ? Self.batch : 0
            if room > 0, !waiting.isEmpty { sharedSince = now }
        } else {
            (sharedSince, restEnd) = (nil, nil)
        }
        for _ in 0..<min(room, waiting.count) {
            clientCalls += 1
            due.begin.append(waiting.removeFirst().call)
        }
        return due
    }
}
