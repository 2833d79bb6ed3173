// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import API
import Antelope
import NIOCore
import Raft

extension P2PVotes.Own {
    func status(at now: Instant) -> StatusDocument.Finalizer {
        .init(
            publicKey: key.description, lastVoteBlockNum: block.blockNumber, lastVoteMS: Milliseconds(now - at),
            shared: isShared(at: now))
    }
}

extension P2PFrame {
    /// The last bytes of a vote, which belong to its signature.
    var signatureEnd: UInt64 { content.getInteger(at: max(0, content.writerIndex - 8)) ?? 0 }
}

/// A link's votes that wait for their block. One for each key is enough, because nodeos has only one uncommitted block
/// at a time.
struct HeldVotes {
    /// nodeos keeps a vote for an unknown block for the same time.
    static let maxAge = TimeAmount.seconds(5)

    private var votes: [(vote: FinalizerVote, frame: ByteBuffer, since: NIODeadline)] = []

    mutating func hold(_ vote: FinalizerVote, _ frame: ByteBuffer) {
        votes.removeAll { $0.vote.key == vote.key }
        guard votes.count < P2PVotes.maxKeys else { return }
        votes.append((vote, frame, .now()))
    }

    /// Removes the votes for blocks up to this height, and returns those for the block that was committed.
    mutating func settle(_ committed: BlockID) -> [ByteBuffer] {
        let frames = votes.filter { $0.vote.blockID == committed }.map(\.frame)
        votes.removeAll { $0.vote.blockID.blockNumber <= committed.blockNumber }
        return frames
    }

    mutating func sweep(at now: NIODeadline) { votes.removeAll { now - $0.since > Self.maxAge } }
}
