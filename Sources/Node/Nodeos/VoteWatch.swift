// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Gate
import NIOCore

/// Checks whether the chain's finalizers still reach this machine while there are blocks to vote for. Without their
/// votes, a Spring nodeos stops producing after 6 s (`production-pause-vote-timeout-ms`), because it may be cut off.
///
/// Only the local nodeos gives evidence: by passing on a vote that it has verified, or by making a block irreversible.
struct VoteWatch {
    /// Shorter than nodeos's limit, so that the reason is known when nodeos stops.
    static let gracePeriod = TimeAmount.seconds(5)
    /// A finalizer that is alive and linked has voted within this time.
    static let recently = TimeAmount.milliseconds(1500)

    /// The first block after the last evidence.
    private var firstBlock: NIODeadline?
    private var irreversible: (number: UInt32, advancedAt: NIODeadline?)?

    /// A block was committed.
    mutating func sawBlock(votes: LatestVotes, now: NIODeadline) {
        if let firstBlock, evidence(votes).map({ $0 < firstBlock }) ?? true { return }
        firstBlock = now
    }

    mutating func sawIrreversible(_ number: UInt32, now: NIODeadline) {
        guard let old = irreversible else {
            irreversible = (number, nil)
            return
        }
        irreversible = (number, number > old.number ? now : old.advancedAt)
    }

    /// Votes of other producers arrived before, but do not any more. A chain that never had votes lacks none.
    func isSilent(votes: LatestVotes, now: NIODeadline) -> Bool {
        guard let evidence = evidence(votes), let firstBlock, evidence < firstBlock else { return false }
        return now - firstBlock > Self.gracePeriod
    }

    /// Other producers vote, and the group does not.
    static func lacksOnlyOwn(_ votes: LatestVotes, now: NIODeadline) -> Bool {
        let isRecent = { (vote: NIODeadline?) in vote.map { now - $0 < recently } ?? false }
        return isRecent(votes.ofOthers) && !isRecent(votes.ofGroup)
    }

    /// Before Savanna, blocks become irreversible without votes, so that alone is no evidence.
    private func evidence(_ votes: LatestVotes) -> NIODeadline? {
        votes.ofOthers.map { max($0, irreversible?.advancedAt ?? $0) }
    }
}

extension NodeosAttachment {
    var latestVotes: LatestVotes { p2p?.latestVotes ?? LatestVotes() }

    /// See `NodeosOrders.lacksVotes`. The sole producer continues without votes: it is not cut off from the chain, and
    /// without its blocks there would be nothing to vote for.
    var lacksVotes: Bool { settings.producers != .all && votes.isSilent(votes: latestVotes, now: .now()) }

    /// See `NodeosOrders.lacksOnlyOwnVotes`.
    var lacksOnlyOwnVotes: Bool { isScheduled == true && VoteWatch.lacksOnlyOwn(latestVotes, now: .now()) }
}
