// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// The polls of one peer of another region.
///
/// A poll over a new connection takes up to four round trips, so it may outlast the next ones. Those do not wait for it: after a
/// network partition, TCP can take seconds to try again, and a region that was replaced produces until a poll gets through.
struct PollRecord {
    /// The time limit of a poll. It allows for round trips of 600 ms.
    static let timeout = Duration.seconds(3)
    /// A poll over an open connection is answered within this time.
    private static let patience = Duration.milliseconds(900)

    /// When the polls began that have not ended, oldest first.
    private var pending: [Instant] = []
    /// When the peer last answered.
    private(set) var contact: Instant?
    /// Why the latest poll that has ended has failed.
    private(set) var trouble: String?

    /// - Returns: false if a poll is under way that is not late yet.
    mutating func begin(at now: Instant) -> Bool {
        if let last = pending.last, now - last < Self.patience { return false }
        pending.append(now)
        return true
    }

    /// The result does not count if a later poll has ended before.
    mutating func end(_ askedAt: Instant, failure: String?, at now: Instant) {
        guard pending.contains(askedAt) else { return }
        pending.removeAll { $0 <= askedAt }
        trouble = failure
        if failure == nil { contact = now }
    }

    func isAnswering(at now: Instant) -> Bool {
        contact != nil && trouble == nil && pending.allSatisfy { now - $0 < Self.patience }
    }
}
