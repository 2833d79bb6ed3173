// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Foundation
import Testing

/// Continuously asks every peer whether it may produce, and checks that no two leases overlap.
final class LeaseWatch: Sendable {
    /// A positive answer: at some instant between `sent` and `received`, the peer's lease had `remaining` left.
    struct Yes: Hashable, Sendable {
        let peer: Int
        let term: Int
        let sent: ContinuousClock.Instant
        let received: ContinuousClock.Instant
        let remaining: Duration
    }

    private struct State {
        var yeses: [Yes] = []
        var asked: [Int: Int] = [:]
        var stops = false
    }

    private let peers: [Peer]
    private let state = Guarded(State())

    init(_ cluster: Cluster) {
        peers = cluster.peers
    }

    func stop() {
        state.withLock { $0.stops = true }
    }

    /// The number of status responses from `peer` so far.
    func answers(of peer: Peer) -> Int {
        state.withLock { $0.asked[peer.id] ?? 0 }
    }

    func run() async throws {
        try await withThrowingTaskGroup { group in
            for peer in peers {
                group.addTask { try await self.watch(peer) }
            }
            try await group.waitForAll()
        }
    }

    /// Alternates between `status` and `can_produce`. The latter has no term, so it counts only if the statuses before
    /// and after it have the same one.
    private func watch(_ peer: Peer) async throws {
        var termBefore: Int?
        while !state.withLock({ $0.stops }) {
            let alone = try? await answer(of: peer, "/v1/prodha/can_produce", "can_produce", "lease_remaining_ms")
            let whole = try? await answer(
                of: peer, "/v1/prodha/status", "production.can_produce", "raft.lease.remaining_ms")
            state.withLock { state in
                state.asked[peer.id, default: 0] += whole == nil ? 0 : 1
                if let term = whole?.term {
                    state.yeses += [whole, termBefore == term ? alone : nil].compactMap { $0?.yes(peer.id, term) }
                }
            }
            termBefore = whole?.term
            try? await Task.sleep(for: .milliseconds(3))
        }
    }

    private struct Answer {
        let term: Int?
        let isYes: Bool
        let sent: ContinuousClock.Instant
        let received: ContinuousClock.Instant
        let remaining: Double

        func yes(_ peer: Int, _ term: Int) -> Yes? {
            // One millisecond is subtracted for rounding.
            isYes
                ? Yes(peer: peer, term: term, sent: sent, received: received, remaining: .milliseconds(remaining - 1))
                : nil
        }
    }

    private func answer(
        of peer: Peer, _ target: String, _ yes: String, _ remaining: String
    ) async throws -> Answer {
        let sent = ContinuousClock.now
        let document = try await peer.get(target).document()
        return Answer(
            term: document["raft.term"]?.int, isYes: document[yes]?.bool == true, sent: sent,
            received: ContinuousClock.now, remaining: document[remaining]?.double ?? 0)
    }

    /// The ways in which a lease may end.
    enum Ending {
        /// Only expiry, or a new term of the same peer: a leader that renews its term gives up its own lease early.
        case time
        /// Also a hand-over, which ends a lease before its announced expiry.
        case handOver
    }

    /// Throws unless the answers are consistent with at most one lease holder at any time.
    func check(_ ending: Ending = .time) throws {
        let yeses = state.withLock { $0.yeses }
        guard !yeses.isEmpty else { throw Violation(description: "nobody ever could produce") }
        try Self.check(yeses, ending)
    }

    static func check(_ yeses: [Yes], _ ending: Ending = .time) throws {
        var holder: [Int: Int] = [:]
        for yes in yeses {
            if let other = holder[yes.term], other != yes.peer {
                throw Violation(description: "peers \(other) and \(yes.peer) both may produce in term \(yes.term)")
            }
            holder[yes.term] = yes.peer
        }
        for term in holder.keys {
            let mine = yeses.filter { $0.term == term }
            let later = yeses.filter { $0.term > term }
            // Compares the earliest sighting of a later lease with the last sighting and the latest expiry of this one.
            guard let first = later.min(by: { $0.received < $1.received }),
                let last = mine.max(by: { $0.sent < $1.sent }),
                let longest = mine.max(by: { $0.sent + $0.remaining < $1.sent + $1.remaining })
            else { continue }
            if last.sent > first.received {
                throw Violation(description: "the lease of a later term came first: \(first), then \(last)")
            }
            // A lease's announced expiry binds every other peer, even if its holder has renewed its term since.
            let rival = later.filter { $0.peer != longest.peer }.min { $0.received < $1.received }
            if ending == .time, let rival, rival.received < longest.sent + longest.remaining {
                throw Violation(description: "two leases at once: \(longest) and \(rival)")
            }
        }
    }
}
