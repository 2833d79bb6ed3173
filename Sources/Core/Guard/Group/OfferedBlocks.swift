// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// Remembers that somebody has sent a block above the group's head, with the name of one of its producers.
///
/// The gate has dropped that block, so it proves nothing. It only makes a group that returns ask for it once.
struct OfferedBlocks {
    private static let memory = Duration.seconds(60)

    private var offer: (height: UInt32, at: Instant)?

    mutating func wasOffered(height: UInt32, at now: Instant) {
        // An unlisted node's higher offer must not make a later, real one expire early.
        offer = (max(height, self.height(at: now) ?? 0), now)
    }

    private func height(at now: Instant) -> UInt32? { offer.flatMap { now - $0.at < Self.memory ? $0.height : nil } }

    func hasOffer(above height: UInt32, at now: Instant) -> Bool { self.height(at: now) ?? 0 > height }
}
