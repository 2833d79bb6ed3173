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

/// The lease and the shortest election timer that fit a round trip to a quorum, all in milliseconds. Both survive three
/// late answers. They are multiples of 50, and never below the defaults.
public func advisedTimings(roundTrip: Double) -> (lease: Int, election: Int) {
    let time = Int((min(max(roundTrip, 0), 3_600_000) * 4 / 50).rounded(.up)) * 50
    return (max(750, time), max(250, time))
}
