// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// Checks whether finalizers' votes still arrive while there are blocks to vote for. Without votes, a Spring nodeos
/// stops producing after 6 s (`production-pause-vote-timeout-ms`), because it may be cut off from the chain.
struct VoteWatch {
    /// Shorter than nodeos's limit, so that the reason is known when nodeos stops.
    static let gracePeriod = TimeAmount.seconds(5)

    /// The first block after the last vote.
    private var firstBlock: NIODeadline?

    /// A block was committed. `lastVote`: when the last vote of another node arrived.
    mutating func sawBlock(lastVote: NIODeadline?, now: NIODeadline) {
        if let firstBlock, lastVote.map({ $0 < firstBlock }) ?? true { return }
        firstBlock = now
    }

    /// Votes arrived before, but do not any more. A chain that never had votes lacks none.
    func isSilent(lastVote: NIODeadline?, now: NIODeadline) -> Bool {
        guard let lastVote, let firstBlock, lastVote < firstBlock else { return false }
        return now - firstBlock > Self.gracePeriod
    }
}

extension NodeosAttachment {
    /// See `NodeosOrders.lacksVotes`. The sole producer continues without votes: it is not cut off from the chain, and
    /// without its blocks there would be nothing to vote for.
    var lacksVotes: Bool {
        guard settings.producers != .all else { return false }
        return votes.isSilent(lastVote: p2p?.lastVoteReceived, now: .now())
    }
}
