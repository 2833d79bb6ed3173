// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

extension Sequence where Element: Comparable {
    /// Given a peer's round-trip times to the others, returns how long a quorum of `size` takes to answer. No commit
    /// can be faster. Returns nil if there are too few values.
    public func reachingQuorum(of size: Int) -> Element? {
        let times = sorted()
        // The peer itself counts towards the quorum.
        return size > 1 && times.count >= size - 1 ? times[size - 2] : nil
    }
}
