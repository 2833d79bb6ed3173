// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// Notices that a leader gets its next proposal right after each commit. Followers then learn of a commit with the next
/// entries, which halves the leader's messages. Blocks that come at a chain's pace are no stream.
struct ProposalStream: Sendable {
    /// The longest time from a commit to the next proposal of a stream.
    static let longestGap = Duration.milliseconds(1)
    /// A leader's own entries also follow each other closely, but not so many.
    static let shortest = 8
    /// When a stream ends, followers learn of its last commit so much later.
    static let longestHold = Duration.milliseconds(5)

    private var length = 0
    private var committedAt: Instant?
    /// Until then, a commit gets no message of its own.
    private(set) var holdsUntil: Instant?

    mutating func proposed(at now: Instant) {
        holdsUntil = nil
        // A proposal in the same step as the commit is the leader's own.
        guard let committedAt = committedAt.take(), now > committedAt else { return }
        length = now - committedAt <= Self.longestGap ? length + 1 : 0
    }

    mutating func committed(at now: Instant) {
        committedAt = now
        if length >= Self.shortest { holdsUntil = holdsUntil ?? now + Self.longestHold }
    }
}
