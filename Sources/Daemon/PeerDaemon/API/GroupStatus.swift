// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import APITypes
import Raft
import Vocabulary

/// Caches the status of the other peers. Each is polled over its link once a second.
struct GroupStatus {
    private struct Known {
        /// Parsed only on request, to keep the event loop free for blocks.
        var json: [UInt8]
        var at: Instant
    }

    /// A status is far below this.
    static let maxBytes = 256 << 10
    static let timeout = Duration.seconds(5)

    private var known: [PeerID: Known] = [:]
    private var asked: Set<PeerID> = []

    /// Starts a poll. Returns false if the previous one is still pending.
    mutating func ask(_ peer: PeerID) -> Bool { asked.insert(peer).inserted }

    /// Ends a poll. `answer` is nil if it failed.
    mutating func take(_ answer: [UInt8]?, from peer: PeerID, at now: Instant) {
        asked.remove(peer)
        // An answer that is not JSON is the other peer's refusal.
        guard let answer, answer.count <= Self.maxBytes, answer.first == UInt8(ascii: "{") else { return }
        known[peer] = Known(json: answer, at: now)
    }

    /// Nil if the peer has not answered lately.
    func json(of peer: PeerID, at now: Instant) -> [UInt8]? {
        known[peer].flatMap { now - $0.at < Self.timeout ? $0.json : nil }
    }

    func status(of peer: PeerID, in region: String, at now: Instant) -> KnownStatus {
        guard let known = known[peer], let status = try? StatusDocument(json: known.json),
            status.schemaVersion == .current, status.peer.id == peer.value, status.peer.region == region
        else { return KnownStatus(id: peer.value) }
        return KnownStatus(id: peer.value, ageMS: Milliseconds(now - known.at), status: status)
    }
}
