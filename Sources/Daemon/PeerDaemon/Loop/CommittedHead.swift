// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import NIOCore

/// When the group's head last changed here, and who waits for a later one.
final class CommittedHead {
    /// In milliseconds since 1970; nil if the head came with a snapshot, or from the store.
    private(set) var appliedAt: Int64?
    /// Their outcome is true if the block was committed in time.
    let waiters = Waiters<Bool>()

    func changed(appliedAt: Int64?) {
        self.appliedAt = appliedAt
        waiters.resume(with: true)
    }
}
