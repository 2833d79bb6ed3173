// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides when to ask the other regions' peers for their refusals, and how long the queue waits for that. A value without clock
/// or I/O.
///
/// The queue waits for every peer that is heard, however slow the link, because that peer may have the only record of a refusal.
/// It does not wait for a lost region, which is asked again when it returns.
struct RefusalInquiry<Peer: Hashable> {
    /// The limit for peers that are heard and still give no answer.
    static var longestWait: Duration { .seconds(30) }

    private enum Question {
        case first
        case repeated
        case failed(at: Instant)
    }

    private let start: Instant
    private var unanswered: [Peer: Question]
    private(set) var holdsQueue = true

    /// The caller asks all `peers` now.
    init(_ peers: [Peer], at now: Instant) {
        start = now
        unanswered = peers.reduce(into: [:]) { $0[$1] = .first }
    }

    var isComplete: Bool { unanswered.isEmpty }

    mutating func answered(_ peer: Peer) { unanswered[peer] = nil }
    mutating func failed(_ peer: Peer, at now: Instant) { unanswered[peer] = .failed(at: now) }

    /// - Returns: the peers to ask again.
    mutating func step(at now: Instant, isHeard: (Peer) -> Bool) -> [Peer] {
        // After a restart, a peer is heard only when the first poll has come back.
        let isAwaited = unanswered.contains { peer, question in
            if case .first = question, now - start < PollRecord.timeout { return true }
            return isHeard(peer) && now - start < Self.longestWait
        }
        holdsQueue = holdsQueue && isAwaited
        let pause = holdsQueue ? Duration.milliseconds(500) : .seconds(10)
        let due = unanswered.filter { peer, question in
            guard case .failed(let time) = question else { return false }
            return now - time >= pause && isHeard(peer)
        }.map(\.key)
        for peer in due { unanswered[peer] = .repeated }
        return due
    }
}
