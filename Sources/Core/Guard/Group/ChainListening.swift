// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Decides how long a leader that has returned lets its nodeos fetch blocks of a possible survivor.
///
/// Blocks that the gate has dropped before prove nothing, but they can stall nodeos: Spring starts no new request for 5 s
/// after one that went unanswered (`net_plugin.cpp`, `sync_recently_active`). So they cause more rounds. An unlisted
/// node can delay a return by these, and no further.
struct ChainListening {
    /// Time for connections, handshakes and one request.
    static let round = Duration.seconds(3)
    static let mostRounds = 4
    /// How long a block from outside counts as recent.
    private static let memory = Duration.seconds(60)

    enum Step: Equatable {
        /// End all p2p links, so that nodeos asks for blocks again.
        case relink
        case wait
        case done
    }

    private var offer: (height: UInt32, at: Instant)?
    private var current: (number: Int, since: Instant)?

    var isListening: Bool { current != nil }

    /// Somebody has sent a block above the group's head, with the name of one of its producers.
    mutating func wasOffered(height: UInt32, at now: Instant) {
        let recent = offer.flatMap { now - $0.at < Self.memory ? $0 : nil }
        // An unlisted node's higher offer must not make a later, real one expire early.
        offer = (max(height, recent?.height ?? 0), now)
    }

    func hasOffer(above height: UInt32, at now: Instant) -> Bool {
        offer.map { $0.height > height && now - $0.at < Self.memory } ?? false
    }

    mutating func stop() { current = nil }

    /// Call this regularly while the leader listens.
    mutating func step(committedHeight: UInt32, at now: Instant) -> Step {
        if let current {
            guard now - current.since >= Self.round else { return .wait }
            guard hasOffer(above: committedHeight, at: now), current.number < Self.mostRounds else { return .done }
        }
        current = ((current?.number ?? 0) + 1, now)
        return .relink
    }
}
