// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Checks whether the chain's finalizers still reach this machine while there are blocks to vote for. Without their
/// votes, a Spring nodeos stops producing after 6 s (`production-pause-vote-timeout-ms`), because it may be cut off.
///
/// Only the local nodeos gives evidence: by passing on a vote that it has verified, or by making a block irreversible.
package struct VoteWatch {
    /// Shorter than nodeos's limit, so that the reason is known when nodeos stops.
    static let gracePeriod = Duration.seconds(5)
    /// A finalizer that is alive and linked has voted within this time.
    static let recently = Duration.milliseconds(1500)

    /// The first block after the last evidence.
    private var firstBlock: Instant?
    private var irreversible: (number: UInt32, advancedAt: Instant?)?

    package init() {}

    /// A block was committed.
    mutating func sawBlock(votes: LatestVotes, now: Instant) {
        if let firstBlock, evidence(votes).map({ $0 < firstBlock }) ?? true { return }
        firstBlock = now
    }

    mutating func sawIrreversible(_ number: UInt32, now: Instant) {
        guard let old = irreversible else {
            irreversible = (number, nil)
            return
        }
        irreversible = (number, number > old.number ? now : old.advancedAt)
    }

    /// Votes of other producers arrived before, but do not any more. A chain that never had votes lacks none.
    func isSilent(votes: LatestVotes, now: Instant) -> Bool {
        guard let evidence = evidence(votes), let firstBlock, evidence < firstBlock else { return false }
        return now - firstBlock > Self.gracePeriod
    }

    /// Other producers vote, and the group does not.
    static func lacksOnlyOwn(_ votes: LatestVotes, now: Instant) -> Bool {
        let isRecent = { (vote: Instant?) in vote.map { now - $0 < recently } ?? false }
        return isRecent(votes.ofOthers) && !isRecent(votes.ofGroup)
    }

    /// Before Savanna, blocks become irreversible without votes, so that alone is no evidence.
    private func evidence(_ votes: LatestVotes) -> Instant? {
        votes.ofOthers.map { max($0, irreversible?.advancedAt ?? $0) }
    }
}

extension NodeosGuard {
    /// See `NodeosOrders.lacksVotes`. The sole producer continues without votes: it is not cut off from the chain, and
    /// without its blocks there would be nothing to vote for.
    package func lacksVotes(_ facts: Facts) -> Bool {
        producers != .all && votes.isSilent(votes: facts.latestVotes, now: facts.now)
    }

    /// See `NodeosOrders.lacksOnlyOwnVotes`.
    func lacksOnlyOwnVotes(_ facts: Facts) -> Bool {
        isScheduled == true && VoteWatch.lacksOnlyOwn(facts.latestVotes, now: facts.now)
    }
}
