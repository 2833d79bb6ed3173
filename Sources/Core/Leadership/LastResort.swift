// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft
import ReplicatedState
import Vocabulary

/// A leader that makes no blocks has nothing to lose, so it tries every peer whose nodeos answers, the best first.
///
/// Say peer 1 is cut off with block 21 uncommitted, and peer 2 is elected although its nodeos is down. When peer 1 is back, its
/// nodeos is no healthy spare, because its head is not the group's. But as the leader it would commit block 21 and continue.
struct LastResort: Sendable {
    /// How long a nodeos that runs may take to recover, before a peer is tried that has a fault, too.
    static let patience = Duration.seconds(3)
    /// The same for a peer that has already failed. A cause can end unseen, so every peer is tried again and again.
    static let retryInterval = Duration.seconds(60)

    private var failing = HeldSince()

    /// Call this before each decision.
    mutating func observe(isFailing: Bool, in term: Term, at now: Instant) {
        failing.observe(isFailing, in: term, at: now)
    }

    /// Nil unless the leader makes no blocks.
    /// - Parameters:
    ///   - handedOver: see `HandOverPolicy.Facts.termsHandedOver`.
    ///   - isOverloaded: see `Overload.excuses`.
    func choice(
        _ nodeos: Diagnosis, _ replica: Replica, handedOver: Set<Term>, isOverloaded: Bool, at now: Instant
    ) -> HandOverPolicy.Choice? {
        guard failing.isHeld else { return nil }
        let candidates = replica.possibleSuccessors(hasNodeos: true, need: .anyChance)
        guard !candidates.isEmpty else { return .stay(.noSuccessor) }
        // Only maintenance, or a log that lags, keeps these from being ready.
        let sound = candidates.filter { replica.fitness(of: $0) == .healthy && !replica.makesNoBlocks($0) }
        if let best = replica.bestSuccessor(among: sound, at: now) {
            return isOverloaded ? .stay(.allAreSlow) : .successor(best)
        }
        // Spring has stopped by itself, because it may be cut off from the chain. Resuming another one would override that.
        guard nodeos.fault != .obstacle(.nodeosWithoutVotes) else { return .stay(.noPeerGetsVotes) }
        let untried = candidates.filter { !wasTried($0, replica, handedOver: handedOver) }
        let longestAgo = candidates.min { (replica.lastTerm(ledBy: $0), $0) < (replica.lastTerm(ledBy: $1), $1) }
        guard let next = replica.bestSuccessor(among: untried, at: now) ?? longestAgo else { return nil }
        let isPromising = !untried.isEmpty
        if nodeos.hasEnded || failing.hasHeld(for: isPromising ? Self.patience : Self.retryInterval, at: now) {
            return .successor(next)
        }
        return .stay(isPromising ? .awaitsOwnNodeos(next: next) : .othersWereTried(next: next))
    }

    /// It is known to make no blocks, or has led since the group's last block and has given up.
    ///
    /// Say peer 1's nodeos holds a rival of the group's block 20, and peer 2's an uncommitted block 21. Peer 2 has led since,
    /// but lost its quorum at once. That says nothing about its nodeos, which is the only one that can continue.
    private func wasTried(_ peer: PeerID, _ replica: Replica, handedOver: Set<Term>) -> Bool {
        let term = replica.lastTerm(ledBy: peer)
        return replica.makesNoBlocks(peer) || term > replica.state.head?.term ?? 0 && handedOver.contains(term)
    }
}

extension Replica {
    fileprivate func lastTerm(ledBy peer: PeerID) -> Term { state.history.lastTerm(ledBy: peer) ?? 0 }
}
