// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Raft

/// The largest of the values that were noted within some time.
package struct RecentMaximum<Value: Comparable> {
    private let length: Duration
    /// The largest one of each second, because a smaller one may outlast a larger one.
    private var seconds: [(value: Value, at: Instant)] = []

    package init(over length: Duration) { self.length = length }

    var lastNotedAt: Instant? { seconds.last?.at }

    package mutating func note(_ new: Value, at now: Instant) {
        seconds.removeAll { [length] in now - $0.at >= length }
        guard let last = seconds.last, last.at.nanoseconds / 1_000_000_000 == now.nanoseconds / 1_000_000_000 else {
            return seconds.append((new, now))
        }
        seconds[seconds.count - 1] = (max(new, last.value), now)
    }

    package mutating func forget(where isVoid: (Value) -> Bool) { seconds.removeAll { isVoid($0.value) } }

    package func value(at now: Instant) -> Value? { seconds.filter { now - $0.at < length }.map(\.value).max() }
}
